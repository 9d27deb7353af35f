package agent

import (
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// setWeight overrides the weight that an instance publishes, or restores the instance's own weight (LC-161).
func (a *Agent) setWeight(m *message.InstanceWeight) {
	i, known := a.paths[m.Path]
	if !known {
		a.refuse(i18n.Textf("%s is not known here", m.Path))
		return
	}

	in := &a.insts[i]
	in.weight = m.Value()
	in.known = false
	a.computeExports(i)

	if in.state == lifecycle.DeployedStarted && in.live {
		a.publish(i, "")
	}
}
