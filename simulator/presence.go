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
		w.refresh()
	}

	if !t.followed {
		t.followed = true
		for _, i := range t.order {
			t.mark(t.known[i.Path])
		}
	}

	for _, i := range t.changed {
		i.listed = false
		list = append(list, w.presence(i))
	}

	t.changed = t.changed[:0]
	return list
}

func (w *World) presence(i *instance) property.Presence {
	p := property.Presence{
		Path:       i.Path,
		Component:  i.Declared.Component,
		Gone:       w.truth.known[i.Path] != i,
		Weightless: i.weightless,
		Version:    i.version,
		Served:     i.served,
	}

	c := w.agentOf(&i.Instance)
	if p.Gone || c == nil || i.State == lifecycle.NotDeployed {
		return p
	}

	done := i.wasStarted && !i.withdrawn && w.graph.Policy(p.Component).Job
	started := i.State == lifecycle.DeployedStarted || done
	p.Machine = c.path
	isOffered := started && !i.withdrawn && !i.weightless
	p.Serving = isOffered && c.box.power == on && !c.box.restarting(i.Path)

	mayRun := i.stopFailed || i.State == lifecycle.Starting || i.State == lifecycle.Stopping
	p.Running = started || i.Machine || mayRun

	return p
}

// markChanged makes the next call of Changes return an instance.
func (t *truth) mark(i *instance) {
	if t.followed && i != nil && !i.listed {
		i.listed = true
		t.changed = append(t.changed, i)
	}
}

// notifyVisitor makes the visitor look at an instance again.
func (t *truth) show(i *instance) {
	if t.visit != nil {
		t.visit.changed = append(t.visit.changed, i)
	}
}

// markSubtree calls markChanged and notifyVisitor for the instance at path and its descendants.
func (t *truth) markBelow(path string) {
	isObserved := t.followed || t.visit != nil
	if !isObserved || t.known[path] == nil {
		return
	}

	t.mark(t.known[path])
	t.show(t.known[path])

	for _, child := range t.known[path].Children {
		t.markBelow(child.Path)
	}
}

// applyStatus updates the activity from a status message. previous is the state that the instance had before, which may
// equal the new one.
func (a *activity) report(was lifecycle.State, b *message.InstanceChanged) {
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
		if was == lifecycle.Stopping && b.Why.Kind == message.WhyFailed {
			a.stopFailed = true
		}
	}
}

func (a *activity) publish(b *message.ImportAdd) {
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

func (a *activity) withdraw(prefix string) {
	a.prefixes = slices.DeleteFunc(a.prefixes, func(p string) bool { return p == prefix })
	a.withdrawn = len(a.prefixes) == 0
}
