package manager

import (
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// Recovering reports whether a started instance may fail requests until it has applied a change of its imports. The
// states of the instances do not show this condition, so a simulation that starts from these states cannot promise
// anything.
func (m *Manager) Recovering(name string) bool {
	a := m.apps[name]
	if a == nil {
		return false
	}
	if !a.rollout.Open() { // an exporter may have crashed
		return a.turns
	}
	if !m.judge(a).Progresses() {
		return false
	}

	serving := map[string]int{}
	exporters := map[string]int{}
	for i := range int32(len(a.nodes)) {
		if a.runsProgram(i) && !a.isDrained(i) {
			serving[a.nodes[i].decl.Component]++
			prefixes, _ := a.prefixes(i)
			for _, p := range prefixes {
				exporters[p]++
			}
		}
	}

	for i := range int32(len(a.nodes)) {
		if a.runsProgram(i) && m.recovers(a, i, serving[a.nodes[i].decl.Component] < 2, exporters) {
			return true
		}
	}

	return false
}

// runsProgram reports whether an instance is started, reachable software that is not a job.
func (a *app) runsProgram(i int32) bool {
	n := &a.nodes[i]
	isStarted := n.used && !n.machine && n.state == lifecycle.DeployedStarted
	return isStarted && a.reachable(n.host) && !a.isJob(i)
}

// isRecovering reports whether an instance may lack an exporter for a prefix, or may restart without a drain.
// isOnlyReplica means that no other instance serves in its place. exporters counts the serving exporters by prefix.
func (m *Manager) recovers(a *app, i int32, alone bool, exporters map[string]int) bool {
	n := &a.nodes[i]
	restartInterrupts := n.turn != nil && (alone || n.turn.phase == undrained)
	if n.regained || restartInterrupts {
		return true
	}

	g := a.graph
	previous := a.rollout.Previous().Graph
	existedBefore := previous != nil && previous.Component(n.decl.Component) != nil
	if existedBefore && n.version.Imports != a.wantedVersion(i).Imports {
		g = previous
	}

	p := g.Policy(n.decl.Component)
	restarts := alone && p.Service() && p.Reload == ""
	return slices.ContainsFunc(g.Imports(g.Component(n.decl.Component)), func(imp model.Import) bool {
		if imp.External || exporters[imp.Prefix] == 0 {
			return false
		}
		if !holdsPrefix(n.imports, imp.Prefix) {
			return true
		}

		return restarts && !m.hasApplied(a, i, imp.Prefix, exporters[imp.Prefix])
	})
}

// hasAppliedImports reports whether an instance has confirmed exactly count imports with the given prefix.
func (m *Manager) hasApplied(a *app, i int32, prefix string, count int) bool {
	for _, imp := range a.nodes[i].imports {
		if imp.Prefix == prefix {
			count--
		}
	}
	return count == 0 && m.barrier.Heard(a.member(a.nodes[i].host))
}

func holdsPrefix(imports []Import, prefix string) bool {
	return slices.ContainsFunc(imports, func(imp Import) bool { return imp.Prefix == prefix })
}

// noteRegainedImport compares a report with the previous report, and records whether a running instance has gained the
// first import of a prefix. An agent reports an import before it applies the import.
func (n *node) noteRegained(state lifecycle.State, imports []Import) {
	if !running(n.state) || !running(state) {
		n.regained = false
		return
	}

	for k := 0; k < len(imports) && !n.regained; k++ {
		isFirstOfPrefix := k == 0 || imports[k].Prefix != imports[k-1].Prefix
		n.regained = isFirstOfPrefix && !holdsPrefix(n.imports, imports[k].Prefix)
	}
}

// confirmRegainedImports records that the instances of a machine have applied their imports, except for the instances
// that are waiting for a restart.
func (a *app) confirmRegained(machine string) {
	if top, ok := a.paths[machine]; ok {
		for _, i := range a.scope(a.nodes[top].host) {
			a.nodes[i].regained = a.nodes[i].regained && a.nodes[i].needsRestart
		}
	}
}
