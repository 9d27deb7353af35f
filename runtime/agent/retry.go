package agent

import (
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// These limits apply to the retries of a service.
const (
	// maxServiceBackoff is the longest delay between two attempts, unless the first delay of the service is longer.
	maxServicePause = 30 * time.Second
	// persistentAfter is how long a service must keep failing before callers stop waiting for it. With the default
	// delays, this is reached at the sixth failure.
	persistentAfter = 7 * time.Second
	// The program of an image may fail until its database has started, so its delays are limited to maxImageBackoff
	// during imageStartup.
	maxImagePause = 4 * time.Second
	imageStartup  = 2 * time.Minute
)

// isDone reports whether an instance is a job that has succeeded, or a program that has finished as expected. Changes
// of its imports are then ignored.
func (a *Agent) done(i int32) bool {
	in := &a.insts[i]
	if in.state != lifecycle.DeployedStarted {
		return false
	}

	return a.policy(i).Job || in.failedIn(lifecycle.Finished)
}

// scheduleRetry counts the last failure of an instance, and schedules a retry if one is wanted and the policy allows
// another. It returns a description of what happens next.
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

// isBackingOff reports whether a service is waiting for its retry after a crash. Changes of its imports do not shorten
// that delay, because two services that import from each other would then restart each other without any delay.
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

// takeDueRetry returns an instance whose retry is due, and clears its retry time.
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

// cancelRetries cancels the retries of an instance and its descendants. stops is false when a start follows. That start
// then notifies the manager, and services below the instance continue to retry.
func (a *Agent) cancelRetries(i int32, stops bool) {
	changed := false
	for _, d := range a.below(i) {
		in := &a.insts[d]
		mayContinue := d != i || in.active()
		if !stops && mayContinue && a.policy(d).Service() {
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

// resetTries allows a new start after a failed one, because files of the recipe have changed.
func (a *Agent) resetTries(i int32) {
	in := &a.insts[i]
	if in.failedToRun() {
		in.fails = 0
		in.retry = a.now
		in.tried = false
		a.setRetryTimer()
	}
}

// failedToRun reports whether the instance is down because of a failure, and has not been stopped on request since.
func (in *instance) failedToRun() bool {
	shouldRun := in.fails > 0 || in.state.Waits()
	return in.failedIn(lifecycle.Start.String(), lifecycle.Crashed) && shouldRun && !in.active()
}
