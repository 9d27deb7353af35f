package manager

import (
	"slices"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/command"
	"github.com/roboconf/workbench/model/rule"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager/reaction"
)

// bringUp is the verb of an instruction of a repair that starts an instance without those below it.
const bringUp = "bring up"

// repair is the last repair of an application that has begun.
type repair struct {
	path  string
	begun time.Time
}

// setGoal records the state that was requested of an instance. Those below it follow it down (LC-42).
func (a *app) setGoal(i int32, wanted lifecycle.State) {
	if a.nodes[i].goal = wanted; wanted == lifecycle.DeployedStarted {
		return
	}
	for _, d := range a.below(i) {
		if n := &a.nodes[d]; wanted == lifecycle.NotDeployed || n.goal == lifecycle.DeployedStarted && !n.machine {
			n.goal = wanted
		}
	}
}

// assumedGoal returns the goal of an instance from a journal that has none.
func (n *node) assumedGoal() lifecycle.State {
	if n.state == lifecycle.DeployedStopped && n.failure == nil {
		return n.state
	}
	return lifecycle.DeployedStarted
}

// beginRepair returns the instructions of rule.Repair. It stops or undeploys the instance, starts it, and gives those
// below it the state that they had. If the rule itself has changed instances before, all are started.
func (m *Manager) beginRepair(a *app, r *run) (orders []order) {
	path := r.given["EVENT_INSTANCE"]
	add := func(verb, path string) {
		orders = append(orders, order{
			kind: command.Bulk, line: len(orders) + 1, text: verb + " " + path, verb: verb, path: path,
		})
	}
	stop := func(path string) {
		orders = append(orders, order{
			kind: command.Change, line: len(orders) + 1, text: "change status of " + path + " to deployed stopped",
			path: path, status: lifecycle.DeployedStopped.String(),
		})
	}
	var below []int32
	top, there := a.paths[path]
	if there = there && m.settings.since(formatBrakes); there {
		a.auto.repair, below = repair{path, m.now}, a.below(top)[1:]
	}
	switch {
	case r.replace:
		add("undeploy all", path)
	case there && a.nodes[top].machine: // a machine is never stopped
		for _, i := range a.software([]int32{top}) {
			stop(a.nodes[i].path)
		}
	default:
		stop(path)
	}
	if r.committed || !slices.ContainsFunc(below, func(i int32) bool { return !a.nodes[i].shouldRun() }) {
		add("deploy and start all", path)
		return orders
	}
	add(bringUp, path)
	for _, i := range below {
		if n := &a.nodes[i]; n.shouldRun() {
			add(bringUp, n.path)
		} else if n.goal == lifecycle.DeployedStopped && r.replace {
			stop(n.path)
		}
	}
	return orders
}

func (n *node) shouldRun() bool { return n.goal == lifecycle.DeployedStarted }

// repaired reports whether all that the last repair has requested is started, or something has failed for good.
func (a *app) repaired() bool {
	done := true
	for _, i := range a.subtree(a.auto.repair.path, false) {
		switch n := &a.nodes[i]; {
		case n.gaveUpSince(a.auto.repair.begun) && !a.isPending(i):
			return true
		case n.shouldRun() && (n.state != lifecycle.DeployedStarted || a.isPending(i)):
			done = false
		}
	}
	return done
}

// OtherRepair ignores repairs below the instance, because they cannot end while it is broken.
func (w world) OtherRepair(path string, queued bool) (other string, begun time.Time) {
	if last := w.a.auto.repair; last.path != "" && !model.Within(last.path, path) && !w.a.repaired() {
		other, begun = last.path, last.begun
	}
	for k := range w.a.auto.runs {
		r := &w.a.auto.runs[k]
		if of := r.given["EVENT_INSTANCE"]; queued && r.command == rule.Repair && !model.Within(of, path) && r.fired.After(begun) {
			other, begun = of, r.fired
		}
	}
	return other, begun
}

// sick reports whether an event of a probe holds at an instance for which a rule repairs.
func (a *app) sick(i int32, now time.Time) bool {
	holds := func(e rule.Word) bool {
		c := a.auto.files().condition(e.Text)
		switch {
		case e.Text == rule.ProbeFailed: // also a short failure, because one instance is the first with a long one
			return slices.ContainsFunc(a.samplesOf(i, now), func(s sample) bool { return s.Failure != "" })
		case c == nil:
			return a.holding(i, e.Text, now) > 0
		case c.Aggregation == rule.All:
			return a.holding(i, c.Event, now) > 0
		}
		value, at := a.nodes[i].value(c.Quantity, now)
		return a.nodes[i].decl.Component == c.Component && !at.IsZero() && c.Holds(value)
	}
	rules := a.auto.files().rules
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
func (w world) Sick(component string) (sick, all int) {
	for i := range int32(len(w.a.nodes)) {
		n := &w.a.nodes[i]
		if !n.used || n.decl.Component != component || !n.shouldRun() || !w.a.reachable(n.host) {
			continue
		}
		if all++; n.failure != nil || n.state == lifecycle.Unresolved || w.a.sick(i, w.m.now) {
			sick++
		}
	}
	return sick, all
}
