package history

import (
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator/trace"
	"github.com/roboconf/workbench/tui/live"
)

// Len returns the number of entries.
func (r *Recording) Len() int { return r.processed }

// At returns the view of the run after an entry, as the panes would have shown it. Imports are derived from the exports
// of started instances, because the trace does not contain messages. An entry outside of the recording is replaced by
// the nearest entry. At returns nil if the recording is empty.
func (r *Recording) At(entry int) *live.View {
	if r.processed == 0 {
		return nil
	}

	entry = max(0, min(entry, r.processed-1))
	a := r.appVersionAt(entry)
	v := *r.latestView
	v.Now = r.trace.At(entry).At
	v.Pace = ""
	v.Behind = false
	v.Faults = nil
	v.App = a.app
	v.Time = time.Time{}
	v.Rollout = manager.RolloutStatus{}
	v.Past = &live.Past{Entry: entry, Of: r.latestView.Now}
	v.Statuses, v.Reasons = r.statusesAt(entry)
	fillImports(a, v.Statuses)

	return &v
}

// appVersionAt returns the application that was current at an entry.
func (r *Recording) appVersionAt(entry int) *appVersion {
	for i := len(r.appVersions) - 1; i > 0; i-- {
		if r.appVersions[i].from <= entry {
			return &r.appVersions[i]
		}
	}

	if len(r.appVersions) == 0 { // a trace without a model
		return &appVersion{app: &model.Application{Graph: model.NewGraph(nil, nil)}}
	}

	return &r.appVersions[0]
}

// statusesAt returns the instances that existed after an entry, and the reason for each state by path. Parents come
// first, and siblings are in the order of their creation.
func (r *Recording) statusesAt(entry int) ([]manager.Status, map[string]i18n.Text) {
	marks := r.marksAt(entry)
	below := make([][]int32, len(r.lifetimes)+1) // the children of each lifetime; the last element holds the roots
	for l := range r.lifetimes {
		if r.lifetimes[l].createdAt <= int32(entry) && !r.isRemoved(marks[l]) {
			parent := r.lifetimes[l].parent
			if parent < 0 {
				parent = int32(len(r.lifetimes))
			}
			below[parent] = append(below[parent], int32(l))
		}
	}

	list := make([]manager.Status, 0, len(r.byPath))
	reasons := make(map[string]i18n.Text, len(r.byPath))
	addresses := r.currentAddresses()
	var add func(l int32)
	add = func(l int32) {
		s := r.statusOf(&r.lifetimes[l], marks[l], addresses)
		if m := marks[l].stateEntry; m >= 0 {
			reasons[s.Path] = r.trace.At(int(m)).Words
		}

		list = append(list, s)

		for _, child := range below[l] {
			add(child)
		}
	}

	for _, root := range below[len(r.lifetimes)] {
		add(root)
	}

	return list, reasons
}

func (r *Recording) isRemoved(m mark) bool {
	return m.stateEntry >= 0 && r.trace.At(int(m.stateEntry)).To == ""
}

// currentAddresses returns the current address of each machine. It serves for machines whose address is not in the
// trace.
func (r *Recording) currentAddresses() map[string]string {
	now := map[string]string{}
	for _, s := range r.latestView.Statuses {
		if s.Address != "" {
			now[s.Path] = s.Address
		}
	}
	return now
}

// statusOf reconstructs the past status of an instance from the trace entries that m points to. A deployed machine
// without an entry of its own gets its address from addresses.
func (r *Recording) statusOf(l *lifetime, m mark, addresses map[string]string) manager.Status {
	s := manager.Status{Path: l.path, Component: l.component, Machine: l.isMachine, State: l.initialState}
	if m.stateEntry >= 0 {
		s.State, _ = lifecycle.ParseState(r.trace.At(int(m.stateEntry)).To)
	}

	if m.failureEntry >= 0 {
		s.Failure = failureOf(r.trace.At(int(m.failureEntry)))
	}

	if l.isMachine && s.State != lifecycle.NotDeployed {
		s.Address = addresses[l.path]
		if m.machineEntry >= 0 {
			s.Address = machineAddress(r.trace.At(int(m.machineEntry)))
		}
	}

	return s
}

// failureOf returns the failure that an entry describes.
func failureOf(e trace.Entry) *lifecycle.Failure {
	if e.Failed == "" {
		return olderFailure(e)
	}
	return lifecycle.Failure{Operation: e.Failed}.Because(e.Detail)
}

// exportsByPrefix holds the exports of started instances by prefix, in the order of the instances' paths.
type exportsByPrefix map[string][]manager.Import

// fillImports sets the imports and the consumers of the statuses in place. The imports of each deployed instance are
// derived from the exports of started instances.
func fillImports(a *appVersion, statuses []manager.Status) {
	all := collectExports(a, statuses)
	consumers := map[string][]string{}
	for i := range statuses {
		if declared := a.instance(statuses[i].Path); declared != nil {
			statuses[i].For = model.Consumers(a.app.Graph, declared)
			if statuses[i].For != nil {
				consumers[statuses[i].Path] = statuses[i].For
			}
		}
	}

	for prefix := range all { // each list is sorted alone, so the order of the map does not matter
		slices.SortFunc(all[prefix], func(a, b manager.Import) int { return strings.Compare(a.Path, b.Path) })
	}

	needs := map[string][]manager.Import{} // by component; shared by its instances
	for i := range statuses {
		s := &statuses[i]
		if s.Machine || s.State == lifecycle.NotDeployed {
			continue
		}

		held, known := needs[s.Component]
		if !known {
			forOthers := func(i manager.Import) bool { return !a.app.Graph.Admits(consumers[i.Path], s.Component) }
			held = slices.DeleteFunc(importsOf(a.app.Graph, s.Component, all), forOthers)
			needs[s.Component] = held
		}

		// an instance does not import from itself, nor from the stand-ins of other machines
		excluded := func(i manager.Import) bool {
			return i.Path == s.Path || !model.Reaches(consumers[i.Path], i.Path, s.Path)
		}
		if slices.ContainsFunc(held, excluded) {
			held = slices.DeleteFunc(slices.Clone(held), excluded)
		}

		s.Imports = held
	}
}

// collectExports returns the exports of started instances on started machines.
func collectExports(a *appVersion, statuses []manager.Status) exportsByPrefix {
	all := exportsByPrefix{}
	var machines []*manager.Status // the machines around the current instance, the outermost first
	for i := range statuses {
		s := &statuses[i]
		for len(machines) > 0 && !strings.HasPrefix(s.Path, machines[len(machines)-1].Path+"/") {
			machines = machines[:len(machines)-1]
		}

		if s.Machine {
			machines = append(machines, s)
		}

		declared := a.declared(s)
		if s.State != lifecycle.DeployedStarted || declared == nil || len(machines) == 0 {
			continue
		}

		on := machines[len(machines)-1]
		if on.State != lifecycle.DeployedStarted {
			continue
		}

		for _, v := range model.ResolvedExports(a.app.Graph, s.Path, declared, on.Address, a.instance) {
			prefix, _ := model.SplitName(v.Name)
			if prefix == "" {
				continue
			}

			list := all[prefix]
			if n := len(list); n == 0 || list[n-1].Path != s.Path {
				list = append(list, manager.Import{Prefix: prefix, App: a.app.Descriptor.Name, Path: s.Path})
			}

			last := &list[len(list)-1]
			last.Vars = append(last.Vars, model.Variable{Name: v.Name, Value: v.Value})
			all[prefix] = list
		}
	}

	return all
}

// declared returns the instance as the application declares it. For an undeclared instance, it returns an instance that
// has only a component. It returns nil if the component is unknown.
func (a *appVersion) declared(s *manager.Status) *model.Instance {
	i := a.instance(s.Path)
	if i == nil {
		i = &model.Instance{Component: s.Component}
	}

	if a.app.Graph.Component(i.Component) == nil {
		return nil
	}

	return i
}

// importsOf returns the published variables that a component imports, sorted by prefix.
func importsOf(graph *model.Graph, component string, all exportsByPrefix) []manager.Import {
	c := graph.Component(component)
	if c == nil {
		return nil
	}

	names := map[string][]string{}
	var prefixes []string
	for _, i := range graph.Imports(c) {
		if i.External {
			continue
		}

		if names[i.Prefix] == nil {
			prefixes = append(prefixes, i.Prefix)
		}

		names[i.Prefix] = append(names[i.Prefix], i.Full())
	}

	slices.Sort(prefixes)
	var held []manager.Import
	for _, prefix := range prefixes {
		for _, from := range all[prefix] {
			var vars []model.Variable
			for _, v := range from.Vars {
				if slices.Contains(names[prefix], v.Name) || slices.Contains(names[prefix], prefix+".*") {
					vars = append(vars, v)
				}
			}

			from.Vars = vars
			held = append(held, from)
		}
	}

	return held
}

// ExtendPastView extends a view of the past to the current length of the trace and the log, which keep growing while
// the user looks at the past. It does not modify v.
func (r *Recording) ExtendPastView(v *live.View) *live.View {
	if v.Len == r.latestView.Len && v.Printed == r.latestView.Printed {
		return v
	}

	longer := *v
	longer.Len = r.latestView.Len
	longer.Printed = r.latestView.Printed
	longer.Past = &live.Past{Entry: v.Past.Entry, Of: r.latestView.Now}

	return &longer
}
