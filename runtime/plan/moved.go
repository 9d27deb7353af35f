package plan

import (
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/bind"
	"github.com/roboconf/workbench/runtime/manager"
)

// A release pairs programs with databases. If a plan changes both, the previous program stops before its binding
// changes, and the new program starts afterwards. Otherwise a migration would run on a database that it was not meant
// for (LC-175).

// stopBeforeMoves marks the units whose programs change together with their database, so that they stop first. moved
// lists the bindings that change.
func (o *orderer) stopBeforeMoves(moved []unitInstance) {
	usesMovedBinding := func(p unitInstance) bool {
		return p.old && slices.ContainsFunc(moved, func(b unitInstance) bool { return o.importsFrom(p, b) })
	}

	for _, u := range o.units {
		holdsRerun := u.replacesMachine &&
			slices.ContainsFunc(o.reruns, func(r rerun) bool { return model.Within(r.path, u.topInstance().path) })
		changesDatabase := !u.isKept && slices.ContainsFunc(u.before, usesMovedBinding)
		if holdsRerun || changesDatabase {
			u.stopsFirst = true
			u.changesDatabase = true
			u.restart = nil
		}
	}
}

// movedBindings returns the bindings that refer to other data after the plan, or that another binding replaces.
func (p *planner) movedBindings() (moved []unitInstance) {
	before := func(path string) *model.Instance { return model.Find(p.have.Instances, path) }
	after := func(path string) *model.Instance {
		if at := slices.IndexFunc(p.valueChanges, func(r valueChange) bool { return r.path == path }); at >= 0 {
			return p.valueChanges[at].decl
		}
		return before(path)
	}

	for path, i := range model.Walk(p.have.Instances) {
		if model.Parent(path) == "" || model.ForOverride(p.have.Graph, i) == nil {
			continue
		}

		isLeftByJob := func(r rerun) bool {
			return slices.ContainsFunc(r.from, func(e exporter) bool { return e.path == path })
		}
		replaced := func(rem removal) bool { return model.Within(path, rem.path) && p.isBindingReplaced(rem) }
		hasOtherData := func() bool {
			return p.upgraded[path] && !p.isRemoved(path) &&
				manager.DataOf(p.have.Graph, path, before) != manager.DataOf(p.want.App.Graph, path, after)
		}

		if slices.ContainsFunc(p.reruns, isLeftByJob) || slices.ContainsFunc(p.removals, replaced) || hasOtherData() {
			moved = append(moved, unitInstance{path: path, decl: i})
		}
	}

	return moved
}

// importsFrom reports whether an instance imports from a binding before the plan.
func (p *planner) importsFrom(importer, binding unitInstance) bool {
	g := p.have.Graph
	consumers := model.Consumers(g, binding.decl)
	given := func(n bind.Need) bool { return bind.Publishes(g, g.Component(binding.decl.Component), n.Prefix) }
	return g.Admits(consumers, importer.decl.Component) && model.Reaches(consumers, binding.path, importer.path) &&
		slices.ContainsFunc(bind.Needs(g, g.Component(importer.decl.Component)), given)
}
