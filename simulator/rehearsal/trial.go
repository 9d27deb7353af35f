package rehearsal

import (
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/plan"
)

// Fault is what goes wrong during a step.
type Fault string

// The faults.
const (
	Network Fault = "network" // it is cut when the step begins
	Agent   Fault = "agent"   // those of the step are killed while a recipe runs
	Manager Fault = "manager" // it is killed while a recipe runs, with the broker, which is a part of its process
)

// outage is how long a fault lasts.
const outage = time.Minute

// trial is a fault during a step. The zero value is none.
type trial struct {
	step  Step // as it went without a fault
	fault Fault
}

// try executes the plan again for each step and each fault. after is how it ends without one.
func (r *Result) try(s Scene, after []manager.Status) {
	for i, step := range s.Steps {
		if !simulated(step) {
			continue
		}
		if s.Enough != nil && s.Enough() {
			r.Untried++
			continue
		}
		r.Cuts++
		before := len(r.Unsafe)
		for _, f := range []Fault{Network, Agent, Manager} {
			w := s.Fresh()
			perform(w, s.Steps, trial{r.Steps[i], f})
			if paths := differences(after, w.Statuses()); len(paths) > 0 {
				r.Unsafe = append(r.Unsafe, Unsafe{step.Number, f, paths})
			}
		}
		if len(r.Unsafe) == before {
			r.Safe++
		}
	}
}

// inject lets the fault happen during a step that has just begun, and ends it after the outage.
func (t trial) inject(w World, s plan.Step) {
	busy := func(st manager.Status) bool { return !st.Machine && st.State.Transitive() && within(st.Path, s.Path) }
	if t.fault != Network {
		runUntil(w, w.Now()+time.Duration(t.step.Lasts), func() bool { return slices.ContainsFunc(w.Statuses(), busy) })
	}
	switch t.fault {
	case Network:
		_ = w.Break(fault.Partition{}) // it can always be cut
	case Manager:
		_ = w.Break(fault.StopBroker{}) // it runs
	case Agent:
		for _, st := range w.Statuses() {
			if st.Machine && (within(st.Path, s.Path) || within(s.Path, st.Path)) {
				_ = w.Break(fault.Kill{Machine: st.Path}) // it may have no agent yet
			}
		}
	}
	runUntil(w, w.Now()+outage, func() bool { return false })
	if t.fault == Manager {
		w.RestartManager()
	}
	_ = w.Break(fault.Heal{})
}

// runUntil lets a world run until a time, or until something is so.
func runUntil(w World, end time.Duration, so func() bool) {
	for w.Now() < end && !so() && w.Step() {
		continue
	}
}

// within reports whether a path is another one, or below it.
func within(path, above string) bool { return path == above || strings.HasPrefix(path, above+"/") }
