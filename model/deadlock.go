package model

import (
	"slices"
	"strings"
)

// Deadlock is a group of components that wait for each other, so none of them can start (MOD-155, MOD-156).
type Deadlock struct {
	// Members are sorted by name.
	Members []*Component
	// Chain leads from the first member back to the first member. Each component in it waits for the next.
	Chain []*Component
	// Waits are the mandatory imports that only members of the group export, sorted by component.
	Waits []Asking
}

// Deadlocks returns the groups among the components that have instances, sorted by their first members. counts holds
// the number of instances by rank; nil means one instance of each.
//
// The search is exact: it starts every component that can start until no more can, then groups the rest by their
// dependencies. It leaves out components with an import that no component exports. It also leaves out containment
// cycles, which have a finding of their own because no import causes them (MOD-61).
func (g *Graph) Deadlocks(counts []int32) []Deadlock {
	s := g.startAll(counts)
	for _, a := range g.Unresolved() {
		if r := g.rankOfComponent(a.Component); s.state[r] == stateWaiting {
			s.state[r] = stateHopeless
		}
	}

	if !slices.Contains(s.state, stateWaiting) {
		return nil
	}

	next := s.waitGraph()
	var out []Deadlock
	for _, group := range stronglyConnected(next) {
		if len(group) < 2 {
			continue
		}

		slices.Sort(group)
		if d := s.describeDeadlock(group, next); len(d.Waits) > 0 {
			out = append(out, d)
		}
	}

	slices.SortFunc(out, func(a, b Deadlock) int { return strings.Compare(a.Members[0].Name, b.Members[0].Name) })
	return out
}

// The states of a component during the search.
const (
	stateAbsent   uint8 = iota // The component has no instance.
	stateWaiting               // One of its start conditions is not met.
	stateHopeless              // No component exports what it needs, which another finding reports.
	stateStarted
)

// startSearch finds the components that can start. Its slices are indexed by component rank or by type number (see
// typeNumber).
type startSearch struct {
	*Graph
	state []uint8
	// unmetConditions holds, by rank, the number of conditions that are not met yet.
	unmetConditions []int32
	// hasStartedParent is true, by rank, if a component that can contain the component can start.
	hasStartedParent []bool
	// needs holds, by rank, the types whose variables the component needs.
	needs rows
	// waiting holds, by type, the components that need the variables of the type.
	waiting rows
	// published is indexed by type.
	published    []bool
	followedRows map[*int32]bool
	ready        []int32
}

// startAll starts every component that can start until no more can, and returns the final state of the search. counts
// is as for Deadlocks.
func (g *Graph) startAll(counts []int32) *startSearch {
	n := len(g.sorted)
	types := len(g.sorted) + len(g.sortedFacets)
	s := &startSearch{
		Graph:            g,
		state:            make([]uint8, n),
		unmetConditions:  make([]int32, n),
		hasStartedParent: make([]bool, n),
		needs:            make(rows, n),
		published:        make([]bool, types),
		followedRows:     make(map[*int32]bool),
	}

	var space arena
	for r := range g.sorted {
		if counts == nil || counts[r] > 0 {
			s.state[r] = stateWaiting
			s.countConditions(int32(r), &space)
		}
	}

	s.waiting = invert(s.needs, types, true)

	for len(s.ready) > 0 {
		r := s.ready[len(s.ready)-1]
		s.ready = s.ready[:len(s.ready)-1]
		if s.state[r] == stateWaiting {
			s.state[r] = stateStarted
			s.publish(r)
			s.releaseChildren(r)
		}
	}

	return s
}

// countConditions counts the conditions for the start of a component.
func (s *startSearch) countConditions(r int32, space *arena) {
	for _, i := range s.imports[r] {
		if i.Optional || i.External {
			continue
		}

		t := s.typeNumber(i.Prefix)
		if t == noRank {
			s.state[r] = stateHopeless
			continue
		}

		if !slices.Contains(space.block[space.start:], t) {
			space.push(t)
		}
	}

	s.needs[r] = space.finishRow()
	s.unmetConditions[r] = int32(len(s.needs[r]))
	if len(s.ancestors[r]) > 0 {
		s.unmetConditions[r]++
	}
	if s.unmetConditions[r] == 0 {
		s.ready = append(s.ready, r)
	}
}

// meetCondition marks one condition of a component as met.
func (s *startSearch) meetCondition(r int32) {
	s.unmetConditions[r]--
	if s.unmetConditions[r] == 0 {
		s.ready = append(s.ready, r)
	}
}

// publish marks the imports that a started component satisfies.
func (s *startSearch) publish(r int32) {
	for _, super := range s.supers[r] {
		s.publishType(r, super)
	}

	for _, f := range s.facetsOf[r] {
		s.publishType(r, int32(len(s.sorted))+f)
	}
}

// publishType marks type t as published if the started component r exports its variables, and meets one condition of
// each component that waits for t.
func (s *startSearch) publishType(r, t int32) {
	if s.published[t] || len(s.waiting[t]) == 0 || !s.publishes(r, t) {
		return
	}

	s.published[t] = true

	for _, w := range s.waiting[t] {
		s.meetCondition(w)
	}
}

// publishes reports whether component r exports variables whose prefix is type t, which r is or inherits from. Every
// exporting type exports under its own name, and so do the components that inherit from it, except in a cycle of
// inheritance.
func (s *startSearch) publishes(r, t int32) bool {
	all := Import{Prefix: s.typeName(t), Name: "*"}
	switch n := int32(len(s.sorted)); {
	case t >= n:
		return Answered(s.facetExports[t-n], all)
	case t != r && s.extendsItself(t):
		return Answered(s.exports[r], all)
	}

	return len(s.exports[t]) > 0
}

// releaseChildren records that the components which r can contain have a parent that can start. Rows that components
// share are followed once.
func (s *startSearch) releaseChildren(r int32) {
	row := s.children[r]
	if len(row) == 0 || s.followedRows[&row[0]] {
		return
	}

	s.followedRows[&row[0]] = true

	for _, k := range row {
		if !s.hasStartedParent[k] {
			s.hasStartedParent[k] = true
			s.meetCondition(k)
		}
	}
}

// waitGraph returns, for each component that cannot start, the components that it waits for.
func (s *startSearch) waitGraph() [][]int32 {
	next := make([][]int32, len(s.sorted))
	for r := range s.sorted {
		if s.state[r] != stateWaiting {
			continue
		}

		for _, t := range s.needs[r] {
			if s.published[t] {
				continue
			}

			for _, p := range s.componentsOfType(t) {
				if s.state[p] == stateWaiting && p != int32(r) && s.publishes(p, t) {
					next[r] = append(next[r], p)
				}
			}
		}

		if !s.hasStartedParent[r] {
			for _, a := range s.ancestors[r] {
				if s.state[a] == stateWaiting {
					next[r] = append(next[r], a)
				}
			}
		}
	}

	return next
}

// describeDeadlock returns the Deadlock for a group of components that wait for each other. next is the result of
// waitGraph.
func (s *startSearch) describeDeadlock(group []int32, next [][]int32) Deadlock {
	d := Deadlock{
		Members: s.componentsOf(rows{group}, 0),
		Chain:   s.componentsOf(rows{shortestCycle(next, group[0])}, 0),
	}
	for _, r := range group {
		for _, i := range s.imports[r] {
			t := s.typeNumber(i.Prefix)
			if i.Optional || i.External || s.published[t] {
				continue
			}

			if slices.ContainsFunc(s.componentsOfType(t), func(p int32) bool {
				_, member := slices.BinarySearch(group, p)
				return member && p != r && s.publishes(p, t)
			}) {
				d.Waits = append(d.Waits, Asking{s.sorted[r], i})
			}
		}
	}

	return d
}
