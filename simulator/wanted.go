package simulator

import (
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator/property"
)

// recordWanted records the state that an accepted operation requests for each instance. A run succeeds when all these
// states are reached.
func (w *World) recordWanted(op manager.Op) {
	switch op := op.(type) {
	case manager.Request:
		if op.State != lifecycle.DeployedStarted {
			w.recordWantedSubtree(op.Path, op.State) // The descendants follow (LC-42).
		}
		w.wanted[op.Path] = op.State
	case manager.StartAlone:
		w.wanted[op.Path] = lifecycle.DeployedStarted
	case manager.DeployAndStart:
		w.recordWantedSubtree(op.Path, lifecycle.DeployedStarted)
	case manager.StopAll:
		w.recordWantedSubtree(op.Path, lifecycle.DeployedStopped)
	case manager.UndeployAll:
		w.recordWantedSubtree(op.Path, lifecycle.NotDeployed)
	case manager.Remove:
		if op.Deferred {
			w.recordWantedSubtree(op.Path, lifecycle.NotDeployed)
		}
	case manager.Rename:
		clear(w.wanted) // Only undeployed instances can be renamed, so earlier requests are void.
	}
}

// recordWantedSubtree records a requested state for a whole subtree. Machines are never stopped (LC-65), and undeployed
// instances cannot be stopped.
func (w *World) recordWantedSubtree(path string, s lifecycle.State) {
	for _, i := range w.subtreeOf(path) {
		canStop := !i.Machine && w.wanted[i.Path] == lifecycle.DeployedStarted
		if s != lifecycle.DeployedStopped || canStop {
			w.wanted[i.Path] = s
		}
	}
}

// subtreeOf returns an instance and its descendants, parents first. It returns all instances if path is "".
func (w *World) subtreeOf(path string) (list []*property.Instance) {
	if path == "" {
		return w.System().Instances
	}

	if top := w.lookupInstance(path); top != nil {
		list = append(list, &top.Instance)
	}

	for k := 0; k < len(list); k++ {
		list = append(list, list[k].Children...)
	}

	return list
}

// unmetInstances returns the instances that are not in their requested state, parents first.
func (w *World) unmetInstances() []*property.Instance {
	var list []*property.Instance
	for _, i := range w.System().Instances {
		if s, asked := w.wanted[i.Path]; asked && s != i.State {
			list = append(list, i)
		}
	}
	return list
}
