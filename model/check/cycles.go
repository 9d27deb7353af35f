package check

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
)

// checkContainmentCycles reports components that can contain themselves (MOD-61). The detail has the form A -> B -> A
// (MOD-62).
func containmentCycles(s *subject) (found []diag.Problem) {
	for _, cycle := range s.graph.ContainmentCycles() {
		names := make([]string, len(cycle))
		for k, c := range cycle {
			names[k] = c.Name
		}

		c := cycle[0]
		p := onType(diag.RMCycleInComponents, c.Name, c.Origin, detail(diag.KindCycle, circle(names)))
		for _, step := range cycle[1:min(len(cycle)-1, maxSteps)] {
			p.Related = append(p.Related, related(header(step.Origin), diag.Say("a step of the cycle"))...)
		}

		found = append(found, p)
	}

	return found
}

// componentCycles reports each component that extends itself (MOD-62: A -> ... -> A).
func componentCycles(s *subject) (found []diag.Problem) {
	for _, c := range s.graph.ExtendingThemselves() {
		supers := s.graph.Supers(c)
		if supers[len(supers)-1].Extends.Name != c.Name {
			continue
		}

		p := onType(diag.RMCycleInComponentsInheritance, c.Name, c.Origin, detail(diag.KindCycle, inheritance(c.Name)))
		for _, super := range supers[:min(len(supers), maxSteps)] {
			p.Related = append(p.Related, related(super.Place(super.Extends.Span), diag.Say("a step of the cycle"))...)
		}

		found = append(found, p)
	}

	return found
}

// facetCycles reports each facet that extends itself, if a component has it.
func facetCycles(s *subject) (found []diag.Problem) {
	steps := make(map[*model.Facet][]diag.Related) // the steps of the cycles of each facet
	for _, f := range s.graph.Facets() {
		if len(f.Extends) == 0 || !s.graph.FacetExtends(f, f) {
			continue
		}

		if steps[f] == nil {
			s.facetCircle(f, steps)
		}

		if len(s.graph.Members(f)) == 0 {
			continue
		}

		p := onType(diag.RMCycleInFacetsInheritance, f.Name, f.Origin, detail(diag.KindCycle, inheritance(f.Name)))
		p.Related = slices.Clone(steps[f]) // a copy, because the ranges are set for each finding
		found = append(found, p)
	}

	return found
}

// collectFacetCycleSteps adds the steps of the inheritance cycles through f to steps, for every facet in those cycles.
func (s *subject) facetCircle(f *model.Facet, steps map[*model.Facet][]diag.Related) {
	members := slices.DeleteFunc(slices.Clone(s.graph.SuperFacets(f)), func(up *model.Facet) bool {
		return !s.graph.FacetExtends(up, f)
	})
	all := []diag.Related{}
	for _, up := range members {
		for _, ref := range up.Extends {
			if next := s.graph.Facet(ref.Name); len(all) < maxSteps && next != nil && s.graph.FacetExtends(next, f) {
				all = append(all, related(up.Place(ref.Span), diag.Say("a step of the cycle"))...)
			}
		}
	}

	for _, up := range members {
		steps[up] = all
	}
}

// maxSteps is the maximum number of steps of a cycle that are shown for each member.
const maxSteps = 24

// formatCycle formats a cycle as A -> B -> A (MOD-62). A long cycle is shortened in the middle.
func circle(names []string) string {
	if len(names) > maxSteps {
		names = slices.Concat(names[:maxSteps-2], []string{"..."}, names[len(names)-2:])
	}
	return strings.Join(names, " -> ")
}

func inheritance(name string) string { return name + " -> ... -> " + name }
