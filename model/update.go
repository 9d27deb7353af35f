package model

import (
	"slices"

	"github.com/roboconf/workbench/model/source"
)

// Update returns the same as NewGraph(components, facets), but reuses an earlier graph of which little changed. An
// editor needs this at each keystroke. If only values, places or the variables of one type changed, all relations are
// reused.
func (g *Graph) Update(components []*Component, facets []*Facet) *Graph {
	if !g.sameShape(components, facets) {
		return g.reshape(components, facets)
	}

	u := *g
	u.history = history{id: new(graphID), previousID: g.id}
	u.components = components
	u.facets = facets
	u.sorted = make([]*Component, len(components))
	u.sortedFacets = make([]*Facet, len(facets))

	done := make([]bool, len(components))
	doneFacets := make([]bool, len(facets))

	var changed, changedFacets []int32
	for i, c := range components {
		r := g.rankAt[i]
		u.sorted[r] = c
		done[r] = true
		if old := g.components[i]; old != c && !sameContent(old, c) {
			changed = append(changed, r)
		}
	}

	for i, f := range facets {
		r := g.facetRankAt[i]
		u.sortedFacets[r] = f
		doneFacets[r] = true
		if old := g.facets[i]; old != f && !sameFacet(old, f) {
			changedFacets = append(changedFacets, r)
		}
	}

	if len(changed)+len(changedFacets) == 0 {
		return &u
	}

	u.installer = slices.Clone(g.installer)
	u.imports = slices.Clone(g.imports)
	u.exports = slices.Clone(g.exports)
	u.facetExports = slices.Clone(g.facetExports)
	u.invalidateDependents(changed, changedFacets, done, doneFacets)

	asked := u.markTouched(g, changed, changedFacets, done, doneFacets)
	u.computeMissingProperties(done, doneFacets)

	sameAnswers := u.sameImportResolution(g, changed, changedFacets)
	if !sameAnswers || !u.sameInstallers(g, changed, changedFacets) {
		u.names = new(namesToken)
	}
	if !sameAnswers {
		u.updateImportTables(g, asked, nil)
	}

	return &u
}

// updateImportTables sets up the lazy values faultyImports and importedNames, so that they reuse the results of the
// previous graph. c holds the previous ranks, or is nil if the ranks have not changed.
func (g *Graph) updateImportTables(old *Graph, asked map[string]bool, c *comparison) {
	var oldRanks, oldFacetRanks, now []int32
	if c != nil {
		oldRanks = c.oldRanks
		oldFacetRanks = c.oldFacetRanks
		now = c.newRanks()
	}

	g.faultyImports = newLazy(g.findFaultyImports)
	g.importedNames = newLazy(g.findImportedNames)

	if before, known := old.faultyImports.getIfComputed(); known {
		g.faultyImports = newLazy(func() []faultyImport { return g.updateFaultyImports(before, now) })
	}

	if before, known := old.importedNames.getIfComputed(); known {
		n := len(old.sorted)
		g.importedNames = newLazy(func() [][]string {
			return g.updateImportedNames(before, n, asked, oldRanks, oldFacetRanks)
		})
	}
}

// sameImportResolution reports whether the same imports are satisfied as before, because no type imports or exports a
// different name.
func (g *Graph) sameImportResolution(old *Graph, changed, changedFacets []int32) bool {
	names := func(a, b Variable) bool { return a.Name == b.Name }
	for _, r := range changed {
		a := old.sorted[r]
		b := g.sorted[r]
		if !slices.EqualFunc(a.Exports, b.Exports, names) || !slices.EqualFunc(a.Imports, b.Imports, sameImport) {
			return false
		}
	}

	for _, r := range changedFacets {
		if !slices.EqualFunc(old.sortedFacets[r].Exports, g.sortedFacets[r].Exports, names) {
			return false
		}
	}

	return true
}

func sameImport(a, b Import) bool {
	a.Span = source.Span{}
	b.Span = source.Span{}
	return a == b
}

// sameShape reports whether the types have the same names, in the same order, with the same references.
func (g *Graph) sameShape(components []*Component, facets []*Facet) bool {
	if len(components) != len(g.components) || len(facets) != len(g.facets) ||
		len(components)+len(facets) != g.declaredCount {
		return false
	}

	for i, c := range components {
		old := g.components[i]
		if old != c && (old.Name != c.Name || old.Extends.Name != c.Extends.Name ||
			!sameNames(old.Facets, c.Facets) || !sameNames(old.Children, c.Children)) {
			return false
		}
	}

	for i, f := range facets {
		old := g.facets[i]
		if old != f &&
			(old.Name != f.Name || !sameNames(old.Extends, f.Extends) || !sameNames(old.Children, f.Children)) {
			return false
		}
	}

	return true
}

// sameContent reports whether two declarations with the same references are equal. It may return false for equal ones.
func sameContent(a, b *Component) bool {
	return a.Installer.Name == b.Installer.Name &&
		isSameSlice(a.Exports, b.Exports) && isSameSlice(a.Imports, b.Imports)
}

func sameFacet(a, b *Facet) bool {
	return a.Installer.Name == b.Installer.Name && isSameSlice(a.Exports, b.Exports)
}

// isSameSlice reports whether two slices share their memory. Declarations that did not change share theirs.
func isSameSlice[T any](a, b []T) bool {
	return len(a) == len(b) && (len(a) == 0 || &a[0] == &b[0])
}

func sameNames(a, b []Ref) bool {
	return isSameSlice(a, b) || slices.EqualFunc(a, b, func(x, y Ref) bool { return x.Name == y.Name })
}

// invalidateDependents marks everything that depends on the changed types as not computed.
func (g *Graph) invalidateDependents(changed, changedFacets []int32, done, doneFacets []bool) {
	for _, r := range changed {
		done[r] = false
		for _, s := range g.subs[r] {
			done[s] = false
		}
	}

	for _, r := range changedFacets {
		doneFacets[r] = false
		for f, supers := range g.superFacets {
			if slices.Contains(supers, r) {
				doneFacets[f] = false
			}
		}

		for _, m := range g.members[r] {
			done[m] = false
		}
	}

	for f, fresh := range doneFacets {
		if !fresh {
			g.facetExports[f] = nil
		}
	}
}
