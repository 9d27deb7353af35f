package search

import "slices"

// Floor is the number of instances of a component that should serve while others of it change. The search prefers moves
// that keep it, but it forbids none.
type Floor struct {
	Component string
	Members   []int
	Serving   int
}

// below returns the floors of the members of a group that a stop falls below.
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

// advanceAboveFloors is advance, as far as that keeps the floors.
func (r *run) advanceAboveFloors(s state, g int) path {
	r.keepsFloors = true
	defer func() { r.keepsFloors = false }()
	return r.advance(s, g)
}
