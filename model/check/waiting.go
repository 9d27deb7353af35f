package check

import (
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
)

// checkDeadlocks reports components that wait for one another and never start (MOD-155, MOD-156). Without instances,
// one instance of each component is assumed.
func checkDeadlocks(s *checker) (found []diag.Problem) {
	if s.canSkipDependencyRule(func(m *Memo) bool { return m.hadDeadlocks }) {
		return nil
	}

	counts := s.instanceCounts
	if len(s.instances) == 0 {
		counts = nil
	}

	for _, d := range s.graph.Deadlocks(counts) {
		names := make([]string, len(d.Chain))
		for k, c := range d.Chain {
			names[k] = c.Name
		}

		first := d.Members[0]
		p := problemOnType(diag.XImportDeadlock, first.Name, first.Origin, detail(diag.KindCycle, formatCycle(names)))
		for _, w := range d.Waits {
			words := diag.Say("%s waits for %s", w.Component.Name, w.Import.Prefix)
			p.Related = append(p.Related, relatedPlace(s.importPlace(w.Component, w.Import), words)...)
		}

		for k, c := range d.Chain[1:min(len(d.Chain), maxCycleSteps)] {
			if holder := d.Chain[k]; s.graph.MayContain(c, holder) {
				p.Related = append(p.Related,
					relatedPlace(headerPlace(c.Origin), diag.Say("%s runs on %s", holder.Name, c.Name))...)
			}
		}

		found = append(found, p)
	}

	if m := s.options.Memo; m != nil {
		m.hadDeadlocks = len(found) > 0
	}

	return found
}

// hasUndeclaredComponents reports whether an instance has an undeclared component, so its exports are not known.
func (s *checker) hasUndeclaredComponents() bool {
	return slices.ContainsFunc(s.instances, func(l instanceNode) bool { return l.component == nil })
}

// checkUnsatisfiedImports reports declared instances that would wait forever, because no other instance exports a
// mandatory import (MOD-147).
func checkUnsatisfiedImports(s *checker) (found []diag.Problem) {
	if len(s.instances) == 0 || s.result.Holes || s.result.Loose ||
		s.hasUndeclaredComponents() || s.canSkipDependencyRule(func(m *Memo) bool { return m.hadUnsatisfiedImports }) {
		return nil
	}

	missing := s.graph.Unanswered(s.instanceCounts)
	if m := s.options.Memo; m != nil {
		m.hadUnsatisfiedImports = len(missing) > 0
	}

	if len(missing) == 0 {
		return nil
	}

	of := make(map[*model.Component][]model.Import)
	for _, a := range missing {
		if !s.hasIncompleteExports(a.Import.Prefix) {
			of[a.Component] = append(of[a.Component], a.Import)
		}
	}

	for k := range s.instances {
		l := &s.instances[k]
		for _, i := range of[l.component] {
			p := problemOnInstance(diag.XUnsatisfiedImport, s.instancePath(k),
				l.Instance, detail(diag.KindVariable, i.Full()))
			p.Related = relatedPlace(s.importPlace(l.component, i), diag.Say("imported here"))
			p.Related = append(p.Related, s.suggestProviderPackage(l.component, i)...)
			found = append(found, p)
		}
	}

	return found
}
