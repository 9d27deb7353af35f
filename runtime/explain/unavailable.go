package explain

import (
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

// NotStartable explains why an instance cannot be started, or returns "" if it can.
func NotStartable(s lifecycle.State) i18n.Text {
	if s == lifecycle.DeployedStarted {
		return "it is started"
	}
	return ""
}

// NotStoppable explains why an instance cannot be stopped, or returns "" if it can.
func NotStoppable(s lifecycle.State, machine bool) i18n.Text {
	switch {
	case machine:
		return "a machine cannot be stopped, only undeployed"
	case s == lifecycle.NotDeployed || s == lifecycle.DeployedStopped:
		return "it is not started"
	}
	return ""
}

// NotDeployed explains why an instance cannot be undeployed, or returns "" if it can.
func NotDeployed(s lifecycle.State) i18n.Text {
	if s == lifecycle.NotDeployed {
		return "it is not deployed"
	}
	return ""
}

// NotForRollout explains why op cannot pause, continue, promote or abort a rollout, or returns "" if it can.
func NotForRollout(r manager.RolloutStatus, op manager.Op) i18n.Text {
	switch paused := r.State == manager.RolloutPaused; {
	case !r.Open():
		return "no rollout is in progress"
	case op == manager.PauseRollout{} && paused:
		return "the rollout is paused"
	case op == manager.ContinueRollout{} && !paused:
		return "the rollout is not paused"
	case op == manager.PromoteRollout{} && r.Stage == "":
		return "the rollout is not at a gate"
	case op == manager.AbortRollout{} && r.NoReturn != "":
		return i18n.Textf("past the point of no return: %s", r.NoReturnText)
	case op == manager.AbortRollout{} && r.Returning:
		return "this is the rollback"
	}

	return ""
}
