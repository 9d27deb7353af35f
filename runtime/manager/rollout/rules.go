package rollout

import (
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	spec "github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/operation"
)

// rollbackTimeout is how long rules wait for the rollback of an aborted rollout.
const rollbackTimeout = time.Minute

// HoldsRule returns why a rollout with an order holds a rule; "" if it does not. The rule shrinks the application, or
// repairs the instance at a path, or neither. Other rollouts use Observer.HoldRules.
func (r *Run) HoldsRule(shrinks bool, repairs string) i18n.Text {
	switch {
	case r.order == nil:
	case !r.Open():
		if r.Now.Sub(r.status.Ended) < rollbackTimeout {
			return "the rollout was aborted, and its way back has not begun"
		}
	case shrinks:
		return "a rollout is in progress"
	case r.inBatch(repairs):
		return "the rollout is changing this instance"
	}

	return ""
}

// inBatch reports whether a repair would touch an instance that the rollout is changing, or has stopped. A machine that
// has ended or is silent is repaired all the same, because the step could not end otherwise.
func (r *Run) inBatch(path string) bool {
	if n, _, _ := r.lookup(path); !n.Reachable {
		return false
	}

	related := func(other string) bool {
		return other != "" && (model.Within(path, other) || model.Within(other, path))
	}
	return slices.ContainsFunc(r.open, func(o openStep) bool { return related(o.path) }) ||
		slices.ContainsFunc(r.steps[r.next:], func(s operation.RolloutStep) bool {
			op, starts := s.Op.(operation.StartAlone)
			n, _, there := r.lookup(op.Path)
			return starts && there && related(op.Path) && n.State == lifecycle.DeployedStopped
		})
}

// CensusForRule counts for the invariants that rules must keep now: the standing ones, and those of the rollout. The
// instance that the rule repairs, if any, counts as broken already.
func (r *Run) CensusForRule(standing []spec.Line, repairs string) *Census {
	if r.order != nil {
		standing = slices.Concat(standing, r.order.Invariants)
	}

	if len(standing) == 0 {
		return &Census{}
	}

	c := newCensus(r, standing)
	if repairs != "" {
		c.stop(r.Subtree(repairs, false))
		_ = c.worse() // it is the base for the operation
	}

	return c
}

// Try refuses an operation of a rule that would make an invariant worse, and else counts it as begun. What it adds
// counts as started, so that nothing is left half made.
func (c *Census) Try(op operation.Op) error {
	if len(c.lines) == 0 {
		return nil
	}

	var added []string
	switch op := op.(type) {
	case operation.Add:
		added = []string{op.Instance.Component}
	case operation.Replicate:
		for _, i := range c.r.Subtree(op.Path, false) {
			added = append(added, c.r.At(i).Component)
		}
	case operation.Remove:
		return c.try(operation.UndeployAll{Path: op.Path})
	}

	pinned := c.r.LastPinned()
	for _, component := range added {
		age := c.r.Age(component, false)
		if pinned[component] != "" {
			age = spec.Old
		}
		c.add(counted{class{component, age}, serving}, 1)
	}

	return c.try(op)
}
