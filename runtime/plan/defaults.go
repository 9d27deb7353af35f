package plan

import (
	"maps"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/plan/search"
)

// A component that the rollout file does not order has the default line "at least all but one batch, and at least 1".
// Unlike a written line, a default line never refuses a plan, and it ignores the instances that stop because they lack
// an import.

// usesDefaultLine reports whether no written line decides how many instances of a component must serve.
func (o *orderer) usesDefaultLine(component string) bool {
	types := o.typesOf(component)
	return !o.want.AtOnce && !slices.ContainsFunc(o.lines, func(l rollout.Line) bool {
		mentionsComponent := slices.Contains(types, l.Subject.Type) || slices.Contains(types, l.Other.Type)
		return l.Kind != rollout.Surge && l.Kind != rollout.Watch && mentionsComponent
	})
}

// findFloors fills the floors of the search problem for the components that use the default line.
func (o *orderer) findFloors() {
	members := map[string][]int{}
	for k, m := range o.members {
		p := m.firstInstance()
		g := o.graphOf(p)
		c := p.decl.Component
		if !g.IsMachine(g.Component(c)) && !g.Policy(c).Job && o.usesDefaultLine(c) && !o.isInColdCluster(p) {
			members[c] = append(members[c], k)
		}
	}

	for _, c := range slices.Sorted(maps.Keys(members)) {
		if n := o.floorOf(members[c]); n > 0 {
			o.problem.Floors = append(o.problem.Floors, search.Floor{Component: c, Members: members[c], Serving: n})
		}
	}
}

// floorOf returns how many instances of a component should keep serving, given the members that stand for the
// component. It returns 0 if no instance can stand in for another.
func (o *orderer) floorOf(members []int) int {
	total := 0
	ableToServe := 0
	changes := false
	units := map[*unit]bool{}
	for _, k := range members {
		m := o.members[k]
		stays := !m.group.Temporary && (m.after || m.group.Change == search.Keep)
		if m.group.Change != search.Keep && !m.after {
			changes = true
		}

		for _, u := range m.group.units {
			p := m.instanceIn(u)
			if !p.idle {
				units[u] = true
			}

			if stays {
				total++
			}
			if stays && !p.idle && !o.isUnreachable(p.path) {
				ableToServe++
			}
		}
	}

	if !changes || total == 0 || len(units) < 2 {
		return 0
	}

	return max(1, min(total-total/batchDivisor, ableToServe-1))
}

// defaultLines returns the floors that all moves keep, as lines for the manager.
func (o *orderer) defaultLines(moves []search.Move) (lines []rollout.Line) {
	for k, f := range o.problem.Floors {
		if !slices.ContainsFunc(moves, func(m search.Move) bool { return slices.Contains(m.Below, k) }) {
			subject := rollout.Subject{Type: f.Component}
			amount := rollout.Amount{N: f.Serving}
			lines = append(lines, rollout.Line{Kind: rollout.AtLeast, Subject: subject, Amount: amount})
		}
	}

	return lines
}

// countServing fills o.serving, o.rolling and o.staying.
func (o *orderer) countServing() {
	o.serving = map[string]int{}
	o.rolling = map[string]int{}
	o.staying = map[string]int{}
	for _, s := range o.have.Statuses {
		if s.Machine || !o.isServing(s.Path) {
			continue
		}

		o.serving[s.Component]++

		if o.isRestarted(s.Path) || o.willReplace(o.machineOf(s.Path)) {
			o.rolling[s.Component]++
		}
		if !o.isRemoved(s.Path) {
			o.staying[s.Component]++
		}
	}
}

// relievesLastServing reports whether an instance has to serve before the only serving instance of its component is
// upgraded.
func (o *orderer) relievesLastServing(p unitInstance) bool {
	c := p.decl.Component
	return o.serving[c] == 1 && o.rolling[c] == 1 && o.usesDefaultLine(c)
}

// awaitReason returns why the changes of a component wait for an instance of it that starts automatically, or "" if
// they do not wait. Waiting keeps a version that broke one instance from reaching the next until the broken instance
// runs again.
func (o *orderer) awaitReason(s *manager.Status) i18n.Text {
	waits := i18n.Textf("the others of %s wait until it runs", s.Component)
	replacesAllServing := o.serving[s.Component] > 0 && o.staying[s.Component] == 0 && s.Failure == nil
	othersChange := o.rolling[s.Component] > 0 || replacesAllServing
	followsWrittenLines := !o.want.Live && !o.usesDefaultLine(s.Component)

	switch {
	case !othersChange || o.upgraded[s.Path]:
	// No change could wait for the instance, or the plan upgrades the instance itself.
	case followsWrittenLines && (o.want.AtOnce || s.Failure != nil):
		// The written lines or Want.AtOnce decide the order.
	case isRetrying(*s):
		return i18n.Join("; ", "it keeps failing", waits)
	case s.State == lifecycle.Starting || s.State == lifecycle.Deploying || s.Restarting:
		return i18n.Join("; ", "it is starting", waits)
	}

	return ""
}

// markUnawaited marks the additions that no other change relies on, so that a slow or failing addition delays nothing.
// uses lists the groups that each group depends on.
func (o *orderer) markUnawaited(uses map[*group][]*group) {
	if o.want.phased ||
		slices.ContainsFunc(o.units, func(u *unit) bool { return u.stopsFirst || len(u.removals) > 0 }) {
		return
	}

	needed := map[*group]bool{}
	var markNeeded func(g *group)
	markNeeded = func(g *group) {
		if !needed[g] {
			needed[g] = true
			for _, used := range uses[g] {
				markNeeded(used)
			}
		}
	}

	takesTurn := func(p unitInstance) bool { return o.rolling[p.decl.Component] > 0 || o.stale[p.path] }
	for _, g := range o.groups {
		if g.Change > search.Add || slices.ContainsFunc(g.units[0].after, takesTurn) {
			markNeeded(g)
		}
	}

	for _, g := range o.groups {
		g.unawaited = !needed[g]
	}
}
