package graph

import (
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// offerChildren offers the types that can be added to the property children, which are not listed yet and cause no new
// cycle.
func (comp *completer) offerChildren(owner syntax.Node, value source.Span) {
	list, here, ok := comp.replaceListItem(value, false)
	if !ok {
		return
	}

	taken := otherItems(comp.text, list, here)
	loop := comp.cyclicChildren(owner)
	for _, c := range comp.types.Components() {
		if !loop.components[c.Name] && !slices.Contains(taken, c.Name) {
			comp.offer(comp.childRank(c), c.Name, c, (*completer).componentItem)
		}
	}

	for _, f := range comp.types.Facets() {
		if !loop.facets[f.Name] && !slices.Contains(taken, f.Name) && f.Name != nameOf(owner) {
			rank := 1
			if !comp.types.IsOrphan(f) && comp.hasParentlessMember(f) {
				rank = 0
			}
			comp.offer(rank, f.Name, f, (*completer).facetItem)
		}
	}
}

// childRank returns the rank of a component as a child. Components without a parent come first, and machines come last.
func (comp *completer) childRank(c *model.Component) int {
	switch {
	case comp.types.IsMachine(c):
		return 3
	case comp.types.IsRoot(c):
		return 0
	}
	return 2
}

// hasParentlessMember reports whether a component with the facet has no parent yet.
func (comp *completer) hasParentlessMember(f *model.Facet) bool {
	for _, c := range comp.types.Members(f) {
		if comp.types.IsRoot(c) && !comp.types.IsMachine(c) {
			return true
		}
	}
	return false
}

// forbiddenChildren holds the names of the types that would cause a cycle as children.
type forbiddenChildren struct{ components, facets map[string]bool }

// cyclicChildren returns the types that must not become children of the type owner. These are the components that can
// contain one of its holders, with their super components and facets. Existing children cause no new cycle.
func (comp *completer) cyclicChildren(owner syntax.Node) forbiddenChildren {
	out := forbiddenChildren{map[string]bool{}, map[string]bool{}}
	holders := comp.holders(owner)

	if owner.Kind() == syntax.Component {
		out.components[nameOf(owner)] = true
	}

	for _, above := range comp.withAncestors(holders) {
		if isHeldByAll(comp.types, holders, above) {
			continue
		}

		for _, s := range comp.types.Supers(above) {
			out.components[s.Name] = true
		}

		for _, f := range comp.types.FacetsOf(above) {
			out.facets[f.Name] = true
		}
	}

	return out
}

// holders returns the components to which the children of a block apply: the component with all components that extend
// it, or the components that have the facet (MOD-40).
func (comp *completer) holders(owner syntax.Node) []*model.Component {
	if owner.Kind() == syntax.Facet {
		return comp.types.Members(comp.types.Facet(nameOf(owner)))
	}

	c := comp.types.Component(nameOf(owner))
	if c == nil {
		return nil
	}

	return append(comp.types.Subs(c), c)
}

// withAncestors returns the components together with all components that can contain them, at any depth.
func (comp *completer) withAncestors(list []*model.Component) []*model.Component {
	seen := map[*model.Component]bool{}
	var out []*model.Component
	for todo := slices.Clone(list); len(todo) > 0; todo = todo[1:] {
		if !seen[todo[0]] {
			seen[todo[0]] = true
			out = append(out, todo[0])
			todo = append(todo, comp.types.Ancestors(todo[0])...)
		}
	}

	return out
}

// isHeldByAll reports whether each of the holders may already contain child.
func isHeldByAll(g *model.Graph, holders []*model.Component, child *model.Component) bool {
	return !slices.ContainsFunc(holders, func(h *model.Component) bool { return !g.MayContain(h, child) })
}

// acyclicFacetFilter returns a function that reports whether a type can get a facet without any component containing
// itself. Existing facets cause no new cycle.
func (comp *completer) acyclicFacetFilter(owner syntax.Node) func(*model.Facet) bool {
	holders := comp.holders(owner)
	listed := comp.childNamesBelow(holders)

	above := map[*model.Component]bool{}
	for _, c := range comp.withAncestors(holders) {
		above[c] = true
	}

	isAbove := func(c *model.Component) bool { return above[c] }
	return func(f *model.Facet) bool {
		if len(holders) > 0 &&
			!slices.ContainsFunc(holders, func(c *model.Component) bool { return !comp.types.HasFacet(c, f) }) {
			return true
		}

		for _, role := range append([]*model.Facet{f}, comp.types.SuperFacets(f)...) {
			if listed[role.Name] {
				return false
			}

			for _, child := range role.Children {
				c := comp.types.Component(child.Name)
				if c != nil && (above[c] || slices.ContainsFunc(comp.types.Subs(c), isAbove)) {
					return false
				}
				if c == nil && slices.ContainsFunc(comp.types.Members(comp.types.Facet(child.Name)), isAbove) {
					return false
				}
			}
		}

		return true
	}
}

// childNamesBelow returns the names that the components, or the components below them at any depth, list as children.
func (comp *completer) childNamesBelow(list []*model.Component) map[string]bool {
	listed := map[string]bool{}
	seen := map[*model.Component]bool{}
	for todo := slices.Clone(list); len(todo) > 0; todo = todo[1:] {
		c := todo[0]
		if seen[c] {
			continue
		}

		seen[c] = true

		for _, s := range comp.types.Supers(c) {
			for _, r := range s.Children {
				listed[r.Name] = true
			}
		}

		for _, f := range comp.types.FacetsOf(c) {
			for _, r := range f.Children {
				listed[r.Name] = true
			}
		}

		todo = append(todo, comp.types.Children(c)...)
	}

	return listed
}
