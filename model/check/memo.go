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
	around surroundings
	// componentsToRecheck and facetsToRecheck are the types that had findings, or whose findings depend on other data.
	loud, loudFacets []voice
	// folders are the names of the recipe folders, sorted.
	folders []string
	// nameRulesToRerun is the set of name rules that had findings.
	names ruleSet
	// hadDeadlocks is true if there were deadlocks. hadUnsatisfiedImports is true if instances were waiting for an
	// import.
	stuck, open bool
	// hadParentFindings is true if the parents of instances had findings. hadValueFindings is true if the values of
	// instances had findings, or may have some later.
	misplaced, odd bool
	// hadSharedPorts is true if instances shared a port.
	ports  bool
	counts []int32
	// types are the names of all types, prepared for comparison.
	types *near.Known
}

// ruleInputs is the data, besides the graph, that the rules for single declarations depend on.
type surroundings struct {
	recipe, holes, loose, beside, files bool
	base, exports, installers           string
	graph                               string
}

func (s *subject) surroundings() surroundings {
	var exports strings.Builder
	for _, e := range s.app.Descriptor.Exports {
		exports.WriteString(e.Variable + "\n")
	}

	return surroundings{
		recipe:  s.result.Recipe,
		holes:   s.result.Holes,
		loose:   s.result.Loose,
		beside:  len(s.options.Beside) > 0,
		files:   s.fsys != nil,
		base:    s.result.Base,
		graph:   s.result.GraphFile,
		exports: exports.String(),
		installers: strings.Join(slices.Concat(s.settings.Installers, slices.Sorted(maps.Keys(s.result.Installers))),
			"\n"),
	}
}

// compareWithMemo determines what has changed since the previous check, and whether the results of that check can be
// reused.
func (s *subject) remember() {
	m := s.options.Memo
	if m == nil || m.result == nil {
		return
	}

	if s.result.SameFiles(m.result) {
		s.shared.folders = m.folders
	}

	s.since, s.known = s.graph.Since(m.result.App.Graph)
	if s.known {
		s.known = m.around == s.surroundings()
	}
}

// saveMemo stores the results for the next check.
func (s *subject) keep() {
	if m := s.options.Memo; m != nil {
		m.result = s.result
		m.fsys = s.fsys
		m.around = s.surroundings()
		m.counts = s.counts
		m.folders = s.shared.folders
	}
}

// canSkipDependencyRule reports whether a rule about dependencies and numbers of instances cannot have a new finding,
// because it had none in the previous check and nothing relevant has changed.
func (s *subject) unchanged(found func(*Memo) bool) bool {
	m := s.options.Memo
	return s.known && !found(m) && s.graph.Alike(m.result.App.Graph) && slices.Equal(s.counts, m.counts)
}

// canSkipInstanceRule reports whether a rule about instances cannot have a new finding, because it had none in the
// previous check and the instances and their relations are unchanged.
func (s *subject) sameInstances(found func(*Memo) bool) bool {
	m := s.options.Memo
	return s.known && !s.since.Shape && !found(m) && s.result.SameInstances(m.result)
}

// recheckEntry is a type together with the rules that must run for it again in the next check.
type voice struct {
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
	about T
	rank  int
	rules ruleSet
}

// runNameRules runs nameRules. If no name has changed, it runs only the rules that had findings in the previous check.
func (s *subject) names() (found []diag.Problem) {
	m := s.options.Memo
	asked := everyRule
	if s.known && !s.since.Shape && s.result.SameFiles(m.result) {
		asked = m.names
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
		m.names = had
	}

	return found
}

// declarations runs the rules for each component and facet, except for those that cannot have new findings.
func (s *subject) declarations() []diag.Problem {
	components, facets := s.worklist()
	found, loud := ask(s, nil, components, componentRules, func(c *model.Component) string { return c.Name })
	found, loudFacets := ask(s, found, facets, facetRules, func(f *model.Facet) string { return f.Name })
	if m := s.options.Memo; m != nil {
		m.loud = loud
		m.loudFacets = loudFacets
	}

	return found
}

// runTasks runs the rules of each task and appends their findings to found. It also returns the types and rules that
// must run again in the next check.
func ask[T any](
	s *subject, found []diag.Problem, tasks []task[T], rules []func(*subject, T) []diag.Problem, name func(T) string,
) ([]diag.Problem, []voice) {
	var loud []voice
	for _, j := range tasks {
		var had ruleSet
		for k, rule := range rules {
			if j.rules&(1<<k) == 0 {
				continue
			}

			s.again = false
			list := rule(s, j.about)
			if len(list) > 0 {
				found = append(found, list...)
			}
			if s.again || len(list) > 0 {
				had |= 1 << k
			}
		}

		if had != 0 {
			loud = append(loud, voice{name(j.about), j.rank, had})
		}
	}

	return found, loud
}

// worklist returns the rules to run for each declaration: all rules for changed declarations, and for others only those
// that had findings last time.
func (s *subject) worklist() (components []task[*model.Component], facets []task[*model.Facet]) {
	m := s.options.Memo
	names := []string(nil)
	known := false
	if s.known {
		names, known = s.changedRecipes(m)
	}

	if !known {
		return everything(s.graph.Components()), everything(s.graph.Facets())
	}

	components = everything(s.since.Components)
	facets = everything(s.since.Facets)
	for _, name := range names {
		for _, c := range s.readersOf(name) {
			components = append(components, task[*model.Component]{c, -1, everyRule})
			facets = append(facets, everything(s.graph.FacetsOf(c))...)
		}
	}

	changed := len(components)
	changedFacets := len(facets)

	for _, v := range m.loud {
		if s.since.Shape || v.rank < 0 {
			v.rank = s.graph.Rank(v.name)
		}
		if v.rank >= 0 {
			components = append(components, task[*model.Component]{s.graph.At(v.rank), v.rank, v.rules})
		}
	}

	for _, v := range m.loudFacets {
		if f := s.graph.Facet(v.name); f != nil {
			facets = append(facets, task[*model.Facet]{f, -1, v.rules})
		}
	}

	return once(components, changed), once(facets, changedFacets)
}

// tasksWithAllRules returns a task that runs all rules for each type in the list.
func everything[T any](list []T) []task[T] {
	tasks := make([]task[T], len(list))
	for k, about := range list {
		tasks[k] = task[T]{about, -1, everyRule}
	}
	return tasks
}

// dedupeTasks removes the later tasks for the types of the first n tasks, because those n tasks already run all rules.
func once[T comparable](tasks []task[T], n int) []task[T] {
	if n == 0 {
		return tasks
	}

	seen := make(map[T]bool, n)
	kept := tasks[:0]
	for k, j := range tasks {
		if seen[j.about] {
			continue
		}

		if k < n {
			seen[j.about] = true
		}

		kept = append(kept, j)
	}

	return kept
}

// changedRecipes returns the recipe files that changed since the last check; false if this is not known, or if files
// were added or removed.
func (s *subject) changedRecipes(m *Memo) ([]string, bool) {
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
func (s *subject) readersOf(file string) []*model.Component {
	if s.result.PackageOf(file) != nil || len(s.result.Installers) > 0 {
		return s.graph.Components()
	}

	inside, ok := strings.CutPrefix(file, openRecipes(s).root+"/")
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
