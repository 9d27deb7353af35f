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
// Unlike a written line it refuses no plan, and does not count the stops for lack of an import.

// hasDefaults reports whether no written line decides how many instances of a component serve.
func (o *orderer) hasDefaults(component string) bool {
	types := o.typesOf(component)
	return !o.want.AtOnce && !slices.ContainsFunc(o.lines, func(l rollout.Line) bool {
		return l.Kind != rollout.Surge && l.Kind != rollout.Watch &&
			(slices.Contains(types, l.Subject.Type) || slices.Contains(types, l.Other.Type))
	})
}

// findFloors fills the floors of the problem.
func (o *orderer) findFloors() {
	members := map[string][]int{}
	for k, m := range o.members {
		p := m.example()
		g := o.graphOf(p)
		c := p.decl.Component
		if !g.IsMachine(g.Component(c)) && !g.Policy(c).Job && o.hasDefaults(c) {
			members[c] = append(members[c], k)
		}
	}

	for _, c := range slices.Sorted(maps.Keys(members)) {
		if n := o.floorOf(members[c]); n > 0 {
			o.problem.Floors = append(o.problem.Floors, search.Floor{Component: c, Members: members[c], Serving: n})
		}
	}
}

// floorOf returns how many instances of a component should keep serving; 0 if none can stand in for another.
func (o *orderer) floorOf(members []int) int {
	all := 0
	able := 0
	changes := false
	units := map[*unit]bool{}
	for _, k := range members {
		m := o.members[k]
		stays := !m.group.Temporary && (m.after || m.group.Change == search.Keep)
		changes = changes || (m.group.Change != search.Keep && !m.after)
		for _, u := range m.group.units {
			p := m.in(u)
			if !p.idle {
				units[u] = true
			}

			if stays {
				all++
			}
			if stays && !p.idle && !o.unreachable(p.path) {
				able++
			}
		}
	}

	if !changes || all == 0 || len(units) < 2 {
		return 0
	}

	return max(1, min(all-all/share, able-1))
}

// defaultLines returns the floors that some moves keep, as lines for the manager.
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

// countStates fills o.serving, o.rolling and o.staying.
func (o *orderer) countStates() {
	o.serving = map[string]int{}
	o.rolling = map[string]int{}
	o.staying = map[string]int{}
	for _, s := range o.have.Statuses {
		if s.Machine || !o.serves(s.Path) {
			continue
		}

		o.serving[s.Component]++

		if o.restarted(s.Path) || o.replaces(o.machineOf(s.Path)) {
			o.rolling[s.Component]++
		}
		if !o.isRemoved(s.Path) {
			o.staying[s.Component]++
		}
	}
}

// relievesLast reports whether an instance has to serve before the last serving one of its component is upgraded.
func (o *orderer) relievesLast(p part) bool {
	c := p.decl.Component
	return o.serving[c] == 1 && o.rolling[c] == 1 && o.hasDefaults(c)
}

// awaited returns why the changes of its component wait for an instance that starts by itself; "" if they do not. A
// version that broke one instance then does not reach the next before that one runs again.
func (o *orderer) awaited(s *manager.Status) i18n.Text {
	waits := i18n.Textf("the others of %s wait until it runs", s.Component)
	succeedsAll := o.serving[s.Component] > 0 && o.staying[s.Component] == 0 && s.Failure == nil
	switch {
	case (o.rolling[s.Component] == 0 && !succeedsAll) || o.upgraded[s.Path]:
	case !o.want.Live && !o.hasDefaults(s.Component) && (o.want.AtOnce || s.Failure != nil):
	case retrying(*s):
		return i18n.Join("; ", "it keeps failing", waits)
	case s.State == lifecycle.Starting || s.State == lifecycle.Deploying || s.Restarting:
		return i18n.Join("; ", "it is starting", waits)
	}

	return ""
}

// markUnawaited marks the additions that no other change relies on, so that a slow or failing one holds up nothing.
func (o *orderer) markUnawaited(uses map[*group][]*group) {
	if o.want.phased || slices.ContainsFunc(o.units, func(u *unit) bool { return u.first || len(u.gone) > 0 }) {
		return
	}

	needed := map[*group]bool{}
	var need func(g *group)
	need = func(g *group) {
		if !needed[g] {
			needed[g] = true
			for _, used := range uses[g] {
				need(used)
			}
		}
	}

	takesTurn := func(p part) bool { return o.rolling[p.decl.Component] > 0 || o.stale[p.path] }
	for _, g := range o.groups {
		if g.Change > search.Add || slices.ContainsFunc(g.units[0].after, takesTurn) {
			need(g)
		}
	}

	for _, g := range o.groups {
		g.unawaited = !needed[g]
	}
}
