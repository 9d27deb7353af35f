package check

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/bind"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/source"
)

// checkConsumers checks the property "for" of instances, and that each importer still has an exporter despite it
// (MOD-117).
func checkConsumers(s *checker) (found []diag.Problem) {
	if s.result.Holes || s.result.Unsettled {
		return nil
	}

	var guesses load.Guesses
	seen := map[source.Place]bool{} // The replicas of an instance share one declaration.
	for k := range s.instances {
		l := &s.instances[k]
		if o := model.ForOverride(s.graph, l.Instance); o != nil && l.component != nil {
			if at := l.Place(o.Span); at.IsZero() || !seen[at] {
				seen[at] = true
				found = append(found, s.checkForTypes(k, o, &guesses)...)
			}
		}
	}

	wrongType := slices.ContainsFunc(found, func(p diag.Problem) bool { return p.Code == diag.XForUnknownType })
	if len(seen) == 0 || wrongType || s.result.Loose || s.hasUndeclaredComponents() {
		return found
	}

	return append(found, s.checkUnservedImports()...)
}

// checkForTypes checks that each type in the property "for" of an instance exists and imports something from that
// instance.
func (s *checker) checkForTypes(k int, o *model.Override, guesses *load.Guesses) (found []diag.Problem) {
	l := &s.instances[k]

	types := model.ForTypes(o.Value)
	if len(types) == 0 {
		return []diag.Problem{
			problemOnWord(diag.XForUnknownType, s.instancePath(k), l.Place(o.Span), detail(diag.KindName, "")),
		}
	}

	for _, t := range types {
		at := placeInValue(l.Place(o.ValueSpan), o.Value, t.Span)
		switch {
		case s.graph.Component(t.Name) == nil && s.graph.Facet(t.Name) == nil:
			p := problemOnWord(diag.XForUnknownType, s.instancePath(k), at, detail(diag.KindName, t.Name))
			load.Suggest(&p, t.Name, guesses.Among(s.typeNames()), at)
			found = append(found, p)
		case !s.hasUnknownProperties(l.component) && !s.importsFrom(t.Name, l.component):
			found = append(found,
				problemOnWord(diag.XForNotImported, s.instancePath(k), at, detail(diag.KindName, t.Name)))
		}
	}

	return found
}

// importsFrom reports whether a component of a type imports, or may import, what another component exports.
func (s *checker) importsFrom(name string, exporter *model.Component) bool {
	f := s.graph.Facet(name)
	if s.graph.Component(name) != nil {
		f = nil
	}

	given := func(n bind.Need) bool { return bind.Publishes(s.graph, exporter, n.Prefix) }
	return slices.ContainsFunc(s.exportingComponents(name, f), func(c *model.Component) bool {
		return s.hasUnknownProperties(c) || slices.ContainsFunc(bind.Needs(s.graph, c), given)
	})
}

// checkUnservedImports reports instances that would wait forever, because all exporters of a mandatory import are
// reserved for other types.
func (s *checker) checkUnservedImports() (found []diag.Problem) {
	exporters := map[string][]int{} // The key is the exported prefix.
	for k := range s.instances {
		for _, prefix := range bind.Prefixes(s.graph, s.instances[k].component) {
			exporters[prefix] = append(exporters[prefix], k)
		}
	}

	for k := range s.instances {
		l := &s.instances[k]
		var seen []string
		for _, i := range s.graph.Imports(l.component) {
			if i.Optional || i.External || slices.Contains(seen, i.Prefix) {
				continue
			}

			seen = append(seen, i.Prefix)
			others := exporters[i.Prefix]

			serves := func(e int) bool {
				return e != k &&
					model.MayImport(s.graph, l.Component, s.instances[e].Instance)
			}

			if len(others) > 0 && !slices.Equal(others, []int{k}) && !slices.ContainsFunc(others, serves) {
				found = append(found, s.unservedImportProblem(k, i, others))
			}
		}
	}

	return found
}

// maxExporters is the number of exporters that a finding points to.
const maxExporters = 3

// unservedImportProblem returns the finding for an import of the instance at index k whose exporters are all reserved
// for other types.
func (s *checker) unservedImportProblem(k int, i model.Import, exporters []int) diag.Problem {
	l := &s.instances[k]
	p := problemOnInstance(diag.XUnsatisfiedImport, s.instancePath(k), l.Instance, detail(diag.KindVariable, i.Full()))
	for _, e := range exporters[:min(len(exporters), maxExporters)] {
		if other := s.instances[e].Instance; e != k {
			words := diag.Say("%s is only for %s",
				s.instancePath(e), strings.Join(model.Consumers(s.graph, other), ", "))
			p.Related = append(p.Related, relatedPlace(other.Place(model.ForOverride(s.graph, other).Span), words)...)
		}
	}

	p.Related = append(p.Related, relatedPlace(s.importPlace(l.component, i), diag.Say("imported here"))...)
	p.Related = append(p.Related, s.suggestProviderPackage(l.component, i)...)
	return p
}
