package plan

import (
	"maps"
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// batchDivisor determines how many instances of a component are replaced or restarted at the same time: one in four,
// and at least one.
const share = 4

// planInWaves returns the plan for a change that needs no search, because nothing is upgraded in place or no instance
// takes over from another. Removals come first.
func (m *planner) inWaves() Plan {
	waves := m.waves()
	turns := m.turns()

	stops := m.stopJobs()
	for _, g := range m.gone {
		m.remove(g, stops...)
	}

	m.before = slices.Clone(stops)
	m.setValues(stops)
	m.graph(m.want.App.Graph)
	m.recipes()
	m.scripts()
	m.upgrade()

	for _, n := range m.new {
		m.add(n)
	}

	m.startJobs()
	m.replace(waves)

	unchanged := m.resume()
	m.restartInWaves(turns)
	return Plan{
		Steps:     m.steps,
		Refused:   m.refused,
		Kept:      m.kept,
		Unchanged: unchanged,
		Outdated:  m.outdated,
		Replaced:  m.replaced,
		inPlace:   m.allInPlace(),
		context:   m.want.Context,
	}
}

// instanceReplacement is a removed instance together with the new instance that gets its path.
type replacement struct {
	old gone
	now added
}

// takeReplacementWaves takes the replacements that can wait out of the lists of removals and additions, and returns
// them in waves. It does so for components with several replacements, whose other instances then keep running. An
// instance must fit the graph until its turn.
func (m *planner) waves() (waves [][]replacement) {
	var components []string
	all := map[string][]replacement{}
	for _, n := range m.new {
		at := slices.IndexFunc(m.gone, func(g gone) bool { return n.takes && g.path == n.path() })
		if at < 0 || !m.keeps(m.gone[at], n) {
			continue
		}

		if all[n.decl.Component] == nil {
			components = append(components, n.decl.Component)
		}

		n.gate = true
		all[n.decl.Component] = append(all[n.decl.Component], replacement{m.gone[at], n})
	}

	later := map[string]bool{}
	for _, c := range components {
		if len(all[c]) < 2 {
			continue
		}

		for _, r := range all[c] {
			later[r.old.path] = true
		}

		waves = slices.AppendSeq(waves, slices.Chunk(all[c], max(1, len(all[c])/share)))
	}

	m.gone = slices.DeleteFunc(m.gone, func(g gone) bool { return later[g.path] })
	m.new = slices.DeleteFunc(m.new, func(n added) bool { return n.takes && later[n.path()] })
	return waves
}

// canWaitForWave reports whether an instance can stay until its wave replaces it. The whole instance must be started,
// because only then can the plan see that it runs again.
func (m *planner) keeps(g gone, n added) bool {
	if g.old.Component != n.decl.Component || !m.fitsBelow(g.parent, g.old) {
		return false
	}

	for path := range model.Walk([]*model.Instance{g.old}) {
		if m.state[model.Parent(g.path)+path] != lifecycle.DeployedStarted {
			return false
		}
	}

	return true
}

// replaceInWaves adds the steps that replace instances wave by wave. Each wave begins when the previous wave is started
// again.
func (m *planner) replace(waves [][]replacement) {
	gates := m.before
	for _, wave := range waves {
		for _, r := range wave {
			m.remove(r.old, gates...)
		}

		var next []int
		for _, r := range wave {
			m.add(r.now)
			next = append(next, len(m.steps))
		}

		gates = next
	}
}

// restartGroup is either the restarts of one component for changed values, or a new instance that waits for such
// restarts.
type turn struct {
	restarts []restart
	added    *added
	// exported and imported are the prefixes that its instances export and import.
	exported, imported map[string]bool
}

// dependsOn reports whether a group imports from another group, or is a new instance below one of the restarts of that
// group.
func (t *turn) follows(other *turn) bool {
	if uses(t.imported, other.exported) {
		return true
	}

	hostsAddition := func(r restart) bool { return model.Within(t.added.parent, r.path) }
	return t.added != nil && slices.ContainsFunc(other.restarts, hostsAddition)
}

// groupRestarts groups the restarts by component. It also moves the new instances that depend on these restarts from
// p.additions to the result, because they may need a variable that only the new graph has.
func (m *planner) turns() (turns []*turn) {
	byComponent := map[string]*turn{}
	instances := map[*turn][]*model.Instance{}
	for _, r := range m.restarts {
		t := byComponent[r.old.Component]
		if t == nil {
			t = &turn{}
			byComponent[r.old.Component] = t
			turns = append(turns, t)
		}

		t.restarts = append(t.restarts, r)
		instances[t] = append(instances[t], r.old)
	}

	for _, t := range turns {
		t.exported, t.imported = m.prefixes(instances[t]...)
	}

	for known := 0; known < len(turns); {
		known = len(turns)
		var early []added
		for _, n := range m.new {
			t := &turn{added: &n}
			t.exported, t.imported = m.prefixes(n.decl)
			n.gate = !n.takes &&
				slices.ContainsFunc(turns, func(o *turn) bool { return o.added == nil && o.follows(t) })

			if !n.takes && slices.ContainsFunc(turns, t.follows) {
				turns = append(turns, t)
			} else {
				early = append(early, n)
			}
		}

		m.new = early
	}

	return turns
}

// restartInWaves adds the steps for groups, exporters first. Broken instances are restarted before all others, and
// unreachable instances after them.
func (m *planner) restartInWaves(turns []*turn) {
	m.awaitGates(0)
	silent := func(r restart) bool { return m.unreachable(r.path) }

	serving := func(r restart) bool {
		s := m.status[r.path]
		return s == nil || (m.serves(r.path) && !s.UpdateFailed())
	}

	m.restartSome(m.restarts, 1, func(r restart) bool { return !serving(r) && !silent(r) })

	seen := map[*turn]bool{}
	var visit func(t *turn)
	visit = func(t *turn) {
		if seen[t] {
			return
		}

		seen[t] = true

		for _, other := range turns {
			inCycleWithAddition := other.added != nil && other.follows(t)
			if t.follows(other) && !inCycleWithAddition {
				visit(other)
			}
		}

		m.restartSome(t.restarts, share, serving)

		if t.added != nil {
			m.add(*t.added)
			m.awaitGates(len(m.steps) - 1)
		}
	}

	for _, t := range turns {
		visit(t)
	}

	m.restartSome(m.restarts, share, silent)
}

// awaitGates makes later steps wait for some of the Start steps from the index from on: for the gates, and for the
// failed instances of components that are restarted.
func (m *planner) awaitGates(from int) {
	for k := from; k < len(m.steps); k++ {
		s := &m.steps[k]
		st := m.status[s.Path]
		hasFailed := st != nil && st.Failure != nil
		if s.Kind == Start && hasFailed && !m.isRemoved(s.Path) {
			s.Gate = s.Gate ||
				slices.ContainsFunc(m.restarts, func(r restart) bool { return r.old.Component == st.Component })
		}

		if s.Kind == Start && s.Gate {
			m.before = append(m.before, s.Number)
		}
	}
}

// restartSelected adds the steps for the selected restarts of a list, divided into about waveCount waves.
func (m *planner) restartSome(list []restart, waves int, selected func(restart) bool) {
	list = slices.DeleteFunc(slices.Clone(list), func(r restart) bool { return !selected(r) })
	for wave := range slices.Chunk(list, max(1, len(list)/waves)) {
		var numbers []int
		for _, r := range wave {
			numbers = append(numbers, m.step(m.upgradeStep(r), m.before...))
		}
		m.before = numbers
	}
}

// collectPrefixes returns the prefixes that some instances, and the instances below them, export and import in the new
// graph.
func (m *planner) prefixes(list ...*model.Instance) (exported, imported map[string]bool) {
	exported = map[string]bool{}
	imported = map[string]bool{}

	g := m.want.App.Graph
	seen := map[string]bool{}
	for _, i := range model.Walk(list) {
		c := g.Component(i.Component)
		if c == nil || seen[c.Name] {
			continue
		}

		seen[c.Name] = true

		for _, v := range g.Exports(c) {
			prefix, _ := model.SplitName(v.Name)
			exported[prefix] = true
		}

		for _, imp := range g.Imports(c) {
			imported[imp.Prefix] = imported[imp.Prefix] || !imp.External
		}
	}

	return exported, imported
}

// importsAny reports whether one of the imported prefixes is exported.
func uses(imported, exported map[string]bool) bool {
	both := func(prefix string) bool { return imported[prefix] && exported[prefix] }
	return slices.ContainsFunc(slices.Sorted(maps.Keys(imported)), both)
}
