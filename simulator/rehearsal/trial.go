package rehearsal

import (
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/plan"
)

// outage is how long a fault lasts.
const outage = time.Minute

// trial is a fault during a step. The zero value is none.
type trial struct {
	step  api.RehearsedStep // as it went without a fault
	fault api.TrialFault
}

// try executes the plan again for each step and each fault. after is how it ends without one.
func try(r *api.Rehearsal, s Scene, after []manager.Status) {
	for i, step := range s.Plan.Steps {
		if !simulated(step) || step.Kind == plan.Recipes {
			continue
		}
		if s.Enough != nil && s.Enough() {
			r.Untried++
			continue
		}
		r.Cuts++
		before := len(r.Unsafe)
		for _, f := range []api.TrialFault{api.NetworkFault, api.AgentFault, api.ManagerFault} {
			w := s.Fresh()
			perform(w, s.Plan, trial{r.Steps[i], f})
			if paths := differences(after, w.Statuses()); len(paths) > 0 {
				r.Unsafe = append(r.Unsafe, api.UnsafeStep{Number: step.Number, Fault: f, Other: paths})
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
	if t.fault != api.NetworkFault {
		runUntil(w, w.Now()+time.Duration(t.step.Lasts), func() bool { return slices.ContainsFunc(w.Statuses(), busy) })
	}
	switch t.fault {
	case api.NetworkFault:
		_ = w.Break(fault.Partition{}) // it can always be cut
	case api.ManagerFault:
		_ = w.Break(fault.StopBroker{}) // it runs
	case api.AgentFault:
		for _, st := range w.Statuses() {
			if st.Machine && (within(st.Path, s.Path) || within(s.Path, st.Path)) {
				_ = w.Break(fault.Kill{Machine: st.Path}) // it may have no agent yet
			}
		}
	}
	runUntil(w, w.Now()+outage, func() bool { return false })
	if t.fault == api.ManagerFault {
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
