package simulator

import (
	"path"
	"slices"

	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/simulator/profile"
)

// In a handover, a new machine gets the container of a temporary replica (ADR 0046). The simulation keeps two machines
// at one address. The new one exists at once, and its services are ready at once, because they have been running all
// along. The replica loses its agent, and takes no time to terminate.

// beginHandover lets the new machine c take over the container of the machine at the path successor, if that runs.
func (w *World) beginHandover(c *client, successor string) {
	from := w.agents[successor]
	if from == nil || from.machine.power != powerOn {
		return
	}

	w.killAgent(from)
	from.machine.handedOver = true
	c.machine.takenFrom = from.machine
}

// skipsForHandover reports whether a handover has left nothing to do for an action of the target.
func (m *simMachine) skipsForHandover(act profile.Act) bool {
	if act == profile.Terminate {
		return m.handedOver
	}

	return m.takenFrom != nil && m.starts == 0
}

// continuesProcess reports whether a recipe only prepares an instance for a process that was handed over to it. It
// records the start with which the instance gets that process.
func (m *simMachine) continuesProcess(r agent.Run) bool {
	if m.takenFrom == nil || slices.Contains(m.continued, r.View.Path) {
		return false
	}

	hasProcess := slices.ContainsFunc(m.takenFrom.services, func(s *service) bool {
		return s.alive() && path.Base(s.start.path) == path.Base(r.View.Path)
	})
	if hasProcess && r.Op == lifecycle.Start {
		m.continued = append(m.continued, r.View.Path)
	}

	return hasProcess
}
