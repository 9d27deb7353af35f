package search

import "slices"

// Floor is the number of instances of a component that should keep serving while other instances of it change. The
// search prefers moves that keep a floor, but a floor forbids no move.
type Floor struct {
	Component string
	Members   []int
	Serving   int
}

// brokenFloors returns the indexes of the floors that the transition between two states falls below. It only considers
// the floors that count a member of group g.
func (sp *stateSpace) brokenFloors(from, to state, g int) (floors []int) {
	for k, f := range sp.Floors {
		if !slices.ContainsFunc(f.Members, func(m int) bool { return sp.groupOf[m] == g }) {
			continue
		}

		if sp.countInstances(to, f.Members).Serving < min(f.Serving, sp.countInstances(from, f.Members).Serving) {
			floors = append(floors, k)
		}
	}

	return floors
}

// advanceAboveFloors is like advance, but only makes the moves that keep the floors.
func (r *searchRun) advanceAboveFloors(s state, g int) path {
	r.keepsFloors = true
	defer func() { r.keepsFloors = false }()
	return r.advance(s, g)
}
