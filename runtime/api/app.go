package api

import (
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/barrier"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/operation"
	"github.com/roboconf/workbench/runtime/status"
)

// App is a snapshot of an application. Callers must not change the data that it refers to.
type App struct {
	status.Summary
	Version   uint64
	Graph     *model.Graph
	Instances []*model.Instance
	Statuses  []status.Status // parents first
	Recipes   []operation.Recipe
	// Requested has the properties with which each machine was requested, by path. Events omit them; see GetRequested.
	Requested map[string]map[string]string `json:"-"`
	// OutdatedContainers are the paths of the machines that were requested with settings that differ from the last
	// rollout. Only the manager knows them, and only once the application has settled.
	OutdatedContainers []string `json:"-"`
	// Barrier says whether the application has settled. Older managers leave it empty.
	Barrier barrier.Result `json:",omitzero"`
	// Recovering means that started instances may fail requests until they have applied their imports. Only the manager
	// knows it.
	Recovering bool `json:"-"`
	// Automation holds the commands, rules and probes. Measured values change without a new Version.
	Automation status.Automation
	Rollout    status.RolloutStatus // the last rollout
	// Damaged says why the application could not be read (MG-53). If it is set, the other fields are empty.
	Damaged string
}

// Status returns the status of one instance.
func (a App) Status(path string) (status.Status, bool) {
	i := slices.IndexFunc(a.Statuses, func(s status.Status) bool { return s.Path == path })
	if i < 0 {
		return status.Status{}, false
	}
	return a.Statuses[i], true
}

// All reports whether every instance is in the given state. It is true if there are no instances.
func (a App) All(state lifecycle.State) bool {
	return !slices.ContainsFunc(a.Statuses, func(s status.Status) bool { return s.State != state })
}

// Stored returns a copy of the snapshot for a reader that has no contact with the agents: all instances on existing
// machines are marked Unknown.
func (a App) Stored() App {
	a.Statuses = slices.Clone(a.Statuses)
	a.Barrier = barrier.ResultFor(barrier.Unheard, "")

	exists := map[string]bool{} // whether the machine of an instance exists, by path
	for i := range a.Statuses {
		st := &a.Statuses[i]
		st.Unknown = exists[model.Parent(st.Path)]
		if st.Machine {
			st.Unknown = st.State != lifecycle.NotDeployed
		}
		exists[st.Path] = st.Unknown
	}

	return a
}

// Info summarizes an application (MG-72). It returns the number of instances in each state, and the worst problem,
// which is "" if there is none.
func (a App) Info() (count map[lifecycle.State]int, worst i18n.Text) {
	count = map[lifecycle.State]int{}
	rank := 0
	for _, s := range a.Statuses {
		count[s.State]++
		serious := 0
		switch {
		case s.State == lifecycle.Problem:
			serious = 2
		case s.Failure != nil:
			serious = 1
		}

		if serious > rank {
			rank = serious
			worst = i18n.Raw(s.Path)
			if s.Failure != nil {
				worst = i18n.Textf("%s: %s: %s", s.Path, s.Failure.Operation, s.Failure.Reason())
			}
		}
	}

	return count, worst
}

// SilentMachines returns the paths of the machines whose agents do not answer, so that only the last known state of
// their instances is available.
func (a App) SilentMachines() (paths []string) {
	for _, st := range a.Statuses {
		if st.Machine && (st.Unknown || st.Unreachable != nil) {
			paths = append(paths, st.Path)
		}
	}
	return paths
}
