package manager

import (
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// Recovering reports whether a started instance may fail requests until it has applied a change of its imports. The
// states of the instances do not show that, so a simulation that begins with them cannot promise anything.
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

func (a *app) runsProgram(i int32) bool {
	n := &a.nodes[i]
	return n.used && !n.machine && n.state == lifecycle.DeployedStarted && a.reachable(n.host) && !a.isJob(i)
}

// recovers reports whether an instance may have no exporter of a prefix, or may restart without a drain. alone means
// that no other instance serves in its place.
func (m *Manager) recovers(a *app, i int32, alone bool, exporters map[string]int) bool {
	n := &a.nodes[i]
	if n.regained || (n.turn != nil && (alone || n.turn.phase == undrained)) {
		return true
	}

	g := a.graph
	if previous := a.rollout.Previous().Graph; previous != nil && previous.Component(n.decl.Component) != nil &&
		n.version.Imports != a.wantedVersion(i).Imports {
		g = previous
	}

	p := g.Policy(n.decl.Component)
	restarts := alone && p.Service() && p.Reload == ""
	return slices.ContainsFunc(g.Imports(g.Component(n.decl.Component)), func(imp model.Import) bool {
		if imp.External || exporters[imp.Prefix] == 0 {
			return false
		}
		return !holdsPrefix(n.imports, imp.Prefix) ||
			(restarts && !m.hasApplied(a, i, imp.Prefix, exporters[imp.Prefix]))
	})
}

// hasApplied reports whether an instance has confirmed a number of imports with a prefix.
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

// noteRegained compares a report with the one before. An agent reports an import before it applies it.
func (n *node) noteRegained(state lifecycle.State, imports []Import) {
	if (n.state != lifecycle.DeployedStarted && n.state != lifecycle.Starting) || !running(state) {
		n.regained = false
		return
	}

	for k := 0; k < len(imports) && !n.regained; k++ {
		n.regained = (k == 0 || imports[k].Prefix != imports[k-1].Prefix) && !holdsPrefix(n.imports, imports[k].Prefix)
	}
}

// confirmRegained records that the instances of a machine have applied their imports, except those that wait for a
// restart.
func (a *app) confirmRegained(machine string) {
	if top, ok := a.paths[machine]; ok {
		for _, i := range a.scope(a.nodes[top].host) {
			a.nodes[i].regained = a.nodes[i].regained && a.nodes[i].needsRestart
		}
	}
}
