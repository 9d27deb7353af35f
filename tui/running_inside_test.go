package tui

import (
	"testing"

	"github.com/roboconf/workbench/runtime/manager"
)

// The command that prepares a simulation runs outside the event loop, which may change the configuration meanwhile.
func TestSimulationIsPreparedWithACopyOfTheConfiguration(t *testing.T) {
	m := opened(t).m
	m.runs.startSimulation()
	prepare := m.cmds[len(m.cmds)-1]

	m.cfg.ReadLimits = func(string) (manager.SetLimits, error) {
		t.Error("the command reads the configuration of the event loop")
		return manager.SetLimits{}, nil
	}
	prepare()
}
