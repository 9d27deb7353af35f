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
func (o *orderer) stopBeforeMoves(moved []part) {
	moves := func(p part) bool {
		return p.old && slices.ContainsFunc(moved, func(b part) bool { return o.consumes(p, b) })
	}

	for _, u := range o.units {
		holdsRerun := u.replaces &&
			slices.ContainsFunc(o.reruns, func(r rerun) bool { return model.Within(r.path, u.top().path) })
		changesDatabase := !u.keeps && slices.ContainsFunc(u.before, moves)
		if holdsRerun || changesDatabase {
			u.first = true
			u.moves = true
			u.restart = nil
		}
	}
}

// movedBindings returns the bindings that refer to other data after the plan, or that another binding replaces.
func (m *planner) movedBindings() (moved []part) {
	before := func(path string) *model.Instance { return model.Find(m.have.Instances, path) }
	after := func(path string) *model.Instance {
		if at := slices.IndexFunc(m.revalued, func(r revalued) bool { return r.path == path }); at >= 0 {
			return m.revalued[at].decl
		}
		return before(path)
	}

	for path, i := range model.Walk(m.have.Instances) {
		if model.Parent(path) == "" || model.ForOverride(m.have.Graph, i) == nil {
			continue
		}

		left := func(r rerun) bool {
			return slices.ContainsFunc(r.from, func(e exporter) bool { return e.path == path })
		}
		replaced := func(g gone) bool { return model.Within(path, g.path) && m.rebound(g) }
		hasOtherData := func() bool {
			return m.upgraded[path] && !m.isRemoved(path) &&
				manager.DataOf(m.have.Graph, path, before) != manager.DataOf(m.want.App.Graph, path, after)
		}

		if slices.ContainsFunc(m.reruns, left) || slices.ContainsFunc(m.gone, replaced) || hasOtherData() {
			moved = append(moved, part{path: path, decl: i})
		}
	}

	return moved
}

// importsFrom reports whether an instance imports from a binding before the plan.
func (m *planner) consumes(p, binding part) bool {
	g := m.have.Graph
	consumers := model.Consumers(g, binding.decl)
	given := func(n bind.Need) bool { return bind.Publishes(g, g.Component(binding.decl.Component), n.Prefix) }
	return g.Admits(consumers, p.decl.Component) && model.Reaches(consumers, binding.path, p.path) &&
		slices.ContainsFunc(bind.Needs(g, g.Component(p.decl.Component)), given)
}
