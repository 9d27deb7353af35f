package manager

import (
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// subtree returns the instance at a path with its descendants, or all for "". With software, it leaves out machines.
func (a *app) subtree(path string, software bool) []int32 {
	from, ok := a.from(path)
	if !ok {
		return nil
	}
	return slices.DeleteFunc(a.breadth(from), func(i int32) bool { return software && a.nodes[i].machine })
}

// descends reports whether an ordered stop is going to reach an instance.
func (a *app) descends(path string) bool {
	return slices.ContainsFunc(a.descents, func(d descent) bool {
		return slices.ContainsFunc(d.waves, func(wave []string) bool { return slices.Contains(wave, path) })
	})
}

// aboutToStart reports whether an instance waits only for exports that started instances have published.
func (a *app) aboutToStart(i int32) bool {
	n := &a.nodes[i]
	return n.state == lifecycle.Unresolved && n.failure == nil && a.missingExport(i) == ""
}

// missingExport returns a mandatory prefix of an instance that no other started instance exports for it; "" for none.
func (a *app) missingExport(i int32) string {
	exported := map[string]bool{}
	seen := map[string]bool{}
	for d := range a.nodes {
		if n := &a.nodes[d]; n.used && int32(d) != i &&
			n.state == lifecycle.DeployedStarted && !seen[n.decl.Component] &&
			model.MayImport(a.graph, a.nodes[i].decl.Component, n.decl) {
			seen[n.decl.Component] = true
			prefixes, _ := a.prefixes(int32(d))
			for _, p := range prefixes {
				exported[p] = true
			}
		}
	}

	for _, imp := range a.graph.Imports(a.graph.Component(a.nodes[i].decl.Component)) {
		if !imp.Optional && (imp.External || !exported[imp.Prefix]) {
			return imp.Prefix
		}
	}

	return ""
}

// hasAnswered reports whether an agent has answered its dry runs.
func (a *app) hasAnswered(k int32) bool {
	for _, r := range a.asked { // the result does not depend on the order
		if request, ok := r.body.(*message.InstanceRequest); ok && request.DryRun && r.host == k {
			return false
		}
	}
	return true
}

// busy reports whether a recipe or a machine is under way, or will be tried again soon.
func (a *app) busy() bool {
	for i := range a.nodes {
		if n := &a.nodes[i]; n.used && (n.state.Transitive() || n.failure.Retried()) && a.unreachable(int32(i)) == nil {
			return true
		}
	}

	for _, r := range a.asked { // whether there is one does not depend on the order
		if a.reachable(r.host) {
			return true
		}
	}

	return false
}
