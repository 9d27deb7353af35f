package manager

import (
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// moveAgent sends the settings of another broker to an agent.
func (m *Manager) moveAgent(a *app, op MoveAgent) error {
	hostIdx, err := a.findRunningAgent(op.Path)
	switch {
	case err != nil:
		return i18n.Errorf("switch the broker of %s of %s: %w", op.Path, a.name, err)
	case !m.online:
		return i18n.Errorf("switch the broker of %s of %s: the broker is not reachable; try again later",
			op.Path, a.name)
	}

	m.publish(a.agentTarget(hostIdx), &message.MessagingSwitch{Kind: op.Kind, Deadline: op.Deadline}, m.corrID)
	return nil
}

// loseAgent executes step 3 of MS-90 for an agent that did not connect.
func (m *Manager) loseAgent(a *app, op LoseAgent) error {
	hostIdx, err := a.findRunningAgent(op.Path)
	if err != nil {
		return i18n.Errorf("mark the agent of %s of %s as lost: %w", op.Path, a.name, err)
	}

	m.setProblem(a, hostIdx, "messaging")
	return nil
}

// findRunningAgent returns the host index of the machine at path. It returns an error unless the agent of that machine
// is running.
func (a *app) findRunningAgent(path string) (int32, error) {
	i, ok := a.byPath[path]
	switch {
	case !ok || !a.nodes[i].isMachine:
		return 0, noInstanceErrorf(path, "there is no such machine")
	case a.nodes[i].state != lifecycle.DeployedStarted:
		return 0, i18n.Errorf("the machine is %s: its agent does not run", a.nodes[i].state.String())
	}

	return a.nodes[i].host, nil
}
