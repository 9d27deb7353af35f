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

// request is the last plan or operation of the user. A manager accepts it long before its result is known, so the
// status line follows it through the next views.
type request struct {
	save     present.Save // that has caused it, if any
	run      live.Run
	steps    int                  // of a plan, once the manager has accepted them all
	empty    bool                 // it is a plan without steps
	entries  int                  // of the trace that were read
	searched int                  // entries that were searched for an abort
	failures map[string]time.Time // by path: those from before the request
	path     string               // of the instance that an operation is about; "" for any
	expected bool                 // it is a fault, so instances that fail are no news
	failed   bool                 // a failure was reported
	shown    i18n.Text            // the last message about it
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

// pathOf returns the instance that an operation of a key is about; "" for other operations.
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

// failureOf returns when an instance failed, if that is its present state.
func failureOf(s manager.Status) (at time.Time, failed bool) {
	if s.Failure != nil {
		return s.Failure.Time, explain.Failing(s)
	}
	return s.Since, s.State == lifecycle.Problem
}

// failureMessage describes the failure of an instance for the status line.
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

// failure returns a refusal or a failure that came after the request.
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
		// the next try of another instance is no result of the request
		about := strings.HasPrefix(s.Path+"/", r.path+"/")
		if at, failed := failureOf(s); failed && (!known || (about && !at.Equal(before))) {
			return failureMessage(s), true
		}
	}

	return tell, false
}

// abort returns the entry of a rollout that was aborted after the request. A view may never have that state, because
// the way back is the next rollout.
func (r *request) abort(v *live.View) (e trace.Entry, found bool) {
	for ; r.searched < v.Len; r.searched++ {
		if e := v.Trace.At(r.searched); e.Aborted {
			return e, true
		}
	}
	return e, false
}

// next returns the message for a view, given the one that is shown, and whether the request is over. The first failure
// replaces any message. Progress only replaces a message about the request.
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

// followRequest updates the status line with what became of the last request.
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

// planAccepted notes that the manager has accepted all steps of a plan.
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

// planEmpty reports that a plan has no steps, and how many instances are started until all are.
func (rs *runs) planEmpty() {
	rs.request = newRequest(rs.run)
	rs.request.empty = true
	rs.planAccepted(0)
}

// isSettled reports whether the barrier has settled, and the screen shows that. An earlier manager has no barrier.
func isSettled(v *live.View) bool {
	return (v.Barrier.State == "" || v.Barrier.Serves()) && countStarted(v) == len(v.Statuses)
}

// countStarted returns how many instances are known to run, with no change pending.
func countStarted(v *live.View) (started int) {
	for _, s := range v.Statuses {
		if pane.Works(s) && !s.Restarting && !s.Dying && !s.UpdateFailed() {
			started++
		}
	}
	return started
}
