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
		return a.hasTurns
	}
	if !m.evaluateBarrier(a).Progresses() {
		return false
	}

	serving := map[string]int{}
	exporters := map[string]int{}
	for i := range int32(len(a.nodes)) {
		if a.runsProgram(i) && !a.isDrained(i) {
			serving[a.nodes[i].decl.Component]++
			prefixes, _ := a.exportedPrefixes(i)
			for _, p := range prefixes {
				exporters[p]++
			}
		}
	}

	for i := range int32(len(a.nodes)) {
		if a.runsProgram(i) && m.isRecovering(a, i, serving[a.nodes[i].decl.Component] < 2, exporters) {
			return true
		}
	}

	return false
}

// runsProgram reports whether an instance is started, reachable software that is not a job.
func (a *app) runsProgram(i int32) bool {
	n := &a.nodes[i]
	isStarted := n.inUse && !n.isMachine && n.state == lifecycle.DeployedStarted
	return isStarted && a.isReachable(n.host) && !a.isJob(i)
}

// isRecovering reports whether an instance may lack an exporter for a prefix, or may restart without a drain.
// isOnlyReplica means that no other instance serves in its place. exporters counts the serving exporters by prefix.
func (m *Manager) isRecovering(a *app, i int32, isOnlyReplica bool, exporters map[string]int) bool {
	n := &a.nodes[i]
	restartInterrupts := n.turn != nil && (isOnlyReplica || n.turn.phase == turnUndrained)
	if n.regainedImport || restartInterrupts {
		return true
	}

	g := a.graph
	previous := a.rollout.Previous().Graph
	existedBefore := previous != nil && previous.Component(n.decl.Component) != nil
	if existedBefore && n.version.Imports != a.wantedVersion(i).Imports {
		g = previous
	}

	p := g.Policy(n.decl.Component)
	restarts := isOnlyReplica && p.Service() && p.Reload == ""
	return slices.ContainsFunc(g.Imports(g.Component(n.decl.Component)), func(imp model.Import) bool {
		if imp.External || exporters[imp.Prefix] == 0 {
			return false
		}
		if !hasImportWithPrefix(n.imports, imp.Prefix) {
			return true
		}

		return restarts && !m.hasAppliedImports(a, i, imp.Prefix, exporters[imp.Prefix])
	})
}

// hasAppliedImports reports whether an instance has confirmed exactly count imports with the given prefix.
func (m *Manager) hasAppliedImports(a *app, i int32, prefix string, count int) bool {
	for _, imp := range a.nodes[i].imports {
		if imp.Prefix == prefix {
			count--
		}
	}
	return count == 0 && m.barrier.HasAnswered(a.barrierAgent(a.nodes[i].host))
}

func hasImportWithPrefix(imports []Import, prefix string) bool {
	return slices.ContainsFunc(imports, func(imp Import) bool { return imp.Prefix == prefix })
}

// noteRegainedImport compares a report with the previous report, and records whether a running instance has gained the
// first import of a prefix. An agent reports an import before it applies the import.
func (n *node) noteRegainedImport(state lifecycle.State, imports []Import) {
	if !isRunningState(n.state) || !isRunningState(state) {
		n.regainedImport = false
		return
	}

	for k := 0; k < len(imports) && !n.regainedImport; k++ {
		isFirstOfPrefix := k == 0 || imports[k].Prefix != imports[k-1].Prefix
		n.regainedImport = isFirstOfPrefix && !hasImportWithPrefix(n.imports, imports[k].Prefix)
	}
}

// confirmRegainedImports records that the instances of a machine have applied their imports, except for the instances
// that are waiting for a restart.
func (a *app) confirmRegainedImports(machine string) {
	if top, ok := a.byPath[machine]; ok {
		for _, i := range a.agentScope(a.nodes[top].host) {
			a.nodes[i].regainedImport = a.nodes[i].regainedImport && a.nodes[i].needsRestart
		}
	}
}
