package plan

import (
	"cmp"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/plan/search"
)

// unit is a set of instances that change together: a restarted instance with the software on it, an addition, a
// removal, or a removal with the addition that takes its place. An instance that does not change is a unit too.
type unit struct {
	// before and after are the instances of the unit before and after the change, parents first.
	before, after []part
	restart       *restart
	gone          []gone
	added         []added
	reason        i18n.Text
	// isKept is true if the unit does not change.
	keeps bool
	// replacesMachine is true if the machine of the unit is undeployed and created again.
	replaces bool
	// stopsFirst is true if the unit stops before the model changes.
	first bool
	// changesDatabase is true if the unit gets another database, so it must not start with a previous exporter.
	moves bool
	// surgeOf is the path of the instance of which the unit is a temporary replica.
	surgeOf string
}

// unitInstance is an instance of a unit, either before or after the change.
type part struct {
	path string
	decl *model.Instance
	// old is true if the instance is going to be upgraded or removed.
	old bool
	// idle and waiting become Idle and Waiting of the search.Member.
	idle    bool
	waiting bool
}

// topInstance returns the first instance of a unit.
func (u *unit) top() part {
	if len(u.before) > 0 {
		return u.before[0]
	}
	return u.after[0]
}

// changeOf returns what happens to a unit.
func (o *orderer) change(u *unit) search.Change {
	switch {
	case u.keeps:
		return search.Keep
	case len(u.before) == 0:
		return search.Add
	case len(u.after) == 0:
		return search.Remove
	case !u.restartable():
		// The unit is stopped and started with separate steps.
	case len(u.before) == 1 && o.want.App.Graph.Policy(u.top().decl.Component).Job:
		return search.Rerun
	case !o.restartAt[u.restart.path]:
		return search.Reload
	}

	return search.Replace
}

// isRestartable reports whether a single Restart or Reload step does everything that a unit needs.
func (u *unit) restartable() bool {
	return u.restart != nil && len(u.gone)+len(u.added) == 0 && len(u.before) == len(u.after)
}

// onlyCopiesFiles reports whether the upgrade of a unit only copies files.
func (u *unit) onlyCopies() bool { return u.restart != nil && u.restart.upgrade == message.Copy }

// getsRecipes reports whether a unit is upgraded for more than its values.
func (u *unit) getsRecipes() bool { return u.restart != nil && u.restart.detail != withValues }

// unitFinder divides the instances into units. The keys of its maps are paths.
type unitFinder struct {
	*orderer
	upgrades map[string]*restart
	removals map[string]gone
	// newDecls has the new declarations of the instances whose overrides change.
	decls map[string]*model.Instance
	// unitAt has the unit whose restart or removal stops an instance.
	unitAt map[string]*unit
}

// findUnits fills o.units. Removals and additions that stop and start nothing stay in the lists of the planner.
func (o *orderer) findUnits() {
	f := unitFinder{
		orderer:  o,
		upgrades: map[string]*restart{},
		removals: map[string]gone{},
		decls:    map[string]*model.Instance{},
		unitAt:   map[string]*unit{},
	}

	for _, r := range slices.Concat(o.restarts, o.reloads) {
		f.upgrades[r.path] = &r
	}

	for _, g := range o.gone {
		f.removals[g.path] = g
	}

	for _, r := range o.revalued {
		f.decls[r.path] = r.decl
	}

	o.gone = nil
	f.visit("", o.have.Instances, nil)
	removals := slices.DeleteFunc(slices.Clone(o.units), func(u *unit) bool { return u.first || len(u.gone) == 0 })
	o.new = slices.DeleteFunc(o.new, func(n added) bool { return f.addition(n, removals) })
}

// addUnit appends a unit to o.units and returns it.
func (o *orderer) newUnit(u unit) *unit {
	o.units = append(o.units, &u)
	return &u
}

// visitChildren assigns the children of an instance, and the instances below them, to units. covering is the unit whose
// restart stops the children, or nil.
func (f unitFinder) visit(above string, children []*model.Instance, covering *unit) {
	for _, i := range children {
		path := above + "/" + i.Name
		u := covering
		if f.isMachine(i) {
			u = nil
		}

		if g, leaves := f.removals[path]; leaves {
			f.removal(g, u)
			continue
		}

		if f.renamed(path, i) {
			continue
		}

		if f.replaces(path) && f.active(path) {
			u = f.newUnit(unit{
				replaces: true,
				first:    slices.Contains(f.want.First, path),
				reason:   f.want.Replace[path].Reason,
			})
		} else if u == nil && f.restartAt[path] && f.active(path) {
			u = f.newUnit(unit{restart: f.upgrades[path], reason: f.upgrades[path].reason})
		}

		f.unitAt[path] = u
		f.existing(path, i, u)
		f.visit(path, i.Children, u)
	}
}

// placeRenamed reports whether a step renames the instance at path. No part of a renamed instance is deployed, so with
// Want.Resume it gets a unit that starts it like a new instance.
func (f unitFinder) renamed(path string, i *model.Instance) bool {
	at := slices.IndexFunc(f.steps, func(s Step) bool { return s.Kind == Rename && s.Path == path })
	if at >= 0 && f.want.Resume {
		decl := *i
		decl.Name = f.steps[at].Op.(manager.Rename).Name
		f.newUnit(unit{after: partsOf(model.Parent(path), &decl), reason: "it is not deployed"})
	}
	return at >= 0
}

// placeExisting adds an instance that stays to u, the unit whose restart stops it. If u is nil, the instance gets a
// unit of its own, unless it is stopped and remains so.
func (f unitFinder) existing(path string, i *model.Instance, u *unit) {
	s := f.status[path]
	if s == nil {
		return
	}

	was := part{path: path, decl: i, old: f.upgraded[path], idle: !f.serves(path)}
	is := part{path: path, decl: cmp.Or(f.decls[path], i)}
	unstarted := Unstarted(*s)
	silent := f.unreachable(path)

	if f.ends(path) {
		unstarted = "it is being stopped"
	} else if u == nil && unstarted == "" {
		unstarted = f.awaited(s)
	}

	rerun := slices.IndexFunc(f.reruns, func(r rerun) bool { return r.path == path })
	canStart := !silent || f.status[f.machineOf(path)].SetupFailed
	starts := f.want.Resume && unstarted != "" && canStart
	isReplaced := u != nil && u.replaces

	switch {
	case rerun >= 0 && !isReplaced:
		f.newUnit(unit{before: []part{was}, after: []part{is}, first: true, reason: f.reruns[rerun].reason})

	case u != nil && f.active(path):
		u.before = append(u.before, was)
		u.after = append(u.after, is)
		if unstarted != "" && !manager.Broken(s.State, s.Failure) && !s.Restarting {
			u.restart = nil // A Restart step would leave the instance stopped.
		}

	case u != nil && starts:
		u.after = append(u.after, is)

	case starts:
		f.newUnit(unit{after: []part{is}, reason: unstarted})

	case !f.active(path):
		// The instance does not run and the plan does not start it, so it needs no unit.

	case f.upgrades[path] != nil:
		f.newUnit(unit{
			before:  []part{was},
			after:   []part{is},
			restart: f.upgrades[path],
			reason:  f.upgrades[path].reason,
		})

	default:
		hasFailed := s.State != lifecycle.DeployedStarted && s.Failure != nil
		is.idle = silent || hasFailed
		is.waiting = !is.idle && s.State.Waits()
		f.newUnit(unit{before: []part{is}, keeps: true})
	}
}

// isUnreachable reports whether the machine of an instance is in the state Problem.
func (m *planner) unreachable(path string) bool {
	return m.state[m.machineOf(path)] == lifecycle.Problem
}

// isServing reports whether an instance is started and reachable, and is not about to stop.
func (m *planner) serves(path string) bool {
	s := m.status[path]
	isStarted := s != nil && s.State == lifecycle.DeployedStarted && !s.Restarting
	return isStarted && !m.unreachable(path) && !m.ends(path)
}

// isBeingStopped reports whether an instance is requested to stop, or its machine is being undeployed.
func (m *planner) ends(path string) bool {
	requested := m.status[path].Requested
	stopRequested := requested != nil && *requested != lifecycle.DeployedStarted
	return stopRequested || m.state[m.machineOf(path)] == lifecycle.Undeploying
}

// placeRemoval adds a removal to u, the unit whose restart stops the instance, or else to a unit of its own. A removal
// that stops nothing goes back to the list of the planner.
func (f unitFinder) removal(g gone, u *unit) {
	var parts []part
	for below, i := range model.Walk([]*model.Instance{g.old}) {
		if path := model.Parent(g.path) + below; f.active(path) {
			parts = append(parts, part{path: path, decl: i, old: true, idle: !f.serves(path)})
		}
	}

	if parts == nil || f.state[g.path] == lifecycle.Undeploying {
		f.gone = append(f.gone, g)
		return
	}

	used := func(r rerun) bool {
		return slices.ContainsFunc(r.from, func(e exporter) bool { return model.Within(e.path, g.path) })
	}
	wider := f.widened(f.bridge, g)
	holdsResource := f.blocksReplacement(g) || slices.Contains(f.want.First, g.path)
	losesBinding := bindings(f.have.Graph, g.old) != nil && f.rebound(g)
	first := wider == nil || slices.ContainsFunc(f.reruns, used) || holdsResource || losesBinding
	if !first {
		f.bridge = wider
	}
	if u == nil || first {
		u = f.newUnit(unit{first: first, reason: g.reason})
	}

	u.before = append(u.before, parts...)
	u.gone = append(u.gone, g)

	if !first {
		f.unitAt[g.path] = u
	}
}

// blocksReplacement reports whether a removed instance has a port that an instance at another path needs.
func (f unitFinder) blocksReplacement(g gone) bool {
	used := ports(f.have.Graph, g.old)
	machine := f.machineOf(g.path)
	inUse := func(port string) bool { return port != "" && slices.Contains(used, port) }
	return slices.ContainsFunc(f.new, func(n added) bool {
		if n.path() == g.path {
			return false
		}
		if f.takesPort(n, g) {
			return true
		}

		replacesNeighbour := n.takes && f.machineOf(n.parent) == machine && f.leaving[n.path()]
		return replacesNeighbour && slices.ContainsFunc(ports(f.want.App.Graph, n.decl), inUse)
	})
}

// placeAddition adds a new instance to the unit that makes room for it, or else to a unit of its own. It returns false,
// and does nothing, if the plan does not start the instance.
func (f unitFinder) addition(n added, removals []*unit) bool {
	u := cmp.Or(f.unitAt[n.path()], f.unitAt[n.parent])
	replacesStarted := n.takes && n.again == lifecycle.DeployedStarted
	getsMachine := n.parent == "" || f.want.Resume || f.hosted(n.parent)
	isStarted := replacesStarted || (f.want.Start && getsMachine)
	if u == nil && !isStarted {
		return false
	}

	for _, other := range removals {
		// A freed host makes room for one machine, and a freed port for any instance on the same machine.
		g := other.gone[0]
		hasRoom := len(other.added) == 0 || !f.isMachine(g.old)
		if u == nil && hasRoom && f.competes(n, g) {
			u = other
		}
	}

	if u == nil {
		u = f.newUnit(unit{reason: n.reason})
	}

	u.add(n)
	return true
}

// appendAddition makes a new instance, and the instances below it, part of the unit.
func (u *unit) add(n added) {
	u.added = append(u.added, n)
	u.after = append(u.after, partsOf(n.parent, n.decl)...)
}

// flattenTree returns top, which is a child of the instance at parent, and all instances below it.
func partsOf(parent string, top *model.Instance) (parts []part) {
	for below, i := range model.Walk([]*model.Instance{top}) {
		parts = append(parts, part{path: parent + below, decl: i})
	}
	return parts
}
