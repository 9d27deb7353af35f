package agent

import (
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// drainInstance withdraws the exports of an instance and of its descendants before a stop, or publishes them again.
func (a *Agent) drainInstance(m *message.InstanceDrain) {
	i, known := a.paths[m.Path]
	switch {
	case !known:
		a.refuse(i18n.Textf("%s is not known here", m.Path))
	case m.Undo:
		a.endDrain(i)
		a.publishBelow(i)
		for _, d := range a.below(i) {
			a.push(step{what: stepOwed, inst: d}) // the drain may have ended an update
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

// publishBelow publishes the exports that are withdrawn, of an instance and of its started descendants.
func (a *Agent) publishBelow(i int32) {
	if in := &a.insts[i]; in.state == lifecycle.DeployedStarted && !in.live {
		a.publish(i, "")
	}

	for _, c := range a.insts[i].children {
		a.publishBelow(c)
	}
}

// hidden reports whether a started instance must not publish: it is drained, or a service above it does not serve.
func (a *Agent) hidden(i int32) bool {
	for p := a.insts[i].parent; p >= 0; p = a.insts[p].parent {
		if above := &a.insts[p]; (above.followUp && above.state != lifecycle.DeployedStarted) ||
			above.withdrawnForRestart() {
			return true
		}
	}
	return a.insts[i].drained || a.insts[i].withdrawnForRestart() || a.usesLostImport(i)
}
