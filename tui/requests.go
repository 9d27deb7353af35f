package tui

import (
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sanitize"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/explain"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator/trace"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/pane/promote"
)

// request is the last plan or operation that the user has submitted. A manager accepts it long before its result is
// known, so the status bar tracks it through the following views.
type request struct {
	// save is the save that has caused the request, if any.
	save present.Save
	run  live.Run
	// steps is the number of steps of a plan, once the manager has accepted all of them.
	steps int
	// isEmptyPlan is true for a plan without steps.
	isEmptyPlan bool
	// nextRefusalEntry is the first trace entry that has not been searched for a refusal.
	nextRefusalEntry int
	// nextAbortEntry is the first trace entry that has not been searched for an aborted rollout.
	nextAbortEntry int
	// earlierFailures contains the times of the failures from before the request, by instance path.
	earlierFailures map[string]time.Time
	// earlierRollout is the ID of the latest rollout before the request.
	earlierRollout int
	// path is the instance that an operation applies to, or "" for any instance.
	path string
	// expectsFailures is true for a fault, after which failing instances are not reported.
	expectsFailures bool
	// failed is true once a failure has been reported.
	failed bool
	// lastMessage is the last message about the request.
	lastMessage i18n.Text
}

// newRequest returns a request that is about to be made.
func newRequest(run live.Run) *request {
	v := run.View()
	r := &request{run: run, nextRefusalEntry: v.Len, nextAbortEntry: v.Len, earlierFailures: map[string]time.Time{}}
	r.earlierRollout = v.Rollout.ID

	for _, s := range v.Statuses {
		if at, failed := failureOf(s); failed || s.Failure != nil {
			r.earlierFailures[s.Path] = at
		}
	}

	return r
}

// pathOf returns the instance that an operation applies to. It returns "" unless the operation is one that a key
// triggers.
func pathOf(op manager.Op) string {
	switch op := op.(type) {
	case manager.Request:
		return op.Path
	case manager.Restart:
		return op.Path
	case manager.DeployAndStart:
		return op.Path
	case manager.UndeployAll:
		return op.Path
	}

	return ""
}

// failureOf returns when an instance has failed, and whether it is still in that state.
func failureOf(s manager.Status) (at time.Time, failed bool) {
	if s.Failure != nil {
		return s.Failure.Time, explain.IsFailing(s)
	}
	return s.Since, s.State == lifecycle.Problem
}

// failureMessage describes the failure of an instance for the status bar.
func failureMessage(s manager.Status) pane.ShowStatus {
	f := s.Failure
	status := pane.ShowStatus{Problem: true}
	switch {
	case f == nil:
		return pane.ShowStatus{Text: i18n.Textf("%s has a problem.", s.Path), Problem: true}
	case f.Operation == lifecycle.Crashed || f.Operation == lifecycle.Unready:
		status.Text = i18n.Textf("%s  %s: %s", s.Path, explain.Word(s), f.Reason())
	default:
		status.Text = i18n.Textf("%s of %s failed: %s", f.Operation, s.Path, f.Reason())
	}

	if f.Output() != "" {
		status.Text = i18n.Join("  ", status.Text, i18n.Raw(sanitize.Plain(f.Cause.Output)))
	}
	if pane.RecipeFailed(s) {
		status.Cause = pane.ShowCause{Path: s.Path}
	}

	return status
}

// findFailure returns the message for a refusal or a failure that has occurred after the request.
func (r *request) findFailure(v *live.View) (status pane.ShowStatus, found bool) {
	for ; r.nextRefusalEntry < v.Len; r.nextRefusalEntry++ {
		if e := v.Trace.At(r.nextRefusalEntry); e.Problem && e.Kind == trace.Operation {
			return pane.ShowStatus{Text: e.Words, Problem: true}, true
		}
	}

	if r.expectsFailures {
		return status, false
	}

	for _, s := range v.Statuses {
		before, known := r.earlierFailures[s.Path]
		// A new attempt of an instance that was already failing only counts if the request applies to that instance.
		isTarget := strings.HasPrefix(s.Path+"/", r.path+"/")
		at, failed := failureOf(s)
		isNew := !known || (isTarget && !at.Equal(before))
		if failed && isNew {
			return failureMessage(s), true
		}
	}

	return status, false
}

// findAbort returns the trace entry of a rollout that was aborted after the request. It searches the trace because a
// view may never show that state: the rollback is the next rollout.
func (r *request) findAbort(v *live.View) (e trace.Entry, found bool) {
	for ; r.nextAbortEntry < v.Len; r.nextAbortEntry++ {
		if e := v.Trace.At(r.nextAbortEntry); e.Aborted {
			return e, true
		}
	}
	return e, false
}

// nextMessage returns the status bar message for a view, given the message that is shown now, and whether the request
// is done. The first failure replaces any message. Progress only replaces a message about the request.
func (r *request) nextMessage(v *live.View, shown pane.ShowStatus) (message pane.ShowStatus, done bool) {
	if !r.failed {
		if status, found := r.findFailure(v); found {
			r.failed = true
			r.lastMessage = status.Text
			return status, false
		}
	}

	if r.steps == 0 && !r.isEmptyPlan {
		return shown, false
	}

	started := countStarted(v)
	steps := i18n.Plural(r.steps, "%d step", "%d steps")
	done = isSettled(v) && !v.Rollout.Open()

	outdated := countInstances(v).outdated
	switch {
	case shown.Text != r.lastMessage:
		return shown, done
	case done && r.steps > 0 && v.Rollout.ID > r.earlierRollout+1: // a rollback has followed, or another release
		r.lastMessage = "this release was not kept; ^K 3 lists the releases"
		return pane.ShowStatus{Text: r.lastMessage, Problem: true}, true
	case done && outdated > 0:
		r.lastMessage = i18n.Plural(outdated, "%d instance is still outdated", "%d instances are still outdated")
	case done && r.isEmptyPlan:
		r.lastMessage = "everything is as the text says"
	case done && r.save.Rebuild:
		r.lastMessage = r.save.Released(v.Time, true).MapRaw(sanitize.Plain)
	case done:
		r.lastMessage = i18n.Textf("applied %s", steps)
	case r.failed:
		return shown, false
	case v.Rollout.HasSteps():
		done, all := v.Rollout.Progress()
		r.lastMessage = i18n.Textf("rolling out; %d of %d done", done, all)
	case r.isEmptyPlan:
		r.lastMessage = i18n.Textf("nothing to apply; %d of %d started", started, len(v.Statuses))
	default:
		r.lastMessage = i18n.Textf("requested %s; %d of %d started", steps, started, len(v.Statuses))
	}

	return pane.ShowStatus{Text: r.lastMessage}, done
}

// updateRequestStatus updates the status bar with the progress or the result of the last request.
func (rc *runController) updateRequestStatus() {
	r := rc.request
	done := true
	if r != nil && r.run == rc.run {
		if e, aborted := r.findAbort(rc.run.View()); aborted {
			rc.message = pane.ShowStatus{Text: e.Words.MapRaw(sanitize.Plain), Problem: true}
			rc.panes["promote"].Update(promote.Applied{Err: i18n.Errorf(e.Words)})
		} else {
			rc.message, done = r.nextMessage(rc.run.View(), rc.message)
		}
	}

	if done {
		rc.request = nil
	}
}

// handlePlanAccepted records that the manager has accepted all steps of a plan.
func (rc *runController) handlePlanAccepted(steps int) {
	if rc.lab != nil {
		rc.clearLag()
		rc.indexProjectFiles()
	}

	if r := rc.request; r != nil {
		r.steps = steps
		if !r.failed {
			r.lastMessage = rc.message.Text
		}
		rc.updateRequestStatus()
	}
}

// handleEmptyPlan reports that a plan has no steps. Until all instances are started, the status bar shows how many are.
func (rc *runController) handleEmptyPlan() {
	rc.request = newRequest(rc.run)
	rc.request.isEmptyPlan = true
	rc.handlePlanAccepted(0)
}

// isSettled reports whether the barrier has settled and the view shows all instances as started. Older managers have no
// barrier.
func isSettled(v *live.View) bool {
	return (v.Barrier.State == "" || v.Barrier.Serves()) && countStarted(v) == len(v.Statuses)
}

// countStarted returns how many instances are known to run, with no change pending.
func countStarted(v *live.View) (started int) {
	for _, s := range v.Statuses {
		isChanging := s.Restarting || s.Dying
		if pane.IsWorking(s) && !isChanging && !s.UpdateFailed() {
			started++
		}
	}
	return started
}
