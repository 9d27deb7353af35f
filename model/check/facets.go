package check

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
)

// checkOrphanFacets reports facets that no component has (MOD-66).
func checkOrphanFacets(s *checker) (found []diag.Problem) {
	for _, f := range s.graph.Facets() {
		if !s.isOrphanFacet(f) {
			continue
		}

		code := diag.RMOrphanFacet
		if len(f.Children) > 0 {
			code = diag.RMOrphanFacetWithChildren
		}

		found = append(found, problemOnType(code, f.Name, f.Origin, detail(diag.KindFacet, f.Name)))
	}

	return found
}

// isOrphanFacet reports whether no component has the facet. It returns false if an unknown name may be a misspelling of
// the facet.
func (s *checker) isOrphanFacet(f *model.Facet) bool {
	return s.graph.IsOrphan(f) && !s.result.Holes && !s.isProbablyIntended(f.Name)
}

// checkChildrenOfOrphanFacets reports components that only facets without components can contain (MOD-65, MOD-66).
func checkChildrenOfOrphanFacets(s *checker) (found []diag.Problem) {
	held := make(map[*model.Component]*model.Facet)
	for _, f := range s.graph.Facets() {
		if !s.isOrphanFacet(f) {
			continue
		}

		for _, c := range componentsListedBy(s.graph, f) {
			if s.graph.IsRoot(c) && held[c] == nil {
				held[c] = f
			}
		}
	}

	for c, f := range held {
		listed := slices.ContainsFunc(f.Children, func(r model.Ref) bool { return r.Name == c.Name })
		if super := s.superComponent(c); !listed && super != nil && held[super] != nil {
			continue // The facet lists a super component of this component, and that super component is reported.
		}
		p := problemOnType(diag.RMUnreachableComponent, c.Name, c.Origin, detail(diag.KindComponent, c.Name))
		p.Related = relatedPlace(headerPlace(f.Origin), diag.Say("no component has this facet"))
		found = append(found, p)
	}

	slices.SortFunc(found, func(a, b diag.Problem) int { return strings.Compare(a.On, b.On) })
	return found
}

// componentsListedBy returns the components that a facet lists as children, by name or through a facet, and the
// components that extend them.
func componentsListedBy(g *model.Graph, f *model.Facet) (out []*model.Component) {
	for _, ref := range f.Children {
		if c := g.Component(ref.Name); c != nil {
			out = append(append(out, c), g.Subs(c)...)
		} else if listed := g.Facet(ref.Name); listed != nil {
			out = append(out, g.Members(listed)...)
		}
	}

	return out
}
