package tui

import (
	"fmt"
	"time"

	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator/trace"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/pane"
)

// request is the last plan or operation of the user. A manager accepts it long before its result is known, so the
// status line follows it through the next views.
type request struct {
	run      live.Run
	steps    int                  // of a plan, once the manager has accepted them all
	empty    bool                 // it is a plan without steps
	entries  int                  // of the trace that were read
	failures map[string]time.Time // by path: those from before the request
	expected bool                 // it is a fault, so instances that fail are no news
	failed   bool                 // a failure was reported
	shown    string               // the last message about it
}

// newRequest returns a request that is about to be made.
func newRequest(run live.Run) *request {
	v := run.View()
	r := &request{run: run, entries: v.Len, failures: map[string]time.Time{}}
	for _, s := range v.Statuses {
		if at, text := failureOf(s); text != "" {
			r.failures[s.Path] = at
		}
	}
	return r
}

// failureOf returns when and how an instance failed; "" if it did not.
func failureOf(s manager.Status) (at time.Time, text string) {
	switch {
	case s.Failure != nil:
		return s.Failure.Time, fmt.Sprintf("%s of %s failed: %s", s.Failure.Operation, s.Path, s.Failure.Message)
	case s.State == lifecycle.Problem:
		return s.Since, s.Path + " has a problem."
	}
	return at, ""
}

// failure returns a refusal or a failure that came after the request; "" for none.
func (r *request) failure(v *live.View) string {
	for ; r.entries < v.Len; r.entries++ {
		if e := v.Trace.At(r.entries); e.Problem && e.Kind == trace.Operation {
			return e.Text
		}
	}
	if r.expected {
		return ""
	}
	for _, s := range v.Statuses {
		before, known := r.failures[s.Path]
		if at, text := failureOf(s); text != "" && (!known || !at.Equal(before)) {
			return text
		}
	}
	return ""
}

// next returns the message for a view, given the one that is shown, and whether the request is over. The first failure
// replaces any message. Progress only replaces a message about the request.
func (r *request) next(v *live.View, shown pane.Tell) (message pane.Tell, over bool) {
	if !r.failed {
		if text := r.failure(v); text != "" {
			r.failed, r.shown = true, text
			return pane.Tell{Text: text, Problem: true}, false
		}
	}
	if r.steps == 0 && !r.empty {
		return shown, false
	}
	started, steps := countStarted(v), count(r.steps, "step", "steps")
	over = started == len(v.Statuses)
	switch {
	case shown.Text != r.shown:
		return shown, over
	case over && r.empty:
		r.shown = "everything is as the text says"
	case over:
		r.shown = "applied " + steps
	case r.failed:
		return shown, false
	case r.empty:
		r.shown = fmt.Sprintf("nothing to apply; %d of %d started", started, len(v.Statuses))
	default:
		r.shown = fmt.Sprintf("requested %s; %d of %d started", steps, started, len(v.Statuses))
	}
	return pane.Tell{Text: r.shown}, over
}

// followRequest updates the status line with what became of the last request.
func (rs *runs) followRequest() {
	r, over := rs.request, true
	if r != nil && r.run == rs.run {
		rs.message, over = r.next(rs.run.View(), rs.message)
	}
	if over {
		rs.request = nil
	}
}

// planAccepted notes that the manager has accepted all steps of a plan.
func (rs *runs) planAccepted(steps int) {
	if r := rs.request; r != nil {
		if r.steps = steps; !r.failed {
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

// countStarted returns how many instances are known to run, with no change pending.
func countStarted(v *live.View) (started int) {
	for _, s := range v.Statuses {
		if pane.Works(s) && !s.Restarting && !s.Dying && !s.UpdateFailed() {
			started++
		}
	}
	return started
}
