package manager

import (
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// subtreeAtPath returns the instance at path with its descendants, or all instances if path is empty. With
// softwareOnly, it leaves out machines.
func (a *app) subtreeAtPath(path string, softwareOnly bool) []int32 {
	tops, ok := a.operationRoots(path)
	if !ok {
		return nil
	}
	return slices.DeleteFunc(a.withDescendants(tops), func(i int32) bool {
		return softwareOnly && a.nodes[i].isMachine
	})
}

// awaitsOrderedStop reports whether an instance is in a wave of an ordered stop that was not requested yet.
func (a *app) awaitsOrderedStop(path string) bool {
	return slices.ContainsFunc(a.orderedStops, func(stop orderedStop) bool {
		return slices.ContainsFunc(stop.waves, func(wave []string) bool { return slices.Contains(wave, path) })
	})
}

// isAboutToStart reports whether an instance is only waiting for exports that started instances have already published.
func (a *app) isAboutToStart(i int32) bool {
	n := &a.nodes[i]
	return n.state == lifecycle.Unresolved && n.failure == nil && a.missingExport(i) == ""
}

// missingExport returns a mandatory prefix of an instance that no other started instance exports to it. It returns ""
// if no prefix is missing.
func (a *app) missingExport(i int32) string {
	exported := map[string]bool{}
	seen := map[string]bool{}
	for d := range a.nodes {
		n := &a.nodes[d]
		isOtherStarted := n.inUse && int32(d) != i && n.state == lifecycle.DeployedStarted
		if isOtherStarted && !seen[n.decl.Component] && model.MayImport(a.graph, a.nodes[i].decl.Component, n.decl) {
			seen[n.decl.Component] = true
			prefixes, _ := a.exportedPrefixes(int32(d))
			for _, p := range prefixes {
				exported[p] = true
			}
		}
	}

	for _, imp := range a.graph.Imports(a.graph.Component(a.nodes[i].decl.Component)) {
		isAvailable := !imp.External && exported[imp.Prefix]
		if !imp.Optional && !isAvailable {
			return imp.Prefix
		}
	}

	return ""
}

// hasAnsweredDryRuns reports whether the agent of a machine has answered all its dry runs.
func (a *app) hasAnsweredDryRuns(hostIdx int32) bool {
	for _, r := range a.unanswered { // the result does not depend on the order
		if request, ok := r.body.(*message.InstanceRequest); ok && request.DryRun && r.host == hostIdx {
			return false
		}
	}
	return true
}

// isBusy reports whether work on a recipe or a machine is in progress, or will be retried soon.
func (a *app) isBusy() bool {
	for i := range a.nodes {
		n := &a.nodes[i]
		isWorking := n.state.Transitive() || n.failure.Retried()
		if n.inUse && isWorking && a.describeUnreachable(int32(i)) == nil {
			return true
		}
	}

	for _, r := range a.unanswered { // the result does not depend on the order
		if a.isReachable(r.host) {
			return true
		}
	}

	return false
}
