package search

import (
	"encoding/binary"
	"slices"

	"github.com/roboconf/workbench/model/rollout"
)

// state is a moment between two moves. The first units of a group are new, the last ones old, those between are down.
type state struct {
	old, new []int  // numbers of units, by group
	up       []bool // by member: it is started in the units that have it
}

func (s state) clone() state {
	return state{slices.Clone(s.old), slices.Clone(s.new), slices.Clone(s.up)}
}

func (s state) key() string {
	var key []byte
	for g := range s.old {
		key = binary.AppendUvarint(binary.AppendUvarint(key, uint64(s.old[g])), uint64(s.new[g]))
	}

	key, _ = binary.Append(key, binary.BigEndian, s.up) // its elements have a fixed size
	return string(key)
}

// invariant is a line with the members that it counts.
type invariant struct {
	*rollout.Line
	index          int
	subject, other []int
}

// space has the states of a problem under some of its lines.
type space struct {
	*Problem
	invariants []invariant
	group      []int     // by member
	after      []bool    // by member: it is in Group.After
	guards     [][][]int // by member: for each "never A without B", the members of B
	stages     [][]int   // the members of each stage
	// ignored groups never move. They serve as old and new at once and take no room, so they are in no order's way.
	ignored []bool
	size    int // the work for one state
}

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

func (x *space) empty() state {
	return state{make([]int, len(x.Groups)), make([]int, len(x.Groups)), make([]bool, len(x.Members))}
}

// start returns the state before the change.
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
		s.up[m] = x.ignored[x.group[m]] || (!x.after[m] && !member.Waiting)
	}

	x.raise(s, nil)
	return s
}

// end returns the state after a change, whatever its lines say.
func end(p *Problem) state {
	x := newSpace(p, nil)
	s := x.empty()
	for g, group := range p.Groups {
		switch {
		case group.Change == Keep:
			s.old[g] = group.Size
			for _, m := range group.Before {
				member := p.Members[m]
				s.up[m] = member.Idle || ((member.Job || member.Outlives) && !member.Waiting)
			}
		case !group.Temporary:
			s.new[g] = group.Size
		}
	}

	x.raise(s, nil)
	return s
}

// span returns the units that have a member.
func (x *space) span(s state, m int) Span {
	g := x.group[m]
	if x.after[m] {
		return Span{0, s.new[g]}
	}
	return Span{x.Groups[g].Size - s.old[g], x.Groups[g].Size}
}

func (s Span) len() int { return s.To - s.From }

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

func (x *space) excess(s state, l invariant) int {
	return l.Excess(x.count(s, l.subject), x.count(s, l.other))
}

// worse returns the first invariant that a state breaks by more than an earlier one; nil for none.
func (x *space) worse(from, to state) *invariant {
	for k, l := range x.invariants {
		if n := x.excess(to, l); n > 0 && n > x.excess(from, l) {
			return &x.invariants[k]
		}
	}
	return nil
}

// served reports whether a member of each list serves.
func (x *space) served(s state, lists [][]int) bool {
	for _, list := range lists {
		if !slices.ContainsFunc(list, func(m int) bool { return s.up[m] && !x.Members[m].Idle }) {
			return false
		}
	}
	return true
}

// resolved reports whether a member has its parent and its imports.
func (x *space) resolved(s state, m int) bool {
	return x.hosted(s, m) && x.served(s, x.Members[m].Needs)
}

// hosted reports whether a member has its parent. A parent in another group must run in all units.
func (x *space) hosted(s state, m int) bool {
	if parent := x.Members[m].Parent; len(parent) > 0 {
		n := 0
		g := x.group[parent[0]]
		for _, p := range parent {
			if s.up[p] {
				n += x.span(s, p).len()
			}
		}

		if n == 0 || (g != x.group[m] && n < x.Groups[g].Size) {
			return false
		}
	}

	return true
}

func (x *space) mayRun(s state, m int) bool { return x.resolved(s, m) && x.served(s, x.guards[m]) }

// raise starts all members that may run, the preferred ones first.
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

// lower stops the members that could run in an earlier state, and no longer can. byLine is set if only a line stops
// one.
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

			if lost || (!x.served(s, x.guards[m]) && x.served(from, x.guards[m])) {
				s.up[m] = false
				more = true
				byLine = byLine || !lost
				stops = append(stops, Action{m, x.span(s, m)})
			}
		}
	}

	return stops, byLine
}
