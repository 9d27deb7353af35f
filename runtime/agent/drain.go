package agent

import (
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// drainInstance withdraws the exports of an instance and its descendants before a stop. If the message undoes a drain,
// it publishes them again.
func (a *Agent) drainInstance(m *message.InstanceDrain) {
	i, known := a.slotByPath[m.Path]
	switch {
	case !known:
		a.rejectMessage(i18n.Textf("%s is not known here", m.Path))
	case m.Undo:
		a.endDrain(i)
		a.publishSubtree(i)
		for _, d := range a.subtreeOf(i) {
			a.pushSteps(step{kind: stepPendingUpdate, inst: d}) // The drain may have cancelled an update.
		}
	default:
		for _, d := range a.subtreeDeepestFirst(i) {
			inst := &a.instances[d]
			inst.drained = inst.isActive() || inst.state.Waits() || !inst.retryAt.IsZero()
			a.withdrawExports(d)
		}
	}
}

// endDrain allows an instance and its descendants to publish again.
func (a *Agent) endDrain(i int32) {
	a.instances[i].drained = false
	for _, c := range a.instances[i].children {
		a.endDrain(c)
	}
}

// publishSubtree publishes the withdrawn exports of an instance and its descendants, provided that they are started.
func (a *Agent) publishSubtree(i int32) {
	if inst := &a.instances[i]; inst.state == lifecycle.DeployedStarted && !inst.published {
		a.publishExports(i, "")
	}

	for _, c := range a.instances[i].children {
		a.publishSubtree(c)
	}
}

// isPublishingBlocked reports whether a started instance must not publish its exports, for example because it is
// drained or because an ancestor is a service that is not serving.
func (a *Agent) isPublishingBlocked(i int32) bool {
	for p := a.instances[i].parent; p >= 0; p = a.instances[p].parent {
		ancestor := &a.instances[p]
		isDown := ancestor.needsFollowUp && ancestor.state != lifecycle.DeployedStarted
		if isDown || ancestor.isWithdrawnForRestart() {
			return true
		}
	}
	return a.instances[i].drained || a.instances[i].isWithdrawnForRestart() || a.usesLostImport(i)
}
