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
	components    []*Component
	facets        []*Facet
	componentRank rankTable
	facetRank     rankTable
	// sorted holds the components by rank.
	sorted       []*Component
	sortedFacets []*Facet
	// rankAt holds the rank of each element of components.
	rankAt []int32
	// facetRankAt holds the rank of each element of facets.
	facetRankAt []int32
	// declaredCount is the number of declared types, including repeated names.
	declaredCount int

	// super holds the rank of the direct super component of each component, or noRank.
	super  []int32
	supers rows
	subs   rows
	// ownFacets holds the facets that each component lists, in order.
	ownFacets rows
	// extendedFacets holds the facets that each facet extends, in order.
	extendedFacets rows
	superFacets    rows
	facetsOf       rows
	members        rows
	children       rows // MOD-40
	// ancestors is the inverse of children (MOD-41).
	ancestors rows
	roots     []int32

	installer    []string
	exports      [][]Variable
	facetExports [][]Variable
	imports      [][]Import

	unknown []unknownRef
	names   *namesToken // see Alike
	// policies holds the policies by component, except for those equal to the default.
	policies map[string]Policy

	// These values are computed on first use, because only checks need them. Graphs that have the same result share it.
	cycles        *lazy[[][]int32]
	faultyImports *lazy[[]faultyImport]
	importedNames *lazy[[][]string]

	// history records how this graph was updated from a previous graph.
	history
}

// unknownRef is a reference to a type that does not exist. It is identified by the rank of its owner and its index in
// the property.
type unknownRef struct {
	owner        int32
	ownerIsFacet bool
	// inChildren is true if the reference is in the property children. Otherwise it is in extends or facets.
	inChildren bool
	index      int
	wanted     Want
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

// noRank is the rank of a missing type.
const noRank = int32(-1)

// rows is a relation between types. For each rank, it has a row with the related ranks. Rows may share memory.
type rows [][]int32

// NewGraph computes a graph. If several declarations have one name, the first counts (MOD-36). Unknown names are
// ignored. It terminates on every cycle (MOD-60).
func NewGraph(components []*Component, facets []*Facet) *Graph {
	g := &Graph{declaredCount: len(components) + len(facets), names: new(namesToken)}
	setRankedTypes(g, rankByName(components, componentName), rankByName(facets, facetName))
	g.computeInheritance()
	g.computeContainment()
	g.computeEffectiveProperties()
	g.initLazyValues()
	g.id = new(graphID)

	return g
}

// initLazyValues sets up the values that are computed on first use.
func (g *Graph) initLazyValues() {
	g.cycles = newLazy(g.findCycles)
	g.faultyImports = newLazy(g.findFaultyImports)
	g.importedNames = newLazy(g.findImportedNames)
}

// setRankedTypes stores the components and facets in g, sorted by name.
//
// It is not a method, because the compiler would then instantiate ranked again in every package that uses Graph.
func setRankedTypes(g *Graph, c rankedTypes[*Component], f rankedTypes[*Facet]) {
	g.components = c.declared
	g.sorted = c.sorted
	g.componentRank = c.ranks
	g.rankAt = c.rankAt
	g.facets = f.declared
	g.sortedFacets = f.sorted
	g.facetRank = f.ranks
	g.facetRankAt = f.rankAt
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
		out[i] = g.describeUnknown(m)
	}
	return out
}

// describeUnknown converts the indexes of an unresolved reference to an Unknown, which has the reference itself, and
// the name and origin of the type that contains it.
func (g *Graph) describeUnknown(m unknownRef) Unknown {
	if m.ownerIsFacet {
		f := g.sortedFacets[m.owner]
		refs := f.Extends
		if m.inChildren {
			refs = f.Children
		}
		return Unknown{f.Name, f.Origin, refs[m.index], m.wanted}
	}

	c := g.sorted[m.owner]
	switch {
	case m.inChildren:
		return Unknown{c.Name, c.Origin, c.Children[m.index], m.wanted}
	case m.wanted == WantComponent:
		return Unknown{c.Name, c.Origin, c.Extends, m.wanted}
	}

	return Unknown{c.Name, c.Origin, c.Facets[m.index], m.wanted}
}

// Component returns the component with a name, or nil if there is none.
func (g *Graph) Component(name string) *Component {
	if i := g.componentRank.get(name); i != noRank {
		return g.sorted[i]
	}
	return nil
}

// Facet returns the facet with a name, or nil if there is none.
func (g *Graph) Facet(name string) *Facet {
	if i := g.facetRank.get(name); i != noRank {
		return g.sortedFacets[i]
	}
	return nil
}

// Roots returns the components without ancestor, sorted by name (MOD-44).
func (g *Graph) Roots() []*Component { return g.componentsOf(rows{g.roots}, 0) }

// Supers returns c and the components that it extends, the nearest first.
func (g *Graph) Supers(c *Component) []*Component {
	return g.componentsOf(g.supers, g.rankOfComponent(c))
}

// Subs returns the components that extend c, directly or not, sorted by name.
func (g *Graph) Subs(c *Component) []*Component { return g.componentsOf(g.subs, g.rankOfComponent(c)) }

// FacetsOf returns the facets of c and of its super components, with the facets they extend, sorted by name.
func (g *Graph) FacetsOf(c *Component) []*Facet { return g.facetsAt(g.facetsOf, g.rankOfComponent(c)) }

// SuperFacets returns the facets that f extends, directly or not, sorted by name; it includes f only in a cycle.
func (g *Graph) SuperFacets(f *Facet) []*Facet { return g.facetsAt(g.superFacets, g.rankOfFacet(f)) }

// Members returns the components that have the facet, sorted by name.
func (g *Graph) Members(f *Facet) []*Component { return g.componentsOf(g.members, g.rankOfFacet(f)) }

// Children returns the components that may be deployed on c, sorted by name (MOD-40).
func (g *Graph) Children(c *Component) []*Component {
	return g.componentsOf(g.children, g.rankOfComponent(c))
}

// Ancestors returns the components that c may be deployed on, sorted by name (MOD-41).
func (g *Graph) Ancestors(c *Component) []*Component {
	return g.componentsOf(g.ancestors, g.rankOfComponent(c))
}

// IsRoot reports whether c has no ancestor (MOD-44).
func (g *Graph) IsRoot(c *Component) bool {
	i := g.rankOfComponent(c)
	return i != noRank && len(g.ancestors[i]) == 0
}

// IsOrphan reports whether no component has the facet (MOD-66).
func (g *Graph) IsOrphan(f *Facet) bool {
	i := g.rankOfFacet(f)
	return i != noRank && len(g.members[i]) == 0
}

// MayContain reports whether child may be deployed on parent (MOD-95).
func (g *Graph) MayContain(parent, child *Component) bool {
	p := g.rankOfComponent(parent)
	c := g.rankOfComponent(child)
	if p == noRank || c == noRank {
		return false
	}

	_, found := slices.BinarySearch(g.children[p], c)
	return found
}

// Extends reports whether c is super or extends it, directly or not.
func (g *Graph) Extends(c, super *Component) bool {
	i := g.rankOfComponent(c)
	s := g.rankOfComponent(super)
	return i != noRank && slices.Contains(g.supers[i], s)
}

// Installer returns the effective installer of c, or "" if there is none (MOD-50).
func (g *Graph) Installer(c *Component) string {
	if i := g.rankOfComponent(c); i != noRank {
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

// ExportsVariable reports whether a component exports a variable with a local name.
func (g *Graph) ExportsVariable(component, local string) bool {
	return slices.ContainsFunc(g.Exports(g.Component(component)), func(v Variable) bool {
		prefix, name := SplitName(v.Name)
		return prefix == component && name == local
	})
}

// Exports returns the exports of c under their full names, sorted by full name (MOD-72).
func (g *Graph) Exports(c *Component) []Variable {
	if i := g.rankOfComponent(c); i != noRank {
		return g.exports[i]
	}
	return nil
}

// FacetExports returns the exports of a facet under their full names, sorted by full name (MOD-71).
func (g *Graph) FacetExports(f *Facet) []Variable {
	if i := g.rankOfFacet(f); i != noRank {
		return g.facetExports[i]
	}
	return nil
}

// Imports returns the imports of c, including inherited ones, which come first (MOD-76).
func (g *Graph) Imports(c *Component) []Import {
	if i := g.rankOfComponent(c); i != noRank {
		return g.imports[i]
	}
	return nil
}

func (g *Graph) rankOfComponent(c *Component) int32 {
	if c == nil {
		return noRank
	}
	return g.componentRank.get(c.Name)
}

func (g *Graph) rankOfFacet(f *Facet) int32 {
	if f == nil {
		return noRank
	}
	return g.facetRank.get(f.Name)
}

// componentsOf returns the components in row i of a relation. The result is a copy, because callers must not share
// memory with the graph.
func (g *Graph) componentsOf(r rows, i int32) []*Component {
	if i == noRank || len(r[i]) == 0 {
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
	if i == noRank || len(r[i]) == 0 {
		return nil
	}

	out := make([]*Facet, len(r[i]))
	for k, j := range r[i] {
		out[k] = g.sortedFacets[j]
	}

	return out
}
