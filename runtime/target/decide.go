package target

import (
	"fmt"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
)

// Goal is the wanted state of a machine.
type Goal uint8

// These are the goals for a machine.
const (
	Up   Goal = iota // it exists, runs and is completely set up
	Gone             // it and its resources do not exist
)

// String returns the goal for users.
func (g Goal) String() string { return [...]string{"running", "gone"}[g] }

// Act is the next step for one machine.
type Act uint8

// These are the acts. Each act except the last two is one call of a Handler, whose result is an input of the next
// Decide.
const (
	ActLook    Act = iota // Observe
	ActCreate             // Create
	ActAdvance            // Advance
	ActDestroy            // Destroy
	ActDone               // nothing: the goal is reached
	ActGiveUp             // nothing: Decision.Err says why
)

// String returns the act for users.
func (a Act) String() string {
	return [...]string{"look at", "create", "advance", "destroy", "be done with", "give up"}[a]
}

// Limits says how long each phase may last (TG-113), and how polling slows down.
type Limits struct {
	Creating time.Duration // until it runs
	Stopped  time.Duration // until it runs again
	Deleting time.Duration // until it is gone
	Missing  time.Duration // until a created machine appears, in clouds whose lists lag
	Unknown  time.Duration // while calls fail, from the first of several consecutive failures
	Finish   time.Duration // from running to ready: addresses, volumes, names
	First    time.Duration // the first pause between two polls; it doubles
	Longest  time.Duration // the longest pause
}

// DefaultLimits returns limits that suit a cloud.
func DefaultLimits() Limits {
	return Limits{
		Creating: 10 * time.Minute,
		Stopped:  5 * time.Minute,
		Deleting: 10 * time.Minute,
		Missing:  2 * time.Minute,
		Unknown:  5 * time.Minute,
		Finish:   5 * time.Minute,
		First:    500 * time.Millisecond,
		Longest:  15 * time.Second,
	}
}

// LimitsOf overrides limits with the properties wait.creating, wait.stopped, wait.deleting, wait.missing,
// wait.unknown and wait.finish, in seconds (TG-113). An invalid value is reported as a finding and leaves the limit
// unchanged.
func LimitsOf(properties map[string]string, from Limits) (Limits, []Finding) {
	var problems []Finding
	for _, w := range []struct {
		name  string
		limit *time.Duration
	}{
		{"creating", &from.Creating},
		{"stopped", &from.Stopped},
		{"deleting", &from.Deleting},
		{"missing", &from.Missing},
		{"unknown", &from.Unknown},
		{"finish", &from.Finish},
	} {
		text := strings.TrimSpace(properties["wait."+w.name])
		if text == "" {
			continue
		}

		if d, err := parseSeconds(text); err == nil {
			*w.limit = d
		} else {
			problems = append(problems, Finding{Key: "wait." + w.name, Text: err.Error(), Severe: true})
		}
	}

	return from, problems
}

// ConvergeState is the state that Decide keeps between calls. If it is lost, only the time limits start again,
// because decisions depend on what is observed (TG-111).
type ConvergeState struct {
	Goal  Goal
	Made  bool      // the machine was created before, so absent means lost
	Seen  Machine   // the last successful observation
	Since time.Time // when its phase began
	Polls int       // consecutive observations of that phase
	Fails int       // consecutive failed calls
	First time.Time // time of the first of these failures
	Acted bool      // a call other than Observe failed, so successful observations do not reset Fails
}

// Result is the result of the last act. The zero value means that there was none.
type Result struct {
	Act     Act
	Machine Machine // set for ActLook and ActCreate
	Done    bool    // set for ActAdvance
	Again   time.Duration
	Err     error
	Any     bool // false if no act was executed
}

// Decision is what to do next, after a pause.
type Decision struct {
	Act    Act
	After  time.Duration
	Why    string        // for users: what the machine waits for, or why the convergence stopped
	Err    error         // set for ActGiveUp
	Course ConvergeState // the state to pass to the next Decide
}

// Decide returns the next step for one machine. It is a pure function, so that every interruption can be tested
// without a cloud (TG-111). chance returns random numbers in [0, 1). They spread the polls of many machines over
// time.
func Decide(now time.Time, c ConvergeState, r Result, l Limits, chance func() float64) Decision {
	d := decider{now, c, r, l, chance}
	switch {
	case !r.Any && c.Goal == Gone:
		return d.decideOn(ActDestroy, 0, "it is not wanted any more")
	case !r.Any:
		return d.decideOn(ActLook, 0, "see what is there")
	case r.Err != nil:
		return d.afterFailure()
	}

	if r.Act != ActLook || !d.state.Acted {
		d.state.Fails = 0
		d.state.First = time.Time{}
		d.state.Acted = false
	}

	switch {
	case r.Act == ActDestroy:
		return d.decideOn(ActLook, 0, "see whether it is gone")
	case r.Act == ActCreate:
		d.state.Made = true
		return d.decideOn(ActLook, 0, "see how it comes up")
	case r.Act == ActAdvance:
		return d.afterAdvance()
	}

	d.recordObservation()

	if c.Goal == Gone {
		return d.stepTowardGone()
	}

	return d.stepTowardUp()
}

// decider holds the inputs of one call of Decide.
type decider struct {
	now    time.Time
	state  ConvergeState
	result Result
	limits Limits
	random func() float64
}

func (d *decider) decideOn(a Act, after time.Duration, reason string) Decision {
	return Decision{Act: a, After: after, Why: reason, Course: d.state}
}

func (d *decider) giveUp(class Class, reason i18n.Text, err error) Decision {
	if err == nil {
		op := i18n.Key("create the machine")
		if d.state.Goal == Gone {
			op = i18n.Key("destroy the machine")
		}
		err = &Error{Op: op, Scope: d.state.Seen.Key.Scope, Class: class, Err: i18n.Errorf(reason)}
	}

	return Decision{Act: ActGiveUp, Why: reason.String(), Err: err, Course: d.state}
}

// afterFailure decides what to do after a failed call: retry or give up. It never concludes that the machine is absent,
// but observes it again (TG-112).
func (d *decider) afterFailure() Decision {
	d.state.Fails++

	if d.state.First.IsZero() {
		d.state.First = d.now
	}

	d.state.Acted = d.state.Acted || d.result.Act != ActLook

	err := d.result.Err
	if !MayRetry(err) {
		return d.giveUp(ClassOf(err), i18n.FromError(err), err)
	}

	after := max(d.backOff(d.state.Fails), retryAfter(err))
	if ClassOf(err) == Throttled {
		after = max(after, d.jitter(2*d.limits.First))
	}

	if passed := d.now.Add(after).Sub(d.state.First); passed > d.limits.Unknown {
		tries := i18n.Plural(d.state.Fails, "%d try", "%d tries")
		reason := i18n.Textf("gave up after %s, %s", formatDuration(d.now.Sub(d.state.First)), tries)
		return d.giveUp(ClassOf(err), reason, i18n.Errorf("%s%w",
			i18n.Aside(i18n.Textf("gave up after %s: ", tries)), err))
	}

	act := ActLook
	if d.state.Goal == Gone && d.result.Act == ActDestroy {
		act = ActDestroy
	}

	return d.decideOn(act, after, fmt.Sprintf("try again: %v", err))
}

// recordObservation stores the observed machine in the state, and restarts the timing when its phase has changed.
func (d *decider) recordObservation() {
	m := d.result.Machine
	if m.Phase != d.state.Seen.Phase || d.state.Since.IsZero() {
		d.state.Since = d.now
		d.state.Polls = 0
	}

	d.state.Polls++

	if m.Phase != Absent && m.Phase != Unknown {
		d.state.Made = true
	}

	d.state.Seen = m
}

// actOrTimeOut decides on the act a, or gives up if the current phase has lasted longer than limit. what names the
// awaited event for the error.
func (d *decider) actOrTimeOut(a Act, after, limit time.Duration, what i18n.Text) Decision {
	if lasted := d.now.Sub(d.state.Since); lasted > limit {
		if activity := d.state.Seen.ActivityWords(); activity != "" {
			what = i18n.Textf("%s; it was still %s", what, activity)
		}
		return d.giveUp(Timeout, i18n.Textf("waited %s, the limit, for %s", formatDuration(limit), what), nil)
	}
	return d.decideOn(a, after, "waits for "+what.String())
}

// stepTowardUp decides the next step for the goal Up, from the last observed phase.
func (d *decider) stepTowardUp() Decision {
	switch m := d.state.Seen; m.Phase {
	case Unknown:
		return d.actOrTimeOut(ActLook, d.backOff(d.state.Polls), d.limits.Unknown, "a certain answer")

	case Absent:
		if !d.state.Made {
			return d.decideOn(ActCreate, 0, "it does not exist yet")
		}
		if m.Reason != "" {
			return d.giveUp(NotFound, i18n.Textf("the machine is gone: %s", m.Reason), nil)
		}
		if d.now.Sub(d.state.Since) > d.limits.Missing {
			return d.giveUp(NotFound, "the machine was created, but is gone", nil)
		}

		return d.decideOn(ActLook, d.backOff(d.state.Polls), "waits for the machine to appear")

	case Creating:
		return d.actOrTimeOut(ActAdvance, 0, d.limits.Creating, "the machine to run")

	case Stopped:
		what := i18n.Text("the machine to run again")
		if m.Reason != "" {
			what = i18n.Textf("%s (%s)", what, m.Reason)
		}
		return d.actOrTimeOut(ActAdvance, 0, d.limits.Stopped, what)

	case Running:
		what := i18n.Text("the machine to be ready")
		if m.ActivityWords() != "" {
			what = i18n.Textf("%s (%s)", what, m.ActivityWords())
		}
		return d.actOrTimeOut(ActAdvance, 0, d.limits.Finish, what)

	case Failing:
		return d.giveUp(Other, i18n.Textf("the machine cannot run: %s", failureReason(m)), nil)

	default: // Deleting
		return d.giveUp(Conflict, "the machine is being destroyed", nil)
	}
}

func failureReason(m Machine) i18n.Text {
	if m.Reason == "" {
		return "no reason was given"
	}
	return i18n.Raw(m.Reason)
}

// afterAdvance decides what to do after a successful Advance.
func (d *decider) afterAdvance() Decision {
	if d.result.Done && d.state.Seen.Phase == Running {
		return d.decideOn(ActDone, 0, "it runs")
	}

	after := d.backOff(d.state.Polls)
	if d.result.Again > 0 {
		after = d.jitter(min(d.result.Again, max(d.limits.Longest, d.limits.First)))
	}

	if d.result.Done {
		after = 0
	}

	return d.decideOn(ActLook, after, "waits: "+d.state.Seen.Phase.String())
}

// stepTowardGone decides the next step for the goal Gone.
func (d *decider) stepTowardGone() Decision {
	if d.state.Seen.Phase == Absent {
		return d.decideOn(ActDone, 0, "it is gone")
	}

	// Repeating Destroy is safe because it is idempotent. It helps if the lists of the cloud lag, or if a request was
	// lost.
	act := ActDestroy
	if d.state.Seen.Phase == Deleting || d.state.Seen.Phase == Unknown {
		act = ActLook
	}

	after := d.backOff(d.state.Polls)
	if d.state.Seen.EndsQuickly && d.state.Seen.Phase == Deleting && d.state.Polls <= quickPolls {
		after = d.jitter(quickPoll)
	}

	return d.actOrTimeOut(act, after, d.limits.Deleting, "the machine to be gone")
}

// An update waits for the end of the previous machine, so one with Machine.EndsQuickly is first observed quickPolls
// times at the interval quickPoll.
const (
	quickPoll  = 250 * time.Millisecond
	quickPolls = 40
)

// backOff returns the pause after n attempts. It doubles the first pause up to the longest one, and then applies
// jitter.
func (d *decider) backOff(n int) time.Duration {
	after := d.limits.First
	for i := 1; i < n && after < d.limits.Longest; i++ {
		after *= 2
	}
	return d.jitter(min(after, max(d.limits.Longest, d.limits.First)))
}

// jitter shortens a duration by a random amount of up to a quarter.
func (d *decider) jitter(t time.Duration) time.Duration {
	return t - time.Duration(d.random()*float64(t)/4)
}

func formatDuration(t time.Duration) string { return t.Round(time.Millisecond).String() }

// Course is the old name of ConvergeState.
//
// Deprecated: use ConvergeState.
//
//go:fix inline
type Course = ConvergeState
