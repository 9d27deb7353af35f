package automation

import (
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/command"
	"github.com/roboconf/workbench/model/rule"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager/reaction"
	"github.com/roboconf/workbench/runtime/status"
)

// verbBringUp is the verb of the instruction with which a repair starts an instance, but not the instances below it.
const verbBringUp = "bring up"

// repairRecord identifies the last repair that has begun in an application.
type repairRecord struct {
	path      string
	startedAt time.Time
}

// beginRepair returns the instructions of rule.Repair. They stop or undeploy the instance, start it, and give the
// instances below it the state that they had. If the rule itself has changed instances before, all instances are
// started.
func (x *Engine) beginRepair(r *commandRun) (orders []instruction) {
	path := r.variables["EVENT_INSTANCE"]
	add := func(verb, path string) {
		orders = append(orders, instruction{
			kind: command.Bulk,
			line: len(orders) + 1,
			text: verb + " " + path,
			verb: verb,
			path: path,
		})
	}

	stop := func(path string) {
		orders = append(orders, instruction{
			kind:   command.Change,
			line:   len(orders) + 1,
			text:   "change status of " + path + " to deployed stopped",
			path:   path,
			status: lifecycle.DeployedStopped.String(),
		})
	}

	var below []int32
	top, found := x.Tree.Find(path)
	found = found && x.Has.Brakes
	if found {
		x.lastRepair = repairRecord{path, x.Now}
		below = x.Tree.Below(top)[1:]
	}

	switch {
	case r.replace:
		add("undeploy all", path)
	case found && x.Tree.At(top).Machine: // A machine is never stopped.
		for _, i := range x.Tree.Software(top) {
			stop(x.Tree.At(i).Path)
		}
	default:
		stop(path)
	}

	if r.committed || !slices.ContainsFunc(below, func(i int32) bool { return !x.Tree.At(i).shouldRun() }) {
		add("deploy and start all", path)
		return orders
	}

	add(verbBringUp, path)

	for _, i := range below {
		if n := x.Tree.At(i); n.shouldRun() {
			add(verbBringUp, n.Path)
		} else if n.Goal == lifecycle.DeployedStopped && r.replace {
			stop(n.Path)
		}
	}

	return orders
}

// isRepairOver reports whether all instances that the last repair has requested are started, or one has failed for
// good.
func (x *Engine) isRepairOver() bool {
	done := true
	for _, i := range x.subtree(x.lastRepair.path) {
		switch n := x.Tree.At(i); {
		case n.gaveUpSince(x.lastRepair.startedAt) && !x.Tree.Is(i, Pending):
			return true
		case !n.shouldRun():
		// The repair does not start this instance.
		case n.State != lifecycle.DeployedStarted || x.Tree.Is(i, Pending):
			done = false
		}
	}

	return done
}

// withRepairState corrects the result of the last repair, because its command ends as soon as it has made its requests.
// The repair is pending until its instances are started. It counts as failed while its target fails to replace the
// machine, or if software has failed for good during the repair.
func (x *Engine) withRepairState(r status.Result) status.Result {
	if r.Command != rule.Repair || r.Ending != status.CommandDone || !r.At.Equal(x.lastRepair.startedAt) {
		return r
	}

	if !x.isRepairOver() {
		r.Ending = status.RepairPending
	}

	for _, i := range x.subtree(x.lastRepair.path) {
		n := x.Tree.At(i)
		f := n.Failure
		if f == nil || f.Time.Before(r.At) {
			continue
		}

		ofTarget := f.Operation == lifecycle.TerminateMachine || f.Operation == lifecycle.CreateMachine
		gaveUpDuringRepair := n.gaveUpSince(r.At) && f.Time.Sub(r.At) < reaction.RepairTime
		if ofTarget || gaveUpDuringRepair {
			r.ReasonText = i18n.FromError(n.failureError())
			r.Ending = status.CommandFailed
			r.Reason = r.ReasonText.String()
			break
		}
	}

	return r
}

// OtherRepair returns another instance whose repair is not finished, and when that repair began. If queued is true, a
// repair that waits for other commands counts too. Repairs below the instance at path are ignored, because they cannot
// finish while that instance is broken.
func (x world) OtherRepair(path string, queued bool) (other string, begun time.Time) {
	if last := x.lastRepair; last.path != "" && !model.Within(last.path, path) && !x.isRepairOver() {
		other = last.path
		begun = last.startedAt
	}

	for k := range x.runs {
		r := &x.runs[k]
		instance := r.variables["EVENT_INSTANCE"]
		isOtherRepair := r.command == rule.Repair && !model.Within(instance, path)
		if queued && isOtherRepair && r.firedAt.After(begun) {
			other = instance
			begun = r.firedAt
		}
	}

	return other, begun
}

// needsRepair reports whether the events of probes for which some rule repairs hold at an instance.
func (x *Engine) needsRepair(i int32, now time.Time) bool {
	holds := func(e rule.Word) bool {
		c := x.parsedFiles().findCondition(e.Text)
		switch {
		case e.Text == rule.ProbeFailed:
			// A short failure counts too, because some instance is always the first whose failure has lasted long.
			return slices.ContainsFunc(x.samplesOf(i, now), func(s sample) bool { return s.Failure != "" })
		case c == nil:
			return x.countHolding(i, e.Text, now) > 0
		case c.Aggregation == rule.All:
			return x.countHolding(i, c.Event, now) > 0
		}

		n := x.Tree.At(i).asStarted()
		value, at := n.latestValue(c.Quantity, now)
		return n.Component == c.Component && !at.IsZero() && c.Holds(value)
	}

	rules := x.parsedFiles().rules
	for k := range rules {
		r := &rules[k]
		if r.Effect != reaction.Repaired || !slices.ContainsFunc(r.Events, holds) {
			continue
		}

		if r.Any || !slices.ContainsFunc(r.Events, func(e rule.Word) bool { return !holds(e) }) {
			return true
		}
	}

	return false
}

// Sick returns how many instances of a component need a repair, and how many should run. It leaves out the instances on
// silent machines, about which nothing is known.
func (x world) Sick(component string) (sick, all int) {
	for i := range x.Tree.All(component) {
		n := x.Tree.At(i)
		if !n.shouldRun() || !x.Tree.Is(i, Reachable) {
			continue
		}

		all++

		if n.Failure != nil || n.State == lifecycle.Unresolved || x.needsRepair(i, x.Now) {
			sick++
		}
	}

	return sick, all
}

// EngineRestarts reports whether an instance is on a silent machine that the target restarts automatically.
func (x world) EngineRestarts(path string) bool {
	i, found := x.Tree.Find(path)
	return found && x.Restarts && x.Tree.At(x.Tree.At(i).Host).State == lifecycle.Problem
}
