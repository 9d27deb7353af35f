package agent

import (
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// Limits for the tries of a service.
const (
	maxServicePause = 30 * time.Second // unless its first pause is longer
	// persistentAfter is how long a service fails until callers stop waiting for it. With the default pauses, that is
	// its sixth failure.
	persistentAfter = 7 * time.Second
	// The program of an image may fail until its database has started, so its pauses stay short for a while.
	maxImagePause = 4 * time.Second
	imageStartup  = 2 * time.Minute
)

// done reports whether an instance is a job that has succeeded. Changes of its imports are then ignored.
func (a *Agent) done(i int32) bool {
	in := &a.insts[i]
	return in.state == lifecycle.DeployedStarted && (a.policy(i).Job || in.failedIn(lifecycle.Finished))
}

// scheduleRetry counts the last failure of an instance, and schedules the next try if it is wanted and one is left. It
// returns a description of what follows.
func (a *Agent) scheduleRetry(i int32, wanted bool) i18n.Text {
	in := &a.insts[i]
	p := a.policy(i)
	in.fails++
	f := *in.problem
	f.Tries = in.fails

	if p.Retries < model.Unlimited {
		f.Most = p.Retries + 1
	}

	wait := p.Wait(in.fails)
	if p.Service() {
		if in.fails == 1 {
			in.failing = in.since
		}

		wait = min(wait, max(p.Delay, maxServicePause))
		f.Persistent = f.Most == 0 && a.now.Sub(in.failing) >= persistentAfter

		if p.Image && a.now.Sub(in.failing) < imageStartup {
			wait = min(wait, max(p.Delay, maxImagePause))
		}
	}

	in.retry = time.Time{}
	if in.fails <= p.Retries && wanted {
		in.retry = a.now.Add(wait)
	}

	f.Next = in.retry
	in.problem = &f
	a.setRetryTimer()

	return f.Retry(a.now)
}

// pausing reports whether a service waits for its next try after a crash. Changes of its imports do not shorten that
// pause, because two services that import from each other would then restart each other without any.
func (in *instance) pausing() bool { return !in.retry.IsZero() && in.failedIn(lifecycle.Crashed) }

// setRetryTimer sets the timer for the earliest pending retry.
func (a *Agent) setRetryTimer() {
	next := time.Time{}
	endless := true
	for _, i := range a.order {
		in := &a.insts[i]
		if in.retry.IsZero() {
			continue
		}

		if next.IsZero() || in.retry.Before(next) {
			next = in.retry
		}

		endless = endless && !in.problem.Retried()
	}

	if next.IsZero() && a.nextRetry.IsZero() {
		return
	}

	a.nextRetry = next
	a.dirty = true

	name := timerRetry
	other := timerEndless
	if endless {
		name, other = other, name
	}

	a.do(fsm.Wait{Timer: other, After: -1})

	if next.IsZero() {
		a.do(fsm.Wait{Timer: name, After: -1})
		return
	}

	a.do(fsm.Wait{Timer: name, After: max(0, next.Sub(a.now))})
}

// due returns an instance whose next try is due, and clears that time.
func (a *Agent) due() (i int32, found bool) {
	if a.nextRetry.IsZero() || a.now.Before(a.nextRetry) {
		return 0, false
	}

	for _, i := range a.order {
		if in := &a.insts[i]; !in.retry.IsZero() && !a.now.Before(in.retry) {
			in.retry = time.Time{}
			a.setRetryTimer()
			return i, true
		}
	}

	a.setRetryTimer()
	return 0, false
}

// cancelRetries cancels the retries of an instance and of its descendants. stops is false when a start follows: the
// manager is then notified by that start, and services below it go on trying.
func (a *Agent) cancelRetries(i int32, stops bool) {
	changed := false
	for _, d := range a.below(i) {
		in := &a.insts[d]
		if !stops && (d != i || in.active()) && a.policy(d).Service() {
			continue
		}

		in.fails = 0

		if in.retry.IsZero() {
			continue
		}

		in.retry = time.Time{}
		changed = true

		if in.problem != nil {
			f := *in.problem
			f.Next = time.Time{}
			in.problem = &f
		}

		if stops {
			a.notify(d, onRequest)
		}
	}

	if changed {
		a.setRetryTimer()
	}
}

// resetTries allows a new start after a failed one, because files of the recipe changed.
func (a *Agent) resetTries(i int32) {
	in := &a.insts[i]
	if in.failedToRun() {
		in.fails = 0
		in.retry = a.now
		in.tried = false
		a.setRetryTimer()
	}
}

// failedToRun reports whether an instance is down because of a failure, and was not stopped on request since.
func (in *instance) failedToRun() bool {
	return in.failedIn(lifecycle.Start.String(), lifecycle.Crashed) &&
		(in.fails > 0 || in.state.Waits()) && !in.active()
}
