package agent

import (
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// setWeight overrides the weight that an instance publishes, or restores the instance's own weight (LC-161).
func (a *Agent) setWeight(m *message.InstanceWeight) {
	i, known := a.slotByPath[m.Path]
	if !known {
		a.rejectMessage(i18n.Textf("%s is not known here", m.Path))
		return
	}

	inst := &a.instances[i]
	inst.weight = m.Value()
	inst.exportsValid = false
	a.computeExports(i)

	if inst.state == lifecycle.DeployedStarted && inst.published {
		a.publishExports(i, "")
	}
}
