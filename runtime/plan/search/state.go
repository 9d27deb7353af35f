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
type stateSpace struct {
	*Problem
	invariants []invariant
	// groupOf has the group of each member.
	groupOf []int
	// isAfter is true for each member that is in Group.After.
	isAfter []bool
	// guards has, for each member and each line "never A without B" that counts it as A, the members of B.
	guards [][][]int
	// stageMembers has the members that each stage counts.
	stageMembers [][]int
	// ignored is true for the groups that never move. They serve as both old and new, and do not count as running, so
	// they block no order.
	ignored []bool
	// costPerState is the amount of work that one state takes.
	costPerState int
}

// newStateSpace returns the space of a problem under the lines with the given indexes.
func newStateSpace(p *Problem, lines []int) *stateSpace {
	n := len(p.Members)
	sp := &stateSpace{
		Problem:      p,
		groupOf:      make([]int, n),
		isAfter:      make([]bool, n),
		guards:       make([][][]int, n),
		ignored:      make([]bool, len(p.Groups)),
		costPerState: stateCost + n,
	}

	counted := map[rollout.Subject][]int{}
	for g, group := range p.Groups {
		for k, m := range slices.Concat(group.Before, group.After) {
			sp.isAfter[m] = k >= len(group.Before)
			sp.groupOf[m] = g
			sp.costPerState += len(p.Members[m].Needs) + len(p.Members[m].Subjects)
			for _, s := range p.Members[m].Subjects {
				counted[s] = append(counted[s], m)
			}
		}
	}

	for _, k := range lines {
		l := invariant{&p.Lines[k], k, counted[p.Lines[k].Subject], counted[p.Lines[k].Other]}
		sp.invariants = append(sp.invariants, l)
		sp.costPerState += len(l.subject) + len(l.other)

		for _, m := range l.subject {
			if l.Kind == rollout.NeverWithout {
				sp.guards[m] = append(sp.guards[m], l.other)
			}
		}
	}

	for _, s := range p.Stages {
		sp.stageMembers = append(sp.stageMembers, counted[s.Subject])
	}

	return sp
}

// emptyState returns a state in which all units and members are down.
func (sp *stateSpace) emptyState() state {
	return state{make([]int, len(sp.Groups)), make([]int, len(sp.Groups)), make([]bool, len(sp.Members))}
}

// initialState returns the state before the change.
func (sp *stateSpace) initialState() state {
	s := sp.emptyState()
	for g, group := range sp.Groups {
		if group.Change != Add {
			s.old[g] = group.Size
		}
		if sp.ignored[g] {
			s.new[g] = group.Size
		}
	}

	for m, member := range sp.Members {
		startedBefore := !sp.isAfter[m] && !member.Waiting
		s.up[m] = sp.ignored[sp.groupOf[m]] || startedBefore
	}

	sp.startRunnable(s, nil)
	return s
}

// finalState returns the state after the change, regardless of the lines of the problem.
func finalState(p *Problem) state {
	sp := newStateSpace(p, nil)
	s := sp.emptyState()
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

	sp.startRunnable(s, nil)
	return s
}

// unitsWith returns the range of units that have member m in a state.
func (sp *stateSpace) unitsWith(s state, m int) Span {
	g := sp.groupOf[m]
	if sp.isAfter[m] {
		return Span{0, s.new[g]}
	}
	return Span{sp.Groups[g].Size - s.old[g], sp.Groups[g].Size}
}

func (s Span) len() int { return s.To - s.From }

// countInstances returns how many instances of the members serve and run in a state.
func (sp *stateSpace) countInstances(s state, members []int) (c rollout.Count) {
	for _, m := range members {
		if !s.up[m] {
			continue
		}

		n := sp.unitsWith(s, m).len()
		if !sp.Members[m].Idle {
			c.Serving += n
		}

		if !sp.ignored[sp.groupOf[m]] {
			c.Running += n
		}
	}

	return c
}

// excess returns by how much a state breaks an invariant.
func (sp *stateSpace) excess(s state, l invariant) int {
	return l.Excess(sp.countInstances(s, l.subject), sp.countInstances(s, l.other))
}

// findWorsened returns the first invariant that the state to breaks by more than the state from does, or nil if there
// is none.
func (sp *stateSpace) findWorsened(from, to state) *invariant {
	for k, l := range sp.invariants {
		if n := sp.excess(to, l); n > 0 && n > sp.excess(from, l) {
			return &sp.invariants[k]
		}
	}
	return nil
}

// allServed reports whether each of the lists has a member that serves.
func (sp *stateSpace) allServed(s state, lists [][]int) bool {
	for _, list := range lists {
		if !slices.ContainsFunc(list, func(m int) bool { return s.up[m] && !sp.Members[m].Idle }) {
			return false
		}
	}
	return true
}

// isResolved reports whether a member has its parent and its imports.
func (sp *stateSpace) isResolved(s state, m int) bool {
	return sp.isHosted(s, m) && sp.allServed(s, sp.Members[m].Needs)
}

// isHosted reports whether the parent of a member runs. A parent in another group must run in all units of that group.
func (sp *stateSpace) isHosted(s state, m int) bool {
	if parent := sp.Members[m].Parent; len(parent) > 0 {
		n := 0
		g := sp.groupOf[parent[0]]
		for _, p := range parent {
			if s.up[p] {
				n += sp.unitsWith(s, p).len()
			}
		}

		isPartlyDown := g != sp.groupOf[m] && n < sp.Groups[g].Size
		if n == 0 || isPartlyDown {
			return false
		}
	}

	return true
}

// mayRun reports whether a member is resolved, and no line "never A without B" keeps it from running.
func (sp *stateSpace) mayRun(s state, m int) bool {
	return sp.isResolved(s, m) && sp.allServed(s, sp.guards[m])
}

// startRunnable starts all members that may run, beginning with the preferred members. It changes s, and returns the
// starts in their order.
func (sp *stateSpace) startRunnable(s state, preferred []int) (starts []Action) {
	tryStart := func(m int) bool {
		if s.up[m] || sp.unitsWith(s, m).len() == 0 || !sp.mayRun(s, m) {
			return false
		}

		starts = append(starts, Action{m, sp.unitsWith(s, m)})
		s.up[m] = true
		return true
	}

	for more := true; more; {
		more = slices.ContainsFunc(preferred, tryStart)
		if more {
			continue
		}

		for m := range s.up {
			more = tryStart(m) || more
		}
	}

	return starts
}

// stopUnrunnable stops the members that could run in the state from, but can no longer run in s. It changes s, and
// returns the stops. byLine is true if a member is stopped only because of a line.
func (sp *stateSpace) stopUnrunnable(from, s state) (stops []Action, byLine bool) {
	for more := true; more; {
		more = false
		for m, up := range s.up {
			if !up || sp.Members[m].Job || sp.Members[m].Idle {
				continue
			}

			lost := !sp.isResolved(s, m) && sp.isResolved(from, m)
			if sp.Members[m].Outlives {
				lost = !sp.isHosted(s, m) && sp.isHosted(from, m)
			}

			lostGuard := !sp.allServed(s, sp.guards[m]) && sp.allServed(from, sp.guards[m])
			if lost || lostGuard {
				s.up[m] = false
				more = true
				byLine = byLine || !lost
				stops = append(stops, Action{m, sp.unitsWith(s, m)})
			}
		}
	}

	return stops, byLine
}
