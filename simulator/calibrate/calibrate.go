// Package calibrate measures how long recipes take in a real deployment, for use in simulations.
package calibrate

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/simulator/profile"
)

// What is the kind of an event.
type What uint8

// The kinds of events.
const (
	Moved      What = iota // the state changed from From to To
	Created                // the machine was created
	Configured             // the target configured the machine
)

// Event is something that happened to an instance, as the manager saw it.
type Event struct {
	At        time.Time
	What      What
	Path      string
	Component string
	Machine   bool
	From, To  lifecycle.State
	Operation string // the operation that caused it; "" if it is not known
}

// Line is one measured duration, which becomes a line of a profile.
type Line struct {
	Subject string // a component, the path of an instance that differs from the others, or "network"
	What    string // an operation, an action of a target, or "latency"
	// Min and Max are a range around the mean, within the measured values, so that a single long run has little
	// influence.
	Min, Max time.Duration
	Runs     int
}

// recipeForTransition maps a change of state to the recipe that causes it.
var recipeForTransition = map[[2]lifecycle.State]lifecycle.Operation{
	{lifecycle.Deploying, lifecycle.DeployedStopped}: lifecycle.Deploy,
	{lifecycle.Starting, lifecycle.DeployedStarted}:  lifecycle.Start,
	{lifecycle.Stopping, lifecycle.DeployedStopped}:  lifecycle.Stop,
	{lifecycle.Stopping, lifecycle.Unresolved}:       lifecycle.Stop,
	{lifecycle.Undeploying, lifecycle.NotDeployed}:   lifecycle.Undeploy,
}

// hopsUntilFirstRecipe is the number of network hops between the first message of an agent and the moment at which the
// manager learns that the first recipe has begun. The request and the answer each pass two links.
const hopsUntilFirstRecipe = 4

// sample is one measured duration.
type sample struct {
	path, component, what string
	took                  time.Duration
}

// sampler measures durations from a stream of events.
type sampler struct {
	since          map[string]time.Time // time of the last state change of each instance
	created        map[string]time.Time // machines whose agent has sent no message yet
	awaitingRecipe map[string]Event     // the start event of each machine on which no recipe has begun yet
	samples        []sample
	latencies      []sample // the network latencies, which belong to no instance
}

// Learn returns the durations that the events reveal: the components sorted by name, and then the network. events must
// be sorted oldest first. Failed operations, and operations whose start or end is missing, are ignored.
func Learn(events []Event) []Line {
	w := sampler{since: map[string]time.Time{}, created: map[string]time.Time{}, awaitingRecipe: map[string]Event{}}
	for _, e := range events {
		w.observe(e)
	}

	lines := summarize(w.samples)
	if len(w.latencies) > 0 {
		lines = append(lines, newLine("network", "latency", w.latencies))
	}

	return lines
}

// observe records the samples that an event completes.
func (w *sampler) observe(e Event) {
	began, known := w.since[e.Path]
	switch {
	case e.What == Created:
		if known {
			w.addSample(e, profile.Create.String(), e.At.Sub(began))
			w.created[e.Path] = e.At
		}
		return
	case e.What == Configured:
		if made, ok := w.created[e.Path]; ok {
			w.addSample(e, profile.Configure.String(), e.At.Sub(made))
		}
		return
	case e.From == e.To:
		return
	}

	w.since[e.Path] = e.At

	if e.Machine {
		w.observeMachine(e, began, known)
		return
	}

	if op, ended := recipeForTransition[[2]lifecycle.State{e.From, e.To}]; ended && known {
		w.addSample(e, op.String(), e.At.Sub(began))
	}

	if e.From == lifecycle.NotDeployed {
		w.observeLatency(e)
	}
}

// observeMachine records how long a machine took to boot or to terminate. began is the time of its previous change of
// state, and is only valid if known is true.
func (w *sampler) observeMachine(e Event, began time.Time, known bool) {
	made, booting := w.created[e.Path]
	switch {
	case e.From == lifecycle.Deploying && e.To == lifecycle.DeployedStarted && booting:
		w.addSample(e, profile.Boot.String(), max(0, e.At.Sub(made)-(profile.Join.Min+profile.Join.Max)/2))
		w.awaitingRecipe[e.Path] = e
	case e.From == lifecycle.Undeploying && e.To == lifecycle.NotDeployed && known:
		w.addSample(e, profile.Terminate.String(), e.At.Sub(began))
	}

	if e.From == lifecycle.Deploying {
		delete(w.created, e.Path)
	}
}

// observeLatency records how long an agent took to begin its first request, provided that the request was issued before
// the agent's first message.
func (w *sampler) observeLatency(e Event) {
	for path := e.Path; path != ""; {
		path = model.Parent(path)
		if m, ok := w.awaitingRecipe[path]; ok {
			delete(w.awaitingRecipe, path)
			if m.Operation == e.Operation {
				w.latencies = append(w.latencies, sample{took: e.At.Sub(m.At) / hopsUntilFirstRecipe})
			}
			return
		}
	}
}

func (w *sampler) addSample(e Event, what string, took time.Duration) {
	w.samples = append(w.samples, sample{e.Path, e.Component, what, took})
}

// actionOrder is the order of the lines for one subject.
var actionOrder = []string{"create", "configure", "boot", "deploy", "start", "stop", "undeploy", "terminate"}

// summarize combines the samples of each component into lines. Instances that differ from the others get their own
// lines.
func summarize(all []sample) []Line {
	type about struct{ component, what string }
	groups := map[about][]sample{}
	for _, s := range all {
		key := about{s.component, s.what}
		groups[key] = append(groups[key], s)
	}

	var lines []Line
	for _, key := range slices.SortedFunc(maps.Keys(groups), func(a, b about) int {
		return cmp.Or(cmp.Compare(a.component, b.component),
			slices.Index(actionOrder, a.what)-slices.Index(actionOrder, b.what))
	}) {
		lines = append(lines, linesWithOutliers(key.component, key.what, groups[key])...)
	}

	return lines
}

// minDifference is the smallest difference from the median for which an instance gets its own line.
const minDifference = 500 * time.Millisecond

// linesWithOutliers returns the line of a component, followed by the lines of the instances that took more than twice
// or less than half of the median.
func linesWithOutliers(component, what string, all []sample) []Line {
	by := map[string][]sample{}
	for _, s := range all {
		by[s.path] = append(by[s.path], s)
	}

	means := make([]time.Duration, 0, len(by))
	for _, own := range by {
		means = append(means, mean(own))
	}

	slices.Sort(means)
	middle := means[(len(means)-1)/2]
	var common []sample
	var own []Line
	for _, path := range slices.Sorted(maps.Keys(by)) {
		m := mean(by[path])
		if (m > 2*middle || 2*m < middle) && (m-middle).Abs() > minDifference {
			own = append(own, newLine(path, what, by[path]))
			continue
		}
		common = append(common, by[path]...)
	}

	return append([]Line{newLine(component, what, common)}, own...)
}

// newLine returns a line whose range is centred on the mean of the samples, and lies within their extremes.
func newLine(subject, what string, all []sample) Line {
	m := mean(all)

	minimum := all[0].took
	maximum := all[0].took
	for _, s := range all {
		minimum = min(minimum, s.took)
		maximum = max(maximum, s.took)
	}

	half := min(m-minimum, maximum-m)
	return Line{
		Subject: subject,
		What:    what,
		Min:     roundForDisplay(m - half),
		Max:     roundForDisplay(m + half),
		Runs:    len(all),
	}
}

func mean(all []sample) time.Duration {
	sum := time.Duration(0)
	for _, s := range all {
		sum += s.took
	}
	return sum / time.Duration(len(all))
}

// roundForDisplay rounds a duration to three digits, because users read it. The result is at most profile.Longest.
func roundForDisplay(d time.Duration) time.Duration {
	unit := time.Millisecond
	for d >= 1000*unit {
		unit *= 10
	}
	return min(d.Round(unit), profile.Longest)
}
