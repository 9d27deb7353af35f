package plan

import (
	"maps"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/plan/search"
)

// orderer makes the plans that follow written and default lines. It describes the differences that its planner has
// found as a search.Problem, and writes the resulting moves as steps.
type orderer struct {
	*planner
	lines []rollout.Line
	// bridge is the new graph, extended by the components that only the instances to remove need.
	bridge *model.Graph
	units  []*unit

	// serving counts the serving instances of each component, and rolling counts how many of them are restarted.
	serving, rolling map[string]int
	// staying counts the serving instances of each component that are not removed.
	staying map[string]int

	// coldMembers has the paths of the members of the clusters that do not work when the plan begins to start instances.
	coldMembers []string

	// types caches the results of typesOf.
	types map[string][]string
	// changing has the components whose instances are either old or new.
	changing map[string]bool
	// countBefore and countAfter count the instances of each subject, without the temporary replicas of a surge.
	countBefore, countAfter map[rollout.Subject]int
	strategies              []*strategy
	// reweigh has the operations that change the weights left by an earlier rollout.
	reweigh []manager.Weigh

	groups  []*group
	members []member
	// uses has the groups that each group depends on after the change.
	uses map[*group][]*group
	// servers is true for the components that are known servers, such as databases. See addLikelyUses.
	servers map[string]bool
	problem search.Problem
	// warnings becomes Plan.warnings.
	warnings []i18n.Text
}

// linesFor returns the lines that a plan follows. A rollback takes the lines of the release that it leaves, because
// they have allowed this change in the other direction. What was new is then old, and there are no gates.
func linesFor(want Want, have Have) (lines []rollout.Line) {
	switch {
	case want.Live:
		return slices.DeleteFunc(rollout.Of(want.App.Scripts), func(l rollout.Line) bool {
			return l.Kind != rollout.AtLeast && l.Kind != rollout.Roll
		})
	case !want.Back:
		return rollout.Of(want.App.Scripts)
	}

	for _, l := range rollout.Of(have.Scripts) {
		lines = append(lines, swapAges(l))
	}

	return lines
}

// swapAges returns a line with old and new swapped.
func swapAges(l rollout.Line) rollout.Line {
	opposite := map[rollout.Age]rollout.Age{rollout.Old: rollout.New, rollout.New: rollout.Old}
	l.Subject.Age = opposite[l.Subject.Age]
	l.Other.Age = opposite[l.Other.Age]
	return l
}

// makeOrderedPlan returns a plan that follows lines. If no order does, the plan has a Conflict without Fixes.
func makeOrderedPlan(want Want, have Have, lines []rollout.Line) Plan {
	if want.AtOnce {
		lines = slices.DeleteFunc(slices.Clone(lines), func(l rollout.Line) bool {
			return l.Kind == rollout.AtLeast || !l.Kind.Invariant()
		})
	}

	// A rollback first tries without temporary replicas, because machines cost time and money.
	written := func(l rollout.Line) bool { return isSurge(l) && !l.Default() }
	if want.Back && slices.ContainsFunc(lines, written) {
		rest := slices.DeleteFunc(slices.Clone(lines), written)
		if p := makeOrderedPlan(want, have, append(rest, overlapLines(want, have, rest)...)); p.Conflict == nil {
			return p
		}
	}

	o := &orderer{
		planner: findDifferences(want, have),
		lines:   lines,
		bridge:  want.App.Graph,
		types:   map[string][]string{},
	}
	o.countServing()
	o.findColdMembers()
	moved := o.movedBindings() // This comes first, because findUnits moves the removals into the units.
	o.findUnits()

	if !o.needsOrder() {
		return findDifferences(want, have).planInWaves()
	}

	o.stopBeforeMoves(moved)
	o.findAges()
	o.findInvariants()
	o.takeOverWeights()
	o.findStrategies()
	o.addSuccessors()
	o.findGroups()
	o.findFloors()

	if c := o.rollbackConflict(); c != nil {
		return Plan{Conflict: c, context: want.Context}
	}

	o.problem.AtOnce = want.AtOnce
	result := o.searchOrder()
	if result.Outcome != search.Found && len(o.problem.Lines) == 0 {
		// Search again without regard to imports. The agents then stop and start the importers.
		for k := range o.problem.Members {
			o.problem.Members[k].Needs = nil
		}
		result = o.searchOrder()
	}

	if result.Outcome != search.Found {
		return Plan{Conflict: o.describeConflict(result), context: want.Context}
	}

	return o.buildPlan(result)
}

// needsOrder reports whether the order of the units matters. Without written lines, it does not matter if all units
// only start, or if all units are only removed.
func (o *orderer) needsOrder() bool {
	stops := slices.ContainsFunc(o.units, func(u *unit) bool { return !u.isKept && len(u.before) > 0 })
	starts := slices.ContainsFunc(o.units, func(u *unit) bool { return len(u.after) > 0 })
	moves := slices.ContainsFunc(o.steps, func(s Step) bool { return s.Kind == Rename }) ||
		slices.ContainsFunc(o.removals, func(rem removal) bool { return o.isDeployed(rem.path) })
	if o.want.phased {
		return stops || starts
	}

	return starts && (stops || moves)
}

// searchOrder searches for an order in which changed jobs run again before their importers change. If there is no such
// order, it adds a warning and accepts any order.
func (o *orderer) searchOrder() search.Result {
	strict := o.problem
	strict.Members = slices.Clone(strict.Members)

	oldJob := func(k int) bool { return !o.members[k].after && o.members[k].group.Change == search.Rerun }
	var jobs []string
	for k, m := range o.members {
		for n, from := range o.problem.Members[k].Needs {
			if at := slices.IndexFunc(from, oldJob); at >= 0 && m.after {
				strict.Members[k].Needs = slices.Clone(strict.Members[k].Needs)
				strict.Members[k].Needs[n] = slices.DeleteFunc(slices.Clone(from), oldJob)
				jobs = append(jobs, o.members[from[at]].firstInstance().path)
			}
		}
	}

	result := search.Solve(&strict)
	if result.Outcome == search.Found || jobs == nil {
		return result
	}

	o.warn("new instances start before %s has run again, because no other order keeps the invariants",
		listJobs(slices.Compact(slices.Sorted(slices.Values(jobs)))))
	return search.Solve(&o.problem)
}

// warn adds a warning to the plan, unless the plan already has it.
func (o *orderer) warn(format i18n.Text, args ...any) {
	if text := i18n.Textf(format, args...); !slices.Contains(o.warnings, text) {
		o.warnings = append(o.warnings, text)
	}
}

// buildPlan returns the plan that executes the moves of a successful search.
func (o *orderer) buildPlan(result search.Result) Plan {
	phases := o.writeSteps(result)

	p := Plan{
		Steps:     o.steps,
		Refused:   o.refused,
		Kept:      o.kept,
		Outdated:  o.outdated,
		Replaced:  o.replaced,
		KeepsData: o.keptData(),
		Surge:     map[string]string{},
		warnings:  o.warnings,
		inPlace:   o.upgradesAllInPlace(),
		context:   o.want.Context,
	}

	if o.want.phased {
		p.Phases = phases
		p.Invariants = o.problem.Lines
	}

	p.order = &manager.Order{
		Invariants: slices.Concat(o.problem.Lines, o.defaultLines(result.Moves)),
		Changing:   slices.Sorted(maps.Keys(o.changing)),
		Back:       o.want.Back,
	}

	stopped := map[string]bool{}
	for _, s := range o.steps {
		stopped[s.Path] = stopped[s.Path] || s.Kind == Stop
	}

	for _, u := range o.units {
		if u.isKept && !stopped[u.topInstance().path] {
			p.Unchanged++
		}
		if u.replacesMachine {
			p.Machines = append(p.Machines, u.topInstance().path)
		}
		if u.surgeOf != "" && model.Parent(u.surgeOf) == "" {
			p.Surge[u.topInstance().path] = u.surgeOf
		}

		for _, instance := range slices.Concat(u.before, u.after) {
			isOld := instance.old || o.stale[instance.path]
			if isOld && o.upgradesInPlace(instance.decl.Component) {
				p.order.Old = append(p.order.Old, instance.path)
			}
		}
	}

	return p
}

// typesOf returns the types that the lines mention and that a component belongs to.
func (o *orderer) typesOf(component string) []string {
	types, known := o.types[component]
	if known {
		return types
	}

	g := o.bridge
	if g.Component(component) == nil {
		g = o.have.Graph
	}

	for _, l := range o.lines {
		for _, typ := range []string{l.Subject.Type, l.Other.Type} {
			if typ != "" && !slices.Contains(types, typ) && rollout.Is(g, component, typ) {
				types = append(types, typ)
			}
		}
	}

	o.types[component] = types
	return types
}

// findAges fills o.changing, o.countBefore and o.countAfter. A component changes if one of its instances is upgraded,
// if it gets its first instance or loses its last, if new instances replace others, or if an unfinished rollout of it
// is undone.
func (o *orderer) findAges() {
	o.changing = map[string]bool{}
	o.countBefore = map[rollout.Subject]int{}
	o.countAfter = map[rollout.Subject]int{}

	hadInstance := map[string]bool{}
	hasInstance := map[string]bool{}
	for _, s := range o.have.Statuses {
		hadInstance[s.Component] = true
		isOutdated := o.upgraded[s.Path] || o.stale[s.Path]
		inUnfinishedRollout := (o.want.Back && s.Age != rollout.AnyAge) || s.Weight != nil
		if isOutdated || inUnfinishedRollout {
			o.changing[s.Component] = true
		}
	}

	var before, after []unitInstance
	for _, u := range o.units {
		after = append(after, u.after...)
		if u.isKept {
			after = append(after, u.before...)
		}

		if o.rankOf(u) != rankSurplus {
			before = append(before, u.before...)
		}
	}

	losesOldInstance := map[string]bool{}
	for _, p := range before {
		losesOldInstance[p.decl.Component] = losesOldInstance[p.decl.Component] || p.old
	}

	for _, p := range after {
		hasInstance[p.decl.Component] = true
		isNew := o.status[p.path] == nil || o.isRemoved(p.path)
		if losesOldInstance[p.decl.Component] && isNew {
			o.changing[p.decl.Component] = true
		}
	}

	for _, p := range slices.Concat(before, after) {
		if c := p.decl.Component; hadInstance[c] != hasInstance[c] {
			o.changing[c] = true
		}
	}

	o.addToCounts(o.countBefore, before, 1)
	o.addToCounts(o.countAfter, after, 1)
}

// addToCounts adds n to the count of a subject for each of the instances that belongs to the subject.
func (o *orderer) addToCounts(counts map[rollout.Subject]int, instances []unitInstance, n int) {
	for _, p := range instances {
		for _, typ := range o.typesOf(p.decl.Component) {
			counts[rollout.Subject{Type: typ}] += n
			if age := o.ageOf(p); age != rollout.AnyAge {
				counts[rollout.Subject{Age: age, Type: typ}] += n
			}
		}
	}
}

// ageOf returns whether an instance is old or new, or AnyAge if its component does not change.
func (o *orderer) ageOf(p unitInstance) rollout.Age {
	switch {
	case !o.changing[p.decl.Component]:
		return rollout.AnyAge
	case p.old:
		return rollout.Old
	}
	return rollout.New
}

// matchesSubject reports whether an instance has the type and the age of a subject.
func (o *orderer) matchesSubject(p unitInstance, s rollout.Subject) bool {
	return (s.Age == rollout.AnyAge || s.Age == o.ageOf(p)) && slices.Contains(o.typesOf(p.decl.Component), s.Type)
}

// countMatching returns how many of the instances match a subject.
func (o *orderer) countMatching(instances []unitInstance, s rollout.Subject) (n int) {
	for _, p := range instances {
		if o.matchesSubject(p, s) {
			n++
		}
	}
	return n
}

func oldSubject(typ string) rollout.Subject { return rollout.Subject{Age: rollout.Old, Type: typ} }
func newSubject(typ string) rollout.Subject { return rollout.Subject{Age: rollout.New, Type: typ} }

// findInvariants fills the lines of the search problem. It resolves each percentage so that the numbers of instances
// both before and after the change satisfy it.
func (o *orderer) findInvariants() {
	atEnd := func(s rollout.Subject) rollout.Count {
		return rollout.Count{Serving: o.countAfter[s], Running: o.countAfter[s]}
	}
	skipped := func(s rollout.Subject) bool {
		return s.Age != rollout.AnyAge && o.countBefore[oldSubject(s.Type)]+o.countAfter[newSubject(s.Type)] == 0
	}

	for _, l := range o.lines {
		total := max(o.countBefore[l.Subject], o.countAfter[l.Subject])
		if l.Kind == rollout.AtLeast {
			total = min(o.countBefore[l.Subject], o.countAfter[l.Subject])
		}

		if !l.Kind.Invariant() || skipped(l.Subject) || skipped(l.Other) {
			continue
		}

		l = l.Resolved(total)
		// The previous release did not keep this line.
		if o.want.Back && l.Excess(atEnd(l.Subject), atEnd(l.Other)) > 0 {
			l.Amount.N = o.countAfter[l.Subject]
			if l.Kind > rollout.AtMost || l.Amount.N == 0 {
				continue
			}
		}

		o.problem.Lines = append(o.problem.Lines, l)
	}
}
