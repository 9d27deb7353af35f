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
	waits []trace.Entry
	// statesBelow has, by path, the indexes in states of the entries of that instance and of the instances below it.
	below map[string][]int
}

// newHistory returns the history of a world since the entry from of its trace.
func newHistory(w World, before []manager.Status, from int) history {
	h := history{before: before, after: w.Statuses(), below: map[string][]int{}}
	started := h.kept()
	h.healthy = []int{len(started)}
	for e := range w.Trace().Since(from) {
		if e.Kind != trace.State {
			continue
		}

		for path := e.Path; ; path = model.Parent(path) {
			h.below[path] = append(h.below[path], len(h.states))
			if path == "" {
				break
			}
		}

		count := h.healthy[len(h.states)]
		was, kept := started[e.Path]
		is := e.To == lifecycle.DeployedStarted.String()
		if was && !is {
			started[e.Path] = false
			count--
		} else if kept && !was && is {
			started[e.Path] = true
			count++
		}

		if kept && losesImport(e) {
			h.waits = append(h.waits, e)
		}

		h.states = append(h.states, e)
		h.healthy = append(h.healthy, count)
	}

	return h
}

// keptInstances returns the set of instances that are started both before and after the plan.
func (h history) kept() map[string]bool {
	kept := map[string]bool{}
	for _, st := range h.before {
		if st.State == lifecycle.DeployedStarted {
			kept[st.Path] = false
		}
	}

	for _, st := range h.after {
		if _, was := kept[st.Path]; was && st.State == lifecycle.DeployedStarted {
			kept[st.Path] = true
		}
	}

	maps.DeleteFunc(kept, func(_ string, is bool) bool { return !is })
	return kept
}

// outages returns how long each kept instance was not started, the longest first. The outage of an instance whose
// parent also stops is merged into the outage of the parent.
func (h history) outages() (list []api.Outage) {
	kept := h.kept()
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
func between(list []trace.Entry, begins, ends time.Duration) (from, to int) {
	from = sort.Search(len(list), func(k int) bool { return list[k].At >= begins })
	to = sort.Search(len(list), func(k int) bool { return list[k].At > ends })
	return from, to
}

// summarizePeriod describes the kept instances between two times.
func (h history) during(begins, ends time.Duration) api.RehearsedStep {
	out := api.RehearsedStep{Kept: h.healthy[0], Healthy: h.healthy[0]}
	if from, to := between(h.states, begins, ends); from < to {
		out.Healthy = slices.Min(h.healthy[from+1 : to+1])
	}

	from, to := between(h.waits, begins, ends)
	seen := map[string]bool{}
	for _, e := range h.waits[from:to] {
		if !seen[e.Path] {
			seen[e.Path] = true
			out.Waiting = append(out.Waiting, e.Path)
		}
	}

	return out
}

// stepEnd returns when a step that began at a given time had its effect.
func (h history) end(s plan.Step, begins time.Duration) time.Duration {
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

	for _, k := range slices.Backward(h.below[s.Path]) {
		if e := h.states[k]; e.To == want.String() {
			return max(begins, e.At)
		}
	}

	return begins
}
