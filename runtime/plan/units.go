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

// unit is what changes together: a restart with the software on it, an addition, a removal, or a removal with the
// addition that takes its place. An instance that does not change is a unit too.
type unit struct {
	before, after []part // parents first
	restart       *restart
	gone          []gone
	added         []added
	reason        i18n.Text
	keeps         bool
	replaces      bool   // its machine is undeployed and created again
	first         bool   // it stops before the model changes
	moves         bool   // it gets another database, so it must not start with a former exporter
	surgeOf       string // the instance that it copies
}

// part is an instance of a unit, before or after the change.
type part struct {
	path    string
	decl    *model.Instance
	old     bool // it is upgraded or removed
	idle    bool // see search.Member
	waiting bool
}

// top returns the first instance of a unit.
func (u *unit) top() part {
	if len(u.before) > 0 {
		return u.before[0]
	}
	return u.after[0]
}

// change returns what happens to a unit.
func (o *orderer) change(u *unit) search.Change {
	switch {
	case u.keeps:
		return search.Keep
	case len(u.before) == 0:
		return search.Add
	case len(u.after) == 0:
		return search.Remove
	case !u.restartable():
	case len(u.before) == 1 && o.want.App.Graph.Policy(u.top().decl.Component).Job:
		return search.Rerun
	case !o.restartAt[u.restart.path]:
		return search.Reload
	}

	return search.Replace
}

// restartable reports whether one Restart or Reload does all that a unit needs.
func (u *unit) restartable() bool {
	return u.restart != nil && len(u.gone)+len(u.added) == 0 && len(u.before) == len(u.after)
}

// onlyCopies reports whether the upgrade of a unit only copies files.
func (u *unit) onlyCopies() bool { return u.restart != nil && u.restart.upgrade == message.Copy }

// getsRecipes reports whether a unit is upgraded for more than its values.
func (u *unit) getsRecipes() bool { return u.restart != nil && u.restart.detail != withValues }

// unitFinder divides the instances into units.
type unitFinder struct {
	*orderer
	upgrades map[string]*restart
	removals map[string]gone
	decls    map[string]*model.Instance // where overrides change
	unitAt   map[string]*unit           // the restart or the removal that stops an instance
}

// findUnits fills o.units. Removals and additions that stop and start nothing stay in the lists of the maker.
func (o *orderer) findUnits() {
	f := unitFinder{o, map[string]*restart{}, map[string]gone{}, map[string]*model.Instance{}, map[string]*unit{}}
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

func (o *orderer) newUnit(u unit) *unit {
	o.units = append(o.units, &u)
	return &u
}

// visit divides the children of an instance. covering is the restart that stops them; nil for none.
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

// renamed reports whether a step renames an instance. Nothing of it is deployed then, so it is started like a new one.
func (f unitFinder) renamed(path string, i *model.Instance) bool {
	at := slices.IndexFunc(f.steps, func(s Step) bool { return s.Kind == Rename && s.Path == path })
	if at >= 0 && f.want.Resume {
		decl := *i
		decl.Name = f.steps[at].Op.(manager.Rename).Name
		f.newUnit(unit{after: partsOf(model.Parent(path), &decl), reason: "it is not deployed"})
	}
	return at >= 0
}

// existing adds an instance that stays to the restart that stops it, or else to a unit of its own.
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
	switch starts := f.want.Resume && unstarted != "" && (!silent || f.status[f.machineOf(path)].SetupFailed); {
	case rerun >= 0 && (u == nil || !u.replaces):
		f.newUnit(unit{before: []part{was}, after: []part{is}, first: true, reason: f.reruns[rerun].reason})

	case u != nil && f.active(path):
		u.before = append(u.before, was)
		u.after = append(u.after, is)
		if unstarted != "" && !manager.Broken(s.State, s.Failure) && !s.Restarting {
			u.restart = nil // a Restart would leave it stopped
		}

	case u != nil && starts:
		u.after = append(u.after, is)

	case starts:
		f.newUnit(unit{after: []part{is}, reason: unstarted})

	case !f.active(path):

	case f.upgrades[path] != nil:
		f.newUnit(unit{
			before:  []part{was},
			after:   []part{is},
			restart: f.upgrades[path],
			reason:  f.upgrades[path].reason,
		})

	default:
		is.idle = silent || (s.State != lifecycle.DeployedStarted && s.Failure != nil)
		is.waiting = !is.idle && s.State.Waits()
		f.newUnit(unit{before: []part{is}, keeps: true})
	}
}

func (m *planner) unreachable(path string) bool {
	return m.state[m.machineOf(path)] == lifecycle.Problem
}

// serves reports whether an instance is started and reachable, and is not about to stop.
func (m *planner) serves(path string) bool {
	s := m.status[path]
	return s != nil && s.State == lifecycle.DeployedStarted && !s.Restarting && !m.unreachable(path) && !m.ends(path)
}

// ends reports whether an instance is requested to stop, or its machine is being undeployed.
func (m *planner) ends(path string) bool {
	requested := m.status[path].Requested
	return (requested != nil && *requested != lifecycle.DeployedStarted) ||
		m.state[m.machineOf(path)] == lifecycle.Undeploying
}

// removal adds a removal to the restart that stops it, or else to a unit of its own.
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
	first := wider == nil || slices.ContainsFunc(f.reruns, used) || f.blocksReplacement(g) ||
		slices.Contains(f.want.First, g.path) || (bindings(f.have.Graph, g.old) != nil && f.rebound(g))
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
		if n.path() != g.path && f.takesPort(n, g) {
			return true
		}
		return n.takes && f.machineOf(n.parent) == machine && n.path() != g.path && f.leaving[n.path()] &&
			slices.ContainsFunc(ports(f.want.App.Graph, n.decl), inUse)
	})
}

// addition adds a new instance to the unit that makes room for it, or else to one of its own. It reports false for an
// instance that is not started.
func (f unitFinder) addition(n added, removals []*unit) bool {
	u := cmp.Or(f.unitAt[n.path()], f.unitAt[n.parent])
	if u == nil && !(n.takes && n.again == lifecycle.DeployedStarted) &&
		!(f.want.Start && (n.parent == "" || f.want.Resume || f.hosted(n.parent))) {
		return false
	}

	for _, other := range removals {
		// A host makes room for one machine, a port for any instance beside it.
		if g := other.gone[0]; u == nil && (len(other.added) == 0 || !f.isMachine(g.old)) && f.competes(n, g) {
			u = other
		}
	}

	if u == nil {
		u = f.newUnit(unit{reason: n.reason})
	}

	u.add(n)
	return true
}

func (u *unit) add(n added) {
	u.added = append(u.added, n)
	u.after = append(u.after, partsOf(n.parent, n.decl)...)
}

func partsOf(parent string, top *model.Instance) (parts []part) {
	for below, i := range model.Walk([]*model.Instance{top}) {
		parts = append(parts, part{path: parent + below, decl: i})
	}
	return parts
}
