package model

import "slices"

// HasFacet reports whether a component has a facet, directly, through a super component or through another facet.
func (g *Graph) HasFacet(c *Component, f *Facet) bool {
	i := g.rankOfComponent(c)
	k := g.rankOfFacet(f)
	if i == noRank || k == noRank {
		return false
	}

	_, found := slices.BinarySearch(g.facetsOf[i], k)
	return found
}

// FacetExtends reports whether f extends super, directly or not.
func (g *Graph) FacetExtends(f, super *Facet) bool {
	i := g.rankOfFacet(f)
	k := g.rankOfFacet(super)
	if i == noRank || k == noRank {
		return false
	}

	_, found := slices.BinarySearch(g.superFacets[i], k)
	return found
}

// typeNumber returns the number of a type. Components are numbered by rank, and facets follow them. It returns noRank
// for an unknown name.
func (g *Graph) typeNumber(name string) int32 {
	if r := g.componentRank.get(name); r != noRank {
		return r
	}

	if f := g.facetRank.get(name); f != noRank {
		return int32(len(g.sorted)) + f
	}

	return noRank
}

// componentsOfType returns the ranks of the components that are, or extend, a type, or that have it as a facet.
func (g *Graph) componentsOfType(t int32) []int32 {
	if n := int32(len(g.sorted)); t >= n {
		return g.members[t-n]
	}

	if len(g.subs[t]) == 0 {
		return g.supers[t][:1] // starts with t itself
	}

	return append([]int32{t}, g.subs[t]...)
}

// typeName returns the name of a type by its number.
func (g *Graph) typeName(t int32) string {
	if n := int32(len(g.sorted)); t >= n {
		return g.sortedFacets[t-n].Name
	}
	return g.sorted[t].Name
}

// findImportedNames returns, for each type, the local names that internal imports use. "*" means all names.
func (g *Graph) findImportedNames() [][]string {
	asked := make([][]string, len(g.sorted)+len(g.sortedFacets))
	for _, c := range g.sorted {
		for _, i := range c.Imports {
			if i.External {
				continue
			}

			if t := g.typeNumber(i.Prefix); t != noRank && !slices.Contains(asked[t], i.Name) {
				asked[t] = append(asked[t], i.Name)
			}
		}
	}

	return asked
}

// updateImportedNames is like findImportedNames for an updated graph, in which only the imports from the types in dirty
// and from new types have changed. oldRanks and oldFacetRanks hold the previous ranks, or are nil if the ranks have not
// changed.
func (g *Graph) updateImportedNames(
	before [][]string, old int, dirty map[string]bool, oldRanks, oldFacetRanks []int32,
) [][]string {
	n := len(g.sorted)
	asked := make([][]string, n+len(g.sortedFacets))
	if oldRanks == nil {
		copy(asked, before)
	}

	for r, w := range oldRanks {
		if w != noRank {
			asked[r] = before[w]
		} else {
			dirty[g.sorted[r].Name] = true
		}
	}

	for f, w := range oldFacetRanks {
		if w != noRank {
			asked[n+f] = before[old+int(w)]
		} else {
			dirty[g.sortedFacets[f].Name] = true
		}
	}

	for name := range dirty { // the order does not matter, because each name sets its own element
		if t := g.typeNumber(name); t != noRank {
			asked[t] = nil
		}
	}

	f := newNameFilter(dirty)
	for _, c := range g.sorted {
		for _, i := range c.Imports {
			if i.External || !f.has(i.Prefix) {
				continue
			}

			if t := g.typeNumber(i.Prefix); t != noRank && !slices.Contains(asked[t], i.Name) {
				asked[t] = append(slices.Clip(asked[t]), i.Name)
			}
		}
	}

	return asked
}

// nameFilter is a small set of names that is tested against many names. It compares lengths first.
type nameFilter struct {
	names     map[string]bool
	hasLength []bool
}

func newNameFilter(names map[string]bool) nameFilter {
	f := nameFilter{names: names}
	for n := range names { // the order does not matter, because the result is a set
		for len(f.hasLength) <= len(n) {
			f.hasLength = append(f.hasLength, false)
		}
		f.hasLength[len(n)] = true
	}

	return f
}

func (f nameFilter) has(name string) bool {
	return len(name) < len(f.hasLength) && f.hasLength[len(name)] && f.names[name]
}

// Imported reports whether some component imports the variable, by its prefix and name or with a wildcard.
func (g *Graph) Imported(prefix, local string) bool {
	asked := g.Asked(prefix)
	return slices.Contains(asked, local) || slices.Contains(asked, "*")
}

// Asked returns the local names of the variables that components import with this prefix; "*" means all. Callers must
// not change the slice.
func (g *Graph) Asked(prefix string) []string {
	if t := g.typeNumber(prefix); t != noRank {
		return g.importedNames.get()[t]
	}
	return nil
}

// Unreachable returns the components that no root can contain, directly or not, sorted by name. Components of
// containment cycles are left out. For a graph without roots it returns no components, because all would be
// unreachable.
func (g *Graph) Unreachable() []*Component {
	if len(g.cycles.get()) == 0 || len(g.roots) == 0 {
		return nil // without cycles, every contained component is below a root
	}

	reached := newRankSet(len(g.sorted))
	reached.clear()
	for _, way := range g.cycles.get() {
		reached.add(way[0])
	}

	g.addReachable(reached)
	var out []*Component
	for r, c := range g.sorted {
		if reached.add(int32(r)) {
			out = append(out, c)
		}
	}

	return out
}

// addReachable adds the components that roots can contain. Rows that components share are followed once.
func (g *Graph) addReachable(reached *rankSet) {
	followed := make(map[*int32]bool)
	visited := newRankSet(len(g.sorted))
	visited.clear()

	todo := slices.Clone(g.roots)
	for len(todo) > 0 {
		r := todo[len(todo)-1]
		todo = todo[:len(todo)-1]
		if !visited.add(r) {
			continue
		}

		reached.add(r)

		if row := g.children[r]; len(row) > 0 && !followed[&row[0]] {
			followed[&row[0]] = true
			todo = append(todo, row...)
		}
	}
}

// Rank returns the position of a component in the list sorted by name, or -1 if there is none of that name.
func (g *Graph) Rank(name string) int { return int(g.componentRank.get(name)) }

// Len returns the number of components.
func (g *Graph) Len() int { return len(g.sorted) }

// At returns the component with a rank, or nil if the rank is -1.
func (g *Graph) At(rank int) *Component {
	if rank < 0 {
		return nil
	}
	return g.sorted[rank]
}

// Uncounted returns the components without an instance of their own or of a component that extends them, sorted by
// name. counts holds the number of instances by rank.
func (g *Graph) Uncounted(counts []int32) (out []*Component) {
	lives := make([]bool, len(g.sorted))
	for r, n := range counts {
		if n > 0 {
			for _, super := range g.supers[r] {
				lives[super] = true
			}
		}
	}

	for r, c := range g.sorted {
		if !lives[r] {
			out = append(out, c)
		}
	}

	return out
}

// Unanswered returns the mandatory imports that no other instance satisfies, one for each component and prefix, sorted
// by component. counts holds the number of instances by rank. Imports that no component exports are left out.
func (g *Graph) Unanswered(counts []int32) (out []Asking) {
	for r, n := range counts {
		if n == 0 {
			continue
		}

		for k, i := range g.imports[r] {
			if i.Optional || i.External || slices.ContainsFunc(g.imports[r][:k], func(o Import) bool {
				return o.Prefix == i.Prefix && !o.Optional && !o.External
			}) {
				continue
			}

			if t := g.typeNumber(i.Prefix); t != noRank && g.lacksExporter(int32(r), t, counts) {
				out = append(out, Asking{g.sorted[r], i})
			}
		}
	}

	return out
}

// lacksExporter reports whether no instance publishes the variables of type t, not counting the only instance of
// component r itself.
func (g *Graph) lacksExporter(r, t int32, counts []int32) bool {
	all := Import{Prefix: g.typeName(t), Name: "*"}
	exists := false
	for _, p := range g.componentsOfType(t) {
		if !Answered(g.exports[p], all) {
			continue
		}

		exists = true

		if counts[p] > 1 || (counts[p] == 1 && p != r) {
			return false
		}
	}

	return exists
}
