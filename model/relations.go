package model

import "slices"

// computeInheritance computes the relations of inheritance: super components and subcomponents, facets and their
// members.
func (g *Graph) relate() {
	g.super = make([]int32, len(g.sorted))
	var refs arena
	g.ownFacets = make(rows, len(g.sorted))
	for i, c := range g.sorted {
		g.super[i] = none
		if c.Extends.Name != "" {
			g.super[i] = g.rank.get(c.Extends.Name)
			if g.super[i] == none {
				g.unknown = append(g.unknown, missing{owner: int32(i), wanted: WantComponent})
			}
		}
		g.ownFacets[i] = g.resolveFacets(&refs, missing{owner: int32(i), wanted: WantFacet}, c.Facets)
	}

	g.ownFacetsF = make(rows, len(g.sortedF))
	for i, f := range g.sortedF {
		g.ownFacetsF[i] = g.resolveFacets(&refs, missing{owner: int32(i), facet: true, wanted: WantFacet}, f.Extends)
	}

	g.supers = g.climb()
	g.subs = invert(g.supers, len(g.sorted), false)
	g.superFacets = g.climbFacets()
	g.facetsOf = g.spreadFacets()
	g.members = invert(g.facetsOf, len(g.sortedF), true)
}

// resolveFacets turns names into ranks, in order. Repeated names count once (DSL-48).
func (g *Graph) resolveFacets(space *arena, owner missing, refs []Ref) []int32 {
	for k, r := range refs {
		i := g.facetRank.get(r.Name)
		if i == none {
			owner.at = k
			g.unknown = append(g.unknown, owner)
		} else if !slices.Contains(space.block[space.start:], i) {
			space.push(i)
		}
	}

	return space.cut()
}

// computeSupers returns the chain of super components of each component, by following extends. A chain stops at the
// first repetition.
func (g *Graph) climb() rows {
	out := make(rows, len(g.super))
	var space arena
	seen := newSet(len(g.super))
	for i := range g.super {
		seen.clear()
		for j := int32(i); j != none && seen.add(j); j = g.super[j] {
			space.push(j)
		}
		out[i] = space.cut()
	}

	return out
}

// computeSuperFacets returns the facets that each facet extends, directly or not. A facet may have several parents.
func (g *Graph) climbFacets() rows {
	out := make(rows, len(g.ownFacetsF))
	var space arena
	seen := newSet(len(g.ownFacetsF))
	var todo []int32
	for i := range g.ownFacetsF {
		seen.clear()
		todo = append(todo[:0], g.ownFacetsF[i]...)
		for len(todo) > 0 {
			f := todo[len(todo)-1]
			todo = todo[:len(todo)-1]
			if seen.add(f) {
				space.push(f)
				todo = append(todo, g.ownFacetsF[f]...)
			}
		}

		out[i] = space.cutSorted()
	}

	return out
}

// computeFacetsOf returns, for each component, the facets of its super components and the facets that these extend.
func (g *Graph) spreadFacets() rows {
	out := make(rows, len(g.sorted))
	var space arena
	seen := newSet(len(g.sortedF))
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

		out[i] = space.cutSorted()
	}

	return out
}

// contain computes which component can contain which (MOD-40, MOD-41).
//
// children(c) are the types listed by a member of supers(c) or by one of facets(c). A listed component adds the
// components that extend it; a listed facet adds its members. Many components list only the same facet, so they share
// one row.
func (g *Graph) contain() {
	n := len(g.sorted)
	m := len(g.sortedF)

	ofType := make([]listed, n)
	ofFacet := make([]listed, m)
	for i, c := range g.sorted {
		ofType[i] = g.resolveChildren(missing{owner: int32(i), child: true}, c.Children)
	}

	for i, f := range g.sortedF {
		ofFacet[i] = g.resolveChildren(missing{owner: int32(i), facet: true, child: true}, f.Children)
	}

	g.children = g.union(ofType, ofFacet)
	g.ancestors = g.union(g.listers(ofType, ofFacet))
	for i, a := range g.ancestors {
		if len(a) == 0 {
			g.roots = append(g.roots, int32(i))
		}
	}
}

// typeList holds the ranks of the types that one type lists as children, or of the types that list it.
type listed struct{ components, facets []int32 }

// resolveChildren resolves the names of children to components, otherwise to facets (MOD-37).
func (g *Graph) resolveChildren(owner missing, refs []Ref) (l listed) {
	for k, r := range refs {
		if c := g.rank.get(r.Name); c != none {
			l.components = append(l.components, c)
		} else if f := g.facetRank.get(r.Name); f != none {
			l.facets = append(l.facets, f)
		} else {
			owner.at = k
			g.unknown = append(g.unknown, owner)
		}
	}

	return l
}

// invertChildLists takes the children that each component and facet lists, and returns the types that list each
// component and facet.
func (g *Graph) listers(ofType, ofFacet []listed) (byType, byFacet []listed) {
	byType = make([]listed, len(ofType))
	byFacet = make([]listed, len(ofFacet))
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
func (g *Graph) union(ofType, ofFacet []listed) rows {
	spreadType := make(rows, len(ofType))
	spreadFacet := make(rows, len(ofFacet))

	var space arena
	seen := newSet(len(g.sorted))
	for i, l := range ofType {
		spreadType[i] = g.spread(&space, seen, l)
	}

	for i, l := range ofFacet {
		spreadFacet[i] = g.spread(&space, seen, l)
	}

	out := make(rows, len(g.sorted))
	var parts [][]int32
	for i := range g.sorted {
		parts = parts[:0]
		for _, s := range g.supers[i] {
			parts = appendPart(parts, spreadType[s])
		}

		for _, f := range g.facetsOf[i] {
			parts = appendPart(parts, spreadFacet[f])
		}

		out[i] = space.merge(seen, parts)
	}

	return out
}

// expandToComponents returns the components that a list of types refers to: the listed components, their subcomponents,
// and the members of the listed facets.
func (g *Graph) spread(space *arena, seen *set, l listed) []int32 {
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

	return space.cutSorted()
}

func appendPart(parts [][]int32, p []int32) [][]int32 {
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

// set is a set of ranks that can be emptied in constant time.
type set struct {
	mark  []uint32
	epoch uint32
}

func newSet(n int) *set { return &set{mark: make([]uint32, n)} }

func (s *set) clear() { s.epoch++ }

// add adds a rank to the set. It returns false if the rank was already in the set.
func (s *set) add(i int32) bool {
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
	firstBlock   = 64
	largestBlock = 8192
)

// push appends a rank to the current row.
func (a *arena) push(i int32) {
	if len(a.block) == cap(a.block) {
		row := a.block[a.start:]
		a.block = append(make([]int32, 0, max(firstBlock, min(largestBlock, 2*cap(a.block)), 2*len(row))), row...)
		a.start = 0
	}
	a.block = append(a.block, i)
}

// pushNew appends a rank to the current row and adds it to seen, unless seen already has it.
func (a *arena) pushNew(seen *set, i int32) {
	if seen.add(i) {
		a.push(i)
	}
}

// finishRow ends the current row and returns it.
func (a *arena) cut() []int32 {
	row := a.block[a.start:len(a.block):len(a.block)]
	a.start = len(a.block)
	return row
}

func (a *arena) cutSorted() []int32 {
	row := a.cut()
	slices.Sort(row)
	return row
}

// merge returns the union of sorted rows. A single row is shared instead of copied.
func (a *arena) merge(seen *set, parts [][]int32) []int32 {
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

	return a.cutSorted()
}
