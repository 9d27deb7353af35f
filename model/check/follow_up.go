package check

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
)

// This file suppresses findings that only follow from another mistake. An unknown name is reported once, where it is
// used. The type that it was probably meant for is then not reported as unused, without parent or without members.

// isProbablyIntended reports whether an unknown name, or a word in an unreadable line, is probably a misspelling of the
// named type or variable.
func (s *checker) isProbablyIntended(name string) bool {
	return s.result.Unread(name) || s.misspeltTypes()[name]
}

// mayBeImage reports whether a component could be an image once its unreadable block or installer is corrected.
func (s *checker) mayBeImage(name string) bool {
	c := s.graph.Component(name)
	if c == nil {
		return s.result.Unread(name) || s.result.UnreadLines()
	}

	installer := s.graph.Installer(c)
	return installer == "" || !model.IsTypeName(installer)
}

// dropNestingFindings drops the findings about the parents of instances in a file that lacks a closing bracket.
func dropNestingFindings(found, loadProblems []diag.Problem) []diag.Problem {
	return slices.DeleteFunc(found, func(p diag.Problem) bool {
		unclosed := func(q diag.Problem) bool {
			return q.Code == diag.PCCBracketMissing &&
				q.Place.File == p.Place.File
		}
		return (p.Code == diag.XTwoImages || p.Code == diag.XDataNotReplicated) &&
			slices.ContainsFunc(loadProblems, unclosed)
	})
}

// misspeltTypes returns the types whose names are similar to unknown names of the graph, including prefixes of imports.
func (s *checker) misspeltTypes() map[string]bool {
	if s.cache.misspelt == nil {
		s.cache.misspelt = make(map[string]bool)
		var guesses load.Guesses
		for _, u := range s.graph.Unknown() {
			s.markSimilarTypes(u.Ref.Name, &guesses)
		}

		for _, a := range s.graph.Unresolved() {
			s.markSimilarTypes(a.Import.Prefix, &guesses)
		}

		for _, e := range s.app.Descriptor.Exports {
			prefix, _ := model.SplitName(e.Variable)
			s.markSimilarTypes(prefix, &guesses)
		}

		s.markUnreferencedTypes()

		for _, f := range s.graph.Facets() {
			if s.graph.IsOrphan(f) && (s.cache.misspelt[f.Name] || s.result.Unread(f.Name)) {
				// The components that have the facet contain these components.
				for _, c := range componentsListedBy(s.graph, f) {
					s.cache.misspelt[c.Name] = true
				}
			}
		}
	}

	return s.cache.misspelt
}

// markUnreferencedTypes adds the types that nothing refers to to the misspelt types, if there are unknown references or
// unreadable lines. Even if the names are not similar, the user may have meant such a type, for instance after renaming
// it.
func (s *checker) markUnreferencedTypes() {
	facet := s.result.UnreadLines()
	child := s.result.UnreadLines()
	for _, u := range s.graph.Unknown() {
		facet = facet || u.Wanted == model.WantFacet
		child = child || u.Wanted == model.WantType
	}

	if facet {
		for _, f := range s.graph.Facets() {
			if s.graph.IsOrphan(f) {
				s.cache.misspelt[f.Name] = true
			}
		}
	}

	if child {
		for _, c := range s.graph.Roots() {
			if s.graph.Installer(c) != model.MachineInstaller {
				s.cache.misspelt[c.Name] = true
			}
		}
	}
}

// undeclaredNames returns the undeclared names that the graph refers to. Each is reported where it is used.
func (s *checker) undeclaredNames() map[string]bool {
	if s.cache.undeclared == nil {
		s.cache.undeclared = make(map[string]bool)
		for _, u := range s.graph.Unknown() {
			s.cache.undeclared[u.Ref.Name] = true
		}
	}
	return s.cache.undeclared
}

// hasUndeclaredChild reports whether a component lists or inherits an undeclared child, which may stand for any
// component.
func (s *checker) hasUndeclaredChild(holder *model.Component) bool {
	for _, u := range s.graph.Unknown() {
		if u.Wanted != model.WantType {
			continue
		}

		if slices.ContainsFunc(s.graph.Supers(holder), func(c *model.Component) bool { return c.Name == u.Owner }) ||
			slices.ContainsFunc(s.graph.FacetsOf(holder), func(f *model.Facet) bool { return f.Name == u.Owner }) {
			return true
		}
	}

	return false
}

// markSimilarTypes marks the types whose names are similar to word as misspelt, if word is not a type itself.
func (s *checker) markSimilarTypes(word string, guesses *load.Guesses) {
	if s.graph.Component(word) != nil || s.graph.Facet(word) != nil || s.cache.misspelt[word] || !guesses.Left() {
		return
	}

	s.cache.misspelt[word] = true // This prevents a second search for the same word.
	for _, name := range guesses.Among(s.typeNames()).Names(word) {
		s.cache.misspelt[name] = true
	}
}

// countIntendedInstances counts each instance of an unknown component as an instance of the components that the user
// probably meant. It also counts the components whose names appear in unreadable lines of instance files.
func (s *checker) countIntendedInstances() {
	var guesses load.Guesses
	for k := range s.instances {
		if l := &s.instances[k]; l.component == nil {
			l.intendedComponents = s.guessComponents(l.Instance.Component, &guesses)
			for _, c := range l.intendedComponents {
				s.instanceCounts[s.graph.Rank(c.Name)]++
			}
		}
	}

	if len(s.instances) == 0 || !s.result.LooseWords() {
		return
	}

	for _, c := range s.graph.Components() {
		if s.result.UnreadOfInstances(c.Name) {
			s.instanceCounts[s.graph.Rank(c.Name)]++
		}
	}
}

// guessComponents returns the components that an unknown name probably stands for.
func (s *checker) guessComponents(name string, guesses *load.Guesses) (list []*model.Component) {
	if !model.IsTypeName(name) || !guesses.Left() {
		return nil
	}

	for _, near := range guesses.Among(s.typeNames()).Names(name) {
		if c := s.graph.Component(near); c != nil {
			list = append(list, c)
		}
	}

	return list
}

// isExportedExternally reports whether the descriptor exports a variable, or was probably meant to because it has a
// similar name or an item that could not be read. It may set mustRecheck as a side effect.
func (s *checker) isExportedExternally(prefix, local string) bool {
	for _, e := range s.app.Descriptor.Exports {
		p, l := model.SplitName(e.Variable)
		if p != prefix {
			continue
		}
		if l == local {
			return true
		}

		if !s.graph.Exported(model.Import{Prefix: p, Name: l}) {
			s.mustRecheck = true
			return true
		}
	}

	meant := slices.ContainsFunc(s.wordsOfInvalidExports(), func(word string) bool {
		return word == prefix+"."+local || word == prefix
	})
	s.mustRecheck = s.mustRecheck || meant

	return meant
}

// wordsOfInvalidExports returns the words of the external exports, if some items are invalid (MOD-130).
func (s *checker) wordsOfInvalidExports() []string {
	if s.result.Descriptor == nil {
		return nil
	}

	e, ok := s.result.Descriptor.Key(load.KeyExports)
	if !ok || strings.Count(e.Value, ",")+1 == len(s.app.Descriptor.Exports) {
		return nil
	}

	return strings.FieldsFunc(e.Value, func(c rune) bool { return c <= ' ' || c == ',' })
}
