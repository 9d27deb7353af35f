package model

import (
	"iter"
	"slices"
	"strings"
)

// Graph is the set of types of an application, with all consequences of inheritance, facets and containment computed
// once. It is immutable: callers must not change what its methods return.
//
// Internally a type is identified by its rank, which is its index in the alphabetical list of components or of facets.
// A sorted set of types is therefore a sorted list of numbers.
type Graph struct {
	// components are in declaration order, with each name once.
	components []*Component
	facets     []*Facet
	rank       ranks
	facetRank  ranks
	// sorted holds the components by rank.
	sorted  []*Component
	sortedF []*Facet
	// rankAt holds the rank of each element of components.
	rankAt []int32
	// facetRankAt holds the rank of each element of facets.
	facetAt []int32
	// declaredCount is the number of declared types, including repeated names.
	declared int

	// super holds the rank of the direct super component of each component, or noRank.
	super  []int32
	supers rows
	subs   rows
	// ownFacets holds the facets that each component lists, in order.
	ownFacets rows
	// extendedFacets holds the facets that each facet extends, in order.
	ownFacetsF  rows
	superFacets rows
	facetsOf    rows
	members     rows
	children    rows // MOD-40
	// ancestors is the inverse of children (MOD-41).
	ancestors rows
	roots     []int32

	installer    []string
	exports      [][]Variable
	facetExports [][]Variable
	imports      [][]Import

	unknown []missing
	names   *names // see Alike
	// policies holds the policies by component, except for those equal to the default.
	policies map[string]Policy

	// These values are computed on first use, because only checks need them. Graphs that have the same result share it.
	cycles *lazy[[][]int32]
	open   *lazy[[]open]
	asked  *lazy[[][]string]

	// history records how this graph was updated from a previous graph.
	history
}

// unknownRef is a reference to a type that does not exist. It is identified by the rank of its owner and its index in
// the property.
type missing struct {
	owner int32
	facet bool
	// inChildren is true if the reference is in the property children. Otherwise it is in extends or facets.
	child  bool
	at     int
	wanted Want
}

// Want is the kind of type that a reference expects.
type Want uint8

// The kinds of references (MOD-37).
const (
	// WantType is a component or a facet, as in the property children.
	WantType Want = iota
	// WantComponent is a component, as in the property extends of a component.
	WantComponent
	// WantFacet is a facet, as in the property facets, or in the property extends of a facet.
	WantFacet
)

// Unknown is a reference that designates no type of the graph.
type Unknown struct {
	// Owner is the type that contains the reference.
	Owner string
	// Origin is the origin of the owner.
	Origin Origin
	Ref    Ref
	Wanted Want
}

// none is the rank of a missing type.
const none = int32(-1)

// rows is a relation between types. For each rank, it has a row with the related ranks. Rows may share memory.
type rows [][]int32

// NewGraph computes a graph. If several declarations have one name, the first counts (MOD-36). Unknown names are
// ignored. It terminates on every cycle (MOD-60).
func NewGraph(components []*Component, facets []*Facet) *Graph {
	g := &Graph{declared: len(components) + len(facets), names: new(names)}
	setRankedTypes(g, rankByName(components, componentName), rankByName(facets, facetName))
	g.relate()
	g.contain()
	g.qualify()
	g.postpone()
	g.id = new(identity)

	return g
}

// postpone sets up the values that are computed on first use.
func (g *Graph) postpone() {
	g.cycles = later(g.findCycles)
	g.open = later(g.findOpen)
	g.asked = later(g.findAsked)
}

// setRankedTypes stores the components and facets in g, sorted by name.
//
// It is not a method, because the compiler would then instantiate ranked again in every package that uses Graph.
func setRankedTypes(g *Graph, c ranked[*Component], f ranked[*Facet]) {
	g.components = c.kept
	g.sorted = c.sorted
	g.rank = c.ranks
	g.rankAt = c.at
	g.facets = f.kept
	g.sortedF = f.sorted
	g.facetRank = f.ranks
	g.facetAt = f.at
}

func componentName(c *Component) string { return c.Name }

func facetName(f *Facet) string { return f.Name }

// Components returns all components, in declaration order.
func (g *Graph) Components() []*Component { return g.components }

// Facets returns all facets, in declaration order.
func (g *Graph) Facets() []*Facet { return g.facets }

// Unknown returns the references to types that do not exist (MOD-37). The graph ignores them.
func (g *Graph) Unknown() []Unknown {
	out := make([]Unknown, len(g.unknown))
	for i, m := range g.unknown {
		out[i] = g.describe(m)
	}
	return out
}

func (g *Graph) describe(m missing) Unknown {
	if m.facet {
		f := g.sortedF[m.owner]
		refs := f.Extends
		if m.child {
			refs = f.Children
		}
		return Unknown{f.Name, f.Origin, refs[m.at], m.wanted}
	}

	c := g.sorted[m.owner]
	switch {
	case m.child:
		return Unknown{c.Name, c.Origin, c.Children[m.at], m.wanted}
	case m.wanted == WantComponent:
		return Unknown{c.Name, c.Origin, c.Extends, m.wanted}
	}

	return Unknown{c.Name, c.Origin, c.Facets[m.at], m.wanted}
}

// Component returns the component with a name, or nil if there is none.
func (g *Graph) Component(name string) *Component {
	if i := g.rank.get(name); i != none {
		return g.sorted[i]
	}
	return nil
}

// Facet returns the facet with a name, or nil if there is none.
func (g *Graph) Facet(name string) *Facet {
	if i := g.facetRank.get(name); i != none {
		return g.sortedF[i]
	}
	return nil
}

// Roots returns the components without ancestor, sorted by name (MOD-44).
func (g *Graph) Roots() []*Component { return g.componentsOf(rows{g.roots}, 0) }

// Supers returns c and the components that it extends, the nearest first.
func (g *Graph) Supers(c *Component) []*Component { return g.componentsOf(g.supers, g.of(c)) }

// Subs returns the components that extend c, directly or not, sorted by name.
func (g *Graph) Subs(c *Component) []*Component { return g.componentsOf(g.subs, g.of(c)) }

// FacetsOf returns the facets of c and of its super components, with the facets they extend, sorted by name.
func (g *Graph) FacetsOf(c *Component) []*Facet { return g.facetsAt(g.facetsOf, g.of(c)) }

// SuperFacets returns the facets that f extends, directly or not, sorted by name; it includes f only in a cycle.
func (g *Graph) SuperFacets(f *Facet) []*Facet { return g.facetsAt(g.superFacets, g.ofFacet(f)) }

// Members returns the components that have the facet, sorted by name.
func (g *Graph) Members(f *Facet) []*Component { return g.componentsOf(g.members, g.ofFacet(f)) }

// Children returns the components that may be deployed on c, sorted by name (MOD-40).
func (g *Graph) Children(c *Component) []*Component { return g.componentsOf(g.children, g.of(c)) }

// Ancestors returns the components that c may be deployed on, sorted by name (MOD-41).
func (g *Graph) Ancestors(c *Component) []*Component { return g.componentsOf(g.ancestors, g.of(c)) }

// IsRoot reports whether c has no ancestor (MOD-44).
func (g *Graph) IsRoot(c *Component) bool {
	i := g.of(c)
	return i != none && len(g.ancestors[i]) == 0
}

// IsOrphan reports whether no component has the facet (MOD-66).
func (g *Graph) IsOrphan(f *Facet) bool {
	i := g.ofFacet(f)
	return i != none && len(g.members[i]) == 0
}

// MayContain reports whether child may be deployed on parent (MOD-95).
func (g *Graph) MayContain(parent, child *Component) bool {
	p := g.of(parent)
	c := g.of(child)
	if p == none || c == none {
		return false
	}

	_, found := slices.BinarySearch(g.children[p], c)
	return found
}

// Extends reports whether c is super or extends it, directly or not.
func (g *Graph) Extends(c, super *Component) bool {
	i := g.of(c)
	s := g.of(super)
	return i != none && slices.Contains(g.supers[i], s)
}

// Installer returns the effective installer of c; "" if there is none (MOD-50).
func (g *Graph) Installer(c *Component) string {
	if i := g.of(c); i != none {
		return g.installer[i]
	}
	return ""
}

// Installers returns each component, sorted by name, with its effective installer.
func (g *Graph) Installers() iter.Seq2[*Component, string] {
	return func(yield func(*Component, string) bool) {
		for r, c := range g.sorted {
			if !yield(c, g.installer[r]) {
				return
			}
		}
	}
}

// MachineInstaller is the installer of machines (MOD-51).
const MachineInstaller = "target"

// IsMachine reports whether the effective installer is "target", in any letter case (MOD-52).
func (g *Graph) IsMachine(c *Component) bool {
	return strings.EqualFold(g.Installer(c), MachineInstaller)
}

// Exports returns the exports of c under their full names, sorted by full name (MOD-72).
func (g *Graph) Exports(c *Component) []Variable {
	if i := g.of(c); i != none {
		return g.exports[i]
	}
	return nil
}

// FacetExports returns the exports of a facet under their full names, sorted by full name (MOD-71).
func (g *Graph) FacetExports(f *Facet) []Variable {
	if i := g.ofFacet(f); i != none {
		return g.facetExports[i]
	}
	return nil
}

// Imports returns the imports of c, including inherited ones, which come first (MOD-76).
func (g *Graph) Imports(c *Component) []Import {
	if i := g.of(c); i != none {
		return g.imports[i]
	}
	return nil
}

func (g *Graph) of(c *Component) int32 {
	if c == nil {
		return none
	}
	return g.rank.get(c.Name)
}

func (g *Graph) ofFacet(f *Facet) int32 {
	if f == nil {
		return none
	}
	return g.facetRank.get(f.Name)
}

// componentsOf returns the components in row i of a relation. The result is a copy, because callers must not share
// memory with the graph.
func (g *Graph) componentsOf(r rows, i int32) []*Component {
	if i == none || len(r[i]) == 0 {
		return nil
	}

	out := make([]*Component, len(r[i]))
	for k, j := range r[i] {
		out[k] = g.sorted[j]
	}

	return out
}

// facetsAt returns the facets in row i of a relation.
func (g *Graph) facetsAt(r rows, i int32) []*Facet {
	if i == none || len(r[i]) == 0 {
		return nil
	}

	out := make([]*Facet, len(r[i]))
	for k, j := range r[i] {
		out[k] = g.sortedF[j]
	}

	return out
}
