package plan

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/bind"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/runtime/plan/search"
)

// group is a list of units that the search cannot tell apart.
type group struct {
	search.Group
	units     []*unit
	rank      rank
	unawaited bool // later steps do not wait for its starts
}

// rank says how early a group should change.
type rank uint8

const (
	rankRerun rank = iota // jobs stop before the bindings that they have used
	rankSurplus
	rankBroken // its upgrade costs nothing
	rankAddition
	rankUpgrade
	rankRemoval
	rankUnreachable // it must not hold up the others
)

// member locates a search.Member in the units of its group.
type member struct {
	group *group
	after bool
	index int
}

func (m member) in(u *unit) part {
	if m.after {
		return u.after[m.index]
	}
	return u.before[m.index]
}

func (m member) example() part { return m.in(m.group.units[0]) }

func (o *orderer) rankOf(u *unit) rank {
	switch s := o.status[u.top().path]; {
	case u.first && len(u.after) > 0:
		return rankRerun
	case len(u.before) == 0:
		return rankAddition
	case s.Surge:
		return rankSurplus
	case o.unreachable(s.Path) && !slices.ContainsFunc(u.after, o.relievesLast):
		return rankUnreachable
	case len(u.after) == 0:
		return rankRemoval
	case slices.ContainsFunc(u.before, func(p part) bool {
		return p.old &&
			(p.idle || o.status[p.path].UpdateFailed())
	}):
		return rankBroken
	}

	return rankUpgrade
}

// graphOf returns the graph that defines what an instance runs.
func (o *orderer) graphOf(p part) *model.Graph {
	if p.old {
		return o.have.Graph
	}
	return o.want.App.Graph
}

// findGroups fills o.groups, o.members, and the groups and members of o.problem.
func (o *orderer) findGroups() {
	byKey := map[string]*group{}
	membersAt := map[string][]int{}
	for _, u := range o.units { // parents come first
		key := fmt.Appendln(nil, o.change(u), o.rankOf(u), u.first, u.moves, u.surgeOf != "", u.restartable(),
			u.replaces, u.onlyCopies(), len(u.gone), len(u.added), len(u.before))
		parts := slices.Concat(u.before, u.after)
		for _, p := range parts {
			key = fmt.Appendln(key, p.decl.Component, p.old, p.idle, p.waiting, model.Consumers(o.graphOf(p), p.decl),
				membersAt[model.Parent(p.path)], parentIn(parts, p))
		}

		g := byKey[string(key)]
		if g == nil {
			g = &group{
				rank:  o.rankOf(u),
				Group: search.Group{Change: o.change(u), First: u.first, Temporary: u.surgeOf != ""},
			}

			g.Early = g.rank == rankSurplus && g.Change == search.Remove
			g.Before = o.addMembers(g, u.before, false, membersAt)
			g.After = o.addMembers(g, u.after, true, membersAt)
			byKey[string(key)] = g
			o.groups = append(o.groups, g)
		}

		g.units = append(g.units, u)

		for k, m := range slices.Concat(g.Before, g.After) {
			membersAt[parts[k].path] = append(membersAt[parts[k].path], m)
		}
	}

	uses := o.linkImports()
	o.sortGroups(uses)
	o.markUnawaited(uses)

	for _, g := range o.groups {
		// The canaries of a rollout that this one replaces go first.
		slices.SortStableFunc(g.units, func(x, y *unit) int { return o.canaries(y) - o.canaries(x) })
		g.Size = len(g.units)
		g.Batch = o.batchOf(g)
		g.Follows = o.surgesFor(g)
		o.problem.Groups = append(o.problem.Groups, g.Group)
	}
}

func (o *orderer) canaries(u *unit) (n int) {
	for _, p := range u.before {
		if o.status[p.path].Age == rollout.New {
			n++
		}
	}
	return n
}

func parentIn(parts []part, child part) int {
	above := model.Parent(child.path)
	return slices.IndexFunc(parts, func(p part) bool { return p.path == above })
}

// addMembers adds the members for one side of the first unit of a group, and returns their numbers.
func (o *orderer) addMembers(g *group, parts []part, after bool, membersAt map[string][]int) (numbers []int) {
	for k, p := range parts {
		policy := o.graphOf(p).Policy(p.decl.Component)
		m := search.Member{Job: policy.Job, Outlives: policy.OutlivesImports(), Idle: p.idle, Waiting: p.waiting}
		if at := parentIn(parts, p); at >= 0 {
			m.Parent = []int{numbers[at]}
		} else if after || !o.isMachine(p.decl) { // a machine outlasts the stop of its parent
			m.Parent = membersAt[model.Parent(p.path)]
		}

		for _, typ := range o.typesOf(p.decl.Component) {
			m.Subjects = append(m.Subjects, rollout.Subject{Type: typ})
			if age := o.age(p); age != rollout.AnyAge {
				m.Subjects = append(m.Subjects, rollout.Subject{Age: age, Type: typ})
			}
		}

		numbers = append(numbers, len(o.members))
		o.members = append(o.members, member{g, after, k})
		o.problem.Members = append(o.problem.Members, m)
	}

	return numbers
}

// linkImports sets the needs of all members. It returns the groups that each group uses in the end, also optionally.
func (o *orderer) linkImports() map[*group][]*group {
	exporters := map[string][]int{}
	uses := map[*group][]*group{}

	consumers := make([][]string, len(o.members))
	for k, m := range o.members {
		p := m.example()
		g := o.graphOf(p)
		consumers[k] = model.Consumers(g, p.decl)
		for _, prefix := range bind.Prefixes(g, g.Component(p.decl.Component)) {
			exporters[prefix] = append(exporters[prefix], k)
		}
	}

	mayServe := func(e int) bool { return !o.problem.Members[e].Idle }
	for k, m := range o.members {
		p := m.example()
		sm := &o.problem.Members[k]
		g := o.graphOf(p)

		used := slices.Clone(sm.Parent)
		c := g.Component(p.decl.Component)
		moves := m.after && m.group.units[0].moves
		waits := !g.IsMachine(c) && (moves || !g.Policy(p.decl.Component).Image || o.runsAgain(p.path))
		for _, need := range bind.Needs(g, c) {
			from := slices.DeleteFunc(slices.Clone(exporters[need.Prefix]), func(e int) bool {
				return !g.Admits(consumers[e], c.Name) || (moves && consumers[e] != nil && o.members[e].example().old)
			})

			// It serves although the plan starts no exporter: that is in another application, or its exports are kept.
			given := o.serving[c.Name] > 0 && !slices.ContainsFunc(from, mayServe)
			used = append(used, from...)
			if !need.Optional && !given && waits {
				sm.Needs = append(sm.Needs, from)
			}
		}

		for _, e := range used {
			if !p.old {
				uses[m.group] = append(uses[m.group], o.members[e].group)
			}
		}
	}

	return uses
}

// sortGroups sorts the groups by rank, but puts exporters before their importers.
func (o *orderer) sortGroups(uses map[*group][]*group) {
	byRank := func(list []*group) []*group {
		return slices.SortedStableFunc(slices.Values(list), func(x, y *group) int {
			return cmp.Compare(x.rank, y.rank)
		})
	}

	var sorted []*group
	seen := map[*group]bool{}
	var visit func(g *group)
	visit = func(g *group) {
		if seen[g] {
			return
		}

		seen[g] = true

		for _, used := range byRank(uses[g]) {
			// A new machine cannot start without its imports, and an image has no Needs that say so.
			if (g.rank > rankBroken || g.units[0].replaces) &&
				(used.rank <= rankUpgrade || used.Change == search.Keep) {
				visit(used)
			}
		}

		sorted = append(sorted, g)
	}

	for _, g := range byRank(o.groups) {
		visit(g)
	}

	o.groups = sorted
}

// batchOf returns how many units of a group should change together.
func (o *orderer) batchOf(g *group) int {
	var limits []int
	for _, l := range o.lines {
		if each := o.countIn(g.units[0].before, l.Subject); l.Kind == rollout.Roll && each > 0 {
			limits = append(limits, l.Amount.Floor(o.before[l.Subject])/each)
		}
	}

	switch {
	case o.want.AtOnce || g.rank <= rankBroken:
	case limits != nil:
		return max(1, slices.Min(limits))
	case !o.want.phased && g.units[0].onlyCopies():
	case !o.want.phased && o.want.Restart && !o.want.App.Rollout && slices.ContainsFunc(g.units, (*unit).getsRecipes):
		return 1 // --restart promises one after another
	case g.Change != search.Remove:
		return max(1, len(g.units)/share)
	}

	return len(g.units)
}
