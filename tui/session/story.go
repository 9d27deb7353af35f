package session

import (
	"time"

	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator/scenario"
)

// Story returns a scenario with the operations and faults of this session at the same moments, followed by a wait until
// nothing is left to happen. It does not include edits of the files, because a scenario starts with the current files.
func (s *Session) Story() []scenario.Step {
	var steps []scenario.Step
	at := time.Duration(0)
	for _, d := range s.world.Deeds() {
		switch d.Op.(type) {
		case manager.Create, manager.SetGraph, manager.SetValues, manager.Rollout,
			manager.PauseRollout, manager.ContinueRollout, manager.PromoteRollout, manager.AbortRollout:
			continue
		}

		if d.At > at {
			steps = append(steps, scenario.Run{For: d.At - at})
			at = d.At
		}

		steps = append(steps, d.Step())
	}

	return append(steps, scenario.Settle{})
}
