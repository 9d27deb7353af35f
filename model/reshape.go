package model

import "slices"

// reshape implements Update when types were added or removed, or their references changed. It computes the relations
// again, but of the other results only those that can differ.
func (g *Graph) reshape(components []*Component, facets []*Facet) *Graph {
	u := &Graph{declaredCount: len(components) + len(facets), names: new(namesToken)}
	c := &comparison{old: g, new: u}
	oldC := rankedTypes[*Component]{g.components, g.sorted, g.componentRank, g.rankAt}
	oldF := rankedTypes[*Facet]{g.facets, g.sortedFacets, g.facetRank, g.facetRankAt}
	newC, oldRanks := oldC.rerank(components, componentName)
	newF, oldFacetRanks := oldF.rerank(facets, facetName)

	c.oldRanks = oldRanks
	c.oldFacetRanks = oldFacetRanks
	setRankedTypes(u, newC, newF)
	u.computeInheritance()
	u.computeContainment()
	u.initLazyValues()
	u.history = history{id: new(graphID), previousID: g.id, renamed: true}
	c.findUnchanged()
	c.updateEffectiveProperties()

	return u
}

// comparison compares a graph with the previous graph that it was updated from.
type comparison struct {
	old, new *Graph
	// oldRanks and oldFacetRanks hold the previous rank of each type, or noRank for a new type.
	oldRanks, oldFacetRanks []int32
	// unchanged and unchangedFacets mark the types that have the same declarations and references as before.
	unchanged, unchangedFacets []bool
}

// findUnchanged finds the types with the same declaration as before.
func (c *comparison) findUnchanged() {
	g := c.new
	old := c.old
	c.unchanged = make([]bool, len(g.sorted))

	c.unchangedFacets = make([]bool, len(g.sortedFacets))
	for f, t := range g.sortedFacets {
		if w := c.oldFacetRanks[f]; w != noRank {
			o := old.sortedFacets[w]
			c.unchangedFacets[f] = (o == t || (sameFacet(o, t) && sameNames(o.Children, t.Children))) &&
				sameTypes(g.extendedFacets[f], old.extendedFacets[w], c.oldFacetRanks)
		}
	}

	for r, t := range g.sorted {
		if w := c.oldRanks[r]; w != noRank {
			o := old.sorted[w]
			c.unchanged[r] = (o == t || (sameContent(o, t) && sameNames(o.Children, t.Children))) &&
				sameTypes(g.super[r:r+1], old.super[w:w+1], c.oldRanks) &&
				sameTypes(g.ownFacets[r], old.ownFacets[w], c.oldFacetRanks)
		}
	}
}

// sameTypes reports whether a row of the new graph and a row of the previous graph name the same types in the same
// order.
func sameTypes(row, before, oldRanks []int32) bool {
	return slices.EqualFunc(row, before, func(a, b int32) bool {
		if a == noRank {
			return b == noRank
		}
		return oldRanks[a] == b
	})
}

// updateEffectiveProperties computes the installers, imports and exports that may differ, and copies the rest from the
// previous graph.
func (c *comparison) updateEffectiveProperties() {
	g := c.new
	old := c.old
	n := len(g.sorted)
	m := len(g.sortedFacets)

	g.installer = make([]string, n)
	g.imports = make([][]Import, n)
	g.exports = make([][]Variable, n)
	g.facetExports = make([][]Variable, m)

	done := make([]bool, n)
	doneFacets := make([]bool, m)
	kept := func(r int32) bool { return c.unchanged[r] }

	isFacetKept := func(f int32) bool { return c.unchangedFacets[f] }
	for f := range g.sortedFacets {
		doneFacets[f] = c.unchangedFacets[f] && allSatisfy(g.superFacets[f], isFacetKept)
		if doneFacets[f] {
			g.facetExports[f] = old.facetExports[c.oldFacetRanks[f]]
		}
	}

	for r := range g.sorted {
		done[r] = allSatisfy(g.supers[r], kept) && allSatisfy(g.facetsOf[r], isFacetKept)
		if done[r] {
			w := c.oldRanks[r]
			g.installer[r] = old.installer[w]
			g.imports[r] = old.imports[w]
			g.exports[r] = old.exports[w]
		}
	}

	g.touched = negateAll(done)
	g.touchedFacets = negateAll(doneFacets)
	asked := c.markTouched()

	if before, known := old.cycles.getIfComputed(); known && len(before) == 0 {
		g.cycles = newLazy(g.findNewCycles)
	}

	g.computeMissingProperties(done, doneFacets)
	g.updateImportTables(old, asked, c)
}

func allSatisfy(row []int32, ok func(int32) bool) bool {
	for _, r := range row {
		if !ok(r) {
			return false
		}
	}
	return true
}

// markTouched marks as touched the types whose relations changed, the types around changed types, and the types from
// which different variables are imported. It returns the names of the last group.
func (c *comparison) markTouched() map[string]bool {
	g := c.new
	old := c.old
	said, asked := c.changedTypeNames()

	held := rowComparer{oldRanks: c.oldRanks}
	holds := rowComparer{oldRanks: c.oldRanks}
	for r := range g.sorted {
		w := c.oldRanks[r]
		switch {
		case w == noRank || !c.unchanged[r]:
			g.touchAll(g.ancestors[r], g.children[r], nil)
		case !sameTypes(g.subs[r], old.subs[w], c.oldRanks), !held.sameTypes(g.ancestors[r], old.ancestors[w]),
			!holds.sameTypes(g.children[r], old.children[w]):
			g.touched[r] = true
		}
	}

	for f := range g.sortedFacets {
		if w := c.oldFacetRanks[f]; w == noRank || !c.unchangedFacets[f] ||
			!sameTypes(g.members[f], old.members[w], c.oldRanks) {
			g.touchedFacets[f] = true
		}
	}

	g.touchExporters(asked)
	g.touchSupers()
	g.touchImporters(said)

	return asked
}

// changedTypeNames returns the types whose variables may differ, and the types from which different variables may be
// imported. Both include the removed types.
func (c *comparison) changedTypeNames() (changedExporters, asked map[string]bool) {
	changedExporters = make(map[string]bool)
	asked = make(map[string]bool)
	for r, w := range c.oldRanks {
		if c.new.touched[r] {
			c.new.addInheritedTypeNames(changedExporters, int32(r))
			addPrefixes(asked, c.new.sorted[r].Imports)
			if w != noRank {
				c.old.addInheritedTypeNames(changedExporters, w)
				addPrefixes(asked, c.old.sorted[w].Imports)
			}
		}
	}

	for w, r := range c.newRanks() {
		if r == noRank {
			c.old.addInheritedTypeNames(changedExporters, int32(w))
			addPrefixes(asked, c.old.sorted[w].Imports)
		}
	}

	return changedExporters, asked
}

// newRanks returns the current rank of each previous component, or noRank for a removed component.
func (c *comparison) newRanks() []int32 {
	ranks := make([]int32, len(c.old.sorted))
	for w := range ranks {
		ranks[w] = noRank
	}

	for r, w := range c.oldRanks {
		if w != noRank {
			ranks[w] = int32(r)
		}
	}

	return ranks
}

// rowComparer compares rows and remembers the most recent result, because many components share a row.
type rowComparer struct {
	oldRanks    []int32
	row, before *int32
	lastResult  bool
}

// sameTypes is like the function sameTypes, but reuses the previous result if it is called with the same rows again.
func (p *rowComparer) sameTypes(row, before []int32) bool {
	if len(row) != len(before) {
		return false
	}
	if len(row) == 0 {
		return true
	}

	if p.row != &row[0] || p.before != &before[0] {
		p.row = &row[0]
		p.before = &before[0]
		p.lastResult = sameTypes(row, before, p.oldRanks)
	}

	return p.lastResult
}
