package model

import "slices"

// reshape implements Update when types were added or removed, or their references changed. It computes the relations
// again, but of the other results only those that can differ.
func (g *Graph) reshape(components []*Component, facets []*Facet) *Graph {
	u := &Graph{declared: len(components) + len(facets), names: new(names)}
	c := &comparison{old: g, new: u}
	oldC := ranked[*Component]{g.components, g.sorted, g.rank, g.rankAt}
	oldF := ranked[*Facet]{g.facets, g.sortedF, g.facetRank, g.facetAt}
	newC, was := oldC.again(components, componentName)
	newF, wasF := oldF.again(facets, facetName)

	c.was = was
	c.wasF = wasF
	setRankedTypes(u, newC, newF)
	u.relate()
	u.contain()
	u.postpone()
	u.history = history{id: new(identity), from: g.id, renamed: true}
	c.compare()
	c.qualify()

	return u
}

// comparison compares a graph with the previous graph that it was updated from.
type comparison struct {
	old, new *Graph
	// oldRanks and oldFacetRanks hold the previous rank of each type, or noRank for a new type.
	was, wasF []int32
	// unchanged and unchangedFacets mark the types that have the same declarations and references as before.
	own, ownF []bool
}

// compare finds the types with the same declaration as before.
func (c *comparison) compare() {
	g := c.new
	old := c.old
	c.own = make([]bool, len(g.sorted))

	c.ownF = make([]bool, len(g.sortedF))
	for f, t := range g.sortedF {
		if w := c.wasF[f]; w != none {
			o := old.sortedF[w]
			c.ownF[f] = (o == t || (sameFacet(o, t) && sameNames(o.Children, t.Children))) &&
				alike(g.ownFacetsF[f], old.ownFacetsF[w], c.wasF)
		}
	}

	for r, t := range g.sorted {
		if w := c.was[r]; w != none {
			o := old.sorted[w]
			c.own[r] = (o == t || (sameContent(o, t) && sameNames(o.Children, t.Children))) &&
				alike(g.super[r:r+1], old.super[w:w+1], c.was) && alike(g.ownFacets[r], old.ownFacets[w], c.wasF)
		}
	}
}

// sameTypes reports whether a row of the new graph and a row of the previous graph name the same types in the same
// order.
func alike(row, before, was []int32) bool {
	return slices.EqualFunc(row, before, func(a, b int32) bool {
		if a == none {
			return b == none
		}
		return was[a] == b
	})
}

// updateEffectiveProperties computes the installers, imports and exports that may differ, and copies the rest from the
// previous graph.
func (c *comparison) qualify() {
	g := c.new
	old := c.old
	n := len(g.sorted)
	m := len(g.sortedF)

	g.installer = make([]string, n)
	g.imports = make([][]Import, n)
	g.exports = make([][]Variable, n)
	g.facetExports = make([][]Variable, m)

	done := make([]bool, n)
	doneF := make([]bool, m)
	kept := func(r int32) bool { return c.own[r] }

	keptF := func(f int32) bool { return c.ownF[f] }
	for f := range g.sortedF {
		doneF[f] = c.ownF[f] && all(g.superFacets[f], keptF)
		if doneF[f] {
			g.facetExports[f] = old.facetExports[c.wasF[f]]
		}
	}

	for r := range g.sorted {
		done[r] = all(g.supers[r], kept) && all(g.facetsOf[r], keptF)
		if done[r] {
			w := c.was[r]
			g.installer[r] = old.installer[w]
			g.imports[r] = old.imports[w]
			g.exports[r] = old.exports[w]
		}
	}

	g.touched = negated(done)
	g.touchedF = negated(doneF)
	asked := c.touch()

	if before, known := old.cycles.known(); known && len(before) == 0 {
		g.cycles = later(g.newCycles)
	}

	g.requalify(done, doneF)
	g.answerAgain(old, asked, c)
}

func all(row []int32, ok func(int32) bool) bool {
	for _, r := range row {
		if !ok(r) {
			return false
		}
	}
	return true
}

// markTouched marks as touched the types whose relations changed, the types around changed types, and the types from
// which different variables are imported. It returns the names of the last group.
func (c *comparison) touch() map[string]bool {
	g := c.new
	old := c.old
	said, asked := c.names()

	held := rowPair{was: c.was}
	holds := rowPair{was: c.was}
	for r := range g.sorted {
		w := c.was[r]
		switch {
		case w == none || !c.own[r]:
			g.touchAll(g.ancestors[r], g.children[r], nil)
		case !alike(g.subs[r], old.subs[w], c.was), !held.same(g.ancestors[r], old.ancestors[w]),
			!holds.same(g.children[r], old.children[w]):
			g.touched[r] = true
		}
	}

	for f := range g.sortedF {
		if w := c.wasF[f]; w == none || !c.ownF[f] || !alike(g.members[f], old.members[w], c.was) {
			g.touchedF[f] = true
		}
	}

	g.touchAsked(asked)
	g.touchAround()
	g.touchAskers(said)

	return asked
}

// changedTypeNames returns the types whose variables may differ, and the types from which different variables may be
// imported. Both include the removed types.
func (c *comparison) names() (said, asked map[string]bool) {
	said = make(map[string]bool)
	asked = make(map[string]bool)
	for r, w := range c.was {
		if c.new.touched[r] {
			c.new.addTypes(said, int32(r))
			addPrefixes(asked, c.new.sorted[r].Imports)
			if w != none {
				c.old.addTypes(said, w)
				addPrefixes(asked, c.old.sorted[w].Imports)
			}
		}
	}

	for w, r := range c.now() {
		if r == none {
			c.old.addTypes(said, int32(w))
			addPrefixes(asked, c.old.sorted[w].Imports)
		}
	}

	return said, asked
}

// newRanks returns the current rank of each previous component, or noRank for a removed component.
func (c *comparison) now() []int32 {
	ranks := make([]int32, len(c.old.sorted))
	for w := range ranks {
		ranks[w] = none
	}

	for r, w := range c.was {
		if w != none {
			ranks[w] = int32(r)
		}
	}

	return ranks
}

// rowComparer compares rows and remembers the most recent result, because many components share a row.
type rowPair struct {
	was         []int32
	row, before *int32
	alike       bool
}

// sameTypes is like the function sameTypes, but reuses the previous result if it is called with the same rows again.
func (p *rowPair) same(row, before []int32) bool {
	if len(row) != len(before) {
		return false
	}
	if len(row) == 0 {
		return true
	}

	if p.row != &row[0] || p.before != &before[0] {
		p.row = &row[0]
		p.before = &before[0]
		p.alike = alike(row, before, p.was)
	}

	return p.alike
}
