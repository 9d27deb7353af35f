package rehearsal

import (
	"cmp"
	"maps"
	"slices"
	"sort"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/plan"
	"github.com/roboconf/workbench/simulator/trace"
)

// history records what happened to the instances during an execution. An instance is called kept if it is started both
// before and after the plan.
type history struct {
	before, after []manager.Status
	states        []trace.Entry
	// healthy has the number of started kept instances before each entry of states, and at the end.
	healthy []int
	// importLosses has the entries of states in which a kept instance loses an import.
	importLosses []trace.Entry
	// statesBelow has, by path, the indexes in states of the entries of that instance and of the instances below it.
	statesBelow map[string][]int
}

// newHistory returns the history of a world since the entry from of its trace.
func newHistory(w World, before []manager.Status, from int) history {
	h := history{before: before, after: w.Statuses(), statesBelow: map[string][]int{}}
	started := h.keptInstances()
	h.healthy = []int{len(started)}
	for e := range w.Trace().Since(from) {
		if e.Kind != trace.State {
			continue
		}

		for path := e.Path; ; path = model.Parent(path) {
			h.statesBelow[path] = append(h.statesBelow[path], len(h.states))
			if path == "" {
				break
			}
		}

		count := h.healthy[len(h.states)]
		wasStarted, kept := started[e.Path]
		isStarted := e.To == lifecycle.DeployedStarted.String()
		if wasStarted && !isStarted {
			started[e.Path] = false
			count--
		} else if kept && !wasStarted && isStarted {
			started[e.Path] = true
			count++
		}

		if kept && losesImport(e) {
			h.importLosses = append(h.importLosses, e)
		}

		h.states = append(h.states, e)
		h.healthy = append(h.healthy, count)
	}

	return h
}

// keptInstances returns the set of instances that are started both before and after the plan.
func (h history) keptInstances() map[string]bool {
	kept := map[string]bool{}
	for _, st := range h.before {
		if st.State == lifecycle.DeployedStarted {
			kept[st.Path] = false
		}
	}

	for _, st := range h.after {
		if _, wasStarted := kept[st.Path]; wasStarted && st.State == lifecycle.DeployedStarted {
			kept[st.Path] = true
		}
	}

	maps.DeleteFunc(kept, func(_ string, isKept bool) bool { return !isKept })
	return kept
}

// outages returns how long each kept instance was not started, the longest first. The outage of an instance whose
// parent also stops is merged into the outage of the parent.
func (h history) outages() (list []api.Outage) {
	kept := h.keptInstances()
	since := map[string]time.Duration{}
	sum := map[string]time.Duration{}
	for _, e := range h.states {
		began, stopped := since[e.Path]
		switch started := e.To == lifecycle.DeployedStarted.String(); {
		case !kept[e.Path]:
			// Only kept instances have outages.
		case started && stopped:
			sum[e.Path] += e.At - began
			delete(since, e.Path)
		case !started && !stopped:
			since[e.Path] = e.At
		}
	}

	for _, st := range h.after { // Parents come first.
		lasts, stops := sum[st.Path]
		switch last := len(list) - 1; {
		case !stops:
			// The instance had no outage.
		case last >= 0 && model.Within(st.Path, list[last].Path):
			list[last].Lasts = max(list[last].Lasts, api.Span(lasts))
		default:
			list = append(list, api.Outage{Path: st.Path, Lasts: api.Span(lasts)})
		}
	}

	slices.SortStableFunc(list, func(a, b api.Outage) int { return cmp.Compare(b.Lasts, a.Lasts) })
	return list
}

// losesImport reports whether an entry shows that a running instance has to wait for an import. The previous state
// matters, because an instance that is starting also passes through the state Unresolved.
func losesImport(e trace.Entry) bool {
	return e.To == lifecycle.Unresolved.String() &&
		(e.From == lifecycle.DeployedStarted.String() || e.From == lifecycle.Stopping.String())
}

// entriesBetween returns the range of the indexes of the entries between two times, inclusive.
func entriesBetween(list []trace.Entry, begins, ends time.Duration) (from, to int) {
	from = sort.Search(len(list), func(k int) bool { return list[k].At >= begins })
	to = sort.Search(len(list), func(k int) bool { return list[k].At > ends })
	return from, to
}

// summarizePeriod describes the kept instances between two times.
func (h history) summarizePeriod(begins, ends time.Duration) api.RehearsedStep {
	out := api.RehearsedStep{Kept: h.healthy[0], Healthy: h.healthy[0]}
	if from, to := entriesBetween(h.states, begins, ends); from < to {
		out.Healthy = slices.Min(h.healthy[from+1 : to+1])
	}

	from, to := entriesBetween(h.importLosses, begins, ends)
	seen := map[string]bool{}
	for _, e := range h.importLosses[from:to] {
		if !seen[e.Path] {
			seen[e.Path] = true
			out.Waiting = append(out.Waiting, e.Path)
		}
	}

	return out
}

// stepEnd returns when a step that began at a given time had its effect.
func (h history) stepEnd(s plan.Step, begins time.Duration) time.Duration {
	want := lifecycle.NotDeployed
	switch s.Kind {
	case plan.Start, plan.Restart:
		want = lifecycle.DeployedStarted
	case plan.Stop:
		want = lifecycle.DeployedStopped
	case plan.Undeploy:
		// The instance ends up not deployed.
	default:
		return begins
	}

	for _, k := range slices.Backward(h.statesBelow[s.Path]) {
		if e := h.states[k]; e.To == want.String() {
			return max(begins, e.At)
		}
	}

	return begins
}
