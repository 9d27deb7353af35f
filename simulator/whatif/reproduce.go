package whatif

import (
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator/scenario"
)

// Reproduce puts a new world into the state of another run. It requests the same state for each instance, injects the
// same faults, and then crashes the machines that are lost for another reason. faults are lines of a scenario.
func Reproduce(w World, statuses []manager.Status, faults []string) {
	for _, s := range statuses {
		if s.Restarting || (s.Requested != nil && *s.Requested == lifecycle.DeployedStarted) {
			s.State = lifecycle.DeployedStarted
		}

		if want := requestedState(s.State); want != lifecycle.NotDeployed {
			w.Do(manager.Request{Path: s.Path, State: want})
		}
	}

	w.Settle(w.Now() + Longest)

	for _, text := range faults {
		if story, err := scenario.Parse("fault", text); err == nil {
			for _, a := range story.Acts {
				if b, ok := a.Step.(scenario.Break); ok {
					_ = w.Break(b.Fault) // faults that only real machines can have are skipped
				}
			}
		}
	}

	w.Settle(w.Now() + Longest)
	now := w.Statuses()
	for _, s := range statuses {
		lost := func(o manager.Status) bool { return o.Path == s.Path && o.State == lifecycle.Problem }
		if s.Machine && s.State == lifecycle.Problem && !slices.ContainsFunc(now, lost) {
			_ = w.Break(fault.Crash{Machine: s.Path}) // a machine that was never created cannot crash
		}
	}

	w.Settle(w.Now() + Longest)
}

// AddMissingInstances adds the instances of another run that a world lacks, such as the ones that rules have added.
// Call it before Bring.
func AddMissingInstances(w World, instances []*model.Instance) {
	known := map[string]bool{"": true}
	for _, s := range w.Statuses() {
		known[s.Path] = true
	}

	for path, i := range model.Walk(instances) {
		if parent := model.Parent(path); !known[path] && known[parent] { // it is added with its children
			w.Do(manager.Add{Parent: parent, Instance: i})
		}
	}
}

// CopyAutomation configures the automation of a world like that of another run: its limits, whether rules are frozen,
// its suspended jobs and its accepted rules. Call it after Bring, so that no rule reacts to what Bring does.
func CopyAutomation(w World, automation manager.Automation) {
	if automation.Limits.Limited {
		w.Do(automation.Limits)
	}
	if automation.Frozen {
		w.Do(manager.SetRule{Do: manager.Freeze})
	}

	for _, j := range automation.Jobs {
		if j.Suspended {
			w.Do(manager.SetJob{Name: j.Name, Suspend: true})
		}
	}

	for _, r := range automation.Rules {
		if r.Accepted {
			w.Do(manager.SetRule{Name: r.Name, Do: manager.Accept})
		}
	}
}

// requestedState infers from the current state of an instance which state was requested for it.
func requestedState(s lifecycle.State) lifecycle.State {
	switch s {
	case lifecycle.NotDeployed, lifecycle.Undeploying:
		return lifecycle.NotDeployed
	case lifecycle.DeployedStopped, lifecycle.Stopping:
		return lifecycle.DeployedStopped
	}
	return lifecycle.DeployedStarted
}
