package check

import (
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/bind"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/near"
	"github.com/roboconf/workbench/model/source"
)

// checkSelfImports reports a component that must import what it exports itself, because its first instance would wait
// forever (MOD-142). Inherited imports count too (DIA-31).
func checkSelfImports(s *checker) (found []diag.Problem) {
	for _, a := range s.graph.SelfImports() {
		p := s.problemOnImport(diag.RMComponentImportsExports, a.Component, a.Import)
		if at := s.importPlace(a.Component, a.Import); !at.IsZero() {
			end := source.Place{File: at.File, Span: source.Span{Start: at.Span.End, End: at.Span.End}}
			p.Fixes = replaceFix(diag.Say("Mark the import optional"), end, " (optional)")
		}
		found = append(found, p)
	}

	return found
}

// checkUnresolvableImports reports imports that no component exports (MOD-140), including optional ones. If only a
// facet without components exports the variable, the finding has a different code (MOD-141).
func checkUnresolvableImports(s *checker) (found []diag.Problem) {
	if s.result.Holes {
		return nil
	}

	var guesses load.Guesses
	for _, a := range s.graph.Unresolved() {
		if !s.undeclaredNames()[a.Import.Prefix] && !s.hasIncompleteExports(a.Import.Prefix) &&
			(s.graph.Facet(a.Import.Prefix) == nil || !s.isProbablyIntended(a.Import.Prefix)) {
			p := s.unresolvableImportProblem(a.Component, a.Import, &guesses)
			p.Related = append(p.Related, s.suggestProviderPackage(a.Component, a.Import)...)
			found = append(found, p)
		}
	}

	return found
}

// hasIncompleteExports reports whether the exports of the type called prefix are not completely known.
func (s *checker) hasIncompleteExports(prefix string) bool {
	c := s.graph.Component(prefix)
	return (c != nil && s.hasUnknownProperties(c)) ||
		(s.graph.Facet(prefix) != nil && (s.incompleteTypes[prefix] || s.result.Torn(prefix)))
}

// unresolvableImportProblem returns the finding for an import that no component exports, with suggestions.
func (s *checker) unresolvableImportProblem(c *model.Component, i model.Import, guesses *load.Guesses) diag.Problem {
	f := s.graph.Facet(i.Prefix)
	if f != nil && len(s.graph.Members(f)) == 0 && model.Answered(s.graph.FacetExports(f), i) {
		p := s.problemOnImport(diag.RMUnresolvableFacetVariable, c, i)
		p.Related = append(p.Related, relatedPlace(headerPlace(f.Origin), diag.Say("no component has this facet"))...)
		return p
	}

	p := s.problemOnImport(diag.RMUnresolvableVariable, c, i)
	if at := s.importPlace(c, i); !at.IsZero() {
		var known *near.Known
		if guesses.Left() {
			known = guesses.Among(s.importCandidates(i))
		}
		p.Related = nil
		load.Suggest(&p, i.Full(), known, at)
	}

	return p
}

// importCandidates returns the imports that the user may have meant (DIA-45). For a known prefix, these are its
// variables. Otherwise they are the same variable, or all variables, of the types with similar names.
func (s *checker) importCandidates(i model.Import) *near.Known {
	if s.graph.Component(i.Prefix) != nil || s.graph.Facet(i.Prefix) != nil {
		return near.Among(s.exportedNamesOf(i.Prefix), nil)
	}

	var references []string
	for _, name := range s.typeNames().Names(i.Prefix) {
		switch variables := s.exportedNamesOf(name); {
		case len(variables) == 0:
		case i.Name == "*":
			references = append(references, name+".*")
		default:
			references = append(references, variables...)
		}
	}

	return near.Among(references, nil)
}

// typeNames returns the names of all types, prepared for comparison. A Memo keeps them for the next check.
func (s *checker) typeNames() *near.Known {
	if s.cache.types == nil {
		var names []string
		for _, c := range s.graph.Components() {
			names = append(names, c.Name)
		}

		for _, f := range s.graph.Facets() {
			names = append(names, f.Name)
		}

		var before *near.Known
		if m := s.options.Memo; m != nil {
			before = m.types
		}

		s.cache.types = near.Among(names, before)
		if m := s.options.Memo; m != nil {
			m.types = s.cache.types
		}
	}

	return s.cache.types
}

// exportedNamesOf returns the full names of what the type called prefix exports.
func (s *checker) exportedNamesOf(prefix string) (names []string) {
	for _, c := range bind.Providers(s.graph, prefix) {
		for _, v := range s.graph.Exports(c) {
			if strings.HasPrefix(v.Name, prefix+".") {
				names = append(names, v.Name)
			}
		}
	}

	return names
}

// problemOnImport returns a finding about an import, on the header of its component. The import itself, which may be
// inherited, is a related place (DIA-16).
func (s *checker) problemOnImport(code diag.Code, c *model.Component, i model.Import) diag.Problem {
	p := problemOnType(code, c.Name, c.Origin, detail(diag.KindVariable, i.Full()))
	p.Related = exactPlace(s.importPlace(c, i), diag.Say("imported here"))
	return p
}

// importPlace returns the place where the nearest super component of c declares the import.
func (s *checker) importPlace(c *model.Component, i model.Import) source.Place {
	for _, super := range s.graph.Supers(c) {
		for _, own := range super.Imports {
			if own.Prefix == i.Prefix && own.Name == i.Name {
				return super.Place(own.Span)
			}
		}
	}

	return source.Place{}
}
