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

// App is a snapshot of an application. Callers must not change what it refers to.
type App struct {
	status.Summary
	Version   uint64
	Graph     *model.Graph
	Instances []*model.Instance
	Statuses  []status.Status // parents first
	Recipes   []operation.Recipe
	// Requested has the properties that each machine was requested with, by path. Events lack them, see GetRequested.
	Requested map[string]map[string]string `json:"-"`
	// OutdatedContainers are the paths of the machines that were requested with other settings than the last rollout
	// has. Only the manager knows them, and only once the application has settled.
	OutdatedContainers []string `json:"-"`
	// Barrier says whether it has settled. A manager of an earlier release does not tell.
	Barrier barrier.Result `json:",omitzero"`
	// Recovering means that started instances may fail requests until they have applied their imports. Only the manager
	// knows it.
	Recovering bool `json:"-"`
	// Automation are the commands, rules and probes. Measured values change without the Version.
	Automation status.Automation
	Rollout    status.RolloutStatus // the last one
	Damaged    string               // why it could not be read (MG-53); the other fields are empty then
}

// Status returns the status of one instance.
func (a App) Status(path string) (status.Status, bool) {
	i := slices.IndexFunc(a.Statuses, func(s status.Status) bool { return s.Path == path })
	if i < 0 {
		return status.Status{}, false
	}
	return a.Statuses[i], true
}

// All reports whether every instance is in a state. It is true without instances.
func (a App) All(state lifecycle.State) bool {
	return !slices.ContainsFunc(a.Statuses, func(s status.Status) bool { return s.State != state })
}

// Stored returns the snapshot for a reader that hears no agent: the states on all existing machines are Unknown.
func (a App) Stored() App {
	a.Statuses = slices.Clone(a.Statuses)
	a.Barrier = barrier.Because(barrier.Unheard, "")

	exists := map[string]bool{} // whether the machine of an instance does, by path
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

// Info summarizes an application (MG-72): how many instances are in each state, and the worst problem, "" for none.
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

// SilentMachines returns the paths of the machines whose instances have only a last known state.
func (a App) SilentMachines() (paths []string) {
	for _, st := range a.Statuses {
		if st.Machine && (st.Unknown || st.Unreachable != nil) {
			paths = append(paths, st.Path)
		}
	}
	return paths
}
