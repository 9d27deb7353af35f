package check

import (
	"io/fs"
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/near"
)

// Memo stores results of a check for the next one. It belongs to one folder and is not safe for concurrent use.
//
// It does not store problems, because their positions change. It stores which declarations had none, so that these
// are not checked again until they or the data that the rules use change.
type Memo struct {
	recipes recipeMemo
	texts   textMemo
	// inventory is valid while the list of files is the same.
	inventory *inventory
	// sums are the checksums of the packages, by folder.
	sums map[string]string

	// result is the load result of the previous check. It is nil before the first check.
	result *load.Result
	fsys   fs.FS
	inputs ruleInputs
	// componentsToRecheck and facetsToRecheck are the types that had findings, or whose findings depend on other data.
	componentsToRecheck, facetsToRecheck []recheckEntry
	// folders are the names of the recipe folders, sorted.
	folders []string
	// nameRulesToRerun is the set of name rules that had findings.
	nameRulesToRerun ruleSet
	// hadDeadlocks is true if there were deadlocks. hadUnsatisfiedImports is true if instances were waiting for an
	// import.
	hadDeadlocks, hadUnsatisfiedImports bool
	// hadParentFindings is true if the parents of instances had findings. hadValueFindings is true if the values of
	// instances had findings, or may have some later.
	hadParentFindings, hadValueFindings bool
	// hadSharedPorts is true if instances shared a port.
	hadSharedPorts bool
	instanceCounts []int32
	// types are the names of all types, prepared for comparison.
	types *near.Known
}

// ruleInputs is the data, besides the graph, that the rules for single declarations depend on.
type ruleInputs struct {
	isRecipe, hasHoles, isLoose, hasOtherApps, hasFiles bool
	base, exports, installers                           string
	graphFile                                           string
}

// currentInputs returns a comparable summary of the options, settings and descriptor exports that the rules for single
// declarations depend on.
func (s *checker) currentInputs() ruleInputs {
	var exports strings.Builder
	for _, e := range s.app.Descriptor.Exports {
		exports.WriteString(e.Variable + "\n")
	}

	return ruleInputs{
		isRecipe:     s.result.Recipe,
		hasHoles:     s.result.Holes,
		isLoose:      s.result.Loose,
		hasOtherApps: len(s.options.Beside) > 0,
		hasFiles:     s.fsys != nil,
		base:         s.result.Base,
		graphFile:    s.result.GraphFile,
		exports:      exports.String(),
		installers: strings.Join(slices.Concat(s.settings.Installers, slices.Sorted(maps.Keys(s.result.Installers))),
			"\n"),
	}
}

// compareWithMemo determines what has changed since the previous check, and whether the results of that check can be
// reused.
func (s *checker) compareWithMemo() {
	m := s.options.Memo
	if m == nil || m.result == nil {
		return
	}

	if s.result.SameFiles(m.result) {
		s.cache.folders = m.folders
	}

	s.changes, s.changesKnown = s.graph.Since(m.result.App.Graph)
	if s.changesKnown {
		s.changesKnown = m.inputs == s.currentInputs()
	}
}

// saveMemo stores the results for the next check.
func (s *checker) saveMemo() {
	if m := s.options.Memo; m != nil {
		m.result = s.result
		m.fsys = s.fsys
		m.inputs = s.currentInputs()
		m.instanceCounts = s.instanceCounts
		m.folders = s.cache.folders
	}
}

// canSkipDependencyRule reports whether a rule about dependencies and numbers of instances cannot have a new finding,
// because it had none in the previous check and nothing relevant has changed.
func (s *checker) canSkipDependencyRule(hadFindings func(*Memo) bool) bool {
	m := s.options.Memo
	return s.changesKnown && !hadFindings(m) && s.graph.Alike(m.result.App.Graph) &&
		slices.Equal(s.instanceCounts, m.instanceCounts)
}

// canSkipInstanceRule reports whether a rule about instances cannot have a new finding, because it had none in the
// previous check and the instances and their relations are unchanged.
func (s *checker) canSkipInstanceRule(hadFindings func(*Memo) bool) bool {
	m := s.options.Memo
	return s.changesKnown && !s.changes.Shape && !hadFindings(m) && s.result.SameInstances(m.result)
}

// recheckEntry is a type together with the rules that must run for it again in the next check.
type recheckEntry struct {
	name string
	// rank is the rank of a component. It is valid as long as the shape of the graph is unchanged.
	rank  int
	rules ruleSet
}

// ruleSet is a bit set of rules. Each bit stands for an index in a list of rules.
type ruleSet uint32

const everyRule = ^ruleSet(0)

// task is a type and the rules to run for it.
type task[T any] struct {
	declaration T
	rank        int
	rules       ruleSet
}

// runNameRules runs nameRules. If no name has changed, it runs only the rules that had findings in the previous check.
func (s *checker) runNameRules() (found []diag.Problem) {
	m := s.options.Memo
	asked := everyRule
	if s.changesKnown && !s.changes.Shape && s.result.SameFiles(m.result) {
		asked = m.nameRulesToRerun
	}

	var had ruleSet
	for k, rule := range nameRules {
		if asked&(1<<k) == 0 {
			continue
		}

		if list := rule(s); len(list) > 0 {
			found = append(found, list...)
			had = had | 1<<k
		}
	}

	if m != nil {
		m.nameRulesToRerun = had
	}

	return found
}

// runDeclarationRules runs the rules for each component and facet, except for those that cannot have new findings.
func (s *checker) runDeclarationRules() []diag.Problem {
	components, facets := s.worklist()
	found, componentsToRecheck := runTasks(s, nil, components,
		componentRules, func(c *model.Component) string { return c.Name })
	found, facetsToRecheck := runTasks(s, found, facets, facetRules, func(f *model.Facet) string { return f.Name })
	if m := s.options.Memo; m != nil {
		m.componentsToRecheck = componentsToRecheck
		m.facetsToRecheck = facetsToRecheck
	}

	return found
}

// runTasks runs the rules of each task and appends their findings to found. It also returns the types and rules that
// must run again in the next check.
func runTasks[T any](
	s *checker, found []diag.Problem, tasks []task[T], rules []func(*checker, T) []diag.Problem, name func(T) string,
) ([]diag.Problem, []recheckEntry) {
	var toRecheck []recheckEntry
	for _, j := range tasks {
		var had ruleSet
		for k, rule := range rules {
			if j.rules&(1<<k) == 0 {
				continue
			}

			s.mustRecheck = false
			list := rule(s, j.declaration)
			if len(list) > 0 {
				found = append(found, list...)
			}
			if s.mustRecheck || len(list) > 0 {
				had |= 1 << k
			}
		}

		if had != 0 {
			toRecheck = append(toRecheck, recheckEntry{name(j.declaration), j.rank, had})
		}
	}

	return found, toRecheck
}

// worklist returns the rules to run for each declaration: all rules for changed declarations, and for others only those
// that had findings last time.
func (s *checker) worklist() (components []task[*model.Component], facets []task[*model.Facet]) {
	m := s.options.Memo
	names := []string(nil)
	known := false
	if s.changesKnown {
		names, known = s.changedRecipes(m)
	}

	if !known {
		return tasksWithAllRules(s.graph.Components()), tasksWithAllRules(s.graph.Facets())
	}

	components = tasksWithAllRules(s.changes.Components)
	facets = tasksWithAllRules(s.changes.Facets)
	for _, name := range names {
		for _, c := range s.componentsAffectedBy(name) {
			components = append(components, task[*model.Component]{c, -1, everyRule})
			facets = append(facets, tasksWithAllRules(s.graph.FacetsOf(c))...)
		}
	}

	changed := len(components)
	changedFacets := len(facets)

	for _, v := range m.componentsToRecheck {
		if s.changes.Shape || v.rank < 0 {
			v.rank = s.graph.Rank(v.name)
		}
		if v.rank >= 0 {
			components = append(components, task[*model.Component]{s.graph.At(v.rank), v.rank, v.rules})
		}
	}

	for _, v := range m.facetsToRecheck {
		if f := s.graph.Facet(v.name); f != nil {
			facets = append(facets, task[*model.Facet]{f, -1, v.rules})
		}
	}

	return dedupeTasks(components, changed), dedupeTasks(facets, changedFacets)
}

// tasksWithAllRules returns a task that runs all rules for each type in the list.
func tasksWithAllRules[T any](list []T) []task[T] {
	tasks := make([]task[T], len(list))
	for k, about := range list {
		tasks[k] = task[T]{about, -1, everyRule}
	}
	return tasks
}

// dedupeTasks removes the later tasks for the types of the first n tasks, because those n tasks already run all rules.
func dedupeTasks[T comparable](tasks []task[T], n int) []task[T] {
	if n == 0 {
		return tasks
	}

	seen := make(map[T]bool, n)
	kept := tasks[:0]
	for k, j := range tasks {
		if seen[j.declaration] {
			continue
		}

		if k < n {
			seen[j.declaration] = true
		}

		kept = append(kept, j)
	}

	return kept
}

// changedRecipes returns the recipe files that changed since the last check. It returns false if this is not known, or
// if files were added or removed.
func (s *checker) changedRecipes(m *Memo) ([]string, bool) {
	if s.fsys == nil {
		return nil, true
	}

	next, ok := s.fsys.(load.Successor)
	if !ok || m.fsys == nil || !s.result.SameFiles(m.result) {
		return nil, false
	}

	return next.Changed(m.fsys)
}

// componentsAffectedBy returns the components whose findings depend on a recipe file: the owner of the folder, the
// components that extend the owner, and the components that the owner extends.
func (s *checker) componentsAffectedBy(file string) []*model.Component {
	if s.result.PackageOf(file) != nil || len(s.result.Installers) > 0 {
		return s.graph.Components()
	}

	inside, ok := strings.CutPrefix(file, getRecipeChecker(s).root+"/")
	if !ok {
		return nil
	}

	dir, _, _ := strings.Cut(inside, "/")
	c := s.graph.Component(dir)
	if c == nil {
		return nil
	}

	return slices.Concat(s.graph.Supers(c), s.graph.Subs(c))
}
