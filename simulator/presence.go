package simulator

import (
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/simulator/property"
)

// activity holds what the messages of an agent have revealed about an instance, besides its state.
type activity struct {
	files           message.InstanceVersion
	version, served int32    // see property.Presence
	prefixes        []string // the prefixes that it publishes
	withdrawn       bool     // whether it has published since its start, and withdrawn everything
	weightless      bool
	outdated        bool // whether it runs with previous values
	stopFailed      bool
	wasStarted      bool // whether it has been started since it was deployed
	listed          bool // whether it is in groundTruth.changed
}

// Changes appends to list the instances whose presence may have changed since the last call. The first call appends all
// instances.
func (w *World) Changes(list []property.Presence) []property.Presence {
	t := &w.truth
	if t.stale {
		w.refreshInstances()
	}

	if !t.tracksChanges {
		t.tracksChanges = true
		for _, i := range t.order {
			t.markChanged(t.byPath[i.Path])
		}
	}

	for _, i := range t.changed {
		i.listed = false
		list = append(list, w.presenceOf(i))
	}

	t.changed = t.changed[:0]
	return list
}

// presenceOf returns the actual state of an instance for the invariants of rollouts: whether it is gone, whether its
// process may be running, and whether it serves requests. A finished job counts as started.
func (w *World) presenceOf(i *instance) property.Presence {
	p := property.Presence{
		Path:       i.Path,
		Component:  i.Declared.Component,
		Gone:       w.truth.byPath[i.Path] != i,
		Weightless: i.weightless,
		Version:    i.version,
		Served:     i.served,
	}

	c := w.agentOf(&i.Instance)
	if p.Gone || c == nil || i.State == lifecycle.NotDeployed {
		return p
	}

	isDoneJob := i.wasStarted && !i.withdrawn && w.graph.Policy(p.Component).Job
	started := i.State == lifecycle.DeployedStarted || isDoneJob
	p.Machine = c.path
	isOffered := started && !i.withdrawn && !i.weightless
	p.Serving = isOffered && c.machine.power == powerOn && !c.machine.isRestarting(i.Path)

	mayRun := i.stopFailed || i.State == lifecycle.Starting || i.State == lifecycle.Stopping
	p.Running = started || i.Machine || mayRun

	return p
}

// markChanged makes the next call of Changes return an instance.
func (t *groundTruth) markChanged(i *instance) {
	if t.tracksChanges && i != nil && !i.listed {
		i.listed = true
		t.changed = append(t.changed, i)
	}
}

// notifyVisitor makes the visitor look at an instance again, and its cluster too.
func (t *groundTruth) notifyVisitor(i *instance) {
	t.markCluster(i.cluster)

	if t.visit != nil && !i.isNotified {
		i.isNotified = true
		t.visit.changed = append(t.visit.changed, i)
	}
}

// markSubtree calls markChanged and notifyVisitor for the instance at path and its descendants.
func (t *groundTruth) markSubtree(path string) {
	isObserved := t.tracksChanges || t.visit != nil || t.clusters != nil
	if !isObserved || t.byPath[path] == nil {
		return
	}

	t.markChanged(t.byPath[path])
	t.notifyVisitor(t.byPath[path])

	for _, child := range t.byPath[path].Children {
		t.markSubtree(child.Path)
	}
}

// applyStatus updates the activity from a status message. previous is the state that the instance had before, which may
// equal the new one.
func (a *activity) applyStatus(previous lifecycle.State, b *message.InstanceChanged) {
	switch b.Status {
	case lifecycle.Starting, lifecycle.DeployedStarted:
		gotNewValues := a.outdated && b.Outdated == ""
		if b.Version != a.files || gotNewValues {
			a.version++
		}

		a.files = b.Version
		a.outdated = b.Outdated != ""
		a.stopFailed = false

		if b.Status == lifecycle.DeployedStarted {
			a.served = a.version
			a.wasStarted = true
		} else if a.withdrawn {
			a.withdrawn = false
			a.wasStarted = false
			a.weightless = false
		}

	case lifecycle.NotDeployed:
		a.stopFailed = false
		a.wasStarted = false

	default:
		a.outdated = a.outdated || b.Outdated != ""
		if previous == lifecycle.Stopping && b.Why.Kind == message.WhyFailed {
			a.stopFailed = true
		}
	}
}

func (a *activity) applyPublication(b *message.ImportAdd) {
	a.withdrawn = false

	if !slices.Contains(a.prefixes, b.Prefix) {
		a.prefixes = append(a.prefixes, b.Prefix)
	}

	for _, v := range b.Vars {
		if _, local := model.SplitName(v.Name); local == rollout.WeightVariable {
			a.weightless = v.Value == model.Text("0")
		}
	}
}

func (a *activity) applyWithdrawal(prefix string) {
	a.prefixes = slices.DeleteFunc(a.prefixes, func(p string) bool { return p == prefix })
	a.withdrawn = len(a.prefixes) == 0
}
