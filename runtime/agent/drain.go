package agent

import (
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// drainInstance withdraws the exports of an instance and its descendants before a stop. If the message undoes a drain,
// it publishes them again.
func (a *Agent) drainInstance(m *message.InstanceDrain) {
	i, known := a.paths[m.Path]
	switch {
	case !known:
		a.refuse(i18n.Textf("%s is not known here", m.Path))
	case m.Undo:
		a.endDrain(i)
		a.publishBelow(i)
		for _, d := range a.below(i) {
			a.push(step{what: stepOwed, inst: d}) // The drain may have cancelled an update.
		}
	default:
		for _, d := range a.deepestFirst(i) {
			in := &a.insts[d]
			in.drained = in.active() || in.state.Waits() || !in.retry.IsZero()
			a.withdraw(d)
		}
	}
}

// endDrain allows an instance and its descendants to publish again.
func (a *Agent) endDrain(i int32) {
	a.insts[i].drained = false
	for _, c := range a.insts[i].children {
		a.endDrain(c)
	}
}

// publishSubtree publishes the withdrawn exports of an instance and its descendants, provided that they are started.
func (a *Agent) publishBelow(i int32) {
	if in := &a.insts[i]; in.state == lifecycle.DeployedStarted && !in.live {
		a.publish(i, "")
	}

	for _, c := range a.insts[i].children {
		a.publishBelow(c)
	}
}

// isPublishingBlocked reports whether a started instance must not publish its exports, for example because it is
// drained or because an ancestor is a service that is not serving.
func (a *Agent) hidden(i int32) bool {
	for p := a.insts[i].parent; p >= 0; p = a.insts[p].parent {
		ancestor := &a.insts[p]
		isDown := ancestor.followUp && ancestor.state != lifecycle.DeployedStarted
		if isDown || ancestor.withdrawnForRestart() {
			return true
		}
	}
	return a.insts[i].drained || a.insts[i].withdrawnForRestart() || a.usesLostImport(i)
}
