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

// HoldsRule returns why a rollout with an order holds back a rule, or "" if it does not. shrinks is true if the rule
// shrinks the application, and repairPath is the path of the instance that it repairs, if any. Rollouts without an
// order use Observer.HoldRules instead.
func (r *Run) HoldsRule(shrinks bool, repairPath string) i18n.Text {
	switch {
	case r.order == nil:
		// Without an order, no single rule is held back.
	case !r.Open():
		if r.Now.Sub(r.status.Ended) < rollbackTimeout {
			return "the rollout was aborted, and its rollback has not started"
		}
	case shrinks:
		return "a rollout is in progress"
	case r.isInBatch(repairPath):
		return "the rollout is changing this instance"
	}

	return ""
}

// isInBatch reports whether repairing the instance at path would touch an instance that the rollout is changing or has
// stopped. A machine that has exited or is silent may be repaired regardless, because the step could not finish
// otherwise.
func (r *Run) isInBatch(path string) bool {
	if n, _, _ := r.lookup(path); !n.Reachable {
		return false
	}

	related := func(other string) bool {
		return other != "" && (model.Within(path, other) || model.Within(other, path))
	}
	isChanging := func(o openStep) bool { return related(o.path) }
	startsLater := func(s operation.RolloutStep) bool {
		op, starts := s.Op.(operation.StartAlone)
		n, _, found := r.lookup(op.Path)
		isStopped := found && n.State == lifecycle.DeployedStopped
		return starts && isStopped && related(op.Path)
	}

	return slices.ContainsFunc(r.openSteps, isChanging) || slices.ContainsFunc(r.steps[r.nextStep:], startsLater)
}

// CensusForRule returns a census for the invariants that rules must keep now: the standing invariants and the
// invariants of the rollout. The instance at repairPath, if any, counts as already broken.
func (r *Run) CensusForRule(standing []spec.Line, repairPath string) *Census {
	if r.order != nil {
		standing = slices.Concat(standing, r.order.Invariants)
	}

	if len(standing) == 0 {
		return &Census{}
	}

	c := newCensus(r, standing)
	if repairPath != "" {
		c.countStopped(r.Subtree(repairPath, false))
		_ = c.checkWorsened() // This only sets the base for the operation.
	}

	return c
}

// Try refuses an operation of a rule that would make an invariant worse, and otherwise counts it as begun. The
// instances that it adds count as started, so that a rule leaves nothing half made.
func (c *Census) Try(op operation.Op) error {
	if len(c.lines) == 0 {
		return nil
	}

	var added []string
	switch op := op.(type) {
	case operation.Add:
		added = []string{op.Instance.Component}
	case operation.Replicate:
		for _, i := range c.run.Subtree(op.Path, false) {
			added = append(added, c.run.At(i).Component)
		}
	case operation.Remove:
		return c.tryOperation(operation.UndeployAll{Path: op.Path})
	}

	pinned := c.run.LastPinned()
	for _, component := range added {
		age := c.run.Age(component, false)
		if pinned[component] != "" {
			age = spec.Old
		}
		c.addToCounts(countedInstance{instanceClass{component, age}, servingCount}, 1)
	}

	return c.tryOperation(op)
}
