package manager

import (
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager/reaction"
)

// count returns how many instances of a component are in some subtrees, without those that are being removed.
func (a *app) count(component string, tops ...int32) (sum int) {
	for _, i := range tops {
		if n := &a.nodes[i]; !n.dying {
			if n.decl.Component == component {
				sum++
			}
			sum += a.count(component, n.children...)
		}
	}
	return sum
}

// countAt is count for the subtree at a path, which may not exist.
func (a *app) countAt(component, path string) int {
	if i, there := a.paths[path]; there {
		return a.count(component, i)
	}
	return 0
}

// withinLimits refuses an operation of a command that would pass a limit of its rule (RUL-24). A rule at its limit does
// not run at all; this is for a run that changes several instances, or that waited for its turn.
func (a *app) withinLimits(key string, op Op) error {
	name, _ := reaction.Split(key)
	r := a.auto.files().rule(name)
	if r == nil || r.Effect == reaction.Repaired || !r.Most.Set() && !r.Least.Set() {
		return nil
	}
	most, least := r.Most.Component.Text, r.Least.Component.Text
	added, ended := 0, 0
	switch op := op.(type) {
	case Add:
		if op.Instance.Component == most {
			added = 1
		}
	case Replicate:
		added = a.countAt(most, op.Path)
	case StopAll:
		ended = a.countAt(least, op.Path)
	case UndeployAll:
		ended = a.countAt(least, op.Path)
	case Remove:
		ended = a.countAt(least, op.Path)
	}
	switch {
	case added > 0 && a.count(most, a.roots...)+added > r.Most.Count:
		return i18n.Errorf("the rule %s allows at most %d %s", name, r.Most.Count, most)
	case ended > 0 && a.count(least, a.roots...)-ended < r.Least.Count:
		return i18n.Errorf("the rule %s keeps at least %d %s", name, r.Least.Count, least)
	}
	return nil
}

// endedBy returns the path from which an operation stops, undeploys or deletes instances; "" if it does not.
func endedBy(op Op) string {
	switch op := op.(type) {
	case StopAll:
		return op.Path
	case UndeployAll:
		return op.Path
	case Remove:
		return op.Path
	case Request:
		if op.State != lifecycle.DeployedStarted {
			return op.Path
		}
	}
	return ""
}

// leaving reports whether the stop or the removal of an instance, or of one above it, is under way.
func (a *app) leaving(i int32) bool {
	for ; i >= 0; i = a.nodes[i].parent {
		n := &a.nodes[i]
		if state, open := a.requested(i); open && state != lifecycle.DeployedStarted ||
			n.dying || n.state == lifecycle.Undeploying || a.descends(n.path) {
			return true
		}
	}
	return false
}

// healthy reports whether an instance serves, will go on doing so, and needs no repair.
func (a *app) healthy(i int32, now time.Time) bool {
	return a.serves(i) && !a.leaving(i) && !a.sick(i, now)
}

// keepsServing refuses an operation of a rule that would leave too few healthy instances (RUL-25).
func (m *Manager) keepsServing(a *app, key string, op Op) error {
	name, _ := reaction.Split(key)
	r, path := a.auto.files().rule(name), endedBy(op)
	if !m.settings.since(formatBrakes) || r == nil || path == "" || r.Effect == reaction.Repaired || r.Scale != nil {
		return nil
	}
	if reason := m.protects(a, r, path); reason != "" {
		return i18n.Errorf(reason)
	}
	return nil
}

// protects returns why a rule must not end the instances from a path down; "" if it may.
func (m *Manager) protects(a *app, r *reaction.Rule, path string) (reason i18n.Text) {
	for _, i := range a.subtree(path, false) {
		component := a.nodes[i].decl.Component
		limited := component == r.Least.Component.Text
		if !limited && r.Effect != reaction.Shrinks || !a.healthy(i, m.now) {
			continue
		}
		switch healthy, broken := a.healthBeside(path, component, m.now); {
		case limited && healthy < r.Least.Count:
			const text = "the rule %s keeps at least %d %s: without %s, %d would serve"
			return i18n.Textf(text, r.Name.Text, r.Least.Count, component, path, healthy)
		case healthy == 0 && broken > 0 && !a.graph.Policy(component).Job:
			reason = i18n.Textf("%s is the last %s that serves", a.nodes[i].path, component)
		}
	}
	return reason
}

// healthBeside counts the instances of a component outside of a subtree that are healthy, and those that should be.
func (a *app) healthBeside(path, component string, now time.Time) (healthy, broken int) {
	for i := range int32(len(a.nodes)) {
		switch n := &a.nodes[i]; {
		case !n.used || n.decl.Component != component || model.Within(n.path, path):
		case a.healthy(i, now):
			healthy++
		case n.shouldRun() && !a.leaving(i):
			broken++
		}
	}
	return healthy, broken
}
