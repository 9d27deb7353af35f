package tui

import (
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/tui/pane"
)

// rolloutActions returns the actions that control the open rollout.
func (rs *runs) rolloutActions() []pane.Action {
	var r manager.RolloutStatus
	if v := rs.current(); v != nil {
		r = v.Rollout
	}
	none, paused, running := "", "", ""
	if !r.Open() {
		none = "no rollout is open"
	}
	if r.State == manager.RolloutPaused {
		paused = "the rollout is paused"
	} else {
		running = "the rollout is not paused"
	}
	return []pane.Action{
		wish("rollout.pause", "", "Pause the rollout", pane.First(none, paused), pane.Operate{Op: manager.PauseRollout{}}),
		wish("rollout.continue", "", "Continue the rollout", pane.First(none, running),
			pane.Operate{Op: manager.ContinueRollout{}}),
		wish("rollout.abort", "", "Abort the rollout", none, pane.Operate{Op: manager.AbortRollout{}}),
	}
}
