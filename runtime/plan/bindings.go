package plan

import (
	"cmp"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/bind"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

// When a consumer gets another binding, the previous binding is removed first, because the consumer could not choose
// between two. The jobs of the consumer are stopped before the removal and started after it. They therefore run with
// the new binding, and their importers wait for them (LC-175).

// rerun is a job that runs again, because the exporter that it has used is replaced.
type rerun struct {
	path   string
	reason i18n.Text
	// the exporters before and after the plan
	from, to []exporter
}

// exporter is an instance from which an importer gets the variables of a prefix.
type exporter struct {
	path, component string
	// isBinding is true if the instance has the property "for".
	binding bool
}

// isBindingReplaced reports whether a binding in a new instance replaces a binding in the removed instance.
func (m *planner) rebound(g gone) bool {
	return slices.ContainsFunc(m.new, func(n added) bool { return m.succeeds(n, g) })
}

// predecessorSteps returns the numbers of the steps that remove the instances whose bindings or ports a new instance
// takes over.
func (m *planner) predecessors(n added) (numbers []int) {
	if len(m.gone) == 0 {
		return nil
	}
	if bindings(m.want.App.Graph, n.decl) == nil && m.chosenPorts(n.decl) == nil {
		return nil
	}

	for _, g := range m.gone {
		if m.succeeds(n, g) || m.takesPort(n, g) {
			numbers = append(numbers, m.removed[g.path])
		}
	}

	return numbers
}

// takesOverBinding reports whether an added and a removed tree of instances have bindings that offer the same prefix to
// the same component.
func (m *planner) succeeds(n added, g gone) bool {
	was := m.have.Graph
	is := m.want.App.Graph
	for _, old := range bindings(was, g.old) {
		for _, now := range bindings(is, n.decl) {
			exported := func(prefix string) bool { return bind.Publishes(is, is.Component(now.Component), prefix) }
			consumes := func(c *model.Component) bool {
				return model.MayImport(was, c.Name, old) && model.MayImport(is, c.Name, now)
			}
			if slices.ContainsFunc(bind.Prefixes(was, was.Component(old.Component)), exported) &&
				slices.ContainsFunc(is.Components(), consumes) {
				return true
			}
		}
	}

	return false
}

// bindingsIn returns the instances of a tree that have the property "for".
func bindings(g *model.Graph, top *model.Instance) (list []*model.Instance) {
	for _, i := range model.Walk([]*model.Instance{top}) {
		if model.ForOverride(g, i) != nil {
			list = append(list, i)
		}
	}
	return list
}

// findReruns fills p.reruns. It takes these jobs off the lists of restarts and reloads, because starting a job again
// upgrades it.
func (m *planner) findReruns() {
	if len(m.new)+len(m.revalued) == 0 {
		return
	}

	g := m.want.App.Graph
	for path, i := range model.Walk(m.have.Instances) {
		if !g.Policy(i.Component).Job || m.isRemoved(path) {
			continue
		}

		// An interrupted plan may have left the job stopped.
		state := m.state[path]
		isResumed := state == lifecycle.DeployedStopped && m.want.Resume
		if state != lifecycle.DeployedStarted && !isResumed {
			continue
		}

		if r, found := m.rerunOf(path, i.Component); found {
			m.reruns = append(m.reruns, r)
			m.upgraded[path] = true

			same := func(other restart) bool { return other.path == path }
			m.restarts = slices.DeleteFunc(m.restarts, same)
			m.reloads = slices.DeleteFunc(m.reloads, same)
			m.outdated = slices.DeleteFunc(m.outdated, func(other string) bool { return other == path })
			delete(m.restartAt, path)
		}
	}
}

// runsAgain reports whether the instance at path is a job that the plan runs again.
func (m *planner) runsAgain(path string) bool {
	return slices.ContainsFunc(m.reruns, func(r rerun) bool { return r.path == path })
}

// rerunOf returns the rerun of the job at path, if the job needs one. It does if it loses all exporters of a prefix and
// gets others, and one of the previous or new exporters is a binding.
func (m *planner) rerunOf(path, component string) (r rerun, found bool) {
	g := m.want.App.Graph
	for _, need := range bind.Needs(g, g.Component(component)) {
		from, to := m.exporters(path, component, need.Prefix)
		stays := func(e exporter) bool {
			return slices.ContainsFunc(to, func(o exporter) bool {
				return o.path == e.path && o.component == e.component
			})
		}
		allReplaced := len(from) > 0 && len(to) > 0 && !slices.ContainsFunc(from, stays)
		hasBinding := slices.ContainsFunc(slices.Concat(from, to), func(e exporter) bool { return e.binding })
		if !allReplaced || !hasBinding {
			continue
		}

		r.reason = cmp.Or(r.reason, i18n.Textf("it gets %s from %s instead of %s",
			need.Prefix, to[0].path, from[0].path))
		r.path = path
		r.from = append(r.from, from...)
		r.to = append(r.to, to...)
	}

	return r, r.path != ""
}

// findExporters returns the instances that export a prefix to an importer, before and after the plan.
func (m *planner) exporters(importer, component, prefix string) (before, after []exporter) {
	add := func(list []exporter, g *model.Graph, path string, i *model.Instance) []exporter {
		consumers := model.Consumers(g, i)
		if path == importer || !bind.Publishes(g, g.Component(i.Component), prefix) {
			return list
		}
		if !g.Admits(consumers, component) || !model.Reaches(consumers, path, importer) {
			return list
		}

		return append(list, exporter{path, i.Component, consumers != nil})
	}

	for path, i := range model.Walk(m.have.Instances) {
		before = add(before, m.have.Graph, path, i)

		if m.isRemoved(path) {
			continue
		}

		if at := slices.IndexFunc(m.revalued, func(r revalued) bool { return r.path == path }); at >= 0 {
			i = m.revalued[at].decl
		}

		after = add(after, m.want.App.Graph, path, i)
	}

	for _, n := range m.new {
		for path, i := range model.Walk([]*model.Instance{n.decl}) {
			after = add(after, m.want.App.Graph, n.parent+path, i)
		}
	}

	return before, after
}

// stopJobs adds the steps that stop the jobs that run again, and returns the numbers of these steps.
func (m *planner) stopJobs() (numbers []int) {
	for _, r := range m.reruns {
		op := manager.Request{Path: r.path, State: lifecycle.DeployedStopped}
		numbers = append(numbers, m.step(Step{Kind: Stop, Path: r.path, Reason: r.reason, Gate: true, Op: op}))
	}
	return numbers
}

// startJobs adds the steps that start the jobs that run again. Each job starts when its previous exporters are removed
// and its new exporters are started. If an exporter is added later, the job waits for it automatically.
func (m *planner) startJobs() {
	for _, r := range m.reruns {
		m.confirmConsumers(slices.Concat(r.from, r.to))
		after := slices.Clone(m.before)
		for k := range m.steps {
			s := &m.steps[k]
			concerns := func(e exporter) bool { return s.Path != "" && model.Within(e.path, s.Path) }
			switch {
			case s.Kind == Remove && slices.ContainsFunc(r.from, concerns):
				after = append(after, s.Number)
			case s.Kind == Start && slices.ContainsFunc(slices.Concat(r.from, r.to), concerns):
				after = append(after, s.Number)
				s.Gate = true
			}
		}

		m.start(r.path, i18n.Textf("%s, so it runs again", r.reason), after...)
	}
}

// confirmConsumers requests the start of the exporters that already run and get other consumers. The request changes
// nothing, but its answer proves that the exporter has published for the new consumers.
func (m *planner) confirmConsumers(list []exporter) {
	for _, e := range list {
		isRunning := m.state[e.path] == lifecycle.DeployedStarted &&
			m.state[m.machineOf(e.path)] == lifecycle.DeployedStarted
		changesValues := func(r revalued) bool { return r.path == e.path }
		startsExporter := func(s Step) bool { return s.Kind == Start && s.Path == e.path }
		if isRunning && slices.ContainsFunc(m.revalued, changesValues) &&
			!slices.ContainsFunc(m.steps, startsExporter) {
			m.start(e.path, "it keeps running, and confirms its consumers", m.before...)
		}
	}
}
