package control

import (
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/barrier"
	"github.com/roboconf/workbench/runtime/explain"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/status"
)

// arrival says how far instances have come on their way to the wanted state.
type arrival uint8

const (
	reached arrival = iota
	underWay
	blocked // they will not get there by themselves
)

// progressOf returns how far the instances at some paths have come after an action.
func progressOf(a action, app api.App, paths []string) arrival {
	result := reached
	for _, path := range paths {
		st, exists := app.Status(path)

		switch {
		case !exists, st.Unreachable != nil:
			return blocked
		case a == stop:
			result = max(result, stopProgress(st))
		default:
			result = max(result, startProgress(app, st))
		}
	}

	if result == reached && !haveImportersFollowed(app) {
		return underWay
	}

	return result
}

func stopProgress(st status.Status) arrival {
	switch {
	case st.Requested != nil, st.State.Transitive(), len(st.Draining) > 0:
		return underWay
	case st.State == lifecycle.DeployedStopped, st.State == lifecycle.NotDeployed:
		return reached
	}

	return blocked // someone else has started it again
}

func startProgress(app api.App, st status.Status) arrival {
	hasFailed := st.Failure != nil && explain.IsFailing(st)

	switch {
	case st.Restarting, st.Requested != nil && !hasFailedHost(app, st.Path):
		return underWay
	case hasFailed && !st.Failure.Retried():
		return blocked
	case st.State == lifecycle.DeployedStarted:
		return reached
	case hasFailed, st.State.Transitive(), mayStillStart(app.Barrier):
		return underWay
	}

	return blocked
}

// hasFailedHost reports whether the machine of an instance could not be created. Requests then wait forever.
func hasFailedHost(app api.App, path string) bool {
	return slices.ContainsFunc(app.Statuses, func(st status.Status) bool {
		isHost := st.Machine && model.Within(path, st.Path)
		return isHost && st.State == lifecycle.NotDeployed && st.Failure != nil && !st.Failure.Retried()
	})
}

// mayStillStart reports whether an instance that waits may still get its imports. An older manager cannot tell.
func mayStillStart(b barrier.Result) bool {
	return b.State == "" || b.Progresses() || b.Cause == barrier.Unready || b.Cause == barrier.Unheard
}

// haveImportersFollowed reports whether load balancers and other importers have applied the change, so that the next
// replica may leave. While a job runs or a service keeps failing, the barrier cannot tell, and is not waited for.
func haveImportersFollowed(app api.App) bool {
	isBusyForLong := func(st status.Status) bool {
		isRunningJob := st.Job && st.State == lifecycle.Starting
		return isRunningJob || (st.State != lifecycle.DeployedStarted && st.Failure != nil && !st.Failure.Next.IsZero())
	}

	switch app.Barrier.Cause {
	case barrier.Updating:
		return false
	case barrier.Working:
		return app.Rollout.Open() || slices.ContainsFunc(app.Statuses, isBusyForLong)
	}

	return true
}

// isImportedAgain reports whether each running instance that imported from a replica before its restart does so again.
func isImportedAgain(before, now api.App, replica string) bool {
	imports := func(st status.Status) bool {
		return slices.ContainsFunc(st.Imports, func(i message.Import) bool { return model.Within(i.Path, replica) })
	}

	return !slices.ContainsFunc(before.Statuses, func(was status.Status) bool {
		importer, exists := now.Status(was.Path)
		isRunning := exists && importer.State == lifecycle.DeployedStarted && importer.Unreachable == nil
		return imports(was) && isRunning && !importer.Job && !imports(importer)
	})
}
