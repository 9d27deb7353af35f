package check

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
)

// checkContainmentCycles reports components that can contain themselves (MOD-61). The detail has the form A -> B -> A
// (MOD-62).
func checkContainmentCycles(s *checker) (found []diag.Problem) {
	for _, cycle := range s.graph.ContainmentCycles() {
		names := make([]string, len(cycle))
		for k, c := range cycle {
			names[k] = c.Name
		}

		c := cycle[0]
		p := problemOnType(diag.RMCycleInComponents, c.Name, c.Origin, detail(diag.KindCycle, formatCycle(names)))
		for _, step := range cycle[1:min(len(cycle)-1, maxCycleSteps)] {
			p.Related = append(p.Related, relatedPlace(headerPlace(step.Origin), diag.Say("a step of the cycle"))...)
		}

		found = append(found, p)
	}

	return found
}

// checkComponentCycles reports each component that extends itself (MOD-62: A -> ... -> A).
func checkComponentCycles(s *checker) (found []diag.Problem) {
	for _, c := range s.graph.ExtendingThemselves() {
		supers := s.graph.Supers(c)
		if supers[len(supers)-1].Extends.Name != c.Name {
			continue
		}

		p := problemOnType(diag.RMCycleInComponentsInheritance, c.Name,
			c.Origin, detail(diag.KindCycle, formatInheritanceCycle(c.Name)))
		for _, super := range supers[:min(len(supers), maxCycleSteps)] {
			p.Related = append(p.Related,
				relatedPlace(super.Place(super.Extends.Span), diag.Say("a step of the cycle"))...)
		}

		found = append(found, p)
	}

	return found
}

// checkFacetCycles reports each facet that extends itself, if a component has it.
func checkFacetCycles(s *checker) (found []diag.Problem) {
	steps := make(map[*model.Facet][]diag.Related) // the steps of the cycles of each facet
	for _, f := range s.graph.Facets() {
		if len(f.Extends) == 0 || !s.graph.FacetExtends(f, f) {
			continue
		}

		if steps[f] == nil {
			s.collectFacetCycleSteps(f, steps)
		}

		if len(s.graph.Members(f)) == 0 {
			continue
		}

		p := problemOnType(diag.RMCycleInFacetsInheritance, f.Name,
			f.Origin, detail(diag.KindCycle, formatInheritanceCycle(f.Name)))
		p.Related = slices.Clone(steps[f]) // a copy, because the ranges are set for each finding
		found = append(found, p)
	}

	return found
}

// collectFacetCycleSteps adds the steps of the inheritance cycles through f to steps, for every facet in those cycles.
func (s *checker) collectFacetCycleSteps(f *model.Facet, steps map[*model.Facet][]diag.Related) {
	members := slices.DeleteFunc(slices.Clone(s.graph.SuperFacets(f)), func(up *model.Facet) bool {
		return !s.graph.FacetExtends(up, f)
	})
	all := []diag.Related{}
	for _, up := range members {
		for _, ref := range up.Extends {
			if next := s.graph.Facet(ref.Name); len(all) < maxCycleSteps &&
				next != nil && s.graph.FacetExtends(next, f) {
				all = append(all, relatedPlace(up.Place(ref.Span), diag.Say("a step of the cycle"))...)
			}
		}
	}

	for _, up := range members {
		steps[up] = all
	}
}

// maxCycleSteps is the maximum number of steps of a cycle that are shown for each member.
const maxCycleSteps = 24

// formatCycle formats a cycle as A -> B -> A (MOD-62). A long cycle is shortened in the middle.
func formatCycle(names []string) string {
	if len(names) > maxCycleSteps {
		names = slices.Concat(names[:maxCycleSteps-2], []string{"..."}, names[len(names)-2:])
	}
	return strings.Join(names, " -> ")
}

func formatInheritanceCycle(name string) string { return name + " -> ... -> " + name }
