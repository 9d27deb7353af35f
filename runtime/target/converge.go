package target

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
)

// Progress reports a step of a convergence to logs and users (TG-113).
type Progress struct {
	Key     Key
	Act     Act
	Machine Machine // the last successful observation
	Why     string
	After   time.Duration // the pause before the act
	Failed  error         // error of the last call, which will be retried; nil when it succeeded
}

// Options configures a convergence. The zero value suits a manager.
type Options struct {
	Limits Limits // DefaultLimits when zero; the properties wait.<phase> override them
	// Now, Pause and Chance replace the clock, sleeping and random numbers. If they are nil, the real ones are used.
	Now    func() time.Time
	Pause  func(ctx context.Context, d time.Duration) error
	Chance func() float64
	// Tell is called before each step, and must return quickly. It may be nil.
	Tell func(Progress)
	// Made says that Create has succeeded before. An absent machine is then lost and is not created again.
	Made bool
	// Created is called with the machine as soon as its native id is known, so that the caller can store it before
	// the next step (LC-81.6). An error ends the convergence. It may be nil.
	Created func(Machine) error
}

// Converge brings one machine to a goal. It executes the decisions of Decide with the handler until the goal is
// reached, Decide gives up, or ctx ends. It can be interrupted at any point and repeated by another process, because
// it needs no stored state (TG-111). It returns the last observed state of the machine.
func Converge(ctx context.Context, h Handler, s Spec, goal Goal, o Options) (Machine, error) {
	o, err := o.withDefaults(s)
	if err != nil && goal == Up { // an invalid limit must not prevent a termination
		return Machine{Key: s.Key}, err
	}

	err = nil
	c := ConvergeState{Goal: goal, Made: o.Made || s.ID != "", Seen: Machine{Key: s.Key}}
	told := s.ID
	var r Result
	for {
		d := Decide(o.Now(), c, r, o.Limits, o.Chance)
		c = d.Course
		if o.Tell != nil {
			p := Progress{Key: s.Key, Act: d.Act, Machine: c.Seen, Why: d.Why, After: d.After}
			if d.Act != ActGiveUp {
				p.Failed = r.Err
			}
			o.Tell(p)
		}

		if d.Act == ActDone || d.Act == ActGiveUp {
			return c.Seen, d.Err
		}

		if d.After > 0 {
			err = o.Pause(ctx, d.After)
		}
		if err == nil {
			err = ctx.Err()
		}

		if err != nil {
			return c.Seen, i18n.Errorf("%s the machine of %s: %w", d.Act, s.Key.Scope, err)
		}

		r = executeAct(ctx, h, s, d.Act, c.Seen)

		// a handler may return the id of a machine that does not exist yet
		there := r.Err == nil && r.Machine.Phase != Absent
		if there && r.Machine.ID != "" && r.Machine.ID != told && goal == Up {
			told = r.Machine.ID
			s.ID = r.Machine.ID

			if o.Created == nil {
				continue
			}

			if err := o.Created(r.Machine); err != nil {
				return r.Machine, i18n.Errorf("keep the id of the machine of %s: %w", s.Key.Scope, err)
			}
		}
	}
}

// executeAct calls the method of the handler that corresponds to an act.
func executeAct(ctx context.Context, h Handler, s Spec, a Act, seen Machine) Result {
	r := Result{Act: a, Any: true}
	switch a {
	case ActLook:
		r.Machine, r.Err = h.Observe(ctx, s)
	case ActCreate:
		r.Machine, r.Err = h.Create(ctx, s)
	case ActAdvance:
		r.Done, r.Again, r.Err = h.Advance(ctx, s, seen)
	case ActDestroy:
		r.Err = h.Destroy(ctx, s)
	}

	return r
}

// withDefaults returns the options with defaults for the unset fields, and with the time limits from the properties of
// s. The result is usable even if an invalid limit causes an error.
func (o Options) withDefaults(s Spec) (Options, error) {
	if o.Limits == (Limits{}) {
		o.Limits = DefaultLimits()
	}

	limits, problems := LimitsOf(s.Properties, o.Limits)
	o.Limits = limits

	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Pause == nil {
		o.Pause = retry.Sleep
	}
	if o.Chance == nil {
		o.Chance = rand.Float64
	}

	if problems != nil {
		return o, &Error{
			Op:     i18n.Key("read the limits of"),
			Scope:  s.Key.Scope,
			Class:  Invalid,
			Err:    fmt.Errorf("the property %s %s", problems[0].Key, problems[0].Text),
			Advice: i18n.Key("correct the target's properties"),
		}
	}

	return o, nil
}

// Pause sleeps for d on the real clock. If ctx is canceled first, it returns the error of ctx.
func Pause(ctx context.Context, d time.Duration) error {
	return retry.Sleep(ctx, d)
}
