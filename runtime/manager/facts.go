package manager

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/runtime/lifecycle"
)

// setGoal records the state that was requested of an instance. Those below it follow it down (LC-42).
func (a *app) setGoal(i int32, wanted lifecycle.State) {
	a.nodes[i].goal = wanted

	if wanted == lifecycle.DeployedStarted {
		return
	}

	for _, d := range a.below(i) {
		if n := &a.nodes[d]; wanted == lifecycle.NotDeployed || (n.goal == lifecycle.DeployedStarted && !n.machine) {
			n.goal = wanted
		}
	}
}

// assumedGoal returns the goal of an instance from a journal that has none.
func (n *node) assumedGoal() lifecycle.State {
	if n.state == lifecycle.DeployedStopped && n.failure == nil {
		return n.state
	}
	return lifecycle.DeployedStarted
}

func (n *node) shouldRun() bool { return n.goal == lifecycle.DeployedStarted }

// serves reports whether an instance is started, can be reached, gets requests, and is not about to stop.
func (a *app) serves(i int32) bool {
	n := &a.nodes[i]
	return n.used && n.state == lifecycle.DeployedStarted && !n.dying && a.reachable(n.host) &&
		(n.weight == nil || *n.weight > 0) && !a.descends(n.path)
}

// leaving reports whether the stop or the removal of an instance, or of one above it, is under way.
func (a *app) leaving(i int32) bool {
	for ; i >= 0; i = a.nodes[i].parent {
		n := &a.nodes[i]
		if state, open := a.requested(i); (open && state != lifecycle.DeployedStarted) ||
			n.dying || n.state == lifecycle.Undeploying || a.descends(n.path) {
			return true
		}
	}

	return false
}

// count returns how many instances of a component are in some subtrees, without those that are being removed.
func (a *app) count(component string, tops ...int32) (sum int) {
	for _, i := range tops {
		if n := &a.nodes[i]; !n.dying {
			if n.decl.Component == component {
				sum++
			}
			sum += a.count(component, n.children...)
		}
	}

	return sum
}

func (a *app) started(path string) bool {
	i, there := a.paths[path]
	return there && a.nodes[i].state == lifecycle.DeployedStarted
}

// allOf returns the instances of exactly this component, in the order of their paths.
func (a *app) allOf(component string) (paths []string) {
	for i := range a.nodes {
		if n := &a.nodes[i]; n.used && n.decl.Component == component {
			paths = append(paths, n.path)
		}
	}
	slices.SortFunc(paths, strings.Compare)
	return paths
}
