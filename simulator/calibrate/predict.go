package calibrate

import (
	"maps"
	"slices"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/profile"
	"github.com/roboconf/workbench/simulator/trace"
)

// Started returns how long the first operation took until all of its instances were started. The result is false if
// they never were.
func Started(events []Event) (time.Duration, bool) {
	var first, last *Event
	open := map[string]bool{}
	for i, e := range events {
		// An instance that waits may be started by something else, such as an import or a report of its whole state.
		if e.What != Moved || e.From == e.To || (first != nil && e.Operation != first.Operation && !open[e.Path]) {
			continue
		}

		if first == nil {
			first = &events[i]
		}

		open[e.Path] = e.To != lifecycle.DeployedStarted
		if !open[e.Path] {
			last = &events[i]
		}
	}

	if last == nil || slices.Contains(slices.Collect(maps.Values(open)), true) {
		return 0, false
	}

	return last.At.Sub(first.At), true
}

// predictionRuns is the number of simulations; the prediction is their median.
const predictionRuns = 9

// Predict returns the median time that simulations take until everything is started. The result is false if one of them
// never gets there.
func Predict(app *model.Application, p *profile.Profile) (time.Duration, bool) {
	var all []time.Duration
	for seed := range uint64(predictionRuns) {
		took, ok := Started(Simulated(simulator.Run(app, simulator.Options{Seed: seed + 1, Profile: p}).Trace))
		if !ok {
			return 0, false
		}
		all = append(all, took)
	}

	slices.Sort(all)
	return all[predictionRuns/2], true
}

// Simulated returns the state changes of a simulation.
func Simulated(t *trace.Trace) []Event {
	var list []Event
	for e := range t.Since(0) {
		if e.Kind != trace.State || e.To == "" {
			continue
		}
		from, _ := lifecycle.ParseState(e.From) // the trace has the names of states
		to, _ := lifecycle.ParseState(e.To)
		list = append(list, Event{At: time.Time{}.Add(e.At), Path: e.Path, From: from, To: to})
	}

	return list
}
