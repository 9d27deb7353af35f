package automation

import (
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager/reaction"
	"github.com/roboconf/workbench/runtime/operation"
	"github.com/roboconf/workbench/runtime/status"
)

// countAt counts the instances of a component in the subtree at path, which need not exist.
func (x *Engine) countAt(component, path string) int {
	if i, found := x.Tree.Find(path); found {
		return x.Tree.Count(component, i)
	}
	return 0
}

// checkRuleLimits refuses an operation of a command that would exceed a limit of its rule (RUL-24). A rule at its limit
// does not run at all, so this check is for a run that changes several instances, or that had to wait for its turn.
func (x *Engine) checkRuleLimits(key string, op operation.Op) error {
	name, _ := reaction.SplitKey(key)
	r := x.parsedFiles().findRule(name)
	if r == nil || r.Effect == reaction.Repaired {
		return nil
	}
	if !r.Most.Set() && !r.Least.Set() {
		return nil
	}

	cappedComponent := r.Most.Component.Text
	keptComponent := r.Least.Component.Text
	added := 0
	stopped := 0
	switch op := op.(type) {
	case operation.Add:
		if op.Instance.Component == cappedComponent {
			added = 1
		}
	case operation.Replicate:
		added = x.countAt(cappedComponent, op.Path)
	case operation.StopAll:
		stopped = x.countAt(keptComponent, op.Path)
	case operation.UndeployAll:
		stopped = x.countAt(keptComponent, op.Path)
	case operation.Remove:
		stopped = x.countAt(keptComponent, op.Path)
	}

	switch {
	case added > 0 && x.Tree.Count(cappedComponent, x.Tree.Roots()...)+added > r.Most.Count:
		return i18n.Errorf("the rule %s allows at most %d %s", name, r.Most.Count, cappedComponent)
	case stopped > 0 && x.Tree.Count(keptComponent, x.Tree.Roots()...)-stopped < r.Least.Count:
		return i18n.Errorf("the rule %s keeps at least %d %s", name, r.Least.Count, keptComponent)
	}

	return nil
}

// stoppedPath returns the path of the subtree that an operation stops, undeploys or deletes, or "" for other
// operations.
func stoppedPath(op operation.Op) string {
	switch op := op.(type) {
	case operation.StopAll:
		return op.Path
	case operation.UndeployAll:
		return op.Path
	case operation.Remove:
		return op.Path
	case operation.Request:
		if op.State != lifecycle.DeployedStarted {
			return op.Path
		}
	}

	return ""
}

// isHealthy reports whether an instance serves, will continue to serve, and needs no repair.
func (x *Engine) isHealthy(i int32, now time.Time) bool {
	return x.Tree.Is(i, Serving) && !x.Tree.Is(i, Leaving) && !x.needsRepair(i, now)
}

// checkEnoughHealthy refuses an operation of a rule that would leave too few healthy instances (RUL-25).
func (x *Engine) checkEnoughHealthy(key string, op operation.Op) error {
	name, _ := reaction.SplitKey(key)
	r := x.parsedFiles().findRule(name)
	path := stoppedPath(op)
	if !x.Has.Brakes || r == nil || path == "" {
		return nil
	}
	if r.Effect == reaction.Repaired || r.Scale != nil {
		return nil
	}

	if reason := x.protectionReason(r, path); reason != "" {
		return i18n.Errorf(reason)
	}

	return nil
}

// protectionReason returns why a rule must not stop the subtree at path, or "" if it may.
func (x *Engine) protectionReason(r *reaction.Rule, path string) (reason i18n.Text) {
	for _, i := range x.subtree(path) {
		component := x.Tree.At(i).Component
		limited := component == r.Least.Component.Text
		isProtected := limited || r.Effect == reaction.Shrinks
		if !isProtected || !x.isHealthy(i, x.Now) {
			continue
		}

		switch healthy, broken := x.countHealthOutside(path, component, x.Now); {
		case limited && healthy < r.Least.Count:
			const text = "the rule %s keeps at least %d %s: without %s, %d would serve"
			return i18n.Textf(text, r.Name.Text, r.Least.Count, component, path, healthy)
		case healthy == 0 && broken > 0 && !x.Graph.Policy(component).Job:
			reason = i18n.Textf("%s is the last %s that serves", x.Tree.At(i).Path, component)
		}
	}

	return reason
}

// countHealthOutside counts the instances of a component outside the subtree at path that are healthy, and the
// instances that should be healthy but are not.
func (x *Engine) countHealthOutside(path, component string, now time.Time) (healthy, broken int) {
	for i := range x.Tree.All(component) {
		switch n := x.Tree.At(i); {
		case model.Within(n.Path, path):
			// The instance is inside the subtree.
		case x.isHealthy(i, now):
			healthy++
		case n.shouldRun() && !x.Tree.Is(i, Leaving):
			broken++
		}
	}

	return healthy, broken
}

// checkInvariants refuses an operation of a rule that the rollout or its invariants forbid.
func (x *Engine) checkInvariants(r *commandRun, op operation.Op) error {
	if r.origin != status.FromRule {
		return nil
	}
	name, instance := reaction.SplitKey(r.ruleKey)
	return x.Rollout.Permits(op, x.parsedFiles().findRule(name), instance)
}
