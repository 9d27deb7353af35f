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

// execution is a plan that the manager of a world executes.
type execution struct {
	World
	plan    plan.Plan
	enough  func() bool      // see Scene
	visitor *visitor.Visitor // nil for none

	start  time.Duration
	begins []time.Duration // of the steps so far, in the time of the world
	// shown are the same times since the start, with the watches that were skipped.
	shown      []time.Duration
	skipped    time.Duration
	promotions int  // gates that wait for a user
	passed     int  // number of the last gate that needs no further look
	abandoned  bool // enough has ended it

	// Only plans with phases record what the instances do.
	initial []property.Presence
	moments []moment
}

// moment is an event that has changed instances.
type moment struct {
	at      time.Duration // since the start
	begun   int           // number of steps
	changes []property.Presence
}

// longestWatch is the longest watch that is waited for. Others are promoted, and their time is added.
const longestWatch = 15 * time.Second

// begin gives the rollout of a plan to the manager of a world.
func begin(w World, p plan.Plan) *execution {
	x, r := &execution{World: w, plan: p, start: w.Now()}, p.Rollout()
	for k, s := range p.Steps {
		if !simulated(s) {
			r.Steps[k].Op = nil
		}
	}

	if len(p.Phases) > 0 {
		x.initial = w.Changes(nil)
	}

	w.Do(r)
	x.record()
	return x
}

func (x *execution) elapsed() time.Duration { return x.Now() - x.start + x.skipped }

// record notes the steps that have begun, and the instances that have changed.
func (x *execution) record() {
	x.noteBegun(min(x.RolloutBegun(), len(x.plan.Steps)))

	if len(x.plan.Phases) == 0 {
		return
	}

	if changes := x.Changes(nil); changes != nil {
		x.moments = append(x.moments, moment{x.elapsed(), len(x.begins), changes})
	}
}

func (x *execution) noteBegun(steps int) {
	for len(x.begins) < steps {
		x.begins, x.shown = append(x.begins, x.Now()), append(x.shown, x.elapsed())
	}
}

// runFor lets the world run for a time, or until something is so.
func (x *execution) runFor(d time.Duration, so func() bool) {
	for end := x.Now() + d; x.Now() < end && !so() && x.Step(); {
		x.record()
	}
}

// reach lets the world run until a step has begun, and passes the gates before it. It returns false if the world comes
// to rest first, or begins no step for a long time.
func (x *execution) reach(step int) bool {
	for since := x.Now(); len(x.begins) < step; {
		begun, before := len(x.begins), x.Now()
		x.passGate()
		x.runFor(time.Second, func() bool { return len(x.begins) > begun })

		x.abandoned = x.Abandoned() || (x.enough != nil && x.enough())
		switch {
		case x.abandoned:
			return false
		case len(x.begins) > begun:
			since = x.Now()
		case x.Now() == before || x.Now()-since > whatif.Longest || x.AtRest():
			return false
		}
	}

	return true
}

// finish lets the world come to rest. Steps that never begin get that time.
func (x *execution) finish() {
	x.reach(len(x.plan.Steps) + 1)
	x.noteBegun(len(x.plan.Steps))
}

// passGate promotes the rollout if it is at a gate that does not open soon.
func (x *execution) passGate() {
	n := len(x.begins)
	if n == x.passed || x.plan.Steps[n-1].Kind != plan.Watch {
		return
	}

	r := x.Rollout()
	if r.State != manager.RolloutRunning || r.Stage == "" {
		return
	}

	x.passed = n

	switch left := r.Until.Sub(simulator.Epoch.Add(x.Now())); {
	case r.Until.IsZero():
		x.promotions++
	case left <= longestWatch:
		return
	default:
		x.skipped += left
		if x.visitor != nil {
			x.visitor.Pass(left)
		}
	}

	x.Do(manager.PromoteRollout{})
	x.record()
}

// lasts returns the time until the end of the rollout, or until the last change of a state if that is later.
func (x *execution) lasts(h history) time.Duration {
	end := x.start
	if len(h.states) > 0 {
		end = h.states[len(h.states)-1].At
	}

	if r := x.Rollout(); len(x.plan.Phases) > 0 && !r.Ended.IsZero() {
		end = max(end, r.Ended.Sub(simulator.Epoch))
	}

	return end - x.start + x.skipped
}
