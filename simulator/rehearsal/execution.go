package rehearsal

import (
	"time"

	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/plan"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/property"
	"github.com/roboconf/workbench/simulator/visitor"
	"github.com/roboconf/workbench/simulator/whatif"
)

// execution is a plan that the manager of a simulated world executes.
type execution struct {
	World
	plan plan.Plan
	// enough is Scene.Enough, or nil.
	enough func() bool
	// visitor is nil if the execution has no visitor.
	visitor *visitor.Visitor

	start time.Duration
	// beginTimes has the time at which each step has begun so far, on the clock of the world.
	beginTimes []time.Duration
	// shownTimes has the same times relative to the start, including the watches that were skipped.
	shownTimes []time.Duration
	// skippedTime is the total time of the watches that were cut short.
	skippedTime time.Duration
	// promotions counts the gates that wait for a user.
	promotions int
	// passedGate is the number of the last gate that needs no further attention.
	passedGate int
	// abandoned is true if the execution was ended early.
	abandoned bool

	// Only plans with phases record what the instances do.
	initial []property.Presence
	moments []moment
}

// moment is an event of the world that has changed instances.
type moment struct {
	// at is the time since the start.
	at time.Duration
	// begun is the number of steps that had begun.
	begun   int
	changes []property.Presence
}

// longestWatch is the longest watch that a rehearsal waits for. Longer watches are promoted, and their time is added.
const longestWatch = 15 * time.Second

// startExecution gives the rollout of a plan to the manager of a world.
func startExecution(w World, p plan.Plan) *execution {
	x := &execution{World: w, plan: p, start: w.Now()}
	r := p.Rollout()
	for k, s := range p.Steps {
		if !isSimulated(s) {
			r.Steps[k].Op = nil
		}
	}

	if len(p.Phases) > 0 {
		x.initial = w.Changes(nil)
	}

	w.Do(r)
	x.recordProgress()
	return x
}

// elapsed returns the time since the start, including the watches that were skipped.
func (x *execution) elapsed() time.Duration { return x.Now() - x.start + x.skippedTime }

// recordProgress records the steps that have begun, and the instances that have changed.
func (x *execution) recordProgress() {
	x.recordBegun(min(x.RolloutBegun(), len(x.plan.Steps)))

	if len(x.plan.Phases) == 0 {
		return
	}

	if changes := x.Changes(nil); changes != nil {
		x.moments = append(x.moments, moment{x.elapsed(), len(x.beginTimes), changes})
	}
}

// recordBegun records the current time for the steps up to a number that have no time yet.
func (x *execution) recordBegun(steps int) {
	for len(x.beginTimes) < steps {
		x.beginTimes = append(x.beginTimes, x.Now())
		x.shownTimes = append(x.shownTimes, x.elapsed())
	}
}

// runFor lets the world run for the time d, or until done returns true.
func (x *execution) runFor(d time.Duration, done func() bool) {
	for end := x.Now() + d; x.Now() < end && !done() && x.Step(); {
		x.recordProgress()
	}
}

// runUntilStep lets the world run until a step has begun, and passes the gates before that step. It returns false if
// the world comes to rest first, or begins no step for a long time.
func (x *execution) runUntilStep(step int) bool {
	for since := x.Now(); len(x.beginTimes) < step; {
		begun := len(x.beginTimes)
		before := x.Now()
		x.passGate()
		x.runFor(time.Second, func() bool { return len(x.beginTimes) > begun })

		hadEnough := func() bool { return x.enough != nil && x.enough() }
		x.abandoned = x.Abandoned() || hadEnough()

		switch {
		case x.abandoned:
			return false
		case len(x.beginTimes) > begun:
			since = x.Now()
		case x.Now() == before || x.Now()-since > whatif.Longest || x.AtRest():
			return false
		}
	}

	return true
}

// runToEnd lets the world come to rest. Steps that never begin get that time as their beginning.
func (x *execution) runToEnd() {
	x.runUntilStep(len(x.plan.Steps) + 1)
	x.recordBegun(len(x.plan.Steps))
}

// passGate promotes the rollout if it is at a gate that does not open soon.
func (x *execution) passGate() {
	n := len(x.beginTimes)
	if n == x.passedGate || x.plan.Steps[n-1].Kind != plan.Watch {
		return
	}

	r := x.Rollout()
	if r.State != manager.RolloutRunning || r.Stage == "" {
		return
	}

	x.passedGate = n

	switch left := r.Until.Sub(simulator.Epoch.Add(x.Now())); {
	case r.Until.IsZero():
		x.promotions++
	case left <= longestWatch:
		return
	default:
		x.skippedTime += left
		if x.visitor != nil {
			x.visitor.Pass(left)
		}
	}

	x.Do(manager.PromoteRollout{})
	x.recordProgress()
}

// totalDuration returns the time until the end of the rollout, or until the last change of a state if that is later.
func (x *execution) totalDuration(h history) time.Duration {
	end := x.start
	if len(h.states) > 0 {
		end = h.states[len(h.states)-1].At
	}

	if r := x.Rollout(); len(x.plan.Phases) > 0 && !r.Ended.IsZero() {
		end = max(end, r.Ended.Sub(simulator.Epoch))
	}

	return end - x.start + x.skippedTime
}
