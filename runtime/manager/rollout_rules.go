package manager

import (
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/manager/reaction"
)

// RolloutHolds returns why the rollout keeps a rule with the given effect from running, or "" if it does not. Like all
// methods in this file, it implements automation.Rollout.
func (w automationHost) RolloutHolds(effect reaction.Effect, instance string) i18n.Text {
	if effect != reaction.Repaired {
		instance = ""
	}
	return w.m.rolloutRun(w.a).HoldsRule(effect == reaction.Shrinks, instance)
}

// Permits returns an error if an operation of a rule would make the violation of an invariant worse.
func (w automationHost) Permits(op Op, rule *reaction.Rule, instance string) error {
	m := w.m
	a := w.a
	_, undeploys := op.(UndeployAll)
	wouldNotRedeploy := undeploys && rule != nil && !rule.Urgent
	if wouldNotRedeploy && a.rollout.Ordered() {
		return i18n.Errorf("a rollout is in progress, and the rule would not deploy it again")
	}

	if rule == nil || rule.Effect != reaction.Repaired {
		instance = ""
	}

	return m.rolloutRun(a).CensusForRule(a.automation.Invariants(), instance).Try(op)
}

// Occurred aborts the rollout if its open gate watches the event.
func (w automationHost) Occurred(e reaction.Occurrence) {
	m := w.m
	a := w.a
	if !a.rollout.Open() || !m.rolloutRun(a).Watches(e.Event, e.Instance) {
		return
	}

	format := raisedWithValue
	if m.settings.atLeast(formatBrakes) {
		format = eventValueFormat(a.automation.Scripts(), a.findDecl(e.Instance).Component, e.Event)
	}

	text := i18n.Textf("%s raised %s", e.Instance, e.Event)
	if e.Value != "" && format != "" {
		text = i18n.Textf(format, e.Instance, e.Event, e.Value)
	} else if info, _, _ := strings.Cut(e.Info, "\n"); info != "" {
		text = i18n.Textf("%s raised %s: %s", e.Instance, e.Event, info)
	}

	m.dirty = true
	m.rolloutRun(a).FailGate(e.Instance, text)
}

// Keeps returns the invariant that forbids the removal of the instance at path, or "" if there is none.
func (w automationHost) Keeps(path string) i18n.Text {
	return i18n.FromError(w.m.rolloutRun(w.a).CensusForRule(w.a.automation.Invariants(), "").Try(Remove{Path: path}))
}

// Room returns how many of the requested replicas of original may be added, and the invariant that allows no more.
func (w automationHost) Room(original string, copies int) (room int, invariant i18n.Text) {
	c := w.m.rolloutRun(w.a).CensusForRule(w.a.automation.Invariants(), "")
	for ; room < copies; room++ {
		if err := c.Try(Replicate{Path: original}); err != nil {
			return room, i18n.FromError(err)
		}
	}
	return room, ""
}
