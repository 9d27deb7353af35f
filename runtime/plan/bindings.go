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
	isBinding bool
}

// isBindingReplaced reports whether a binding in a new instance replaces a binding in the removed instance.
func (p *planner) isBindingReplaced(rem removal) bool {
	return !p.isJoining(rem.path) &&
		slices.ContainsFunc(p.additions, func(add addition) bool { return p.takesOverBinding(add, rem) })
}

// predecessorSteps returns the numbers of the steps that remove the instances whose bindings or ports a new instance
// takes over.
func (p *planner) predecessorSteps(add addition) (numbers []int) {
	if len(p.removals) == 0 {
		return nil
	}
	if bindingsIn(p.want.App.Graph, add.decl) == nil && p.chosenPorts(add.decl) == nil {
		return nil
	}

	for _, rem := range p.removals {
		if p.takesOverBinding(add, rem) || p.takesPort(add, rem) {
			numbers = append(numbers, p.removeStepAt[rem.path])
		}
	}

	return numbers
}

// takesOverBinding reports whether an added and a removed tree of instances have bindings that offer the same prefix to
// the same component.
func (p *planner) takesOverBinding(add addition, rem removal) bool {
	oldGraph := p.have.Graph
	newGraph := p.want.App.Graph
	for _, oldBinding := range bindingsIn(oldGraph, rem.old) {
		for _, newBinding := range bindingsIn(newGraph, add.decl) {
			exported := func(prefix string) bool {
				return bind.Publishes(newGraph, newGraph.Component(newBinding.Component), prefix)
			}
			consumes := func(c *model.Component) bool {
				return model.MayImport(oldGraph, c.Name, oldBinding) && model.MayImport(newGraph, c.Name, newBinding)
			}
			if slices.ContainsFunc(bind.Prefixes(oldGraph, oldGraph.Component(oldBinding.Component)), exported) &&
				slices.ContainsFunc(newGraph.Components(), consumes) {
				return true
			}
		}
	}

	return false
}

// bindingsIn returns the instances of a tree that have the property "for".
func bindingsIn(g *model.Graph, top *model.Instance) (list []*model.Instance) {
	for _, i := range model.Walk([]*model.Instance{top}) {
		if model.ForOverride(g, i) != nil {
			list = append(list, i)
		}
	}
	return list
}

// findReruns fills p.reruns. It takes these jobs off the lists of restarts and reloads, because starting a job again
// upgrades it.
func (p *planner) findReruns() {
	if len(p.additions)+len(p.valueChanges) == 0 {
		return
	}

	g := p.want.App.Graph
	for path, i := range model.Walk(p.have.Instances) {
		if !g.Policy(i.Component).Job || p.isRemoved(path) || p.isUntouched(path) {
			continue
		}

		// An interrupted plan may have left the job stopped.
		state := p.state[path]
		isResumed := state == lifecycle.DeployedStopped && p.want.Resume
		if state != lifecycle.DeployedStarted && !isResumed {
			continue
		}

		if r, found := p.rerunOf(path, i.Component); found {
			p.reruns = append(p.reruns, r)
			p.upgraded[path] = true

			isThisJob := func(other restart) bool { return other.path == path }
			p.restarts = slices.DeleteFunc(p.restarts, isThisJob)
			p.reloads = slices.DeleteFunc(p.reloads, isThisJob)
			p.outdated = slices.DeleteFunc(p.outdated, func(other string) bool { return other == path })
			delete(p.restartAt, path)
		}
	}
}

// runsAgain reports whether the instance at path is a job that the plan runs again.
func (p *planner) runsAgain(path string) bool {
	return slices.ContainsFunc(p.reruns, func(r rerun) bool { return r.path == path })
}

// rerunOf returns the rerun of the job at path, if the job needs one. It does if it loses all exporters of a prefix and
// gets others, and one of the previous or new exporters is a binding.
func (p *planner) rerunOf(path, component string) (r rerun, found bool) {
	g := p.want.App.Graph
	for _, need := range bind.Needs(g, g.Component(component)) {
		from, to := p.findExporters(path, component, need.Prefix)
		stays := func(e exporter) bool {
			return slices.ContainsFunc(to, func(o exporter) bool {
				return o.path == e.path && (o.component == e.component || p.isJoining(e.path))
			})
		}
		allReplaced := len(from) > 0 && len(to) > 0 && !slices.ContainsFunc(from, stays)
		hasBinding := slices.ContainsFunc(slices.Concat(from, to), func(e exporter) bool { return e.isBinding })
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
func (p *planner) findExporters(importer, component, prefix string) (before, after []exporter) {
	appendIfExporter := func(list []exporter, g *model.Graph, path string, i *model.Instance) []exporter {
		consumers := model.Consumers(g, i)
		if path == importer || !bind.Publishes(g, g.Component(i.Component), prefix) {
			return list
		}
		if !g.Admits(consumers, component) || !model.Reaches(consumers, path, importer) {
			return list
		}

		return append(list, exporter{path, i.Component, consumers != nil})
	}

	for path, i := range model.Walk(p.have.Instances) {
		before = appendIfExporter(before, p.have.Graph, path, i)

		if p.isRemoved(path) {
			continue
		}

		if at := slices.IndexFunc(p.valueChanges, func(r valueChange) bool { return r.path == path }); at >= 0 {
			i = p.valueChanges[at].decl
		}

		after = appendIfExporter(after, p.want.App.Graph, path, i)
	}

	for _, newInstance := range p.additions {
		for path, i := range model.Walk([]*model.Instance{newInstance.decl}) {
			after = appendIfExporter(after, p.want.App.Graph, newInstance.parent+path, i)
		}
	}

	return before, after
}

// stopJobs adds the steps that stop the jobs that run again, and returns the numbers of these steps.
func (p *planner) stopJobs() (numbers []int) {
	for _, r := range p.reruns {
		op := manager.Request{Path: r.path, State: lifecycle.DeployedStopped}
		numbers = append(numbers, p.addStep(Step{Kind: Stop, Path: r.path, Reason: r.reason, Gate: true, Op: op}))
	}
	return numbers
}

// startJobs adds the steps that start the jobs that run again. Each job starts when its previous exporters are removed
// and its new exporters are started. If an exporter is added later, the job waits for it automatically.
func (p *planner) startJobs() {
	for _, r := range p.reruns {
		p.confirmConsumers(slices.Concat(r.from, r.to))
		after := slices.Clone(p.prerequisites)
		for k := range p.steps {
			s := &p.steps[k]
			concerns := func(e exporter) bool { return s.Path != "" && model.Within(e.path, s.Path) }
			switch {
			case s.Kind == Remove && slices.ContainsFunc(r.from, concerns):
				after = append(after, s.Number)
			case s.Kind == Start && slices.ContainsFunc(slices.Concat(r.from, r.to), concerns):
				after = append(after, s.Number)
				s.Gate = true
			}
		}

		p.addStartStep(r.path, i18n.Textf("%s, so it runs again", r.reason), after...)
	}
}

// confirmConsumers requests the start of the exporters that already run and get other consumers. The request changes
// nothing, but its answer proves that the exporter has published for the new consumers.
func (p *planner) confirmConsumers(list []exporter) {
	for _, e := range list {
		isRunning := p.state[e.path] == lifecycle.DeployedStarted &&
			p.state[p.machineOf(e.path)] == lifecycle.DeployedStarted
		changesValues := func(r valueChange) bool { return r.path == e.path }
		startsExporter := func(s Step) bool { return s.Kind == Start && s.Path == e.path }
		if isRunning && slices.ContainsFunc(p.valueChanges, changesValues) &&
			!slices.ContainsFunc(p.steps, startsExporter) {
			p.addStartStep(e.path, "it keeps running, and confirms its consumers", p.prerequisites...)
		}
	}
}
