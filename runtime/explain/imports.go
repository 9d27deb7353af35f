package explain

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

// missingImport is a mandatory prefix for which an instance has no import (LC-50).
type missingImport struct {
	prefix   string
	external bool
}

// missingImports returns the mandatory prefixes that an instance lacks, sorted by name.
func (p *Present) missingImports(s *manager.Status) []missingImport {
	if p.graph == nil {
		return nil
	}

	c := p.graph.Component(s.Component)
	if c == nil {
		return nil
	}

	var list []missingImport
	for _, i := range p.graph.Imports(c) {
		held := slices.ContainsFunc(s.Imports, func(h manager.Import) bool { return h.Prefix == i.Prefix })
		known := slices.ContainsFunc(list, func(g missingImport) bool { return g.prefix == i.Prefix })
		if !i.Optional && !held && !known {
			list = append(list, missingImport{prefix: i.Prefix, external: i.External})
		}
	}

	slices.SortFunc(list, func(x, y missingImport) int { return strings.Compare(x.prefix, y.prefix) })
	return list
}

// explainMissingImports explains each missing prefix: which instances could export it, and why they do not.
func (e *explainer) explainMissingImports(s *manager.Status) []Reason {
	var list []Reason
	for _, g := range e.missingImports(s) {
		r := Reason{Code: Missing, Path: s.Path, State: s.State, Prefix: g.prefix}
		if g.external {
			r.Behind = []Reason{{Code: External, Path: s.Path, Prefix: g.prefix}}
			e.addAdvice(Advice{Verb: Bind, Prefix: g.prefix})
		} else {
			r.Types = e.exportingComponents(g.prefix)
			r.Behind = e.explainExporters(s, r.Types, g.prefix)
		}
		list = append(list, r)
	}

	return list
}

// exportingComponents returns the components that export a prefix, sorted by name.
func (e *explainer) exportingComponents(prefix string) []string {
	hasPrefix := func(v model.Variable) bool { return strings.HasPrefix(v.Name, prefix+".") }

	var list []string
	for _, c := range e.graph.Components() {
		if slices.ContainsFunc(e.graph.Exports(c), hasPrefix) {
			list = append(list, c.Name)
		}
	}

	slices.Sort(list)
	return list
}

// explainExporters explains the instances that could export a prefix. It lists only a few, beginning with the instances
// that are nearest to being started.
func (e *explainer) explainExporters(s *manager.Status, types []string, prefix string) []Reason {
	var candidates, others []*manager.Status
	for i := range e.statuses {
		switch o := &e.statuses[i]; {
		case o.Path == s.Path || !slices.Contains(types, o.Component) || !model.Reaches(o.For, o.Path, s.Path):
			// The instance cannot export the prefix to s.
		case e.graph.Admits(o.For, s.Component):
			candidates = append(candidates, o)
		default:
			others = append(others, o)
		}
	}

	if len(candidates) == 0 && len(others) > 0 {
		return e.explainExportsForOthers(s, others, prefix)
	}

	if len(candidates) == 0 {
		e.adviseExporter(types, prefix)
		return []Reason{{Code: NobodyGives, Path: s.Path, Prefix: prefix, Types: types}}
	}

	slices.SortStableFunc(candidates, func(x, y *manager.Status) int {
		return distanceFromStarted(x) - distanceFromStarted(y)
	})
	var list []Reason
	for _, o := range candidates[:min(len(candidates), maxListedExporters)] {
		if o.Unreachable != nil && !e.explained[o.Path] {
			list = append(list, e.explainInstance(o)...)
			continue
		}

		r := Reason{Code: Gives, Path: o.Path, State: o.State, Prefix: prefix}
		switch {
		case len(o.Draining) > 0:
			r.Word, r.Text = i18n.Split(Word(*o))
		case o.State == lifecycle.DeployedStarted && o.Unreachable == nil:
			r.Code = OnItsWay
		default:
			r.Behind = e.explainInstance(o)
			if !o.Machine && IsFailing(*o) {
				r.Word, r.Text = i18n.Split(failingWord)
			}
		}

		list = append(list, r)
	}

	if more := len(candidates) - maxListedExporters; more > 0 {
		list = append(list, Reason{Code: More, Path: s.Path, Prefix: prefix, Count: more})
	}

	return list
}

// explainExportsForOthers explains that the instances that export a prefix do so only for other types (MOD-117).
func (e *explainer) explainExportsForOthers(
	s *manager.Status, others []*manager.Status, prefix string,
) (list []Reason) {
	for _, o := range others[:min(len(others), maxListedExporters)] {
		types := slices.DeleteFunc(slices.Clone(o.For), func(name string) bool { return name == model.StandInMark })
		list = append(list, Reason{Code: ForOthers, Path: o.Path, State: o.State, Prefix: prefix, Types: types})
	}

	if more := len(others) - maxListedExporters; more > 0 {
		list = append(list, Reason{Code: More, Path: s.Path, Prefix: prefix, Count: more})
	}

	e.addAdvice(Advice{Verb: Admit, Path: others[0].Path, Component: s.Component, Prefix: prefix})
	return list
}

// adviseExporter advises adding an instance of one of the types that export a prefix, or declaring the export if no
// type has it.
func (e *explainer) adviseExporter(types []string, prefix string) {
	if len(types) == 0 {
		e.addAdvice(Advice{Verb: Declare, Prefix: prefix})
	}

	for _, t := range types {
		e.addAdvice(Advice{Verb: Add, Component: t, Prefix: prefix})
	}
}

// distanceFromStarted returns how far an instance is from being started and reachable.
func distanceFromStarted(s *manager.Status) int {
	if s.Unreachable != nil {
		return 3
	}

	switch s.State {
	case lifecycle.DeployedStarted:
		return 0
	case lifecycle.Starting:
		return 1
	case lifecycle.Unresolved:
		return 2
	case lifecycle.WaitingForAncestor, lifecycle.DeployedStopped, lifecycle.Deploying:
		return 3
	}

	return 4
}
