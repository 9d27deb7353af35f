package check

import (
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
)

// variableRules check each variable that a component or a facet declares (DEV-17).
var variableRules = []func(s *checker, v *model.Variable, owner string, o *model.Origin) []diag.Problem{
	checkRandomKind, checkRandomHasNoDefault, checkEmptyDefault, checkDefaultReferences, checkSuspiciousDefault,
}

// checkEmptyDefault reports an empty default in quotes, because the historical platform reads it as no value (DEV-14).
func checkEmptyDefault(_ *checker, v *model.Variable, owner string, o *model.Origin) []diag.Problem {
	if !v.Value.Set || v.Value.Text != "" || v.Random {
		return nil
	}
	return []diag.Problem{problemOnWord(diag.XEmptyDefault, owner, o.Place(v.Span), detail(diag.KindVariable, v.Name))}
}

// isPortNumber reports whether a value is an integer from 1 to 65535 (MOD-113).
func isPortNumber(value string) bool {
	n, err := strconv.Atoi(strings.TrimSpace(value))
	return err == nil && n >= 1 && n <= 65535
}

// checkFixedPorts checks the value that a component gives to an inherited random port (MOD-113).
func checkFixedPorts(s *checker, c *model.Component) (found []diag.Problem) {
	if c.Extends.Name == "" && len(c.Facets) == 0 {
		return nil
	}

	exports := s.graph.Exports(c)
	if !slices.ContainsFunc(exports, model.Variable.RandomPort) {
		return nil
	}

	for _, v := range c.Exports {
		if v.Random || !v.Value.Set || isPortNumber(v.Value.Text) {
			continue
		}

		m := model.Overridden(exports, v.Name)
		random := m.Full >= 0 && exports[m.Full].RandomPort()
		for _, k := range m.Local {
			random = random || exports[k].RandomPort()
		}

		if random {
			at := valuePlace(&c.Origin, v.Span, v.ValueSpan)
			found = append(found, problemOnWord(diag.XInvalidPort, c.Name, at, detail(diag.KindValue, v.Value.Text)))
		}
	}

	return found
}

// valuePlace returns the place of a value, or of the name if the value is empty.
func valuePlace(o *model.Origin, name, value source.Span) source.Place {
	if value.Len() > 0 {
		return o.Place(value)
	}
	return o.Place(name)
}

// checkValuelessExports reports variables without a value in the graph and in all declared instances (MOD-79).
func checkValuelessExports(s *checker, c *model.Component) []diag.Problem {
	return s.checkUnsetVariables(c.Name, &c.Origin, c.Exports, nil)
}

func checkFacetValuelessExports(s *checker, f *model.Facet) []diag.Problem {
	return s.checkUnsetVariables(f.Name, &f.Origin, f.Exports, f)
}

// checkUnsetVariables reports the variables of a type that have no default and that no instance sets. f is the type if
// it is a facet, and nil otherwise.
func (s *checker) checkUnsetVariables(
	owner string, o *model.Origin, list []model.Variable, f *model.Facet,
) (found []diag.Problem) {
	if s.result.Loose {
		return nil
	}

	for k := range list {
		v := &list[k]
		if v.Value.Set || v.Random || model.IsNetworkName(v.Name) {
			continue
		}

		s.mustRecheck = true // the result depends on the instances

		full := model.FullName(owner, v.Name)
		local := localName(owner, v.Name)
		if s.isSetByInstance(owner, local) || (f != nil && !s.isUnsetInMember(f, full)) ||
			s.isReportedOnInstance(owner, full, f) {
			continue
		}

		found = append(found,
			problemOnWord(diag.XValuelessExport, owner, o.Place(v.Span), detail(diag.KindVariable, full)))
	}

	return found
}

// isUnsetInMember reports whether a component with the facet has no value for the variable.
func (s *checker) isUnsetInMember(f *model.Facet, full string) bool {
	for _, c := range s.graph.Members(f) {
		if m := model.Overridden(s.graph.Exports(c), full); m.Full >= 0 && !s.graph.Exports(c)[m.Full].Value.Set {
			return true
		}
	}
	return false
}

// isReportedOnInstance reports whether an instance has no value for the variable, in which case the finding is reported
// on that instance.
func (s *checker) isReportedOnInstance(owner, full string, f *model.Facet) bool {
	if len(s.instances) == 0 {
		return false
	}

	for _, c := range s.exportingComponents(owner, f) {
		if s.instanceCounts[s.graph.Rank(c.Name)] == 0 {
			continue
		}

		if m := model.Overridden(s.graph.Exports(c), full); m.Full >= 0 && !s.graph.Exports(c)[m.Full].Value.Set {
			return true
		}
	}

	return false
}

// isSetByInstance reports whether an instance of the type called owner, or of one that inherits from it, sets a
// variable.
func (s *checker) isSetByInstance(owner, local string) bool {
	for _, c := range s.cache.setters(s)[local] {
		if c.Name == owner || s.inherits(c, owner) {
			return true
		}
	}
	return false
}

// inherits reports whether a component extends the component, or has the facet, with a name.
func (s *checker) inherits(c *model.Component, name string) bool {
	if super := s.graph.Component(name); super != nil && s.graph.Extends(c, super) {
		return true
	}
	f := s.graph.Facet(name)
	return f != nil && s.graph.HasFacet(c, f)
}
