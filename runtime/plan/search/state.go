package search

import (
	"encoding/binary"
	"slices"

	"github.com/roboconf/workbench/model/rollout"
)

// state is the situation between two moves. The first units of a group are new, the last units are old, and the units
// in between are down.
type state struct {
	// old and new are the numbers of old and of new units in each group.
	old, new []int
	// up is true for each member that is started in the units that have it.
	up []bool
}

func (s state) clone() state {
	return state{slices.Clone(s.old), slices.Clone(s.new), slices.Clone(s.up)}
}

// key returns a string that is equal exactly for equal states.
func (s state) key() string {
	var key []byte
	for g := range s.old {
		key = binary.AppendUvarint(binary.AppendUvarint(key, uint64(s.old[g])), uint64(s.new[g]))
	}

	key, _ = binary.Append(key, binary.BigEndian, s.up) // This cannot fail, because the elements have a fixed size.
	return string(key)
}

// invariant is a line with the members that it counts.
type invariant struct {
	*rollout.Line
	index          int
	subject, other []int
}

// stateSpace describes the states of a problem under a subset of its lines.
type space struct {
	*Problem
	invariants []invariant
	// groupOf has the group of each member.
	group []int
	// isAfter is true for each member that is in Group.After.
	after []bool
	// guards has, for each member and each line "never A without B" that counts it as A, the members of B.
	guards [][][]int
	// stageMembers has the members that each stage counts.
	stages [][]int
	// ignored is true for the groups that never move. They serve as both old and new, and do not count as running, so
	// they block no order.
	ignored []bool
	// costPerState is the amount of work that one state takes.
	size int
}

// newStateSpace returns the space of a problem under the lines with the given indexes.
func newSpace(p *Problem, lines []int) *space {
	n := len(p.Members)
	x := &space{
		Problem: p,
		group:   make([]int, n),
		after:   make([]bool, n),
		guards:  make([][][]int, n),
		ignored: make([]bool, len(p.Groups)),
		size:    stateCost + n,
	}

	counted := map[rollout.Subject][]int{}
	for g, group := range p.Groups {
		for k, m := range slices.Concat(group.Before, group.After) {
			x.after[m] = k >= len(group.Before)
			x.group[m] = g
			x.size += len(p.Members[m].Needs) + len(p.Members[m].Subjects)
			for _, s := range p.Members[m].Subjects {
				counted[s] = append(counted[s], m)
			}
		}
	}

	for _, k := range lines {
		l := invariant{&p.Lines[k], k, counted[p.Lines[k].Subject], counted[p.Lines[k].Other]}
		x.invariants = append(x.invariants, l)
		x.size += len(l.subject) + len(l.other)

		for _, m := range l.subject {
			if l.Kind == rollout.NeverWithout {
				x.guards[m] = append(x.guards[m], l.other)
			}
		}
	}

	for _, s := range p.Stages {
		x.stages = append(x.stages, counted[s.Subject])
	}

	return x
}

// emptyState returns a state in which all units and members are down.
func (x *space) empty() state {
	return state{make([]int, len(x.Groups)), make([]int, len(x.Groups)), make([]bool, len(x.Members))}
}

// initialState returns the state before the change.
func (x *space) start() state {
	s := x.empty()
	for g, group := range x.Groups {
		if group.Change != Add {
			s.old[g] = group.Size
		}
		if x.ignored[g] {
			s.new[g] = group.Size
		}
	}

	for m, member := range x.Members {
		startedBefore := !x.after[m] && !member.Waiting
		s.up[m] = x.ignored[x.group[m]] || startedBefore
	}

	x.raise(s, nil)
	return s
}

// finalState returns the state after the change, regardless of the lines of the problem.
func end(p *Problem) state {
	x := newSpace(p, nil)
	s := x.empty()
	for g, group := range p.Groups {
		switch {
		case group.Change == Keep:
			s.old[g] = group.Size
			for _, m := range group.Before {
				member := p.Members[m]
				outlivesImports := member.Job || member.Outlives
				s.up[m] = member.Idle || (outlivesImports && !member.Waiting)
			}
		case !group.Temporary:
			s.new[g] = group.Size
		}
	}

	x.raise(s, nil)
	return s
}

// unitsWith returns the range of units that have member m in a state.
func (x *space) span(s state, m int) Span {
	g := x.group[m]
	if x.after[m] {
		return Span{0, s.new[g]}
	}
	return Span{x.Groups[g].Size - s.old[g], x.Groups[g].Size}
}

func (s Span) len() int { return s.To - s.From }

// countInstances returns how many instances of the members serve and run in a state.
func (x *space) count(s state, members []int) (c rollout.Count) {
	for _, m := range members {
		if !s.up[m] {
			continue
		}

		n := x.span(s, m).len()
		if !x.Members[m].Idle {
			c.Serving += n
		}

		if !x.ignored[x.group[m]] {
			c.Running += n
		}
	}

	return c
}

// excess returns by how much a state breaks an invariant.
func (x *space) excess(s state, l invariant) int {
	return l.Excess(x.count(s, l.subject), x.count(s, l.other))
}

// findWorsened returns the first invariant that the state to breaks by more than the state from does, or nil if there
// is none.
func (x *space) worse(from, to state) *invariant {
	for k, l := range x.invariants {
		if n := x.excess(to, l); n > 0 && n > x.excess(from, l) {
			return &x.invariants[k]
		}
	}
	return nil
}

// allServed reports whether each of the lists has a member that serves.
func (x *space) served(s state, lists [][]int) bool {
	for _, list := range lists {
		if !slices.ContainsFunc(list, func(m int) bool { return s.up[m] && !x.Members[m].Idle }) {
			return false
		}
	}
	return true
}

// isResolved reports whether a member has its parent and its imports.
func (x *space) resolved(s state, m int) bool {
	return x.hosted(s, m) && x.served(s, x.Members[m].Needs)
}

// isHosted reports whether the parent of a member runs. A parent in another group must run in all units of that group.
func (x *space) hosted(s state, m int) bool {
	if parent := x.Members[m].Parent; len(parent) > 0 {
		n := 0
		g := x.group[parent[0]]
		for _, p := range parent {
			if s.up[p] {
				n += x.span(s, p).len()
			}
		}

		isPartlyDown := g != x.group[m] && n < x.Groups[g].Size
		if n == 0 || isPartlyDown {
			return false
		}
	}

	return true
}

// mayRun reports whether a member is resolved, and no line "never A without B" keeps it from running.
func (x *space) mayRun(s state, m int) bool { return x.resolved(s, m) && x.served(s, x.guards[m]) }

// startRunnable starts all members that may run, beginning with the preferred members. It changes s, and returns the
// starts in their order.
func (x *space) raise(s state, preferred []int) (starts []Action) {
	try := func(m int) bool {
		if s.up[m] || x.span(s, m).len() == 0 || !x.mayRun(s, m) {
			return false
		}

		starts = append(starts, Action{m, x.span(s, m)})
		s.up[m] = true
		return true
	}

	for more := true; more; {
		more = slices.ContainsFunc(preferred, try)
		if more {
			continue
		}

		for m := range s.up {
			more = try(m) || more
		}
	}

	return starts
}

// stopUnrunnable stops the members that could run in the state from, but can no longer run in s. It changes s, and
// returns the stops. byLine is true if a member is stopped only because of a line.
func (x *space) lower(from, s state) (stops []Action, byLine bool) {
	for more := true; more; {
		more = false
		for m, up := range s.up {
			if !up || x.Members[m].Job || x.Members[m].Idle {
				continue
			}

			lost := !x.resolved(s, m) && x.resolved(from, m)
			if x.Members[m].Outlives {
				lost = !x.hosted(s, m) && x.hosted(from, m)
			}

			lostGuard := !x.served(s, x.guards[m]) && x.served(from, x.guards[m])
			if lost || lostGuard {
				s.up[m] = false
				more = true
				byLine = byLine || !lost
				stops = append(stops, Action{m, x.span(s, m)})
			}
		}
	}

	return stops, byLine
}
