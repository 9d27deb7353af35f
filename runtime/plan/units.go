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
	before, after []unitInstance
	restart       *restart
	removals      []removal
	additions     []addition
	reason        i18n.Text
	// isKept is true if the unit does not change.
	isKept bool
	// replacesMachine is true if the machine of the unit is undeployed and created again.
	replacesMachine bool
	// stopsFirst is true if the unit stops before the model changes.
	stopsFirst bool
	// changesDatabase is true if the unit gets another database, so it must not start with a previous exporter.
	changesDatabase bool
	// surgeOf is the path of the instance of which the unit is a temporary replica.
	surgeOf string
}

// unitInstance is an instance of a unit, either before or after the change.
type unitInstance struct {
	path string
	decl *model.Instance
	// old is true if the instance is going to be upgraded or removed.
	old bool
	// idle and waiting become Idle and Waiting of the search.Member.
	idle    bool
	waiting bool
}

// topInstance returns the first instance of a unit.
func (u *unit) topInstance() unitInstance {
	if len(u.before) > 0 {
		return u.before[0]
	}
	return u.after[0]
}

// changeOf returns what happens to a unit.
func (o *orderer) changeOf(u *unit) search.Change {
	switch {
	case u.isKept:
		return search.Keep
	case len(u.before) == 0:
		return search.Add
	case len(u.after) == 0:
		return search.Remove
	case !u.isRestartable():
		// The unit is stopped and started with separate steps.
	case len(u.before) == 1 && o.want.App.Graph.Policy(u.topInstance().decl.Component).Job:
		return search.Rerun
	case !o.restartAt[u.restart.path]:
		return search.Reload
	}

	return search.Replace
}

// isRestartable reports whether a single Restart or Reload step does everything that a unit needs.
func (u *unit) isRestartable() bool {
	return u.restart != nil && len(u.removals)+len(u.additions) == 0 && len(u.before) == len(u.after)
}

// onlyCopiesFiles reports whether the upgrade of a unit only copies files.
func (u *unit) onlyCopiesFiles() bool { return u.restart != nil && u.restart.upgrade == message.Copy }

// getsRecipes reports whether a unit is upgraded for more than its values.
func (u *unit) getsRecipes() bool { return u.restart != nil && u.restart.detail != withValues }

// unitFinder divides the instances into units. The keys of its maps are paths.
type unitFinder struct {
	*orderer
	upgradeAt map[string]*restart
	removalAt map[string]removal
	// newDecls has the new declarations of the instances whose overrides change.
	newDecls map[string]*model.Instance
	// unitAt has the unit whose restart or removal stops an instance.
	unitAt map[string]*unit
}

// findUnits fills o.units. Removals and additions that stop and start nothing stay in the lists of the planner.
func (o *orderer) findUnits() {
	f := unitFinder{
		orderer:   o,
		upgradeAt: map[string]*restart{},
		removalAt: map[string]removal{},
		newDecls:  map[string]*model.Instance{},
		unitAt:    map[string]*unit{},
	}

	for _, r := range slices.Concat(o.restarts, o.reloads) {
		f.upgradeAt[r.path] = &r
	}

	for _, rem := range o.removals {
		f.removalAt[rem.path] = rem
	}

	for _, r := range o.valueChanges {
		f.newDecls[r.path] = r.decl
	}

	o.removals = nil
	f.visitChildren("", o.have.Instances, nil)
	removals := slices.DeleteFunc(slices.Clone(o.units), func(u *unit) bool {
		return u.stopsFirst || len(u.removals) == 0
	})
	o.additions = slices.DeleteFunc(o.additions, func(add addition) bool { return f.placeAddition(add, removals) })
}

// addUnit appends a unit to o.units and returns it.
func (o *orderer) addUnit(u unit) *unit {
	o.units = append(o.units, &u)
	return &u
}

// visitChildren assigns the children of an instance, and the instances below them, to units. covering is the unit whose
// restart stops the children, or nil.
func (f unitFinder) visitChildren(parentPath string, children []*model.Instance, covering *unit) {
	for _, i := range children {
		path := parentPath + "/" + i.Name
		u := covering
		if f.isMachine(i) {
			u = nil
		}

		if rem, isRemoved := f.removalAt[path]; isRemoved {
			f.placeRemoval(rem, u)
			continue
		}

		if f.placeRenamed(path, i) {
			continue
		}

		if f.willReplace(path) && f.isActive(path) {
			u = f.addUnit(unit{
				replacesMachine: true,
				stopsFirst:      slices.Contains(f.want.First, path),
				reason:          f.want.Replace[path].Reason,
			})
		} else if u == nil && f.restartAt[path] && f.isActive(path) {
			u = f.addUnit(unit{restart: f.upgradeAt[path], reason: f.upgradeAt[path].reason})
		}

		f.unitAt[path] = u
		f.placeExisting(path, i, u)
		f.visitChildren(path, i.Children, u)
	}
}

// placeRenamed reports whether a step renames the instance at path. No part of a renamed instance is deployed, so with
// Want.Resume it gets a unit that starts it like a new instance.
func (f unitFinder) placeRenamed(path string, i *model.Instance) bool {
	at := slices.IndexFunc(f.steps, func(s Step) bool { return s.Kind == Rename && s.Path == path })
	if at >= 0 && f.want.Resume {
		decl := *i
		decl.Name = f.steps[at].Op.(manager.Rename).Name
		f.addUnit(unit{after: flattenTree(model.Parent(path), &decl), reason: "it is not deployed"})
	}
	return at >= 0
}

// placeExisting adds an instance that stays to u, the unit whose restart stops it. If u is nil, the instance gets a
// unit of its own, unless it is stopped and remains so.
func (f unitFinder) placeExisting(path string, i *model.Instance, u *unit) {
	s := f.status[path]
	if s == nil {
		return
	}

	before := unitInstance{path: path, decl: i, old: f.upgraded[path], idle: !f.isServing(path)}
	after := unitInstance{path: path, decl: cmp.Or(f.newDecls[path], i)}
	startReason := StartReason(*s)
	isUnreachable := f.isUnreachable(path)

	if f.isBeingStopped(path) {
		startReason = "it is being stopped"
	} else if u == nil && startReason == "" {
		startReason = f.awaitReason(s)
	}

	rerunIndex := slices.IndexFunc(f.reruns, func(r rerun) bool { return r.path == path })
	canStart := !isUnreachable || f.status[f.machineOf(path)].SetupFailed
	starts := f.want.Resume && startReason != "" && canStart && !f.isUntouched(path)
	isReplaced := u != nil && u.replacesMachine

	switch {
	case rerunIndex >= 0 && !isReplaced:
		f.addUnit(unit{
			before:     []unitInstance{before},
			after:      []unitInstance{after},
			stopsFirst: true,
			reason:     f.reruns[rerunIndex].reason,
		})

	case u != nil && f.isActive(path):
		u.before = append(u.before, before)
		u.after = append(u.after, after)
		if startReason != "" && !manager.IsBroken(s.State, s.Failure) && !s.Restarting {
			u.restart = nil // A Restart step would leave the instance stopped.
		}

	case u != nil && starts:
		u.after = append(u.after, after)

	case starts:
		f.addUnit(unit{after: []unitInstance{after}, reason: startReason})

	case !f.isActive(path):
		// The instance does not run and the plan does not start it, so it needs no unit.

	case f.upgradeAt[path] != nil:
		f.addUnit(unit{
			before:  []unitInstance{before},
			after:   []unitInstance{after},
			restart: f.upgradeAt[path],
			reason:  f.upgradeAt[path].reason,
		})

	default:
		hasFailed := s.State != lifecycle.DeployedStarted && s.Failure != nil
		after.idle = isUnreachable || hasFailed
		after.waiting = !after.idle && s.State.Waits()
		f.addUnit(unit{before: []unitInstance{after}, isKept: true})
	}
}

// isUnreachable reports whether the machine of an instance is in the state Problem.
func (p *planner) isUnreachable(path string) bool {
	return p.state[p.machineOf(path)] == lifecycle.Problem
}

// isServing reports whether an instance is started and reachable, and is not about to stop.
func (p *planner) isServing(path string) bool {
	s := p.status[path]
	isStarted := s != nil && s.State == lifecycle.DeployedStarted && !s.Restarting
	return isStarted && !p.isUnreachable(path) && !p.isBeingStopped(path)
}

// isBeingStopped reports whether an instance is requested to stop, or its machine is being undeployed.
func (p *planner) isBeingStopped(path string) bool {
	requested := p.status[path].Requested
	stopRequested := requested != nil && *requested != lifecycle.DeployedStarted
	return stopRequested || p.state[p.machineOf(path)] == lifecycle.Undeploying
}

// placeRemoval adds a removal to u, the unit whose restart stops the instance, or else to a unit of its own. A removal
// that stops nothing goes back to the list of the planner.
func (f unitFinder) placeRemoval(rem removal, u *unit) {
	var instances []unitInstance
	for below, i := range model.Walk([]*model.Instance{rem.old}) {
		if path := model.Parent(rem.path) + below; f.isActive(path) {
			instances = append(instances, unitInstance{path: path, decl: i, old: true, idle: !f.isServing(path)})
		}
	}

	if instances == nil || f.state[rem.path] == lifecycle.Undeploying {
		f.removals = append(f.removals, rem)
		return
	}

	isUsedByJob := func(r rerun) bool {
		return slices.ContainsFunc(r.from, func(e exporter) bool { return model.Within(e.path, rem.path) })
	}
	wider := f.widenGraph(f.bridge, rem)
	holdsResource := f.blocksReplacement(rem) || slices.Contains(f.want.First, rem.path) || f.isBesideLeaving(rem.path)
	losesBinding := bindingsIn(f.have.Graph, rem.old) != nil && f.isBindingReplaced(rem)
	first := wider == nil || slices.ContainsFunc(f.reruns, isUsedByJob) || holdsResource || losesBinding
	if !first {
		f.bridge = wider
	}
	if u == nil || first {
		u = f.addUnit(unit{stopsFirst: first, reason: rem.reason})
	}

	u.before = append(u.before, instances...)
	u.removals = append(u.removals, rem)

	if !first {
		f.unitAt[rem.path] = u
	}
}

// blocksReplacement reports whether a removed instance has a port that an instance at another path needs.
func (f unitFinder) blocksReplacement(rem removal) bool {
	used := exportedPorts(f.have.Graph, rem.old)
	machine := f.machineOf(rem.path)
	inUse := func(port string) bool { return port != "" && slices.Contains(used, port) }
	return slices.ContainsFunc(f.additions, func(add addition) bool {
		if add.path() == rem.path {
			return false
		}
		if f.takesPort(add, rem) {
			return true
		}

		replacesNeighbour := add.isReplacement && f.machineOf(add.parent) == machine && f.removedPaths[add.path()]
		return replacesNeighbour && slices.ContainsFunc(exportedPorts(f.want.App.Graph, add.decl), inUse)
	})
}

// placeAddition adds a new instance to the unit that makes room for it, or else to a unit of its own. It returns false,
// and does nothing, if the plan does not start the instance.
func (f unitFinder) placeAddition(add addition, removals []*unit) bool {
	u := cmp.Or(f.unitAt[add.path()], f.unitAt[add.parent])
	replacesStarted := add.isReplacement && add.previousState == lifecycle.DeployedStarted
	getsMachine := add.parent == "" || f.want.Resume || f.hasDeployedMachine(add.parent)
	isStarted := replacesStarted || (f.want.Start && getsMachine && !f.isUntouched(add.path()))
	if u == nil && !isStarted {
		return false
	}

	for _, other := range removals {
		// A freed host makes room for one machine, and a freed port for any instance on the same machine.
		rem := other.removals[0]
		hasRoom := len(other.additions) == 0 || !f.isMachine(rem.old)
		if u == nil && hasRoom && !f.isJoining(rem.path) && f.competesWith(add, rem) {
			u = other
		}
	}

	if u == nil {
		u = f.addUnit(unit{reason: add.reason})
	}

	u.appendAddition(add)
	return true
}

// appendAddition makes a new instance, and the instances below it, part of the unit.
func (u *unit) appendAddition(add addition) {
	u.additions = append(u.additions, add)
	u.after = append(u.after, flattenTree(add.parent, add.decl)...)
}

// flattenTree returns top, which is a child of the instance at parent, and all instances below it.
func flattenTree(parent string, top *model.Instance) (instances []unitInstance) {
	for below, i := range model.Walk([]*model.Instance{top}) {
		instances = append(instances, unitInstance{path: parent + below, decl: i})
	}
	return instances
}
