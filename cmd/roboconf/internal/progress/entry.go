package progress

import (
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
)

// progress returns the row of a service during the rollout that a status describes.
func (e *entry) progress(s api.Service, st api.Status) (Mark, i18n.Text) {
	summary := present.Service(s)

	switch {
	case e.change.Action == api.ServiceRemove && len(s.Replicas) == 0:
		return e.result(s)
	case e.change.Action == api.ServiceRemove && summary.State.Ready():
		return Waiting, present.ServiceWaiting.Words()
	case e.change.Action == api.ServiceRemove:
		return Working, "[[progress]]removing"
	case e.change.Action == api.ServiceUpdate:
		return e.updateProgress(s, st)
	case summary.State.Ready() && e.hasAllReplicas(s):
		return e.result(s)
	case summary.State.Ready():
		return Working, "[[progress]]scaling"
	case summary.State == present.ServiceWaiting, summary.State == present.ServiceNotCreated:
		return Waiting, present.ServiceWaiting.Words()
	case summary.Job && summary.State == present.ServiceStarting:
		return Working, "running the job"
	}

	return Working, summary.Outcome()
}

// hasAllReplicas reports whether a service has exactly the replicas that the plan wants.
func (e *entry) hasAllReplicas(s api.Service) bool {
	isUnknown := e.change.Replicas == 0
	return (isUnknown || len(s.Replicas) == e.change.Replicas) && !slices.ContainsFunc(s.Replicas, api.Replica.Temporary)
}

// updateProgress implements progress for a service that is updated.
func (e *entry) updateProgress(s api.Service, st api.Status) (Mark, i18n.Text) {
	summary := present.Service(s)
	updated := countUpdated(s, st)

	switch {
	case updated == len(s.Replicas) && updated > 0 && e.hasAllReplicas(s):
		return e.result(s)
	case updated == 0 && summary.State.Ready() && e.hasAllReplicas(s):
		return Waiting, present.ServiceWaiting.Words()
	case summary.Job && !e.isRollback:
		return Working, "running the job"
	case e.change.Replicas > 1:
		return Working, i18n.Textf("%d/%d updated", min(updated, e.change.Replicas), e.change.Replicas)
	}

	return Working, "[[progress]]updating"
}

// countUpdated returns the number of lasting replicas that have become ready with the new release during its rollout.
func countUpdated(s api.Service, st api.Status) (count int) {
	for _, r := range s.Replicas {
		replica := present.Replica(r)

		// A replica whose container is going to be replaced is not marked as outdated. An older manager names no release.
		isOld := replica.Outdated > 0 || (r.Release.Number != 0 && r.Release.Number != st.Release.Number)
		if replica.State.Ready() && !isOld && replica.Since.After(st.Rollout.Began) && !r.Temporary() {
			count++
		}
	}

	return count
}

// result returns the final row of a service for which the plan has done its steps.
func (e *entry) result(s api.Service) (Mark, i18n.Text) {
	summary := present.Service(s)

	switch {
	case e.change.Action == api.ServiceRemove:
		return Done, "[[progress]]removed"
	case !summary.State.Ready():
		return Attention, summary.Outcome()
	case summary.Outdated > 0:
		return Attention, "still runs the previous version"
	case e.change.Action == api.ServiceUpdate && summary.Job && e.isRollback:
		return Done, "job not run"
	case e.change.Action != api.ServiceUpdate, summary.Job:
		return Done, summary.Outcome()
	case summary.Total > 1:
		return Done, i18n.Textf("%d/%d updated", summary.Ready, summary.Total)
	}

	return Done, "[[progress]]updated"
}

// unfinishedText says what has not happened to a service, because another one has failed.
func (e *entry) unfinishedText(s api.Service) i18n.Text {
	switch e.change.Action {
	case api.ServiceUpdate:
		if e.row.Mark == Working && !e.change.Job {
			return "update not finished"
		}
		return "not updated"

	case api.ServiceRemove:
		return "not removed"

	case api.ServiceScale:
		return present.Service(s).Outcome()
	}

	return "[[progress]]not started"
}
