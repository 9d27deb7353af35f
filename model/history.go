package model

import "slices"

// graphID identifies a graph by its address.
type graphID struct{ _ byte }

// history records how a graph was updated from an earlier one.
type history struct {
	id *graphID
	// previousID identifies the graph that this graph was computed from. It is nil if there was none.
	previousID *graphID
	// touched and touchedFacets mark, by rank, the touched types: the components and facets whose findings may differ
	// from their findings in the previous graph. They are nil if there are none.
	touched, touchedFacets []bool
	renamed                bool
}

// Difference lists what changed since an earlier graph. A type that is not listed has the same content, though its
// position may differ. Its ancestors, descendants, parents and children are unchanged too, and the same variables are
// imported from it.
type Difference struct {
	Components []*Component // sorted by name
	Facets     []*Facet
	// Shape reports that types were added or removed, or that their relations changed.
	Shape bool
}

// Since returns the difference from an earlier graph. known is false if this graph was not updated from it; then
// everything may differ.
func (g *Graph) Since(old *Graph) (d Difference, known bool) {
	switch {
	case old == nil:
		return d, false
	case g.id == old.id:
		return d, true
	case g.previousID != old.id:
		return d, false
	}

	d.Shape = g.renamed

	for r, is := range g.touched {
		if is {
			d.Components = append(d.Components, g.sorted[r])
		}
	}

	for r, is := range g.touchedFacets {
		if is {
			d.Facets = append(d.Facets, g.sortedFacets[r])
		}
	}

	return d, true
}

// markTouched marks the changed types as touched, and all types whose findings may change with them. It returns the
// names of the types from which different variables are now imported.
func (g *Graph) markTouched(
	old *Graph, changed, changedFacets []int32, done, doneFacets []bool,
) (asked map[string]bool) {
	g.touched = negateAll(done)
	g.touchedFacets = negateAll(doneFacets)

	asked = make(map[string]bool)
	others := false
	for _, r := range changed {
		a := old.sorted[r]
		b := g.sorted[r]
		if !slices.EqualFunc(a.Imports, b.Imports, sameImport) {
			addPrefixes(asked, a.Imports)
			addPrefixes(asked, b.Imports)
		}
		others = others || !slices.EqualFunc(a.Exports, b.Exports, sameName)
	}

	for _, f := range changedFacets {
		others = others || !slices.EqualFunc(old.sortedFacets[f].Exports, g.sortedFacets[f].Exports, sameName)
	}

	changedExporters := make(map[string]bool) // These are the types whose variables were renamed, added or removed.
	for r, is := range g.touched {
		if is && others {
			g.addInheritedTypeNames(changedExporters, int32(r))
		}
	}

	g.touchExporters(asked)
	g.touchSupers()
	g.touchImporters(changedExporters)

	return asked
}

func addPrefixes(names map[string]bool, imports []Import) {
	for _, i := range imports {
		names[i.Prefix] = true
	}
}

func sameName(a, b Variable) bool { return a.Name == b.Name }

// addInheritedTypeNames adds the names of all types that a component is or inherits from.
func (g *Graph) addInheritedTypeNames(names map[string]bool, r int32) {
	for _, s := range g.supers[r] {
		names[g.sorted[s].Name] = true
	}

	for _, f := range g.facetsOf[r] {
		names[g.sortedFacets[f].Name] = true
	}
}

// touchImporters marks the components that import from the named types as touched, because their recipes use those
// variables.
func (g *Graph) touchImporters(names map[string]bool) {
	if len(names) == 0 {
		return
	}

	wanted := newNameFilter(names)
	for r, c := range g.sorted {
		if slices.ContainsFunc(c.Imports, func(i Import) bool { return wanted.has(i.Prefix) }) {
			g.touched[r] = true
			for _, s := range g.subs[r] { // they inherit the import
				g.touched[s] = true
			}
		}
	}
}

func negateAll(list []bool) []bool {
	out := make([]bool, len(list))
	for i, b := range list {
		out[i] = !b
	}
	return out
}

// touchExporters marks the types whose variables are exported with one of the prefixes as touched.
func (g *Graph) touchExporters(prefixes map[string]bool) {
	for name := range prefixes { // the order does not matter, because the result is a set
		if r := g.componentRank.get(name); r != noRank {
			g.touchAll(g.supers[r], g.subs[r], g.facetsOf[r])
		}

		if f := g.facetRank.get(name); f != noRank {
			g.touchedFacets[f] = true
			g.touchAll(g.members[f], nil, g.superFacets[f])
		}
	}
}

// touchAll marks two lists of components and a list of facets as touched.
func (g *Graph) touchAll(components, more, facets []int32) {
	for _, r := range components {
		g.touched[r] = true
	}

	for _, r := range more {
		g.touched[r] = true
	}

	for _, f := range facets {
		g.touchedFacets[f] = true
	}
}

// touchSupers marks the types that touched components inherit from as touched, because whether their exports are used
// depends on the components that inherit them.
func (g *Graph) touchSupers() {
	for r, is := range slices.Clone(g.touched) {
		if is {
			g.touchAll(g.supers[r], nil, g.facetsOf[r])
		}
	}
}
