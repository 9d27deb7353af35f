package check

import (
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
)

// redundantEntryProblem returns a finding about a name in a list that has no effect, with the place that already
// includes it.
func (s *checker) redundantEntryProblem(owner, name string, at source.Place, reasons []diag.Related) diag.Problem {
	p := problemOnWord(diag.XRedundantReference, owner, at, detail(diag.KindName, name))
	p.Related = reasons
	p.Fixes = s.removeListEntryFix(diag.Say("Remove %s", name), at)
	return p
}

// checkRedundantFacets reports facets that a super component already has, or that another facet in the list extends.
func checkRedundantFacets(s *checker, c *model.Component) (found []diag.Problem) {
	super := s.superComponent(c)
	if len(c.Facets) == 0 || (super == nil && len(c.Facets) == 1) {
		return nil
	}

	for _, ref := range c.Facets {
		f := s.graph.Facet(ref.Name)
		if f == nil {
			continue
		}

		switch by := s.findExtendingFacet(f, c.Facets); {
		case super != nil && s.graph.HasFacet(super, f):
			reasons := relatedPlace(headerPlace(super.Origin), diag.Say("already has it"))
			found = append(found, s.redundantEntryProblem(c.Name, f.Name, c.Place(ref.Span), reasons))
		case by != nil:
			found = append(found,
				s.redundantEntryProblem(c.Name, f.Name, c.Place(ref.Span),
					relatedPlace(headerPlace(by.Origin), diag.Say("extends it"))))
		}
	}

	return dropOverlappingFixes(found)
}

// superComponent returns the component that c extends, or nil if there is none, or in a cycle.
func (s *checker) superComponent(c *model.Component) *model.Component {
	if c.Extends.Name == "" {
		return nil
	}

	super := s.graph.Component(c.Extends.Name)
	if super == nil || s.graph.Extends(super, c) {
		return nil
	}

	return super
}

// findExtendingFacet returns the facet in the list that extends f, unless f also extends it.
func (s *checker) findExtendingFacet(f *model.Facet, list []model.Ref) *model.Facet {
	for _, ref := range list {
		if g := s.graph.Facet(ref.Name); g != nil && g != f &&
			s.graph.FacetExtends(g, f) && !s.graph.FacetExtends(f, g) {
			return g
		}
	}
	return nil
}

// checkRedundantSuperFacets reports facets that another facet in the list extends.
func checkRedundantSuperFacets(s *checker, f *model.Facet) (found []diag.Problem) {
	if len(f.Extends) < 2 {
		return nil
	}

	for _, ref := range f.Extends {
		if up := s.graph.Facet(ref.Name); up != nil {
			if by := s.findExtendingFacet(up, f.Extends); by != nil {
				found = append(found, s.redundantEntryProblem(f.Name, up.Name, f.Place(ref.Span),
					relatedPlace(headerPlace(by.Origin), diag.Say("extends it"))))
			}
		}
	}

	return dropOverlappingFixes(found)
}

// checkRedundantChildren reports children that a super component, a facet or another name in the list already allows.
func checkRedundantChildren(s *checker, c *model.Component) (found []diag.Problem) {
	if len(c.Children) == 0 || (len(c.Children) == 1 && c.Extends.Name == "" && len(c.Facets) == 0) {
		return nil
	}

	var above []childList
	if s.superComponent(c) != nil {
		for _, up := range s.graph.Supers(c)[1:] {
			above = append(above, childList{&up.Origin, up.Children})
		}
	}

	for _, f := range s.graph.FacetsOf(c) {
		above = append(above, childList{&f.Origin, f.Children})
	}

	return s.checkChildrenAllowedTwice(c.Name, &c.Origin, c.Children, above)
}

func checkRedundantFacetChildren(s *checker, f *model.Facet) []diag.Problem {
	if len(f.Children) == 0 || (len(f.Children) == 1 && len(f.Extends) == 0) {
		return nil
	}

	var above []childList
	for _, up := range s.graph.SuperFacets(f) {
		if up != f {
			above = append(above, childList{&up.Origin, up.Children})
		}
	}

	return s.checkChildrenAllowedTwice(f.Name, &f.Origin, f.Children, above)
}

// childList is a type that lists children.
type childList struct {
	*model.Origin
	children []model.Ref
}

// checkChildrenAllowedTwice returns a finding for each entry in the children of the type owner that is redundant. An
// entry is redundant if a list in above, which the type inherits, has the same name, or if any of the lists has a
// broader type.
func (s *checker) checkChildrenAllowedTwice(
	owner string, o *model.Origin, list []model.Ref, above []childList,
) (found []diag.Problem) {
	listed := make([]map[string]source.Place, 0, len(above)+1)
	for _, up := range append(above, childList{o, list}) {
		listed = append(listed, childPlaces(up))
	}

	own := listed[len(above)]
	for _, ref := range list {
		at := source.Place{}
		ok := false
		for _, up := range listed[:len(above)] {
			at, ok = up[ref.Name]
			if !ok {
				at, ok = s.findBroaderChild(up, ref.Name)
			}

			if ok {
				break
			}
		}

		if !ok {
			at, ok = s.findBroaderChild(own, ref.Name)
		}

		if ok {
			found = append(found,
				s.redundantEntryProblem(owner, ref.Name, o.Place(ref.Span),
					relatedPlace(at, diag.Say("already allows it"))))
		}
	}

	return dropOverlappingFixes(found)
}

// childPlaces returns the names that a type lists, with their places.
func childPlaces(up childList) map[string]source.Place {
	out := make(map[string]source.Place, len(up.children))
	for _, r := range up.children {
		out[r.Name] = up.Place(r.Span)
	}
	return out
}

// findBroaderChild returns a name in a list of children that allows at least the same children and more (MOD-40): a
// component that the child extends, or a facet that it has. A component hides a facet with the same name.
func (s *checker) findBroaderChild(listed map[string]source.Place, name string) (at source.Place, ok bool) {
	scan := func(other string, super bool) bool {
		at, ok = listed[other]
		if ok && other != name && (super || s.graph.Component(other) == nil) {
			return true
		}

		at = source.Place{}
		ok = false
		return false
	}

	if c := s.graph.Component(name); c != nil {
		for _, super := range s.graph.Supers(c)[1:] {
			if !s.graph.Extends(super, c) && scan(super.Name, true) {
				return at, ok
			}
		}

		for _, f := range s.graph.FacetsOf(c) {
			if scan(f.Name, false) {
				return at, ok
			}
		}

		return at, ok
	}

	f := s.graph.Facet(name)
	for _, up := range s.graph.SuperFacets(f) {
		if !s.graph.FacetExtends(up, f) && scan(up.Name, false) {
			return at, ok
		}
	}

	return at, ok
}

// checkRedundantImports reports imports that are inherited with the same flags (MOD-76).
func checkRedundantImports(s *checker, c *model.Component) (found []diag.Problem) {
	super := s.superComponent(c)
	if super == nil {
		return nil
	}

	for _, i := range c.Imports {
		for _, other := range s.graph.Imports(super) {
			if sameReference(i, other) {
				reasons := relatedPlace(s.importPlace(super, other), diag.Say("already imported"))
				found = append(found, s.redundantEntryProblem(c.Name, i.Full(), c.Place(i.Span), reasons))
			}
		}
	}

	return dropOverlappingFixes(found)
}

func sameReference(a, b model.Import) bool {
	a.Span = source.Span{}
	b.Span = source.Span{}
	return a == b
}

// checkImportsBesideWildcard reports a single variable beside a wildcard for its prefix with the same flags. It is only
// a hint, because it does no damage.
func checkImportsBesideWildcard(s *checker, c *model.Component) (found []diag.Problem) {
	if !slices.ContainsFunc(c.Imports, func(i model.Import) bool { return i.Name == "*" }) {
		return nil
	}

	for k, one := range c.Imports {
		for j, all := range c.Imports {
			all.Name = one.Name

			if one.Name == "*" || c.Imports[j].Name != "*" || !sameReference(one, all) {
				continue
			}

			first := c.Imports[min(j, k)]
			second := c.Imports[max(j, k)]
			p := problemOnWord(diag.XDuplicateImport, c.Name,
				c.Place(second.Span), detail(diag.KindVariable, one.Full()))
			p.Set = diag.SetTo(diag.Hint)
			p.Related = relatedPlace(c.Place(first.Span), diag.Say("also imported here"))
			p.Fixes = s.removeListEntryFix(diag.Say("Remove %s", one.Full()), c.Place(one.Span))
			found = append(found, p)
		}
	}

	return dropOverlappingFixes(found)
}
