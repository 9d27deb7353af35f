package agent

import (
	"strings"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// policy returns the settings in recipe.properties for an instance.
func (a *Agent) policy(i int32) model.Policy { return a.model.Graph.Policy(a.insts[i].decl.Component) }

// done reports whether an instance is a job that has succeeded. Changes of its imports are then ignored.
func (a *Agent) done(i int32) bool {
	return a.insts[i].state == lifecycle.DeployedStarted && a.policy(i).Job
}

// scheduleRetry records a failed start and schedules the next try, if there is one.
func (a *Agent) scheduleRetry(r running) message.Why {
	in, p := &a.insts[r.inst], a.policy(r.inst)
	in.fails++
	f := *in.problem
	f.Tries = in.fails
	if p.Retries < model.Unlimited {
		f.Most = p.Retries + 1
	}
	in.retry = time.Time{}
	if in.fails <= p.Retries && !r.cancelled {
		in.retry = a.now.Add(p.Wait(in.fails))
	}
	f.Next = in.retry
	in.problem = &f
	a.setRetryTimer()
	why := message.Why{Kind: message.WhyFailed, Detail: r.op.String(), Then: f.Again(a.now)}
	if why.Then != "" && a.result.Outcome == message.Failed {
		a.result.Reason += "; " + why.Then
	}
	return why
}

// setRetryTimer sets the timer for the earliest pending retry.
func (a *Agent) setRetryTimer() {
	next, endless := time.Time{}, true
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
	a.nextRetry, a.dirty = next, true
	name, other := timerRetry, timerEndless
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

// cancelRetries cancels the retries of an instance and of its descendants. tell is false when a start follows: the manager
// is then notified by that start.
func (a *Agent) cancelRetries(i int32, progress bool) {
	changed := false
	for _, d := range a.below(i) {
		in := &a.insts[d]
		in.fails = 0
		if in.retry.IsZero() {
			continue
		}
		in.retry, changed = time.Time{}, true
		if in.problem != nil {
			f := *in.problem
			f.Next = time.Time{}
			in.problem = &f
		}
		if progress {
			a.notify(d, onRequest)
		}
	}
	if changed {
		a.setRetryTimer()
	}
}

// resetTries allows a new start after a failed one, because files of the recipe changed.
func (a *Agent) resetTries(i int32, files []message.File) {
	in := &a.insts[i]
	failed := in.problem != nil && in.problem.Operation == lifecycle.Start.String() && (in.fails > 0 || in.state.Waits())
	if !failed || in.state == lifecycle.DeployedStarted {
		return
	}
	for _, f := range files {
		name := strings.TrimSuffix(strings.TrimSuffix(f.Name, ".properties"), ".json")
		if !strings.HasSuffix(name, ".measures") { // probe files do not affect a start
			in.fails, in.retry, in.tried = 0, a.now, false
			a.setRetryTimer()
			return
		}
	}
}
