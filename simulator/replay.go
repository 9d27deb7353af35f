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
	After int           // number of events of the world before it
	At    time.Duration // virtual time
	Op    manager.Op
	Fault fault.Fault
	Load  scenario.Load
}

// Step returns the step of a scenario that does the same.
func (d Deed) Step() scenario.Step {
	switch {
	case d.Op != nil:
		return scenario.Do{Op: d.Op}
	case d.Fault != nil:
		return scenario.Break{Fault: d.Fault}
	}
	return d.Load
}

// Deeds returns the operations and faults so far, in order.
func (w *World) Deeds() []Deed { return slices.Clone(w.deeds) }

// did records an operation or a fault.
func (w *World) did(d Deed) {
	d.After = w.handled
	d.At = w.now
	w.deeds = append(w.deeds, d)
}

// Replay repeats the run of another world in a new one, up to the event that wrote a given entry of the trace. With the
// same model, options and deeds, everything happens as before. Later deeds are left out. It returns the number of
// repeated deeds.
func (w *World) Replay(deeds []Deed, entry int) int {
	for n, d := range deeds {
		if !w.until(d.After, entry) {
			return n
		}

		w.now = max(w.now, d.At)

		switch { // what fails also failed in the original run
		case d.Op != nil:
			w.Do(d.Op)
		case d.Fault != nil:
			_ = w.Break(d.Fault)
		default:
			_ = w.Load(d.Load)
		}
	}

	w.until(-1, entry)
	return len(deeds)
}

// until runs up to a number of events, -1 for any, or up to an entry of the trace. It returns false if the entry came
// first.
func (w *World) until(events, entry int) bool {
	for w.trace.Len() <= entry {
		if w.handled == events || !w.Step() {
			return true
		}
	}
	return false
}
