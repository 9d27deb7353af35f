package simulator

import (
	"slices"
	"time"

	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator/scenario"
)

// Deed is an operation, a fault or a load that was applied to a world from outside. Only one of the three is set.
type Deed struct {
	After int           // number of events that the world had handled before
	At    time.Duration // virtual time
	Op    manager.Op
	Fault fault.Fault
	Load  scenario.Load
}

// Step returns the scenario step that is equivalent to the deed.
func (d Deed) Step() scenario.Step {
	switch {
	case d.Op != nil:
		return scenario.Do{Op: d.Op}
	case d.Fault != nil:
		return scenario.Break{Fault: d.Fault}
	}
	return d.Load
}

// Deeds returns the operations, faults and loads applied so far, in order.
func (w *World) Deeds() []Deed { return slices.Clone(w.deeds) }

// recordDeed records an operation, a fault or a load at the current time.
func (w *World) recordDeed(d Deed) {
	d.After = w.handled
	d.At = w.now
	w.deeds = append(w.deeds, d)
}

// Replay repeats the run of another world in this new world, up to the event that wrote the given entry of the trace.
// With the same model, options and deeds, everything happens as before. Later deeds are left out. It returns the number
// of repeated deeds.
func (w *World) Replay(deeds []Deed, entry int) int {
	for n, d := range deeds {
		if !w.runUntil(d.After, entry) {
			return n
		}

		w.now = max(w.now, d.At)

		// Errors are ignored, because whatever fails here also failed in the original run.
		switch {
		case d.Op != nil:
			w.Do(d.Op)
		case d.Fault != nil:
			_ = w.Break(d.Fault)
		default:
			_ = w.Load(d.Load)
		}
	}

	w.runUntil(-1, entry)
	return len(deeds)
}

// runUntil runs until the given number of events is handled, or until the given entry of the trace is written. If
// events is -1, their number is unlimited. It returns false if the entry came first.
func (w *World) runUntil(events, entry int) bool {
	for w.trace.Len() <= entry {
		if w.handled == events || !w.Step() {
			return true
		}
	}
	return false
}
