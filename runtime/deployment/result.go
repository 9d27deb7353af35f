package deployment

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/runtime/status"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd"
)

// stateRequest is an operation of a command that concerns the state of an instance and of its descendants.
type stateRequest struct {
	at time.Time
	status.Action
}

// stateRequests are the requests of one run of a command, oldest first.
type stateRequests []stateRequest

// requestsOf extracts the requests of the run with the given id from history records, oldest first.
func requestsOf(records []api.Record, id string) (list stateRequests) {
	verbs := []status.Verb{
		status.VerbStartAll, status.VerbStopAll, status.VerbUndeployAll,
		status.VerbRemove, status.VerbAdd, status.VerbRequest,
	}

	for _, r := range records {
		if action := r.Did(); r.Operation == id && r.Kind == "operation" && slices.Contains(verbs, action.Verb) {
			list = append(list, stateRequest{r.At, action})
		}
	}

	return list
}

// fulfilledBy reports whether an instance is in the state that the request asks for. concerns is false if the request
// says nothing about the instance.
func (r stateRequest) fulfilledBy(st manager.Status) (fulfilled, concerns bool) {
	own := st.Path == r.Path
	if !own && !strings.HasPrefix(st.Path, r.Path+"/") {
		return false, false
	}

	known := !st.Unknown && st.Unreachable == nil
	asks := func(state lifecycle.State) bool { return r.Verb == status.VerbRequest && r.State == state }
	switch {
	case r.Verb == status.VerbStartAll, asks(lifecycle.DeployedStarted):
		return known && st.State == lifecycle.DeployedStarted, own || r.Verb == status.VerbStartAll
	case r.Verb == status.VerbStopAll, asks(lifecycle.DeployedStopped):
		// An instance is only deployed by a request for the state of that very instance.
		absent := st.State == lifecycle.NotDeployed && (!own || r.Verb == status.VerbStopAll)
		return known && (st.State == lifecycle.DeployedStopped || absent), !st.Machine
	case r.Verb == status.VerbUndeployAll, asks(lifecycle.NotDeployed):
		return st.State == lifecycle.NotDeployed, true
	case r.Verb == status.VerbRemove:
		return !st.Dying, true
	}

	return true, true // A new instance is not subject to earlier requests.
}

// evaluate compares an instance with the last request that concerns it. stale means that the instance has not changed
// since an earlier request for another state, such as the stop of a restart. failed means that it has failed since the
// last request, and is not being retried.
func (list stateRequests) evaluate(st manager.Status) (fulfilled, stale, failed bool) {
	fulfilled = true
	for _, r := range list {
		ok, concerns := r.fulfilledBy(st)
		if !concerns {
			continue
		}

		f := st.Failure
		fulfilled = ok
		stale = stale || (!ok && !st.Since.After(r.at))
		// Both times are compared, because the clock of an agent can be ahead.
		recent := f != nil && f.Time.After(r.at) && st.Since.After(r.at)
		failed = !ok && recent && !f.Retried() && !st.State.Transitive()
	}

	return fulfilled, stale, failed
}

// unfulfilledPaths returns the paths of the instances that are not in the requested state.
func (list stateRequests) unfulfilledPaths(statuses []manager.Status) []string {
	paths := []string{}
	for _, st := range statuses {
		if fulfilled, _, _ := list.evaluate(st); !fulfilled {
			paths = append(paths, st.Path)
		}
	}
	return paths
}

// isDecided reports whether all requests are fulfilled, or one of them has failed permanently.
func (list stateRequests) isDecided(statuses []manager.Status) bool {
	all := true
	for _, st := range statuses {
		fulfilled, stale, failed := list.evaluate(st)
		if failed {
			return true
		}
		all = all && fulfilled && !stale
	}

	return all
}

// OpenRequests returns the paths of the instances that are not in the states that a run of a command requested. records
// is the history, oldest first.
func OpenRequests(records []api.Record, id string, app api.App) []string {
	return requestsOf(records, id).unfulfilledPaths(app.Statuses)
}

// AwaitRequests waits until all requests of a run are fulfilled or can no longer be fulfilled, then returns the same
// result as OpenRequests.
func (s *Running) AwaitRequests(ctx context.Context, records []api.Record, id string) (open []string, err error) {
	list := requestsOf(records, id)
	err = s.awaitCondition(ctx, func(a managerd.App) bool {
		open = list.unfulfilledPaths(a.Statuses)
		return list.isDecided(a.Statuses)
	})

	if errors.Is(err, api.ErrStuck) {
		err = nil
	}

	return open, err
}
