package check

import (
	"slices"

	"github.com/roboconf/workbench/model/command"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/load"
)

// checkUnreachableComponents reports components that no root can contain. Components in cycles or below orphan facets
// have other codes.
func checkUnreachableComponents(s *checker) (found []diag.Problem) {
	for _, c := range s.graph.Unreachable() {
		if s.result.Holes || s.isProbablyIntended(c.Name) {
			continue
		}

		p := problemOnType(diag.XUnreachableComponent, c.Name, c.Origin, detail(diag.KindComponent, c.Name))
		for _, a := range s.graph.Ancestors(c) {
			p.Related = append(p.Related,
				relatedPlace(headerPlace(a.Origin), diag.Say("could contain it, but cannot be deployed either"))...)
		}

		found = append(found, p)
	}

	return found
}

// checkNeverInstantiated reports components without an instance, if no command creates one and no instance has a
// component that extends it.
func checkNeverInstantiated(s *checker) (found []diag.Problem) {
	if len(s.instances) == 0 || s.result.Loose {
		return nil
	}

	never := s.graph.Uncounted(s.instanceCounts)
	if len(never) == 0 {
		return nil
	}

	counts := slices.Clone(s.instanceCounts)
	var guesses load.Guesses
	for _, name := range s.createdByCommands() {
		if r := s.graph.Rank(name); r >= 0 {
			counts[r]++
			continue
		}

		for _, c := range s.guessComponents(name, &guesses) {
			counts[s.graph.Rank(c.Name)]++
		}
	}

	for _, c := range s.graph.Uncounted(counts) {
		if s.result.Images[c.Name] != nil && image.IsInteractive(c.Name) {
			continue // an instance would fail without a terminal
		}
		found = append(found,
			problemOnType(diag.XNeverInstantiated, c.Name, c.Origin, detail(diag.KindComponent, c.Name)))
	}

	return found
}

// createdByCommands returns the components of which a command creates an instance.
func (s *checker) createdByCommands() (names []string) {
	for _, r := range s.commandResults() {
		for _, in := range r.Instructions {
			if in.Kind == command.Create {
				names = append(names, in.Component.Text)
			}
		}
	}

	return names
}

// checkUnusedFacets reports facets without exports and children to which nothing refers.
func checkUnusedFacets(s *checker) (found []diag.Problem) {
	if s.result.Recipe || s.result.Holes {
		return nil
	}

	for _, f := range s.graph.Facets() {
		if len(f.Exports)+len(f.Children) > 0 || f.Installer.Name != "" ||
			s.graph.IsOrphan(f) || s.incompleteTypes[f.Name] || s.isProbablyIntended(f.Name) {
			continue
		}

		if len(s.graph.FacetExports(f)) > 0 || s.cache.referencedTypes(s)[f.Name] {
			continue
		}

		useful := false
		for _, up := range s.graph.SuperFacets(f) {
			useful = useful || len(up.Children) > 0 || up.Installer.Name != "" || s.cache.referencedTypes(s)[up.Name]
		}

		if !useful {
			found = append(found, problemOnType(diag.XUnusedFacet, f.Name, f.Origin, detail(diag.KindFacet, f.Name)))
		}
	}

	return found
}
