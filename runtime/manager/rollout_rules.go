package manager

import (
	"errors"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager/reaction"
)

// wayBackBegins is how long rules wait for the way back of an aborted rollout.
const wayBackBegins = time.Minute

// RolloutHolds implements reaction.World for a rollout with an Order. Any other one holds rules by reaction.Push.
func (w world) RolloutHolds(effect reaction.Effect, instance string) i18n.Text {
	r := &w.a.rollout
	switch {
	case r.order == nil:
	case !r.status.Open():
		if w.m.now.Sub(r.status.Ended) < wayBackBegins {
			return "the rollout was aborted, and its way back has not begun"
		}
	case effect == reaction.Shrinks:
		return "a rollout is in progress"
	case effect == reaction.Repaired && w.a.inBatch(instance):
		return "the rollout is changing this instance"
	}
	return ""
}

// inBatch reports whether a repair would touch an instance that the rollout is changing, or has stopped. A machine that
// has ended or is silent is repaired all the same, because the step could not end otherwise.
func (a *app) inBatch(path string) bool {
	r := &a.rollout
	if i, ok := a.paths[path]; !ok || !a.reachable(a.nodes[i].host) {
		return false
	}
	return slices.ContainsFunc(r.open, func(o openStep) bool { return related(o.path, path) }) ||
		slices.ContainsFunc(r.steps[r.next:], func(s RolloutStep) bool {
			op, starts := s.Op.(StartAlone)
			i, there := a.paths[op.Path]
			return starts && there && related(op.Path, path) && a.nodes[i].state == lifecycle.DeployedStopped
		})
}

// standingInvariants returns the invariants that also hold between rollouts: those without ages and percentages.
func standingInvariants(list []model.Script) []rollout.Line {
	return slices.DeleteFunc(rollout.Of(list), func(l rollout.Line) bool {
		return !l.Kind.Invariant() || l.Aged() || l.Amount.Percent
	})
}

// keepsInvariants refuses an operation of a rule that would make an invariant worse. What is added counts as started, so
// that nothing is left half made. What is repaired counts as broken already.
func (a *app) keepsInvariants(r *run, op Op) error {
	lines := a.ruleInvariants()
	name, instance := reaction.Split(r.key)
	of := a.auto.files().rule(name)
	if _, undeploys := op.(UndeployAll); undeploys && of != nil && !of.Urgent && a.rollout.order != nil {
		return errors.New("a rollout is in progress, and the rule would not deploy it again")
	}
	if r.origin != FromRule || len(lines) == 0 {
		return nil
	}
	c := newCensus(a, lines)
	if of != nil && of.Effect == reaction.Repaired && instance != "" {
		c.stop(a.subtree(instance, false))
		_ = c.worse() // it is the base for the operation
	}
	return c.tryForRule(op)
}

// ruleInvariants returns the invariants that rules must keep now.
func (a *app) ruleInvariants() []rollout.Line {
	if order := a.rollout.order; order != nil {
		return slices.Concat(a.auto.files().invariants, order.Invariants)
	}
	return a.auto.files().invariants
}

// tryForRule is try, and counts what the operation adds as started.
func (c *census) tryForRule(op Op) error {
	a := c.a
	var added []string
	switch op := op.(type) {
	case Add:
		added = []string{op.Instance.Component}
	case Replicate:
		for _, i := range a.subtree(op.Path, false) {
			added = append(added, a.nodes[i].decl.Component)
		}
	case Remove:
		return c.try(UndeployAll{Path: op.Path})
	}
	pinned := a.lastPinned()
	for _, component := range added {
		age := a.rollout.newAge(component)
		if pinned[component] != "" {
			age = rollout.Old
		}
		c.add(standing{class{component, age}, serving}, 1)
	}
	return c.try(op)
}
