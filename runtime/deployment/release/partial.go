package release

import (
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/barrier"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
)

// Partial describes how a release differs from its files, because only some of their services were deployed. The zero
// value means that all services were deployed.
type Partial struct {
	// Services are the sorted names of the services that the user asked for.
	Services []string `json:"services,omitempty"`
	// Omitted are the names of the services in the files that have not been created.
	Omitted []string `json:"omitted,omitempty"`
	// Untouched are the paths of the machines that the release has left as they were.
	Untouched []string `json:"untouched,omitempty"`
	// Idle are the untouched machines on which something was stopped or failing when the release began.
	Idle []string `json:"idle,omitempty"`
	// Behind are the untouched machines that differ from the files.
	Behind []string `json:"behind,omitempty"`
}

// IsZero reports whether all services were deployed.
func (p Partial) IsZero() bool { return len(p.Services)+len(p.Omitted)+len(p.Untouched) == 0 }

func (p Partial) equal(other Partial) bool {
	return slices.Equal(p.Services, other.Services) && slices.Equal(p.Omitted, other.Omitted) &&
		slices.Equal(p.Untouched, other.Untouched) && slices.Equal(p.Idle, other.Idle) &&
		slices.Equal(p.Behind, other.Behind)
}

// isOnAny reports whether a path is one of the machines, or an instance on one of them.
func isOnAny(path string, machines []string) bool {
	return slices.ContainsFunc(machines, func(machine string) bool { return model.Within(path, machine) })
}

// Narrow returns a snapshot whose barrier and outdated containers ignore what the release is not responsible for: the
// services that did not run when it began, and the previous settings of the services that it has left untouched.
func (p Partial) Narrow(app api.App) api.App {
	if len(p.Untouched) == 0 {
		return app
	}

	app.OutdatedContainers = slices.DeleteFunc(slices.Clone(app.OutdatedContainers), func(path string) bool {
		return slices.Contains(p.Untouched, path)
	})

	// These causes hide the causes of all other instances, and end without intervention.
	isTemporary := app.Barrier.Progresses() || app.Barrier.Cause == barrier.Unheard
	if !isTemporary && isOnAny(app.Barrier.Path, p.Untouched) {
		app.Barrier = p.barrierOfOthers(app)
	}

	return app
}

// barrierOfOthers evaluates the barrier again without the instances that Narrow ignores. The states are enough for
// that, because the caller knows that no request and no update is under way.
func (p Partial) barrierOfOthers(app api.App) barrier.Result {
	if app.Barrier.Cause != barrier.Outdated && !isOnAny(app.Barrier.Path, p.Idle) {
		return app.Barrier
	}

	var results []barrier.Result
	for _, st := range app.Statuses {
		if !isOnAny(st.Path, p.Idle) {
			results = append(results, barrier.ResultFor(p.unsettledCause(st), st.Path))
		}
	}

	return barrier.Worst(results...)
}

// unsettledCause returns why an instance has not settled, or "" if it has.
func (p Partial) unsettledCause(st manager.Status) barrier.Cause {
	switch {
	case st.Unreachable != nil:
		return barrier.Unreachable
	case st.State != lifecycle.DeployedStarted && st.Failure != nil:
		return barrier.StartFailed
	case st.State != lifecycle.DeployedStarted:
		return barrier.NotStarted
	case st.UpdateFailed():
		return barrier.UpdateFailed
	case st.Outdated != "" && !isOnAny(st.Path, p.Untouched):
		return barrier.Outdated
	}

	return ""
}

// addTo adds to a status the services that have not been created, and marks the instances that are behind the files.
func (p Partial) addTo(st *api.Status) {
	for _, name := range p.Omitted { // A one-off command may have needed some of them since.
		if !slices.ContainsFunc(st.Instances, func(i api.Instance) bool { return i.ServiceName == name }) {
			st.Omitted = append(st.Omitted, name)
		}
	}

	for n, i := range st.Instances {
		if !i.Machine && i.Upgrade == "" && isOnAny(i.Path, p.Behind) {
			st.Instances[n].Upgrade = message.Redeploy.String()
		}
	}
}

// precedes reports whether a later partial release may be rolled back to r although r is not good. That is the case if
// both are about the same services, and r only lacks the services that it has left untouched.
func (r Release) precedes(later Release) bool {
	return r.Result == api.ReleaseApplied && len(r.Partial.Services) > 0 &&
		slices.Equal(r.Partial.Services, later.Partial.Services)
}

// setPartial records which services a release covers from now on. If that brings the release to other services, its
// result is open again.
func (r *Release) setPartial(p Partial) {
	if r.Result == api.ReleaseGood && !slices.Equal(r.Partial.Omitted, p.Omitted) {
		r.Result = api.ReleasePending
	}

	r.Partial = p
}

// SetPartial records which services the current release covers, after a plan that had no steps.
func (s *Store) SetPartial(app api.App, p Partial) error {
	list, err := s.List(app)
	if err != nil || len(list) == 0 || list.Current().Partial.equal(p) {
		return err
	}

	return s.save(list.withCurrent(func(r *Release) { r.Partial = p }))
}
