package plan

import (
	"maps"
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// batchDivisor determines how many instances of a component are replaced or restarted at the same time: one in four,
// and at least one.
const batchDivisor = 4

// planInWaves returns the plan for a change that needs no search, because nothing is upgraded in place or no instance
// takes over from another. Removals come first.
func (p *planner) planInWaves() Plan {
	waves := p.takeReplacementWaves()
	restartGroups := p.groupRestarts()

	stops := p.stopJobs()
	for _, rem := range p.removals {
		p.undeployAndRemove(rem, stops...)
	}

	p.prerequisites = slices.Clone(stops)
	p.addValueSteps(stops)
	p.addGraphStep(p.want.App.Graph)
	p.addRecipeSteps()
	p.addScriptsStep()
	p.addTemplateStep()

	for _, add := range p.additions {
		p.addAndStart(add)
	}

	p.startJobs()
	p.replaceInWaves(waves)

	unchanged := p.startUnstarted()
	p.restartInWaves(restartGroups)
	return Plan{
		Steps:     p.steps,
		Refused:   p.refused,
		Kept:      p.kept,
		Unchanged: unchanged,
		Outdated:  p.outdated,
		Replaced:  p.replaced,
		inPlace:   p.upgradesAllInPlace(),
		context:   p.want.Context,
	}
}

// instanceReplacement is a removed instance together with the new instance that gets its path.
type instanceReplacement struct {
	removal  removal
	addition addition
}

// takeReplacementWaves takes the replacements that can wait out of the lists of removals and additions, and returns
// them in waves. It does so for components with several replacements, whose other instances then keep running. An
// instance must fit the graph until its turn.
func (p *planner) takeReplacementWaves() (waves [][]instanceReplacement) {
	var components []string
	byComponent := map[string][]instanceReplacement{}
	for _, add := range p.additions {
		at := slices.IndexFunc(p.removals, func(rem removal) bool {
			return add.isReplacement &&
				rem.path == add.path()
		})
		if at < 0 || !p.canWaitForWave(p.removals[at], add) {
			continue
		}

		if byComponent[add.decl.Component] == nil {
			components = append(components, add.decl.Component)
		}

		add.gate = true
		byComponent[add.decl.Component] = append(byComponent[add.decl.Component],
			instanceReplacement{p.removals[at], add})
	}

	later := map[string]bool{}
	for _, c := range components {
		if len(byComponent[c]) < 2 {
			continue
		}

		for _, r := range byComponent[c] {
			later[r.removal.path] = true
		}

		waves = slices.AppendSeq(waves, slices.Chunk(byComponent[c], max(1, len(byComponent[c])/batchDivisor)))
	}

	p.removals = slices.DeleteFunc(p.removals, func(rem removal) bool { return later[rem.path] })
	p.additions = slices.DeleteFunc(p.additions, func(add addition) bool {
		return add.isReplacement && later[add.path()]
	})
	return waves
}

// canWaitForWave reports whether an instance can stay until its wave replaces it. The whole instance must be started,
// because only then can the plan see that it runs again.
func (p *planner) canWaitForWave(rem removal, add addition) bool {
	if rem.old.Component != add.decl.Component || !p.treeFitsNewGraph(rem.parent, rem.old) {
		return false
	}

	for path := range model.Walk([]*model.Instance{rem.old}) {
		if p.state[model.Parent(rem.path)+path] != lifecycle.DeployedStarted {
			return false
		}
	}

	return true
}

// replaceInWaves adds the steps that replace instances wave by wave. Each wave begins when the previous wave is started
// again.
func (p *planner) replaceInWaves(waves [][]instanceReplacement) {
	gates := p.prerequisites
	for _, wave := range waves {
		for _, r := range wave {
			p.undeployAndRemove(r.removal, gates...)
		}

		var next []int
		for _, r := range wave {
			p.addAndStart(r.addition)
			next = append(next, len(p.steps))
		}

		gates = next
	}
}

// restartGroup is either the restarts of one component for changed values, or a new instance that waits for such
// restarts.
type restartGroup struct {
	restarts []restart
	addition *addition
	// exported and imported are the prefixes that its instances export and import.
	exported, imported map[string]bool
}

// dependsOn reports whether a group imports from another group, or is a new instance below one of the restarts of that
// group.
func (t *restartGroup) dependsOn(other *restartGroup) bool {
	if importsAny(t.imported, other.exported) {
		return true
	}

	hostsAddition := func(r restart) bool { return model.Within(t.addition.parent, r.path) }
	return t.addition != nil && slices.ContainsFunc(other.restarts, hostsAddition)
}

// groupRestarts groups the restarts by component. It also moves the new instances that depend on these restarts from
// p.additions to the result, because they may need a variable that only the new graph has.
func (p *planner) groupRestarts() (groups []*restartGroup) {
	byComponent := map[string]*restartGroup{}
	instances := map[*restartGroup][]*model.Instance{}
	for _, r := range p.restarts {
		t := byComponent[r.old.Component]
		if t == nil {
			t = &restartGroup{}
			byComponent[r.old.Component] = t
			groups = append(groups, t)
		}

		t.restarts = append(t.restarts, r)
		instances[t] = append(instances[t], r.old)
	}

	for _, t := range groups {
		t.exported, t.imported = p.collectPrefixes(instances[t]...)
	}

	for known := 0; known < len(groups); {
		known = len(groups)
		var early []addition
		for _, add := range p.additions {
			t := &restartGroup{addition: &add}
			t.exported, t.imported = p.collectPrefixes(add.decl)
			add.gate = !add.isReplacement &&
				slices.ContainsFunc(groups, func(o *restartGroup) bool { return o.addition == nil && o.dependsOn(t) })

			if !add.isReplacement && slices.ContainsFunc(groups, t.dependsOn) {
				groups = append(groups, t)
			} else {
				early = append(early, add)
			}
		}

		p.additions = early
	}

	return groups
}

// restartInWaves adds the steps for groups, exporters first. Broken instances are restarted before all others, and
// unreachable instances after them.
func (p *planner) restartInWaves(groups []*restartGroup) {
	p.awaitGates(0)
	isUnreachable := func(r restart) bool { return p.isUnreachable(r.path) }

	serving := func(r restart) bool {
		s := p.status[r.path]
		return s == nil || (p.isServing(r.path) && !s.UpdateFailed())
	}

	p.restartSelected(p.restarts, 1, func(r restart) bool { return !serving(r) && !isUnreachable(r) })

	seen := map[*restartGroup]bool{}
	var visit func(t *restartGroup)
	visit = func(t *restartGroup) {
		if seen[t] {
			return
		}

		seen[t] = true

		for _, other := range groups {
			inCycleWithAddition := other.addition != nil && other.dependsOn(t)
			if t.dependsOn(other) && !inCycleWithAddition {
				visit(other)
			}
		}

		p.restartSelected(t.restarts, batchDivisor, serving)

		if t.addition != nil {
			p.addAndStart(*t.addition)
			p.awaitGates(len(p.steps) - 1)
		}
	}

	for _, t := range groups {
		visit(t)
	}

	p.restartSelected(p.restarts, batchDivisor, isUnreachable)
}

// awaitGates makes later steps wait for some of the Start steps from the index from on: for the gates, and for the
// failed instances of components that are restarted.
func (p *planner) awaitGates(from int) {
	for k := from; k < len(p.steps); k++ {
		s := &p.steps[k]
		st := p.status[s.Path]
		hasFailed := st != nil && st.Failure != nil
		if s.Kind == Start && hasFailed && !p.isRemoved(s.Path) {
			s.Gate = s.Gate ||
				slices.ContainsFunc(p.restarts, func(r restart) bool { return r.old.Component == st.Component })
		}

		if s.Kind == Start && s.Gate {
			p.prerequisites = append(p.prerequisites, s.Number)
		}
	}
}

// restartSelected adds the steps for the selected restarts of a list, divided into about waveCount waves.
func (p *planner) restartSelected(list []restart, waveCount int, selected func(restart) bool) {
	list = slices.DeleteFunc(slices.Clone(list), func(r restart) bool { return !selected(r) })
	for wave := range slices.Chunk(list, max(1, len(list)/waveCount)) {
		var numbers []int
		for _, r := range wave {
			numbers = append(numbers, p.addStep(p.upgradeStep(r), p.prerequisites...))
		}
		p.prerequisites = numbers
	}
}

// collectPrefixes returns the prefixes that some instances, and the instances below them, export and import in the new
// graph.
func (p *planner) collectPrefixes(list ...*model.Instance) (exported, imported map[string]bool) {
	exported = map[string]bool{}
	imported = map[string]bool{}

	g := p.want.App.Graph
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
func importsAny(imported, exported map[string]bool) bool {
	both := func(prefix string) bool { return imported[prefix] && exported[prefix] }
	return slices.ContainsFunc(slices.Sorted(maps.Keys(imported)), both)
}
