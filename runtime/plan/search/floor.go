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
func (x *space) below(from, to state, g int) (floors []int) {
	for k, f := range x.Floors {
		if !slices.ContainsFunc(f.Members, func(m int) bool { return x.group[m] == g }) {
			continue
		}

		if x.count(to, f.Members).Serving < min(f.Serving, x.count(from, f.Members).Serving) {
			floors = append(floors, k)
		}
	}

	return floors
}

// advanceAboveFloors is like advance, but only makes the moves that keep the floors.
func (r *run) advanceAboveFloors(s state, g int) path {
	r.keepsFloors = true
	defer func() { r.keepsFloors = false }()
	return r.advance(s, g)
}
