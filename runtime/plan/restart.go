package plan

import (
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
)

// The details of a Restart.
const (
	withValues  = "with new values"
	withRecipes = "with new recipes"
	withImports = "with its present imports"
)

// restart is an instance that is stopped and started in place, with the software on it.
type restart struct {
	path, detail, reason string
	old                  *model.Instance
	changed              []Variable // see Step
}

// restartFinder finds the instances that stay, but run with other values or recipes than the files have.
type restartFinder struct {
	*maker
	leaving  map[string]bool
	decls    map[string]*model.Instance // where overrides change
	outdated map[string]string          // see manager.Status
	behind   map[string]bool            // instances whose last update failed
	working  map[string]bool            // machines whose agent runs a recipe
}

// findRestarts fills m.restarts. It needs the complete list of the instances that leave.
func (m *maker) findRestarts() {
	f := restartFinder{
		maker: m, leaving: map[string]bool{}, decls: map[string]*model.Instance{}, outdated: map[string]string{},
		behind: map[string]bool{}, working: map[string]bool{},
	}
	for _, g := range m.gone {
		f.leaving[g.path] = true
	}
	for _, r := range m.revalued {
		f.decls[r.path] = r.decl
	}
	for _, s := range m.have.Statuses {
		if s.Outdated != "" {
			f.outdated[s.Path] = s.Outdated
		}
		if m.want.Resume && s.UpdateFailed() {
			f.behind[s.Path] = true
		}
		if !s.Machine && s.State.Transitive() {
			f.working[m.machineOf(s.Path)] = true
		}
	}
	if m.graphChanges != "" || m.want.Restart || len(f.decls)+len(f.outdated)+len(f.behind) > 0 {
		f.visit("", "", nil, m.have.Instances, false)
	}
}

// visit searches the children of an instance. covered is true if the instance or a parent on its machine is restarted.
func (f restartFinder) visit(above, machine string, parent *model.Instance, children []*model.Instance, covered bool) {
	for _, i := range children {
		path := above + "/" + i.Name
		switch {
		case f.leaving[path]:
		case f.isMachine(i):
			f.visit(path, path, i, i.Children, false)
		default:
			r, needed := f.check(path, machine, parent, i)
			if needed && covered {
				top := &f.restarts[slices.IndexFunc(f.restarts, func(r restart) bool { return f.covers(r.path, path) })]
				top.changed = append(top.changed, r.changed...)
			} else if needed {
				f.restarts, f.restartAt[path] = append(f.restarts, r), true
			}
			f.visit(path, machine, i, i.Children, covered || needed)
		}
	}
}

// check reports whether an instance needs a restart. One that is not started gets the new values when it starts,
// unless its agent is busy: then its start may come before the new model.
func (f restartFinder) check(path, machine string, parent, i *model.Instance) (r restart, needed bool) {
	r = restart{path: path, old: i, detail: withValues}
	started := f.state[path] == lifecycle.DeployedStarted
	if started || f.working[machine] || f.state[path].Waits() && len(f.working) > 0 {
		r.reason, r.changed = f.otherValues(path, parent, i)
	}
	if files := f.changedFiles[i.Component]; r.reason == "" && f.want.Restart && started && !onlyProbes(files) {
		r.detail, r.reason = withRecipes, list(files)+" changed"
	}
	if r.reason == "" && f.behind[path] {
		r.detail, r.reason = withImports, "its update failed"
	}
	return r, r.reason != ""
}

// otherValues describes how the values of an instance differ from those that it was started with; "" if they do not.
func (f restartFinder) otherValues(path string, parent, i *model.Instance) (reason string, changed []Variable) {
	g := f.want.App.Graph
	decl := f.declOf(path, i)
	was := message.ValuesOf(f.have.Graph, path, i, parent)
	is := message.ValuesOf(g, path, decl, f.declOf(model.Parent(path), parent))
	started := f.outdated[path]
	if started == "" {
		started = was.Digest()
	}
	drawn := model.Unset(g, decl) // the manager draws them with the change of the graph
	if f.graphChanges == "" {
		drawn = nil
	}
	if started == is.Digest() && len(drawn) == 0 {
		return "", nil
	}
	own := differing(was.Own, is.Own)
	for _, name := range own {
		changed = append(changed, Variable{i.Component, name})
	}
	switch ofMachine := differing(was.Machine, is.Machine); {
	case len(own) > 0:
		return "the value of " + own[0] + " changed", changed
	case len(ofMachine) > 0:
		return "the value of " + ofMachine[0] + " changed", nil
	case len(drawn) > 0:
		return "the value of " + drawn[0] + " changed", nil
	}
	return "it still runs with former values", nil
}

func (f restartFinder) declOf(path string, old *model.Instance) *model.Instance {
	if decl := f.decls[path]; decl != nil {
		return decl
	}
	return old
}

// differing returns the names of the variables that were changed, added or removed, sorted.
func differing(before, after []model.Variable) []string {
	was, is := byVariable(before), byVariable(after)
	both := maps.Clone(was)
	maps.Copy(both, is)
	return slices.DeleteFunc(slices.Sorted(maps.Keys(both)), func(name string) bool { return was[name] == is[name] })
}

// covers reports whether the restart of the instance at top stops the one at path.
func (m *maker) covers(top, path string) bool {
	return within(path, top) && m.machineOf(path) == m.machineOf(top)
}

// restarted reports whether a restart stops the instance at a path.
func (m *maker) restarted(path string) bool {
	for at := path; at != "" && len(m.restarts) > 0; at = model.Parent(at) {
		if m.restartAt[at] {
			return m.covers(at, path)
		}
	}
	return false
}

// prefixes returns what some instances and those below them export and import in the new graph.
func (m *maker) prefixes(list ...*model.Instance) (exported, imported map[string]bool) {
	exported, imported = map[string]bool{}, map[string]bool{}
	g, seen := m.want.App.Graph, map[string]bool{}
	for _, i := range model.Walk(list) {
		c := g.Component(i.Component)
		if c == nil || seen[c.Name] {
			continue
		}
		seen[c.Name] = true
		for _, v := range g.Exports(c) {
			prefix, _ := model.SplitName(v.Name)
			exported[prefix] = true
		}
		for _, imp := range g.Imports(c) {
			imported[imp.Prefix] = imported[imp.Prefix] || !imp.External
		}
	}
	return exported, imported
}

// uses reports whether one of the imported prefixes is exported.
func uses(imported, exported map[string]bool) bool {
	both := func(prefix string) bool { return imported[prefix] && exported[prefix] }
	return slices.ContainsFunc(slices.Sorted(maps.Keys(imported)), both)
}

func instancesOf(list []restart) []*model.Instance {
	all := make([]*model.Instance, len(list))
	for k, r := range list {
		all[k] = r.old
	}
	return all
}

// lateAdditions takes those new instances out of the list that stand on a restarted one or import from it. They are
// added after the restarts, because they may need a variable that only the new graph has.
func (m *maker) lateAdditions() (late []added) {
	if len(m.restarts) == 0 {
		return nil
	}
	exported, _ := m.prefixes(instancesOf(m.restarts)...)
	m.new = slices.DeleteFunc(m.new, func(n added) bool {
		_, imported := m.prefixes(n.decl)
		waits := !n.takes && (uses(imported, exported) || m.restarted(n.parent))
		if waits {
			late = append(late, n)
		}
		return waits
	})
	return late
}

// restartGroups returns the restarts by component, exporters before their importers.
func (m *maker) restartGroups(list []restart) (groups [][]restart) {
	var components []string
	all := map[string][]restart{}
	for _, r := range list {
		if all[r.old.Component] == nil {
			components = append(components, r.old.Component)
		}
		all[r.old.Component] = append(all[r.old.Component], r)
	}
	exported, imported := map[string]map[string]bool{}, map[string]map[string]bool{}
	for _, c := range components {
		exported[c], imported[c] = m.prefixes(instancesOf(all[c])...)
	}
	seen := map[string]bool{}
	var visit func(c string)
	visit = func(c string) {
		if seen[c] {
			return
		}
		seen[c] = true
		for _, other := range components {
			if uses(imported[c], exported[other]) {
				visit(other)
			}
		}
		groups = append(groups, all[c])
	}
	for _, c := range components {
		visit(c)
	}
	return groups
}

// restartInTurn adds the restarts wave by wave, and returns the steps of the last wave. Instances on unreachable
// machines come last, so that they do not hold up the others.
func (m *maker) restartInTurn() (gates []int) {
	if len(m.restarts) == 0 {
		return nil
	}
	var reachable, unreachable []restart
	for _, r := range m.restarts {
		if m.state[m.machineOf(r.path)] == lifecycle.Problem {
			unreachable = append(unreachable, r)
		} else {
			reachable = append(reachable, r)
		}
	}
	gates = slices.Concat(m.before, m.repairs())
	for _, group := range slices.Concat(m.restartGroups(reachable), m.restartGroups(unreachable)) {
		size := max(1, len(group)/share)
		if slices.ContainsFunc(group, func(r restart) bool { return r.detail == withRecipes }) {
			size = 1
		}
		for wave := range slices.Chunk(group, size) {
			var next []int
			for _, r := range wave {
				next = append(next, m.step(Step{
					Kind: Restart, Path: r.path, Detail: r.detail, Reason: r.reason, Destroy: true, Gate: true,
					Op: manager.Restart{Path: r.path}, Changed: r.changed, running: m.runningOn(r),
				}, gates...))
			}
			gates = next
		}
	}
	return gates
}

// repairs makes gates of the steps that repeat a failed start of a restarted component, and returns them. Values that
// broke one instance then do not reach the next one before that one runs again.
func (m *maker) repairs() (gates []int) {
	components := map[string]bool{}
	for _, i := range model.Walk(instancesOf(m.restarts)) {
		components[i.Component] = true
	}
	for k := range m.steps {
		s := &m.steps[k]
		if s.Kind != Start || !m.failed[s.Path] {
			continue
		}
		if i := model.Find(m.have.Instances, s.Path); i != nil && components[i.Component] {
			s.Gate, gates = true, append(gates, s.Number)
		}
	}
	return gates
}

// runningOn returns the paths that a restart stops and that have to run afterwards.
func (m *maker) runningOn(r restart) (paths []string) {
	for below := range model.Walk([]*model.Instance{r.old}) {
		path := model.Parent(r.path) + below
		if m.state[path] == lifecycle.DeployedStarted && !m.goes(path) && m.covers(r.path, path) {
			paths = append(paths, path)
		}
	}
	return paths
}

// restarted reports whether an instance has come through a Restart: it runs again, or only waits for others.
func (s Step) restarted(i manager.Status) bool {
	failed := i.Failure != nil && i.Failure.Operation == lifecycle.Start.String()
	runs := i.State == lifecycle.DeployedStarted || i.State.Waits() && !failed
	return !i.Restarting && (runs || !slices.Contains(s.running, i.Path))
}

// within reports whether a path is another one, or below it.
func within(path, above string) bool { return path == above || strings.HasPrefix(path, above+"/") }
