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
	units []*unit
	rank  rank
	// unawaited is true if later steps do not wait for the starts of this group.
	unawaited bool
}

// rank says how early a group should change.
type rank uint8

const (
	// rankRerun comes first, because jobs stop before the bindings that they have used.
	rankRerun rank = iota
	// rankSurplus is for the temporary replicas that an earlier rollout has left.
	rankSurplus
	// rankBroken is for instances that do not serve or whose update failed, so that upgrading them costs nothing.
	rankBroken
	rankAddition
	rankUpgrade
	rankRemoval
	// rankUnreachable comes last, because an unreachable instance must not delay the others.
	rankUnreachable
)

// member locates a search.Member in the units of its group.
type member struct {
	group *group
	// after is true if index refers to unit.after, and false if it refers to unit.before.
	after bool
	index int
}

// instanceIn returns the instance that the member stands for in a unit.
func (m member) instanceIn(u *unit) unitInstance {
	if m.after {
		return u.after[m.index]
	}
	return u.before[m.index]
}

// firstInstance returns the instance that the member stands for in the first unit of its group.
func (m member) firstInstance() unitInstance { return m.instanceIn(m.group.units[0]) }

// rankOf returns how early a unit should change.
func (o *orderer) rankOf(u *unit) rank {
	isBroken := func(p unitInstance) bool { return p.old && (p.idle || o.status[p.path].UpdateFailed()) }

	switch s := o.status[u.topInstance().path]; {
	case u.stopsFirst && len(u.after) > 0:
		return rankRerun
	case len(u.before) == 0:
		return rankAddition
	case s.Surge:
		return rankSurplus
	case o.isUnreachable(s.Path) && !slices.ContainsFunc(u.after, o.relievesLastServing):
		return rankUnreachable
	case len(u.after) == 0:
		return rankRemoval
	case slices.ContainsFunc(u.before, isBroken):
		return rankBroken
	}

	return rankUpgrade
}

// graphOf returns the graph that defines what an instance runs: the deployed graph for an old instance, otherwise the
// new graph.
func (o *orderer) graphOf(p unitInstance) *model.Graph {
	if p.old {
		return o.have.Graph
	}
	return o.want.App.Graph
}

// findGroups gathers equal units into groups. It fills o.groups, o.members, and the groups and members of o.problem.
func (o *orderer) findGroups() {
	byKey := map[string]*group{}
	membersAt := map[string][]int{}
	for _, u := range o.units { // Parents come first.
		key := fmt.Appendln(nil, o.changeOf(u), o.rankOf(u), u.stopsFirst,
			u.changesDatabase, u.surgeOf != "", u.isRestartable(),
			u.replacesMachine, u.onlyCopiesFiles(), len(u.removals), len(u.additions), len(u.before))
		instances := slices.Concat(u.before, u.after)
		for _, p := range instances {
			key = fmt.Appendln(key, p.decl.Component, p.old, p.idle, p.waiting, model.Consumers(o.graphOf(p), p.decl),
				membersAt[model.Parent(p.path)], parentIndex(instances, p))
		}

		g := byKey[string(key)]
		if g == nil {
			g = &group{
				rank:  o.rankOf(u),
				Group: search.Group{Change: o.changeOf(u), First: u.stopsFirst, Temporary: u.surgeOf != ""},
			}

			g.Early = g.rank == rankSurplus && g.Change == search.Remove
			g.Before = o.addMembers(g, u.before, false, membersAt)
			g.After = o.addMembers(g, u.after, true, membersAt)
			byKey[string(key)] = g
			o.groups = append(o.groups, g)
		}

		g.units = append(g.units, u)

		for k, m := range slices.Concat(g.Before, g.After) {
			membersAt[instances[k].path] = append(membersAt[instances[k].path], m)
		}
	}

	o.uses = o.linkImports()
	o.addLikelyUses()
	o.sortGroups(o.uses)
	o.markUnawaited(o.uses)

	for _, g := range o.groups {
		// If this rollout replaces another, the canaries of that rollout change first.
		slices.SortStableFunc(g.units, func(x, y *unit) int { return o.countCanaries(y) - o.countCanaries(x) })
		g.Size = len(g.units)
		g.Batch = o.batchSize(g)
		g.Follows = o.surgesFor(g)
		o.problem.Groups = append(o.problem.Groups, g.Group)
	}
}

// countCanaries returns how many instances of a unit are new instances of an unfinished rollout.
func (o *orderer) countCanaries(u *unit) (n int) {
	for _, p := range u.before {
		if o.status[p.path].Age == rollout.New {
			n++
		}
	}
	return n
}

// parentIndex returns the index of the parent of child in instances, or -1 if it is not there.
func parentIndex(instances []unitInstance, child unitInstance) int {
	above := model.Parent(child.path)
	return slices.IndexFunc(instances, func(p unitInstance) bool { return p.path == above })
}

// addMembers adds a member for each instance of the first unit of a group, either before or after the change, and
// returns the numbers of the members.
func (o *orderer) addMembers(
	g *group, instances []unitInstance, after bool, membersAt map[string][]int,
) (numbers []int) {
	for k, p := range instances {
		policy := o.graphOf(p).Policy(p.decl.Component)
		m := search.Member{Job: policy.Job, Outlives: policy.OutlivesImports(), Idle: p.idle, Waiting: p.waiting}
		if at := parentIndex(instances, p); at >= 0 {
			m.Parent = []int{numbers[at]}
		} else if after || !o.isMachine(p.decl) { // A machine keeps running when its parent stops.
			m.Parent = membersAt[model.Parent(p.path)]
		}

		for _, typ := range o.typesOf(p.decl.Component) {
			m.Subjects = append(m.Subjects, rollout.Subject{Type: typ})
			if age := o.ageOf(p); age != rollout.AnyAge {
				m.Subjects = append(m.Subjects, rollout.Subject{Age: age, Type: typ})
			}
		}

		numbers = append(numbers, len(o.members))
		o.members = append(o.members, member{g, after, k})
		o.problem.Members = append(o.problem.Members, m)
	}

	return numbers
}

// linkImports sets the Needs of all members. It returns the groups that each group depends on after the change,
// including through optional imports.
func (o *orderer) linkImports() map[*group][]*group {
	exporters := map[string][]int{}
	uses := map[*group][]*group{}

	consumers := make([][]string, len(o.members))
	for k, m := range o.members {
		p := m.firstInstance()
		g := o.graphOf(p)
		consumers[k] = model.Consumers(g, p.decl)
		for _, prefix := range bind.Prefixes(g, g.Component(p.decl.Component)) {
			exporters[prefix] = append(exporters[prefix], k)
		}
	}

	mayServe := func(e int) bool { return !o.problem.Members[e].Idle }
	for k, m := range o.members {
		p := m.firstInstance()
		searchMember := &o.problem.Members[k]
		g := o.graphOf(p)

		used := slices.Clone(searchMember.Parent)
		c := g.Component(p.decl.Component)
		changesDatabase := m.after && m.group.units[0].changesDatabase
		waitsForImports := !g.IsMachine(c) &&
			(changesDatabase || !g.Policy(p.decl.Component).Image || o.runsAgain(p.path))
		for _, need := range bind.Needs(g, c) {
			from := slices.DeleteFunc(slices.Clone(exporters[need.Prefix]), func(e int) bool {
				isPreviousBinding := changesDatabase && consumers[e] != nil && o.members[e].firstInstance().old
				return !g.Admits(consumers[e], c.Name) || isPreviousBinding
			})

			// The component may serve although the plan starts no exporter for it, because the exporter is in another
			// application or its exports are kept.
			isProvided := o.serving[c.Name] > 0 && !slices.ContainsFunc(from, mayServe)
			used = append(used, from...)
			if !need.Optional && !isProvided && waitsForImports {
				searchMember.Needs = append(searchMember.Needs, from)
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
			followsExporters := g.rank > rankBroken || g.units[0].replacesMachine
			canGoFirst := used.rank <= rankUpgrade || used.Change == search.Keep
			if followsExporters && canGoFirst {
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

// batchSize returns how many units of a group should change together.
func (o *orderer) batchSize(g *group) int {
	var limits []int
	for _, l := range o.lines {
		if each := o.countMatching(g.units[0].before, l.Subject); l.Kind == rollout.Roll && each > 0 {
			limits = append(limits, l.Amount.Floor(o.countBefore[l.Subject])/each)
		}
	}

	restartsWithoutFile := !o.want.phased && o.want.Restart && !o.want.App.Rollout
	switch {
	case o.want.AtOnce || g.rank <= rankBroken:
	// All units change together.
	case limits != nil:
		return max(1, slices.Min(limits))
	case !o.want.phased && g.units[0].onlyCopiesFiles():
	// Copying files interrupts nothing, so all units change together.
	case restartsWithoutFile && slices.ContainsFunc(g.units, (*unit).getsRecipes):
		return 1 // --restart promises to upgrade one instance after another.
	case g.Change != search.Remove:
		return max(1, len(g.units)/batchDivisor)
	}

	return len(g.units)
}
