package pane

import "github.com/roboconf/workbench/runtime/lifecycle"

// NothingRuns explains why an action needs a run. A deployment may be running without being open.
const NothingRuns = "no run is open; press F5"

// First returns the first reason that is not empty.
func First(reasons ...string) string {
	for _, r := range reasons {
		if r != "" {
			return r
		}
	}
	return ""
}

// NotStartable explains why an instance cannot be started; "" if it can.
func NotStartable(s lifecycle.State) string {
	if s == lifecycle.DeployedStarted {
		return "it is started"
	}
	return ""
}

// NotStoppable explains why an instance cannot be stopped; "" if it can.
func NotStoppable(s lifecycle.State, machine bool) string {
	switch {
	case machine:
		return "a machine cannot be stopped, only undeployed"
	case s == lifecycle.NotDeployed || s == lifecycle.DeployedStopped:
		return "it is not started"
	}
	return ""
}

// NotDeployed explains why an instance cannot be undeployed; "" if it can.
func NotDeployed(s lifecycle.State) string {
	if s == lifecycle.NotDeployed {
		return "it is not deployed"
	}
	return ""
}
