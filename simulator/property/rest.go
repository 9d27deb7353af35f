package property

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// System is the actual state of all instances at a moment.
type System struct {
	Graph     *model.Graph
	App       string
	Instances []*Instance // parents first
	// Reachable reports whether the agent of a machine is running and receives messages. If it is nil, all agents do.
	Reachable func(machine *Instance) bool
	// Process reports whether the process of a service exists. It is nil if that is not known.
	Process func(i *Instance) bool

	byPath map[string]*Instance
}

// ProcessMatchesState is the property that a service has a process exactly while it is started.
const ProcessMatchesState = "a process exactly while started"

// AtRest checks the properties that must be true when all faults are over and only heartbeats are left, and returns the
// violations.
func (s *System) AtRest() []Broken {
	var all []Broken
	published := s.publishedExports()
	for _, i := range s.Instances {
		if b, broken := Hierarchy(i); broken {
			all = append(all, b)
		}

		if i.State.Transitive() && s.isReachable(i) {
			what := i18n.Textf("rests in %s", i.State.String())
			all = append(all, Violation(i18n.Raw("LC-5"), i.Path, what))
		}

		if i.Service && s.Process != nil && s.isReachable(i) && s.Process(i) != i.isStarted() {
			text := i18n.Textf("is %s, has a process: %v", i.State.String(), !i.isStarted())
			all = append(all, Violation(ProcessMatchesState, i.Path, text))
		}

		if !i.Machine && s.isReachable(i) {
			all = append(all, s.checkImports(i, i.Imports, published)...)
		}
	}

	return all
}

// Applied checks that each started program uses exactly what is published for it, and returns the violations. That must
// be true when a rollout is done.
func (s *System) Applied(uses func(*Instance) []message.Import) (all []Broken) {
	published := s.publishedExports()
	for _, i := range s.Instances {
		if !i.Machine && i.isStarted() && s.isReachable(i) && !s.Graph.Policy(i.Declared.Component).Job {
			all = append(all, s.checkImports(i, uses(i), published)...)
		}
	}
	return all
}

// isReachable reports whether the machine of an instance is running and reachable.
func (s *System) isReachable(i *Instance) bool {
	for i != nil && !i.Machine {
		i = i.Parent
	}
	return i != nil && i.State == lifecycle.DeployedStarted && (s.Reachable == nil || s.Reachable(i))
}

// exportsByPrefix holds the variables that started instances publish, keyed by prefix and then by path, and sorted by
// name.
type exportsByPrefix map[string]map[string][]model.Variable

// publishedExports returns the variables that importers should have, by prefix and by the path of the exporter. They
// come from the reachable instances that are started, or that keep their exports while they run again as jobs.
func (s *System) publishedExports() exportsByPrefix {
	all := exportsByPrefix{}
	for _, i := range s.Instances {
		if (!i.isStarted() && i.Kept == nil) || i.Declared == nil || !s.isReachable(i) {
			continue
		}

		for _, v := range s.expectedExports(i) {
			p := prefixOf(v.Name)
			if p == "" {
				continue
			}

			if all[p] == nil {
				all[p] = map[string][]model.Variable{}
			}

			all[p][i.Path] = append(all[p][i.Path], v)
		}
	}

	return all
}

// checkImports checks that an instance has exactly the imports that started instances publish for it, with the values
// that those instances were started with (LC-52, LC-53, LC-63).
func (s *System) checkImports(i *Instance, imports []message.Import, published exportsByPrefix) []Broken {
	var all []Broken

	wanted := s.declaredImports(i)
	prefixes := make([]string, 0, len(wanted))
	for p := range wanted {
		prefixes = append(prefixes, p)
	}

	slices.Sort(prefixes)
	for _, p := range prefixes {
		want := expectedImports(published[p], wanted[p], func(path string) bool { return s.mayImport(i, s.find(path)) })
		got := s.actualImports(imports, p)
		if !slices.Equal(want, got) {
			what := i18n.Textf("holds %s of %s, published are %s", formatList(got), p, formatList(want))
			all = append(all, Violation(i18n.Raw("LC-56"), i.Path, what))
		}
	}

	return all
}

// declaredImports returns the variable names that an instance imports, keyed by prefix. External imports are left out,
// because another application exports them.
func (s *System) declaredImports(i *Instance) map[string][]string {
	names := map[string][]string{}

	if i.Declared == nil {
		return names
	}

	c := s.Graph.Component(i.Declared.Component)
	if c == nil {
		return names
	}

	for _, imp := range s.Graph.Imports(c) {
		if !imp.External {
			names[imp.Prefix] = append(names[imp.Prefix], imp.Full())
		}
	}

	return names
}

// mayImport reports whether an instance may import from another one (LC-53, MOD-117). Both must be declared.
func (s *System) mayImport(i, from *Instance) bool {
	consumers := model.Consumers(s.Graph, from.Declared)
	return i != from && s.Graph.Admits(consumers, i.Declared.Component) && model.Reaches(consumers, from.Path, i.Path)
}

// expectedImports returns the imports with one prefix that an instance should have from the allowed paths, as sorted
// texts.
func expectedImports(from map[string][]model.Variable, names []string, allowed func(path string) bool) []string {
	var all []string
	for path, vars := range from {
		if !allowed(path) {
			continue
		}

		var kept []model.Variable
		for _, v := range vars {
			if slices.Contains(names, v.Name) || slices.Contains(names, prefixOf(v.Name)+".*") {
				kept = append(kept, v)
			}
		}

		all = append(all, formatImport(path, kept))
	}

	slices.Sort(all)
	return all
}

// actualImports returns the imports with one prefix that an instance has, as sorted texts. It ignores imports that may
// outlive their exporter: the ones that a component keeps from an unreachable machine, and the stored exports of jobs.
func (s *System) actualImports(imports []message.Import, prefix string) []string {
	var all []string
	for _, imp := range imports {
		from := s.find(imp.Path)
		kept := from != nil && !s.isReachable(from) && from.Declared != nil &&
			s.Graph.Policy(from.Declared.Component).KeepLost
		stored := from != nil && from.Succeeded && ((!from.isStarted() && from.Kept == nil) || !s.isReachable(from))
		if imp.Prefix == prefix && !kept && !stored {
			all = append(all, formatImport(imp.Path, imp.Vars))
		}
	}

	slices.Sort(all)
	return all
}

func (s *System) find(path string) *Instance {
	if s.byPath == nil {
		s.byPath = make(map[string]*Instance, len(s.Instances))
		for _, i := range s.Instances {
			s.byPath[i.Path] = i
		}
	}
	return s.byPath[path]
}

func formatImport(path string, vars []model.Variable) string {
	parts := make([]string, len(vars))
	for n, v := range vars {
		value := "null"
		if v.Value.Set {
			value = v.Value.Text
		}
		parts[n] = v.Name + "=" + value
	}

	slices.Sort(parts)
	return path + "{" + strings.Join(parts, " ") + "}"
}

func formatList(items []string) i18n.Text {
	if len(items) == 0 {
		return "nothing"
	}
	return i18n.Raw(strings.Join(items, ", "))
}

// CanStart returns the instances that can be started if a start of all instances is requested. The result is computed
// from the model alone, as the least fixpoint of this rule: an instance can start if its parent can, and if each of its
// mandatory prefixes is exported by another instance that can start (LC-21, LC-50, LC-53). The computation begins with
// the instances that sustain each other.
func (s *System) CanStart() map[*Instance]bool {
	exporters := s.exportersByPrefix()
	can := s.selfSustaining(exporters)
	for grown := true; grown; {
		grown = false
		for _, i := range s.Instances {
			if !can[i] && s.canStartGiven(i, can, exporters) {
				can[i] = true
				grown = true
			}
		}
	}

	return can
}

// selfSustaining returns the largest set of started instances that satisfy each other's imports. A cycle that could not
// start by itself keeps running if another instance, which is gone now, allowed it to start (LC-57).
func (s *System) selfSustaining(exporters map[string][]*Instance) map[*Instance]bool {
	set := map[*Instance]bool{}
	for _, i := range s.Instances {
		if i.isStarted() {
			set[i] = true
		}
	}

	for shrunk := true; shrunk; {
		shrunk = false
		for _, i := range s.Instances {
			stays := i.Declared != nil && s.Graph.Policy(i.Declared.Component).OutlivesImports() && set[i.Parent]
			if set[i] && !stays && !s.canStartGiven(i, set, exporters) {
				delete(set, i)
				shrunk = true
			}
		}
	}

	return set
}

// exportersByPrefix returns the instances that export each prefix.
func (s *System) exportersByPrefix() map[string][]*Instance {
	exporters := map[string][]*Instance{}
	for _, i := range s.Instances {
		if i.Declared == nil {
			continue
		}

		seen := map[string]bool{}
		for _, v := range model.EffectiveExports(s.Graph, i.Path, i.Declared, "") {
			if p := prefixOf(v.Name); p != "" && !seen[p] {
				seen[p] = true
				exporters[p] = append(exporters[p], i)
			}
		}
	}

	return exporters
}

// canStartGiven reports whether an instance can start, given that the instances in can are started.
func (s *System) canStartGiven(i *Instance, can map[*Instance]bool, exporters map[string][]*Instance) bool {
	if i.Parent != nil && !can[i.Parent] {
		return false
	}
	if i.Machine {
		return true
	}

	given := func(prefix string) bool {
		return slices.ContainsFunc(exporters[prefix], func(g *Instance) bool { return can[g] && s.mayImport(i, g) })
	}

	return i.Declared != nil && len(Missing(s.Graph, i.Declared.Component, given)) == 0
}

// Everything checks the end of a run in which a start of all instances was requested and nothing failed, and returns
// the violations. Each instance that can start must be started, and every other instance must wait in the state that
// LC-21 requires.
func (s *System) Everything() []Broken {
	var all []Broken
	can := s.CanStart()
	for _, i := range s.Instances {
		want := lifecycle.DeployedStarted
		switch {
		case can[i]:
		case i.Parent != nil && !can[i.Parent]:
			want = lifecycle.WaitingForAncestor
		default:
			want = lifecycle.Unresolved
		}

		if i.State != want {
			what := i18n.Textf("is %s, not %s", i.State.String(), want.String())
			all = append(all, Violation("what can start is started", i.Path, what))
		}
	}

	return all
}

// Same checks that the manager knows the actual state of all reachable instances, and returns the violations.
func (s *System) Same(known map[string]lifecycle.State) []Broken {
	var all []Broken
	for _, i := range s.Instances {
		if state, ok := known[i.Path]; (!ok || state != i.State) && (i.Machine || s.isReachable(i)) {
			what := i18n.Textf("is %s, the manager believes %s", i.State.String(), state.String())
			all = append(all, Violation(i18n.Raw("LC-142"), i.Path, what))
		}
	}

	return all
}
