package display

import (
	"fmt"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/barrier"
	"github.com/roboconf/workbench/runtime/status"
	"github.com/roboconf/workbench/tui/theme"
)

// health is the state of a whole application, as the headline of the status shows it.
type health struct {
	words i18n.Text
	role  theme.Role
}

// healthOf returns the health of an application. It is only "healthy" if nothing needs the user's attention.
func healthOf(st api.Status) health {
	services := present.Services(st)
	has := func(states ...present.ServiceState) bool {
		return slices.ContainsFunc(services, func(s present.ServiceSummary) bool {
			return slices.Contains(states, s.State)
		})
	}

	hasFailure := slices.ContainsFunc(services, func(s present.ServiceSummary) bool { return s.Cause != "" })
	isPartlyStopped := has(present.ServiceStopped, present.ServiceDegraded)

	switch {
	case len(st.Instances) == 0:
		return health{"[[health]]not deployed", theme.Muted}
	case st.Unknown() > 0:
		return health{"[[health]]state unknown", theme.Warning}
	case hasFailure, st.Rollout.Open() && st.Rollout.Failed:
		return health{"[[health]]unhealthy", theme.Severe}
	case st.Rollout.State == status.RolloutRunning:
		return health{"[[health]]updating", theme.StateMoving}
	case st.Rollout.Open(), awaitsRollback(st):
		return health{"[[health]]update unfinished", theme.Warning}
	case has(present.ServiceStopping):
		return health{"[[health]]stopping", theme.StateMoving}
	case has(present.ServiceStarting), !isPartlyStopped && st.Barrier.Progresses():
		return health{"[[health]]starting", theme.StateMoving}
	case isPartlyStopped && has(present.ServiceRunning, present.ServiceDegraded):
		return health{"[[health]]partly stopped", theme.Warning}
	case isPartlyStopped:
		return health{"[[health]]stopped", theme.Warning}
	case !Complete(st), has(present.ServiceWaiting, present.ServiceNotCreated):
		return health{"[[health]]unhealthy", theme.Severe}
	case len(st.Alarms) > 0:
		return health{i18n.Plural(len(st.Alarms), "running with %d alert", "running with %d alerts"), theme.Warning}
	case len(st.Faults) > 0:
		return health{"[[health]]faults injected", theme.Warning}
	case st.Outdated() > 0, st.Barrier.Cause == barrier.Outdated:
		return health{"[[health]]not up to date", theme.Warning}
	case st.Recipes == api.Simulated:
		return health{"[[health]]simulated", theme.Warning}
	}

	return health{"[[health]]healthy", theme.Good}
}

// releaseWords returns the release and the commit for the headline, such as "v2, commit 9ac9f90".
func releaseWords(st api.Status, origin api.Origin) i18n.Text {
	version := present.RunningVersion(st)
	commit := fmt.Sprintf("%.7s", origin.Commit)

	switch {
	case version == "", commit == "":
		return version
	case origin.Modified:
		return i18n.Textf("%s, commit %s with local changes", version, commit)
	}

	return i18n.Textf("%s, commit %s", version, commit)
}
