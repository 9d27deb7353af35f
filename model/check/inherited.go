package check

import (
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
)

// checkShadowedVariables reports variables that a component declares although it inherits them with the same value.
// With another value, the declaration overrides the inherited one (MOD-72).
func checkShadowedVariables(s *checker, c *model.Component) (found []diag.Problem) {
	if (c.Extends.Name == "" && len(c.Facets) == 0) || len(c.Exports) == 0 {
		return nil
	}

	above := make([][]model.Variable, 0, 4)
	if super := s.superComponent(c); super != nil {
		above = append(above, s.graph.Exports(super))
	}

	for _, ref := range c.Facets {
		above = append(above, s.graph.FacetExports(s.graph.Facet(ref.Name)))
	}

	for k := range c.Exports {
		v := &c.Exports[k]
		inherited := findInheritedVariable(above, c.Name, v)
		if inherited == nil || !sameValue(inherited, v) || model.IsNetworkName(v.Name) {
			continue
		}
		found = append(found, s.shadowProblem(c.Name, c.Place(v.Span), inherited.Name, v.Name))
	}

	return found
}

// findInheritedVariable returns the inherited variable with the same full name as v, or else an inherited variable with
// the same local name. It returns nil if there is none.
func findInheritedVariable(above [][]model.Variable, owner string, v *model.Variable) (like *model.Variable) {
	local := localName(owner, v.Name)
	for _, list := range above {
		for k := range list {
			name := list[k].Name
			if name == v.Name {
				return &list[k]
			}

			if n := len(name) - len(local) - 1; like == nil && n > 0 && name[n] == '.' && name[n+1:] == local {
				if _, other := model.SplitName(name); other == local {
					like = &list[k]
				}
			}
		}
	}

	return like
}

func sameValue(a, b *model.Variable) bool { return a.Value == b.Value && a.Random == b.Random }

// shadowProblem returns the finding for a variable that repeats an inherited variable.
func (s *checker) shadowProblem(owner string, at source.Place, inherited, name string) diag.Problem {
	p := problemOnWord(diag.XShadowedVariable, owner, at, detail(diag.KindVariable, name))
	p.Related = relatedPlace(s.exportPlace(inherited), diag.Say("%s is already exported", inherited))
	return p
}

// exportPlace returns the place where the variable with a full name is declared by the type that its prefix names.
func (s *checker) exportPlace(full string) source.Place {
	prefix, _ := model.SplitName(full)
	if c := s.graph.Component(prefix); c != nil {
		if at := s.variablePlace(c, full); !at.IsZero() {
			return at
		}
		return headerPlace(c.Origin)
	}

	if f := s.graph.Facet(prefix); f != nil {
		return lastDeclarationPlace(f.Name, f.Origin, f.Exports, full)
	}

	return source.Place{}
}

// checkFacetShadowedVariables reports variables of a facet with the local name of an inherited one. A facet does not
// override by local name (MOD-71), so both exist, which users do not expect.
func checkFacetShadowedVariables(s *checker, f *model.Facet) (found []diag.Problem) {
	if len(f.Extends) == 0 || len(f.Exports) == 0 {
		return nil
	}

	var above [][]model.Variable
	for _, ref := range f.Extends {
		if up := s.graph.Facet(ref.Name); up != nil && up != f {
			above = append(above, s.graph.FacetExports(up))
		}
	}

	for k := range f.Exports {
		v := &f.Exports[k]
		inherited := findInheritedVariable(above, f.Name, v)
		if inherited == nil {
			continue
		}

		same := sameValue(inherited, v)
		if (inherited.Name == v.Name && !same) || (same && model.IsNetworkName(v.Name)) {
			continue
		}

		p := s.shadowProblem(f.Name, f.Place(v.Span), inherited.Name, v.Name)
		if !same {
			p.Set = diag.SetTo(diag.Warning)
		}

		found = append(found, p)
	}

	return found
}

// checkAmbiguousValues reports variables for which a component inherits several values under its own prefix (MOD-75).
func checkAmbiguousValues(s *checker, c *model.Component) (found []diag.Problem) {
	if (c.Extends.Name == "" && len(c.Facets) < 2 && !s.inheritsSeveralFacets(c)) || s.hasUnknownAncestors(c) {
		return nil
	}

	super := s.superComponent(c)
	for _, group := range findValueConflicts(s.graph.Exports(c), c) {
		// If the super component inherits the same values, it is reported there.
		if super != nil && len(c.Facets) == 0 && hasValueConflict(s.graph.Exports(super), super, group.local) {
			continue
		}

		p := problemOnType(diag.XAmbiguousInheritedValue, c.Name,
			c.Origin, detail(diag.KindVariable, c.Name+"."+group.local))
		for _, v := range group.candidates {
			p.Related = append(p.Related, relatedPlace(s.exportPlace(v.Name), describeCandidate(v))...)
		}

		found = append(found, p)
	}

	return found
}

// inheritsSeveralFacets reports whether the only facet of a component extends other facets.
func (s *checker) inheritsSeveralFacets(c *model.Component) bool {
	if len(c.Facets) != 1 {
		return false
	}
	f := s.graph.Facet(c.Facets[0].Name)
	return f != nil && len(f.Extends) > 0
}

// describeCandidate returns a phrase that states the value of one of several competing inherited variables.
func describeCandidate(v model.Variable) diag.Phrase {
	switch {
	case v.Value.Set:
		return diag.Say("%s is %s", v.Name, v.Value.Text)
	case v.Random:
		return diag.Say("%s is random", v.Name)
	}
	return diag.Say("%s has no value", v.Name)
}

// valueConflict is a local name together with the inherited variables that compete for it.
type valueConflict struct {
	local      string
	candidates []model.Variable
}

// findValueConflicts returns the local names for which a component inherits several values. If the component declares
// the variable itself, its value is used.
func findValueConflicts(exports []model.Variable, c *model.Component) (out []valueConflict) {
	for k, v := range exports {
		prefix, local := model.SplitName(v.Name)
		if prefix == c.Name || slices.ContainsFunc(out, func(o valueConflict) bool { return o.local == local }) ||
			declaresVariable(c, local) {
			continue
		}

		group := []model.Variable{v}
		differ := false
		for _, other := range exports[k+1:] {
			if p, l := model.SplitName(other.Name); l == local && p != c.Name {
				group = append(group, other)
				differ = differ || !sameValue(&v, &other)
			}
		}

		if differ {
			out = append(out, valueConflict{local, group})
		}
	}

	return out
}

// hasValueConflict reports whether a component inherits several values for a local name.
func hasValueConflict(exports []model.Variable, c *model.Component, local string) bool {
	return slices.ContainsFunc(findValueConflicts(exports, c), func(g valueConflict) bool { return g.local == local })
}

// declaresVariable reports whether a component declares a variable by its local name, with its own prefix or without
// one.
func declaresVariable(c *model.Component, local string) bool {
	return slices.ContainsFunc(c.Exports, func(v model.Variable) bool {
		return v.Name == local || v.Name == c.Name+"."+local
	})
}

// checkInheritedRandomPorts reports inherited random ports, because the historical platform gives them no value
// (DEV-13).
func checkInheritedRandomPorts(s *checker, c *model.Component) (found []diag.Problem) {
	if c.Extends.Name == "" && len(c.Facets) == 0 {
		return nil
	}

	var told []string
	for _, v := range s.graph.Exports(c) {
		prefix, local := model.SplitName(v.Name)
		if !v.RandomPort() || v.Value.Set || prefix == c.Name ||
			declaresVariable(c, local) || slices.Contains(told, local) {
			continue
		}

		told = append(told, local)
		p := problemOnType(diag.XRandomInherited, c.Name, c.Origin, detail(diag.KindVariable, local))
		p.Related = relatedPlace(s.variablePlace(c, v.Name), diag.Say("declared here"))
		found = append(found, p)
	}

	return found
}
