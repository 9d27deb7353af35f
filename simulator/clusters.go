package simulator

import (
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/runtime/api/visit"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/simulator/failover"
	"github.com/roboconf/workbench/simulator/trace"
	"github.com/roboconf/workbench/simulator/visitor"
)

// cluster is the simulated state of the replicas of a component whose recipe has cluster keys.
type cluster struct {
	*services.Cluster
	state  failover.Cluster
	quorum *cluster // the cluster of Quorum
	dirty  bool     // a member may have changed since the last step
}

// refreshClusters finds the clusters again after the instances or the traits have changed. Known clusters keep their
// state.
func (w *World) refreshClusters() {
	t := &w.truth
	known := t.clusters
	t.clusters = nil

	for _, c := range known {
		w.assignMembers(c, nil)
	}

	if !w.hasClusterKeys {
		return
	}

	byComponent := map[string]*cluster{}
	for _, c := range known {
		byComponent[c.Component] = c
	}

	for _, declared := range services.Clusters(w.application()) {
		c := byComponent[declared.Component]
		if c == nil {
			c = &cluster{}
			byComponent[declared.Component] = c
		}

		c.Cluster = declared
		w.assignMembers(c, c)
		t.clusters = append(t.clusters, c)
	}

	for _, c := range t.clusters {
		c.quorum = nil
		if c.Quorum != nil {
			c.quorum = byComponent[c.Quorum.Component]
		}
	}

	// Quorums are stepped first, so that the other clusters see their present state.
	slices.SortStableFunc(t.clusters, func(a, b *cluster) int { return a.rank() - b.rank() })
	t.markAllClusters()
}

func (c *cluster) rank() int {
	if c.Majority {
		return 0
	}

	return 1
}

// assignMembers sets the cluster of those members of c that still exist.
func (w *World) assignMembers(c, to *cluster) {
	for _, path := range c.Members {
		if i := w.truth.byPath[path]; i != nil {
			i.cluster = to
		}
	}
}

// application returns the model that the manager has now.
func (w *World) application() *model.Application {
	return &model.Application{Graph: w.graph, Instances: w.Instances(), Traits: w.traits}
}

// updateClusters steps the clusters whose members have changed, or whose promotion is due.
func (w *World) updateClusters() {
	t := &w.truth
	if t.stale && w.hasClusterKeys {
		w.refreshInstances()
	}

	for t.clustersDirty {
		t.clustersDirty = false

		for _, c := range t.clusters {
			if c.dirty {
				w.stepCluster(c)
			}
		}
	}
}

// stepCluster passes the conditions of its members to a cluster, and applies the result.
func (w *World) stepCluster(c *cluster) {
	members := make([]failover.Member, len(c.Members))
	for k, path := range c.Members {
		members[k] = failover.Member{Path: path, Condition: w.conditionOf(w.truth.byPath[path])}
	}

	before := c.state
	hasQuorum := c.quorum == nil || c.quorum == c || c.quorum.state.HasMajority()
	for _, event := range c.state.Step(w.now, c.Cluster.Cluster, members, hasQuorum) {
		w.applyClusterEvent(c, event)
	}

	if due := c.state.Due(); due != 0 && due != before.Due() {
		w.scheduleEvent(w.clients[0], onPromotionDue, due-w.now, 0)
	}

	if c.state.Primary() != before.Primary() || !slices.Equal(c.state.Serving(), before.Serving()) {
		w.showClusterChange(c)
	}

	c.dirty = false

	for _, other := range w.truth.clusters {
		if other.quorum == c && other != c && c.state.HasMajority() != before.HasMajority() {
			w.truth.markCluster(other)
		}
	}
}

// conditionOf returns how a member appears to the other members. A partition of its machine cuts it off from them, but
// an unreachable broker does not.
func (w *World) conditionOf(i *instance) failover.Condition {
	c := w.agentOf(&i.Instance)
	switch {
	case c == nil || c.machine.power != powerOn || c.paused || c.link.cut:
		return failover.Down
	case w.isListening(i):
		return failover.Up
	case i.State == lifecycle.Stopping || c.machine.isRestarting(i.Path):
		return failover.Stopping
	}

	return failover.Down
}

// applyClusterEvent traces an event, and tells the visitor why the previous primary has stopped serving.
func (w *World) applyClusterEvent(c *cluster, event failover.Event) {
	w.lastActivity = w.now
	e := trace.Entry{Kind: trace.Note, Path: event.Path}

	switch event.Change {
	case failover.Formed:
		e.Words = "is the primary"

	case failover.SwitchedOver:
		e.To = trace.Promoted
		e.Words = i18n.Textf("becomes the primary, because %s was stopped", event.From)
		w.noteTakeover(event.From, visit.SwitchesOver)

	case failover.FailedOver:
		e.To = trace.Promoted
		e.Words = i18n.Textf("becomes the primary, because %s was lost", event.From)
		w.noteTakeover(event.From, visit.FailsOver)

		if c.Replication == model.Asynchronous {
			e.Words = i18n.Textf("becomes the primary without the recent writes of %s, which was lost", event.From)
			e.Problem = true
		}

	case failover.QuorumLost:
		e.Words = i18n.Textf("%s has lost its quorum", c.Component)
		e.Problem = true

	case failover.QuorumRegained:
		e.Words = i18n.Textf("%s has a quorum again", c.Component)
	}

	w.addTrace(e)
}

func (w *World) noteTakeover(path string, reason visit.Reason) {
	if v := w.truth.visit; v != nil {
		v.NoteTakeover(path, reason)
	}
}

// showClusterChange makes the visitor look again at the members of a cluster, and at their callers.
func (w *World) showClusterChange(c *cluster) {
	t := &w.truth
	if t.visit == nil {
		return
	}

	for _, path := range c.Members {
		t.markSubtree(path)
	}

	for _, caller := range t.visit.clusterCallers[c] {
		t.notifyVisitor(caller)
	}
}

// markCluster makes the next call of updateClusters step a cluster. c may be nil.
func (t *groundTruth) markCluster(c *cluster) {
	if c != nil {
		c.dirty = true
		t.clustersDirty = true
	}
}

// markAllClusters makes the next call of updateClusters step all clusters.
func (t *groundTruth) markAllClusters() {
	for _, c := range t.clusters {
		t.markCluster(c)
	}
}

// memberAt returns the member of a cluster that is at a path or hosts the instance there, or nil if there is none.
func (w *World) memberAt(path string) *instance {
	if w.truth.clusters == nil {
		return nil
	}

	for i := w.truth.byPath[path]; i != nil && !i.Machine; i = w.truth.byPath[model.Parent(i.Path)] {
		if i.cluster != nil {
			return i
		}
	}

	return nil
}

// isHeldBack reports whether an instance takes no calls because of its cluster, although its process may run.
func (w *World) isHeldBack(i *instance) bool {
	member := w.memberAt(i.Path)
	return member != nil && !member.cluster.state.Serves(member.Path)
}

// isClusterTraffic reports whether a route leads from a member of a cluster to the machine of a member, or to that of
// a member of its quorum. No request takes such a route, and the cluster itself decides what their loss means.
func (w *World) isClusterTraffic(from *instance, r route) bool {
	member := w.memberAt(from.Path)
	if member == nil {
		return false
	}

	hostsTarget := func(path string) bool {
		c := w.agentOf(&w.truth.byPath[path].Instance)
		return c != nil && model.Within(r.Last, c.path)
	}

	c := member.cluster
	return slices.ContainsFunc(c.Members, hostsTarget) || (c.quorum != nil && slices.ContainsFunc(c.quorum.Members, hostsTarget))
}

// withoutStandbys returns a call that leads to the primary alone, if its endpoints belong to a cluster with a primary.
func (w *World) withoutStandbys(caller *instance, call visitor.Call) visitor.Call {
	member := w.memberAt(call.Last)
	if member == nil || !member.cluster.HasPrimary() {
		return call
	}

	c := member.cluster
	if callers := w.truth.visit.clusterCallers; !slices.Contains(callers[c], caller) {
		callers[c] = append(callers[c], caller)
	}

	if c.state.Primary() != "" {
		call.Last = c.state.Primary()
	}

	knowsMembers := len(call.To) > 0
	call.To = slices.DeleteFunc(slices.Clone(call.To), func(to visitor.Endpoint) bool {
		target := w.memberAt(to.Path)
		return target != nil && target.cluster == c && !c.state.Serves(target.Path)
	})

	// Imports arrive one by one. A load balancer that only knows standbys holds the calls until the primary's arrives.
	if len(call.To) == 0 && knowsMembers && call.Retried && c.state.Serves(call.Last) {
		call.To = []visitor.Endpoint{{Path: call.Last}}
	}

	return call
}

// ClusterStatus is the present state of a cluster.
type ClusterStatus struct {
	Component string
	Primary   string   // the path of the primary, which may be down; "" if the cluster has none
	Serving   []string // the paths of the members that answer calls
}

// Clusters returns the state of the components whose recipes declare a quorum or a primary.
func (w *World) Clusters() (list []ClusterStatus) {
	w.updateClusters()

	for _, c := range w.truth.clusters {
		list = append(list, ClusterStatus{Component: c.Component, Primary: c.state.Primary(), Serving: c.state.Serving()})
	}

	return list
}

// ResetPrimaries makes the first member of each cluster its primary again, without an interruption.
func (w *World) ResetPrimaries() {
	for _, c := range w.truth.clusters {
		c.state.ForgetPromotions()
	}

	w.truth.markAllClusters()
	w.updateVisitor()
}
