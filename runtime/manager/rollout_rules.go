package manager

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	spec "github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/runtime/manager/reaction"
)

// RolloutHolds implements reaction.World.
func (w world) RolloutHolds(effect reaction.Effect, instance string) i18n.Text {
	if effect != reaction.Repaired {
		instance = ""
	}
	return w.m.rolling(w.a).HoldsRule(effect == reaction.Shrinks, instance)
}

// standingInvariants returns the invariants that also hold between rollouts: those without ages and percentages.
func standingInvariants(list []model.Script) []spec.Line {
	return slices.DeleteFunc(spec.Of(list), func(l spec.Line) bool {
		return !l.Kind.Invariant() || l.Aged() || l.Amount.Percent
	})
}

// keepsInvariants refuses an operation of a rule that would make an invariant worse.
func (m *Manager) keepsInvariants(a *app, r *run, op Op) error {
	name, instance := reaction.Split(r.key)
	of := a.auto.files().rule(name)
	if _, undeploys := op.(UndeployAll); undeploys && of != nil && !of.Urgent && a.rollout.Ordered() {
		return i18n.Errorf("a rollout is in progress, and the rule would not deploy it again")
	}
	if r.origin != FromRule {
		return nil
	}
	if of == nil || of.Effect != reaction.Repaired {
		instance = ""
	}
	return m.rolling(a).CensusForRule(a.auto.files().invariants, instance).Try(op)
}

// gateEvent aborts the rollout for an event that the open gate watches.
func (m *Manager) gateEvent(a *app, e reaction.Occurrence) {
	if !a.rollout.Open() || !m.rolling(a).Watches(e.Event, e.Instance) {
		return
	}
	format := raisedWithValue
	if m.settings.since(formatBrakes) {
		format = valueWords(a.auto.scripts, a.find(e.Instance).Component, e.Event)
	}
	text := i18n.Textf("%s raised %s", e.Instance, e.Event)
	if e.Value != "" && format != "" {
		text = i18n.Textf(format, e.Instance, e.Event, e.Value)
	} else if info, _, _ := strings.Cut(e.Info, "\n"); info != "" {
		text = i18n.Textf("%s raised %s: %s", e.Instance, e.Event, info)
	}
	m.dirty = true
	m.rolling(a).Raised(e.Instance, text)
}
