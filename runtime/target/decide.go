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

		if d, err := seconds(text); err == nil {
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
		return d.next(ActDestroy, 0, "it is not wanted any more")
	case !r.Any:
		return d.next(ActLook, 0, "see what is there")
	case r.Err != nil:
		return d.failed()
	}

	if r.Act != ActLook || !d.c.Acted {
		d.c.Fails = 0
		d.c.First = time.Time{}
		d.c.Acted = false
	}

	switch {
	case r.Act == ActDestroy:
		return d.next(ActLook, 0, "see whether it is gone")
	case r.Act == ActCreate:
		d.c.Made = true
		return d.next(ActLook, 0, "see how it comes up")
	case r.Act == ActAdvance:
		return d.advanced()
	}

	d.observe()

	if c.Goal == Gone {
		return d.gone()
	}

	return d.up()
}

// decider holds the inputs of one call of Decide.
type decider struct {
	now    time.Time
	c      ConvergeState
	r      Result
	l      Limits
	chance func() float64
}

func (d *decider) next(a Act, after time.Duration, reason string) Decision {
	return Decision{Act: a, After: after, Why: reason, Course: d.c}
}

func (d *decider) giveUp(class Class, reason i18n.Text, err error) Decision {
	if err == nil {
		op := i18n.Key("create the machine")
		if d.c.Goal == Gone {
			op = i18n.Key("destroy the machine")
		}
		err = &Error{Op: op, Scope: d.c.Seen.Key.Scope, Class: class, Err: i18n.Errorf(reason)}
	}

	return Decision{Act: ActGiveUp, Why: reason.String(), Err: err, Course: d.c}
}

// afterFailure decides what to do after a failed call: retry or give up. It never concludes that the machine is absent,
// but observes it again (TG-112).
func (d *decider) failed() Decision {
	d.c.Fails++

	if d.c.First.IsZero() {
		d.c.First = d.now
	}

	d.c.Acted = d.c.Acted || d.r.Act != ActLook

	err := d.r.Err
	if !MayRetry(err) {
		return d.giveUp(ClassOf(err), i18n.FromError(err), err)
	}

	after := max(d.backOff(d.c.Fails), pause(err))
	if ClassOf(err) == Throttled {
		after = max(after, d.spread(2*d.l.First))
	}

	if passed := d.now.Add(after).Sub(d.c.First); passed > d.l.Unknown {
		tries := i18n.Plural(d.c.Fails, "%d try", "%d tries")
		reason := i18n.Textf("gave up after %s, %s", short(d.now.Sub(d.c.First)), tries)
		return d.giveUp(ClassOf(err), reason, i18n.Errorf("%s%w",
			i18n.Aside(i18n.Textf("gave up after %s: ", tries)), err))
	}

	act := ActLook
	if d.c.Goal == Gone && d.r.Act == ActDestroy {
		act = ActDestroy
	}

	return d.next(act, after, fmt.Sprintf("try again: %v", err))
}

// recordObservation stores the observed machine in the state, and restarts the timing when its phase has changed.
func (d *decider) observe() {
	m := d.r.Machine
	if m.Phase != d.c.Seen.Phase || d.c.Since.IsZero() {
		d.c.Since = d.now
		d.c.Polls = 0
	}

	d.c.Polls++

	if m.Phase != Absent && m.Phase != Unknown {
		d.c.Made = true
	}

	d.c.Seen = m
}

// actOrTimeOut decides on the act a, or gives up if the current phase has lasted longer than limit. what names the
// awaited event for the error.
func (d *decider) waits(a Act, after, limit time.Duration, what i18n.Text) Decision {
	if lasted := d.now.Sub(d.c.Since); lasted > limit {
		if activity := d.c.Seen.ActivityWords(); activity != "" {
			what = i18n.Textf("%s; it was still %s", what, activity)
		}
		return d.giveUp(Timeout, i18n.Textf("waited %s, the limit, for %s", short(limit), what), nil)
	}
	return d.next(a, after, "waits for "+what.String())
}

// stepTowardUp decides the next step for the goal Up, from the last observed phase.
func (d *decider) up() Decision {
	switch m := d.c.Seen; m.Phase {
	case Unknown:
		return d.waits(ActLook, d.backOff(d.c.Polls), d.l.Unknown, "a certain answer")

	case Absent:
		if !d.c.Made {
			return d.next(ActCreate, 0, "it does not exist yet")
		}
		if m.Reason != "" {
			return d.giveUp(NotFound, i18n.Textf("the machine is gone: %s", m.Reason), nil)
		}
		if d.now.Sub(d.c.Since) > d.l.Missing {
			return d.giveUp(NotFound, "the machine was created, but is gone", nil)
		}

		return d.next(ActLook, d.backOff(d.c.Polls), "waits for the machine to appear")

	case Creating:
		return d.waits(ActAdvance, 0, d.l.Creating, "the machine to run")

	case Stopped:
		what := i18n.Text("the machine to run again")
		if m.Reason != "" {
			what = i18n.Textf("%s (%s)", what, m.Reason)
		}
		return d.waits(ActAdvance, 0, d.l.Stopped, what)

	case Running:
		what := i18n.Text("the machine to be ready")
		if m.ActivityWords() != "" {
			what = i18n.Textf("%s (%s)", what, m.ActivityWords())
		}
		return d.waits(ActAdvance, 0, d.l.Finish, what)

	case Failing:
		return d.giveUp(Other, i18n.Textf("the machine cannot run: %s", reason(m)), nil)

	default: // Deleting
		return d.giveUp(Conflict, "the machine is being destroyed", nil)
	}
}

func reason(m Machine) i18n.Text {
	if m.Reason == "" {
		return "no reason was given"
	}
	return i18n.Raw(m.Reason)
}

// afterAdvance decides what to do after a successful Advance.
func (d *decider) advanced() Decision {
	if d.r.Done && d.c.Seen.Phase == Running {
		return d.next(ActDone, 0, "it runs")
	}

	after := d.backOff(d.c.Polls)
	if d.r.Again > 0 {
		after = d.spread(min(d.r.Again, max(d.l.Longest, d.l.First)))
	}

	if d.r.Done {
		after = 0
	}

	return d.next(ActLook, after, "waits: "+d.c.Seen.Phase.String())
}

// stepTowardGone decides the next step for the goal Gone.
func (d *decider) gone() Decision {
	if d.c.Seen.Phase == Absent {
		return d.next(ActDone, 0, "it is gone")
	}

	// Repeating Destroy is safe because it is idempotent. It helps if the lists of the cloud lag, or if a request was
	// lost.
	act := ActDestroy
	if d.c.Seen.Phase == Deleting || d.c.Seen.Phase == Unknown {
		act = ActLook
	}

	return d.waits(act, d.backOff(d.c.Polls), d.l.Deleting, "the machine to be gone")
}

// backOff returns the pause after n attempts. It doubles the first pause up to the longest one, and then applies
// jitter.
func (d *decider) backOff(n int) time.Duration {
	after := d.l.First
	for i := 1; i < n && after < d.l.Longest; i++ {
		after *= 2
	}
	return d.spread(min(after, max(d.l.Longest, d.l.First)))
}

// jitter shortens a duration by a random amount of up to a quarter.
func (d *decider) spread(t time.Duration) time.Duration {
	return t - time.Duration(d.chance()*float64(t)/4)
}

func short(t time.Duration) string { return t.Round(time.Millisecond).String() }

// Course is the old name of ConvergeState.
//
// Deprecated: use ConvergeState.
//
//go:fix inline
type Course = ConvergeState
