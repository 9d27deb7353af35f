package manager

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/runtime/lifecycle"
)

// setGoal records the state that was requested for an instance. When the instance is stopped or undeployed, its
// descendants follow it (LC-42).
func (a *app) setGoal(i int32, wanted lifecycle.State) {
	a.nodes[i].goal = wanted

	if wanted == lifecycle.DeployedStarted {
		return
	}

	for _, d := range a.subtreeOf(i) {
		n := &a.nodes[d]
		stopsWithParent := n.goal == lifecycle.DeployedStarted && !n.isMachine
		if wanted == lifecycle.NotDeployed || stopsWithParent {
			n.goal = wanted
		}
	}
}

// assumedGoal returns the goal to assume for an instance from a journal that stores no goals.
func (n *node) assumedGoal() lifecycle.State {
	if n.state == lifecycle.DeployedStopped && n.failure == nil {
		return n.state
	}
	return lifecycle.DeployedStarted
}

func (n *node) shouldRun() bool { return n.goal == lifecycle.DeployedStarted }

// getsTraffic reports whether the weight of an instance lets it receive requests.
func (n *node) getsTraffic() bool { return n.weight == nil || *n.weight > 0 }

// isServing reports whether an instance is started, is reachable, gets requests, and is not about to stop.
func (a *app) isServing(i int32) bool {
	n := &a.nodes[i]
	isStarted := n.inUse && n.state == lifecycle.DeployedStarted && !n.removalDeferred
	return isStarted && a.isReachable(n.host) && n.getsTraffic() && !a.awaitsOrderedStop(n.path)
}

// isLeaving reports whether an instance or one of its ancestors is being stopped or removed.
func (a *app) isLeaving(i int32) bool {
	for ; i >= 0; i = a.nodes[i].parent {
		n := &a.nodes[i]
		state, open := a.requestedState(i)
		isStopRequested := open && state != lifecycle.DeployedStarted
		isBeingRemoved := n.removalDeferred || n.state == lifecycle.Undeploying
		if isStopRequested || isBeingRemoved || a.awaitsOrderedStop(n.path) {
			return true
		}
	}

	return false
}

// countInstances returns the number of instances of a component in the given subtrees. Instances that are being removed
// do not count.
func (a *app) countInstances(component string, tops ...int32) (sum int) {
	for _, i := range tops {
		if n := &a.nodes[i]; !n.removalDeferred {
			if n.decl.Component == component {
				sum++
			}
			sum += a.countInstances(component, n.children...)
		}
	}

	return sum
}

func (a *app) isStarted(path string) bool {
	i, exists := a.byPath[path]
	return exists && a.nodes[i].state == lifecycle.DeployedStarted
}

// pathsOfComponent returns the sorted paths of the instances of exactly this component.
func (a *app) pathsOfComponent(component string) (paths []string) {
	for i := range a.nodes {
		if n := &a.nodes[i]; n.inUse && n.decl.Component == component {
			paths = append(paths, n.path)
		}
	}
	slices.SortFunc(paths, strings.Compare)
	return paths
}
