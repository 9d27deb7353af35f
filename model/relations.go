package model

import "slices"

// computeInheritance computes the relations of inheritance: super components and subcomponents, facets and their
// members.
func (g *Graph) computeInheritance() {
	g.super = make([]int32, len(g.sorted))
	var refs arena
	g.ownFacets = make(rows, len(g.sorted))
	for i, c := range g.sorted {
		g.super[i] = noRank
		if c.Extends.Name != "" {
			g.super[i] = g.componentRank.get(c.Extends.Name)
			if g.super[i] == noRank {
				g.unknown = append(g.unknown, unknownRef{owner: int32(i), wanted: WantComponent})
			}
		}
		g.ownFacets[i] = g.resolveFacets(&refs, unknownRef{owner: int32(i), wanted: WantFacet}, c.Facets)
	}

	g.extendedFacets = make(rows, len(g.sortedFacets))
	for i, f := range g.sortedFacets {
		g.extendedFacets[i] = g.resolveFacets(&refs, unknownRef{
			owner:        int32(i),
			ownerIsFacet: true,
			wanted:       WantFacet,
		}, f.Extends)
	}

	g.supers = g.computeSupers()
	g.subs = invert(g.supers, len(g.sorted), false)
	g.superFacets = g.computeSuperFacets()
	g.facetsOf = g.computeFacetsOf()
	g.members = invert(g.facetsOf, len(g.sortedFacets), true)
}

// resolveFacets turns names into ranks, in order. Repeated names count once (DSL-48).
func (g *Graph) resolveFacets(space *arena, owner unknownRef, refs []Ref) []int32 {
	for k, r := range refs {
		i := g.facetRank.get(r.Name)
		if i == noRank {
			owner.index = k
			g.unknown = append(g.unknown, owner)
		} else if !slices.Contains(space.block[space.start:], i) {
			space.push(i)
		}
	}

	return space.finishRow()
}

// computeSupers returns the chain of super components of each component, by following extends. A chain stops at the
// first repetition.
func (g *Graph) computeSupers() rows {
	out := make(rows, len(g.super))
	var space arena
	seen := newRankSet(len(g.super))
	for i := range g.super {
		seen.clear()
		for j := int32(i); j != noRank && seen.add(j); j = g.super[j] {
			space.push(j)
		}
		out[i] = space.finishRow()
	}

	return out
}

// computeSuperFacets returns the facets that each facet extends, directly or not. A facet may have several parents.
func (g *Graph) computeSuperFacets() rows {
	out := make(rows, len(g.extendedFacets))
	var space arena
	seen := newRankSet(len(g.extendedFacets))
	var todo []int32
	for i := range g.extendedFacets {
		seen.clear()
		todo = append(todo[:0], g.extendedFacets[i]...)
		for len(todo) > 0 {
			f := todo[len(todo)-1]
			todo = todo[:len(todo)-1]
			if seen.add(f) {
				space.push(f)
				todo = append(todo, g.extendedFacets[f]...)
			}
		}

		out[i] = space.finishSortedRow()
	}

	return out
}

// computeFacetsOf returns, for each component, the facets of its super components and the facets that these extend.
func (g *Graph) computeFacetsOf() rows {
	out := make(rows, len(g.sorted))
	var space arena
	seen := newRankSet(len(g.sortedFacets))
	for i := range g.sorted {
		if len(g.supers[i]) == 1 && len(g.ownFacets[i]) == 0 {
			continue
		}

		seen.clear()

		for _, s := range g.supers[i] {
			for _, f := range g.ownFacets[s] {
				space.pushNew(seen, f)
				for _, up := range g.superFacets[f] {
					space.pushNew(seen, up)
				}
			}
		}

		out[i] = space.finishSortedRow()
	}

	return out
}

// computeContainment computes which component can contain which (MOD-40, MOD-41).
//
// children(c) are the types listed by a member of supers(c) or by one of facets(c). A listed component adds the
// components that extend it; a listed facet adds its members. Many components list only the same facet, so they share
// one row.
func (g *Graph) computeContainment() {
	n := len(g.sorted)
	m := len(g.sortedFacets)

	ofType := make([]typeList, n)
	ofFacet := make([]typeList, m)
	for i, c := range g.sorted {
		ofType[i] = g.resolveChildren(unknownRef{owner: int32(i), inChildren: true}, c.Children)
	}

	for i, f := range g.sortedFacets {
		ofFacet[i] = g.resolveChildren(unknownRef{owner: int32(i), ownerIsFacet: true, inChildren: true}, f.Children)
	}

	g.children = g.inheritedUnion(ofType, ofFacet)
	g.ancestors = g.inheritedUnion(g.invertChildLists(ofType, ofFacet))
	for i, a := range g.ancestors {
		if len(a) == 0 {
			g.roots = append(g.roots, int32(i))
		}
	}
}

// typeList holds the ranks of the types that one type lists as children, or of the types that list it.
type typeList struct{ components, facets []int32 }

// resolveChildren resolves the names of children to components, otherwise to facets (MOD-37).
func (g *Graph) resolveChildren(owner unknownRef, refs []Ref) (l typeList) {
	for k, r := range refs {
		if c := g.componentRank.get(r.Name); c != noRank {
			l.components = append(l.components, c)
		} else if f := g.facetRank.get(r.Name); f != noRank {
			l.facets = append(l.facets, f)
		} else {
			owner.index = k
			g.unknown = append(g.unknown, owner)
		}
	}

	return l
}

// invertChildLists takes the children that each component and facet lists, and returns the types that list each
// component and facet.
func (g *Graph) invertChildLists(ofType, ofFacet []typeList) (byType, byFacet []typeList) {
	byType = make([]typeList, len(ofType))
	byFacet = make([]typeList, len(ofFacet))
	for i, l := range ofType {
		for _, c := range l.components {
			byType[c].components = append(byType[c].components, int32(i))
		}

		for _, f := range l.facets {
			byFacet[f].components = append(byFacet[f].components, int32(i))
		}
	}

	for i, l := range ofFacet {
		for _, c := range l.components {
			byType[c].facets = append(byType[c].facets, int32(i))
		}

		for _, f := range l.facets {
			byFacet[f].facets = append(byFacet[f].facets, int32(i))
		}
	}

	return byType, byFacet
}

// inheritedUnion returns, for each component, the union of the type lists of its super components and facets, expanded
// to components.
func (g *Graph) inheritedUnion(ofType, ofFacet []typeList) rows {
	spreadType := make(rows, len(ofType))
	spreadFacet := make(rows, len(ofFacet))

	var space arena
	seen := newRankSet(len(g.sorted))
	for i, l := range ofType {
		spreadType[i] = g.expandToComponents(&space, seen, l)
	}

	for i, l := range ofFacet {
		spreadFacet[i] = g.expandToComponents(&space, seen, l)
	}

	out := make(rows, len(g.sorted))
	var parts [][]int32
	for i := range g.sorted {
		parts = parts[:0]
		for _, s := range g.supers[i] {
			parts = appendNonEmpty(parts, spreadType[s])
		}

		for _, f := range g.facetsOf[i] {
			parts = appendNonEmpty(parts, spreadFacet[f])
		}

		out[i] = space.merge(seen, parts)
	}

	return out
}

// expandToComponents returns the components that a list of types refers to: the listed components, their subcomponents,
// and the members of the listed facets.
func (g *Graph) expandToComponents(space *arena, seen *rankSet, l typeList) []int32 {
	if len(l.components) == 0 && len(l.facets) == 1 {
		return g.members[l.facets[0]]
	}
	if len(l.components)+len(l.facets) == 0 {
		return nil
	}

	seen.clear()

	for _, c := range l.components {
		space.pushNew(seen, c)
		for _, s := range g.subs[c] {
			space.pushNew(seen, s)
		}
	}

	for _, f := range l.facets {
		for _, m := range g.members[f] {
			space.pushNew(seen, m)
		}
	}

	return space.finishSortedRow()
}

func appendNonEmpty(parts [][]int32, p []int32) [][]int32 {
	if len(p) == 0 {
		return parts
	}
	return append(parts, p)
}

// invert inverts a relation. The rows of the result are sorted. Pairs of a type with itself are left out unless self
// is set.
func invert(r rows, n int, self bool) rows {
	count := make([]int32, n)
	total := 0
	for i, row := range r {
		for _, j := range row {
			if self || int(j) != i {
				count[j]++
				total++
			}
		}
	}

	flat := make([]int32, total)
	out := make(rows, n)
	for j, at := 0, int32(0); j < n; j++ {
		out[j] = flat[at : at : at+count[j]]
		at += count[j]
	}

	for i, row := range r {
		for _, j := range row {
			if self || int(j) != i {
				out[j] = append(out[j], int32(i))
			}
		}
	}

	return out
}

// rankSet is a set of ranks that can be emptied in constant time.
type rankSet struct {
	mark  []uint32
	epoch uint32
}

func newRankSet(n int) *rankSet { return &rankSet{mark: make([]uint32, n)} }

func (s *rankSet) clear() { s.epoch++ }

// add adds a rank to the set. It returns false if the rank was already in the set.
func (s *rankSet) add(i int32) bool {
	if s.mark[i] == s.epoch {
		return false
	}
	s.mark[i] = s.epoch
	return true
}

// arena allocates many small rows from large blocks.
type arena struct {
	block []int32
	start int
}

// Blocks double in size between these limits, so that a small graph allocates little.
const (
	minBlockSize = 64
	maxBlockSize = 8192
)

// push appends a rank to the current row.
func (a *arena) push(i int32) {
	if len(a.block) == cap(a.block) {
		row := a.block[a.start:]
		a.block = append(make([]int32, 0, max(minBlockSize, min(maxBlockSize, 2*cap(a.block)), 2*len(row))), row...)
		a.start = 0
	}
	a.block = append(a.block, i)
}

// pushNew appends a rank to the current row and adds it to seen, unless seen already has it.
func (a *arena) pushNew(seen *rankSet, i int32) {
	if seen.add(i) {
		a.push(i)
	}
}

// finishRow ends the current row and returns it.
func (a *arena) finishRow() []int32 {
	row := a.block[a.start:len(a.block):len(a.block)]
	a.start = len(a.block)
	return row
}

func (a *arena) finishSortedRow() []int32 {
	row := a.finishRow()
	slices.Sort(row)
	return row
}

// merge returns the union of sorted rows. A single row is shared instead of copied.
func (a *arena) merge(seen *rankSet, parts [][]int32) []int32 {
	switch len(parts) {
	case 0:
		return nil
	case 1:
		return parts[0]
	}

	seen.clear()

	for _, p := range parts {
		for _, i := range p {
			a.pushNew(seen, i)
		}
	}

	return a.finishSortedRow()
}
