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
	empty bool
	// nextRefusalEntry is the first trace entry that has not been searched for a refusal.
	entries int
	// nextAbortEntry is the first trace entry that has not been searched for an aborted rollout.
	searched int
	// earlierFailures contains the times of the failures from before the request, by instance path.
	failures map[string]time.Time
	// path is the instance that an operation applies to, or "" for any instance.
	path string
	// expectsFailures is true for a fault, after which failing instances are not reported.
	expected bool
	// failed is true once a failure has been reported.
	failed bool
	// lastMessage is the last message about the request.
	shown i18n.Text
}

// newRequest returns a request that is about to be made.
func newRequest(run live.Run) *request {
	v := run.View()
	r := &request{run: run, entries: v.Len, searched: v.Len, failures: map[string]time.Time{}}
	for _, s := range v.Statuses {
		if at, failed := failureOf(s); failed || s.Failure != nil {
			r.failures[s.Path] = at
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
		return s.Failure.Time, explain.Failing(s)
	}
	return s.Since, s.State == lifecycle.Problem
}

// failureMessage describes the failure of an instance for the status bar.
func failureMessage(s manager.Status) pane.ShowStatus {
	f := s.Failure
	tell := pane.ShowStatus{Problem: true}
	switch {
	case f == nil:
		return pane.ShowStatus{Text: i18n.Textf("%s has a problem.", s.Path), Problem: true}
	case f.Operation == lifecycle.Crashed || f.Operation == lifecycle.Unready:
		tell.Text = i18n.Textf("%s  %s: %s", s.Path, explain.Word(s), f.Reason())
	default:
		tell.Text = i18n.Textf("%s of %s failed: %s", f.Operation, s.Path, f.Reason())
	}

	if f.Output() != "" {
		tell.Text = i18n.Join("  ", tell.Text, i18n.Raw(sanitize.Plain(f.Cause.Output)))
	}
	if pane.RecipeFailed(s) {
		tell.Cause = pane.ShowCause{Path: s.Path}
	}

	return tell
}

// findFailure returns the message for a refusal or a failure that has occurred after the request.
func (r *request) failure(v *live.View) (tell pane.ShowStatus, found bool) {
	for ; r.entries < v.Len; r.entries++ {
		if e := v.Trace.At(r.entries); e.Problem && e.Kind == trace.Operation {
			return pane.ShowStatus{Text: e.Words, Problem: true}, true
		}
	}

	if r.expected {
		return tell, false
	}

	for _, s := range v.Statuses {
		before, known := r.failures[s.Path]
		// A new attempt of an instance that was already failing only counts if the request applies to that instance.
		about := strings.HasPrefix(s.Path+"/", r.path+"/")
		at, failed := failureOf(s)
		isNew := !known || (about && !at.Equal(before))
		if failed && isNew {
			return failureMessage(s), true
		}
	}

	return tell, false
}

// findAbort returns the trace entry of a rollout that was aborted after the request. It searches the trace because a
// view may never show that state: the rollback is the next rollout.
func (r *request) abort(v *live.View) (e trace.Entry, found bool) {
	for ; r.searched < v.Len; r.searched++ {
		if e := v.Trace.At(r.searched); e.Aborted {
			return e, true
		}
	}
	return e, false
}

// nextMessage returns the status bar message for a view, given the message that is shown now, and whether the request
// is done. The first failure replaces any message. Progress only replaces a message about the request.
func (r *request) next(v *live.View, shown pane.ShowStatus) (message pane.ShowStatus, over bool) {
	if !r.failed {
		if tell, found := r.failure(v); found {
			r.failed = true
			r.shown = tell.Text
			return tell, false
		}
	}

	if r.steps == 0 && !r.empty {
		return shown, false
	}

	started := countStarted(v)
	steps := i18n.Plural(r.steps, "%d step", "%d steps")
	over = isSettled(v) && !v.Rollout.Open()

	old := tallyOf(v).outdated
	switch {
	case shown.Text != r.shown:
		return shown, over
	case over && old > 0:
		r.shown = i18n.Plural(old, "%d instance is still outdated", "%d instances are still outdated")
	case over && r.empty:
		r.shown = "everything is as the text says"
	case over && r.save.Rebuild:
		r.shown = r.save.Released(v.Time, true).MapRaw(sanitize.Plain)
	case over:
		r.shown = i18n.Textf("applied %s", steps)
	case r.failed:
		return shown, false
	case v.Rollout.HasSteps():
		done, all := v.Rollout.Progress()
		r.shown = i18n.Textf("rolling out; %d of %d done", done, all)
	case r.empty:
		r.shown = i18n.Textf("nothing to apply; %d of %d started", started, len(v.Statuses))
	default:
		r.shown = i18n.Textf("requested %s; %d of %d started", steps, started, len(v.Statuses))
	}

	return pane.ShowStatus{Text: r.shown}, over
}

// updateRequestStatus updates the status bar with the progress or the result of the last request.
func (rs *runs) followRequest() {
	r := rs.request
	over := true
	if r != nil && r.run == rs.run {
		if e, aborted := r.abort(rs.run.View()); aborted {
			rs.message = pane.ShowStatus{Text: e.Words.MapRaw(sanitize.Plain), Problem: true}
			rs.panes["promote"].Update(promote.Applied{Err: i18n.Errorf(e.Words)})
		} else {
			rs.message, over = r.next(rs.run.View(), rs.message)
		}
	}

	if over {
		rs.request = nil
	}
}

// handlePlanAccepted records that the manager has accepted all steps of a plan.
func (rs *runs) planAccepted(steps int) {
	if rs.lab != nil {
		rs.endLag()
		rs.followProject()
	}

	if r := rs.request; r != nil {
		r.steps = steps
		if !r.failed {
			r.shown = rs.message.Text
		}
		rs.followRequest()
	}
}

// handleEmptyPlan reports that a plan has no steps. Until all instances are started, the status bar shows how many are.
func (rs *runs) planEmpty() {
	rs.request = newRequest(rs.run)
	rs.request.empty = true
	rs.planAccepted(0)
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
		if pane.Works(s) && !isChanging && !s.UpdateFailed() {
			started++
		}
	}
	return started
}
