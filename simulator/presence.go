package simulator

import (
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/simulator/property"
)

// activity is what the messages of an agent have shown of an instance, besides its state.
type activity struct {
	files           message.InstanceVersion
	version, served int32    // see property.Presence
	prefixes        []string // that it publishes
	withdrawn       bool     // it has published some since its start, and none is left
	weightless      bool
	outdated        bool // it runs with former values
	stopFailed      bool
	wasStarted      bool // since it was deployed
	listed          bool // it is in truth.changed
}

// Changes appends the instances whose presence may have changed since the last call; at the first call, all.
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
	p.Serving = started && !i.withdrawn && !i.weightless && c.box.power == on && !c.box.restarting(i.Path)
	p.Running = started || i.Machine || i.stopFailed || i.State == lifecycle.Starting || i.State == lifecycle.Stopping

	return p
}

// mark lets the next call of Changes return an instance.
func (t *truth) mark(i *instance) {
	if t.followed && i != nil && !i.listed {
		i.listed = true
		t.changed = append(t.changed, i)
	}
}

// show lets the visitor see an instance again.
func (t *truth) show(i *instance) {
	if t.visit != nil {
		t.visit.changed = append(t.visit.changed, i)
	}
}

// markBelow is mark and show for the instance at a path and all below it.
func (t *truth) markBelow(path string) {
	if (!t.followed && t.visit == nil) || t.known[path] == nil {
		return
	}

	t.mark(t.known[path])
	t.show(t.known[path])

	for _, child := range t.known[path].Children {
		t.markBelow(child.Path)
	}
}

// report follows a message about the state of an instance that was in another one, or in the same.
func (a *activity) report(was lifecycle.State, b *message.InstanceChanged) {
	switch b.Status {
	case lifecycle.Starting, lifecycle.DeployedStarted:
		if b.Version != a.files || (a.outdated && b.Outdated == "") {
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
		a.stopFailed = a.stopFailed || (was == lifecycle.Stopping && b.Why.Kind == message.WhyFailed)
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
