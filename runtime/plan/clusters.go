package plan

import (
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/plan/search"
)

// A member of a cluster cannot get ready alone. While most members are down, a plan therefore requests all their starts
// before it waits for one of them (ADR 0062).
//
// A single server joins a cluster when a member of a component that extends its own takes its path, and so its data. It
// keeps serving until the quorum of the cluster has formed. When it leaves the cluster again, all bindings are undeployed
// first, so that no member accepts a write which the server lacks.

// findClusters fills p.clusters, p.joining and p.leaving.
func (p *planner) findClusters() {
	p.clusters = services.Clusters(p.want.App)

	for _, add := range p.additions {
		old := model.Find(p.have.Instances, add.path())
		switch {
		case !add.isReplacement || old == nil:
		case p.isMember(add.path()) && extends(p.want.App.Graph, add.decl.Component, old.Component):
			p.joining = append(p.joining, add.path())
		case hasPrimary(p.have.Graph, old) && extends(p.have.Graph, old.Component, add.decl.Component):
			p.leaving = append(p.leaving, add.path())
		}
	}
}

func (p *planner) isMember(path string) bool {
	return slices.ContainsFunc(p.clusters, func(c *services.Cluster) bool { return slices.Contains(c.Members, path) })
}

// extends reports whether a component extends another one, directly or not.
func extends(g *model.Graph, component, super string) bool {
	c, s := g.Component(component), g.Component(super)
	return c != nil && s != nil && c != s && g.Extends(c, s)
}

// hasPrimary reports whether the bindings of a deployed server lead to the primary of a cluster.
func hasPrimary(g *model.Graph, server *model.Instance) bool {
	return slices.ContainsFunc(bindingsIn(g, server), func(binding *model.Instance) bool {
		return g.ExportsVariable(binding.Component, model.PrimaryCheck)
	})
}

// isJoining reports whether an instance is a single server that joins a cluster, or runs on such a server.
func (p *planner) isJoining(path string) bool {
	return slices.ContainsFunc(p.joining, func(server string) bool { return model.Within(path, server) })
}

// isBesideLeaving reports whether an instance is on the machine of a server that leaves its cluster.
func (p *planner) isBesideLeaving(path string) bool {
	return slices.ContainsFunc(p.leaving, func(server string) bool { return p.machineOf(server) == p.machineOf(path) })
}

// bindingsToClose returns the paths of the deployed bindings on all members of the clusters that a server leaves.
func (p *planner) bindingsToClose() (paths []string) {
	for path, i := range model.Walk(p.have.Instances) {
		isMember := slices.ContainsFunc(p.leaving, func(server string) bool {
			return model.Find(p.have.Instances, server).Component == i.Component
		})
		if !isMember || p.isUnreachable(path) {
			continue
		}

		for _, child := range i.Children {
			if at := path + "/" + child.Name; model.ForOverride(p.have.Graph, child) != nil && p.isDeployed(at) {
				paths = append(paths, at)
			}
		}
	}

	return paths
}

// keptData returns the paths of the instances that are undeployed without a loss, because their data stay in use, or
// because they only served the cluster that a server leaves.
func (p *planner) keptData() []string {
	paths := slices.Concat(p.joining, p.leaving, p.bindingsToClose())

	for _, server := range p.leaving {
		machine := model.Parent(server)
		member := p.have.Graph.Component(model.Find(p.have.Instances, server).Component)

		for _, helper := range model.Find(p.have.Instances, machine).Children {
			isImported := func(i model.Import) bool { return i.Prefix == helper.Component }
			if slices.ContainsFunc(member.Imports, isImported) {
				paths = append(paths, machine+"/"+helper.Name)
			}
		}
	}

	return paths
}

// closeClusters writes the steps that undeploy the bindings of the clusters that a server leaves.
func (w *stepWriter) closeClusters() {
	const reason = "no member may accept writes once the cluster is replaced"

	paths := w.bindingsToClose()
	for _, path := range paths {
		w.writeBatch(func() {
			op := manager.Request{Path: path, State: lifecycle.NotDeployed}
			w.addStep(Step{Kind: Undeploy, Path: path, Reason: reason, Destroy: true, Op: op})
		})
	}

	if paths != nil {
		w.addPhase(summarizeSteps(w.steps[w.lastStepInPhase():]))
	}
}

// isCold reports whether at most half of the members of a cluster serve when the plan begins to start instances.
func (o *orderer) isCold(c *services.Cluster) bool {
	serving := 0
	for _, path := range c.Members {
		stops := o.isRemoved(path) || (o.want.AtOnce && (o.isRestarted(path) || o.willReplace(o.machineOf(path))))
		if o.status[path] != nil && o.isServing(path) && !stops {
			serving++
		}
	}

	return 2*serving <= len(c.Members)
}

// findColdMembers fills o.coldMembers.
func (o *orderer) findColdMembers() {
	for _, c := range o.clusters {
		if o.isCold(c) {
			o.coldMembers = append(o.coldMembers, c.Members...)
		}
	}
}

// isInColdCluster reports whether an instance is a member of a cold cluster, hosts one, or runs on one.
func (o *orderer) isInColdCluster(p unitInstance) bool {
	return slices.ContainsFunc(o.coldMembers, func(member string) bool {
		return model.Within(p.path, member) || model.Within(member, p.path)
	})
}

// isColdGroup reports whether a group starts a part of a cold cluster.
func (o *orderer) isColdGroup(g *group) bool {
	return slices.ContainsFunc(g.units, func(u *unit) bool { return slices.ContainsFunc(u.after, o.isInColdCluster) })
}

func (o *orderer) isColdStart(move search.Move) bool {
	return move.Up && o.isColdGroup(o.groups[move.Group])
}

// gatherColdStarts reorders moves so that nothing which needs a cold cluster comes between the starts of its members, and
// a joining server comes last among them. It returns the index of the last of those starts, or -1.
func (o *orderer) gatherColdStarts(moves []search.Move) (last int) {
	first := slices.IndexFunc(moves, o.isColdStart)
	if first < 0 {
		return -1
	}

	end := first
	for k, move := range moves {
		if o.isColdStart(move) {
			end = k + 1
		}
	}

	cold := slices.DeleteFunc(slices.Clone(o.groups), func(g *group) bool { return !o.isColdGroup(g) })

	var starts, joins, waiting []search.Move
	for _, move := range moves[first:end] {
		g := o.groups[move.Group]
		needsCluster := slices.ContainsFunc(cold, func(member *group) bool { return o.dependsOn(g, member) })

		switch {
		case o.joinsCluster(move):
			joins = append(joins, move)
		case !slices.Contains(cold, g) && needsCluster:
			waiting = append(waiting, move)
		default:
			starts = append(starts, move)
		}
	}

	copy(moves[first:end], slices.Concat(starts, joins, waiting))
	return end - len(waiting) - 1
}

func (o *orderer) joinsCluster(move search.Move) bool {
	return slices.Contains(o.joining, o.groups[move.Group].units[0].topInstance().path)
}

// awaitQuorums writes the steps that wait for the members of each quorum that a joining server will need.
func (w *stepWriter) awaitQuorums() {
	const reason = "the server keeps running until its cluster has a quorum"

	for _, c := range w.clusters {
		if c.Quorum == nil || !slices.ContainsFunc(c.Members, w.isJoining) {
			continue
		}

		deferring := w.defersClusterWaits
		w.defersClusterWaits = false
		w.writeBatch(func() {
			for _, path := range c.Quorum.Members {
				w.addStep(Step{Kind: Start, Path: path, Reason: reason, Gate: true, Op: manager.DeployAndStart{Path: path}})
			}
		})

		w.defersClusterWaits = deferring
		w.addPhase(summarizeSteps(w.steps[w.lastStepInPhase():]))
	}
}

// deferClusterWaits lets later batches begin without waiting for the software that some steps start. They still wait for
// a machine that is started alone.
func (w *stepWriter) deferClusterWaits(steps []Step) {
	for _, s := range steps {
		_, startsAlone := s.Op.(manager.StartAlone)
		decl := model.Find(w.want.App.Instances, s.Path)
		isMachine := decl != nil && w.want.App.Graph.IsMachine(w.want.App.Graph.Component(decl.Component))

		if (s.Kind == Start || s.Kind == Restart) && !(startsAlone && isMachine) {
			w.deferred = append(w.deferred, s.Number)
		}
	}
}
