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

// bringUp is the verb of an instruction of a repair that starts an instance without those below it.
const bringUp = "bring up"

// repair is the last repair of an application that has begun.
type repair struct {
	path  string
	begun time.Time
}

// beginRepair returns the instructions of rule.Repair. It stops or undeploys the instance, starts it, and gives those
// below it the state that they had. If the rule itself has changed instances before, all are started.
func (x *Engine) beginRepair(r *run) (orders []order) {
	path := r.given["EVENT_INSTANCE"]
	add := func(verb, path string) {
		orders = append(orders, order{
			kind: command.Bulk,
			line: len(orders) + 1,
			text: verb + " " + path,
			verb: verb,
			path: path,
		})
	}

	stop := func(path string) {
		orders = append(orders, order{
			kind:   command.Change,
			line:   len(orders) + 1,
			text:   "change status of " + path + " to deployed stopped",
			path:   path,
			status: lifecycle.DeployedStopped.String(),
		})
	}

	var below []int32
	top, there := x.Tree.Find(path)
	there = there && x.Has.Brakes
	if there {
		x.repair = repair{path, x.Now}
		below = x.Tree.Below(top)[1:]
	}

	switch {
	case r.replace:
		add("undeploy all", path)
	case there && x.Tree.At(top).Machine: // a machine is never stopped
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

	add(bringUp, path)

	for _, i := range below {
		if n := x.Tree.At(i); n.shouldRun() {
			add(bringUp, n.Path)
		} else if n.Goal == lifecycle.DeployedStopped && r.replace {
			stop(n.Path)
		}
	}

	return orders
}

// repaired reports whether all that the last repair has requested is started, or something has failed for good.
func (x *Engine) repaired() bool {
	done := true
	for _, i := range x.subtree(x.repair.path) {
		switch n := x.Tree.At(i); {
		case n.gaveUpSince(x.repair.begun) && !x.Tree.Is(i, Pending):
			return true
		case n.shouldRun() && (n.State != lifecycle.DeployedStarted || x.Tree.Is(i, Pending)):
			done = false
		}
	}

	return done
}

// withRepairState corrects the result of the last repair, whose command ends when it has made its requests. It is
// pending until its instances are started. It has failed while its target fails to replace the machine, or if software
// has failed for good during it.
func (x *Engine) withRepairState(r status.Result) status.Result {
	if r.Command != rule.Repair || r.Ending != status.CommandDone || !r.At.Equal(x.repair.begun) {
		return r
	}

	if !x.repaired() {
		r.Ending = status.RepairPending
	}

	for _, i := range x.subtree(x.repair.path) {
		n := x.Tree.At(i)
		f := n.Failure
		if f == nil || f.Time.Before(r.At) {
			continue
		}

		ofTarget := f.Operation == lifecycle.TerminateMachine || f.Operation == lifecycle.CreateMachine
		if ofTarget || (n.gaveUpSince(r.At) && f.Time.Sub(r.At) < reaction.RepairTime) {
			r.ReasonText = i18n.FromError(n.failureError())
			r.Ending = status.CommandFailed
			r.Reason = r.ReasonText.String()
			break
		}
	}

	return r
}

// OtherRepair ignores repairs below the instance, because they cannot end while it is broken.
func (x world) OtherRepair(path string, queued bool) (other string, begun time.Time) {
	if last := x.repair; last.path != "" && !model.Within(last.path, path) && !x.repaired() {
		other = last.path
		begun = last.begun
	}

	for k := range x.runs {
		r := &x.runs[k]
		if of := r.given["EVENT_INSTANCE"]; queued && r.command == rule.Repair &&
			!model.Within(of, path) && r.fired.After(begun) {
			other = of
			begun = r.fired
		}
	}

	return other, begun
}

// sick reports whether an event of a probe holds at an instance for which a rule repairs.
func (x *Engine) sick(i int32, now time.Time) bool {
	holds := func(e rule.Word) bool {
		c := x.files().condition(e.Text)
		switch {
		case e.Text == rule.ProbeFailed: // also a short failure, because one instance is the first with a long one
			return slices.ContainsFunc(x.samplesOf(i, now), func(s sample) bool { return s.Failure != "" })
		case c == nil:
			return x.holding(i, e.Text, now) > 0
		case c.Aggregation == rule.All:
			return x.holding(i, c.Event, now) > 0
		}

		n := x.Tree.At(i).probed()
		value, at := n.value(c.Quantity, now)
		return n.Component == c.Component && !at.IsZero() && c.Holds(value)
	}

	rules := x.files().rules
	for k := range rules {
		r := &rules[k]
		if r.Effect == reaction.Repaired && slices.ContainsFunc(r.Events, holds) &&
			(r.Any || !slices.ContainsFunc(r.Events, func(e rule.Word) bool { return !holds(e) })) {
			return true
		}
	}

	return false
}

// Sick leaves out instances on silent machines, of which nothing is known.
func (x world) Sick(component string) (sick, all int) {
	for i := range x.Tree.All(component) {
		n := x.Tree.At(i)
		if !n.shouldRun() || !x.Tree.Is(i, Reachable) {
			continue
		}

		all++

		if n.Failure != nil || n.State == lifecycle.Unresolved || x.sick(i, x.Now) {
			sick++
		}
	}

	return sick, all
}

func (x world) EngineRestarts(path string) bool {
	i, there := x.Tree.Find(path)
	return there && x.Restarts && x.Tree.At(x.Tree.At(i).Host).State == lifecycle.Problem
}
