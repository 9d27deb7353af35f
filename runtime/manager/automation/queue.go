package automation

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/job"
	"github.com/roboconf/workbench/model/measure"
	"github.com/roboconf/workbench/model/rule"
	"github.com/roboconf/workbench/runtime/manager/reaction"
	"github.com/roboconf/workbench/runtime/status"
)

// advanceQueue executes the commands of an application until all of them have ended or wait.
func (x *Engine) proceed() {
	// If an instruction has led to this call, the outer call continues the work.
	if x.proceeding || len(x.runs) == 0 {
		return
	}

	x.Host.Mark(Shown | Timed)
	x.proceeding = true

	for i := 0; i < len(x.runs); i++ {
		if x.advanceRun(i) {
			i = -1 // The other commands may have waited for this command to end.
		}
	}

	x.proceeding = false
}

// advanceRun executes a command of the queue as far as possible. It reports whether the command has left the queue.
func (x *Engine) advanceRun(i int) (left bool) {
	r := x.runs[i]
	if r.begun.IsZero() {
		if !x.mayBegin(i) {
			return false
		}

		if reason := x.obsolete(&r); reason != "" {
			x.Host.Emit(CommandEnded{
				ID:      r.id,
				App:     x.App,
				Command: r.command,
				Origin:  r.origin,
				By:      r.by,
				Started: x.Now,
				Error:   reason,
				Skipped: true,
			})

			x.discard(r.id)
			return true
		}

		x.Host.Emit(CommandBegan{ID: r.id, App: x.App, Command: r.command, Origin: r.origin, By: r.by})
	}

	done, err := x.carry(&r)
	if !done {
		x.runs[i] = r
		return false
	}

	x.runs = slices.Delete(slices.Clone(x.runs), i, i+1)
	if i < len(x.runs) && x.runs[i].id == r.id { // It is the next command of the same run of a rule.
		next := &x.runs[i]
		next.below = r.below
		next.follows = true
		next.committed = r.committed || len(r.touched) > 0
	}

	if r.key != "" {
		x.rules.Touched(r.key, r.touched)
		if len(r.touched) > 0 {
			x.Host.Mark(Operated)
		}
	}

	x.ended(&r, err)

	// After a failure, the other commands of this run of the rule are skipped (AU-26).
	if err != nil && r.origin == status.FromRule {
		x.discardRest(r.id)
	}

	return true
}

// mayBegin reports whether the command at index i has its turn. Commands run in order (AU-26), but commands that repair
// or scale wait only for earlier commands of their rule. No file runs twice at the same time, because both runs would
// choose the same names.
func (x *Engine) mayBegin(i int) bool {
	runs := x.runs
	r := &runs[i]
	mayOvertake := r.urgent && x.Has.Guards
	if i > 0 && !mayOvertake {
		return false
	}

	for j := range runs {
		other := &runs[j]
		isEarlierOfRule := j < i && other.key == r.key
		runsSameFile := !other.begun.IsZero() && other.command == r.command
		if isEarlierOfRule || runsSameFile {
			return false
		}
	}

	return true
}

// skipReason returns why a command must be skipped although it has its turn, or "" if it must begin.
func (x *Engine) obsolete(r *run) i18n.Text {
	switch {
	case !x.Has.Guards:
		// Earlier versions skipped no command.
	case r.origin == status.FromSchedule:
		wanted := func(j job.Job) bool { return j.ID == r.job && j.Enabled && j.Command == r.command }
		if !slices.ContainsFunc(x.scheduled(), wanted) {
			return "its job was suspended, changed or removed"
		}
	case r.origin != status.FromRule:
	// The command of a user always begins.
	case r.committed && !x.isNeedlessRepair(r):
		// The run continues, because half a run could leave instances stopped.
	default:
		return x.obsoleteForRule(r)
	}

	return ""
}

// isNeedlessRepair reports whether r is the repair of an instance that is started.
func (x *Engine) isNeedlessRepair(r *run) bool {
	return r.command == rule.Repair && x.started(r.given["EVENT_INSTANCE"])
}

// skipReasonOfRule implements skipReason for a command of a rule.
func (x *Engine) obsoleteForRule(r *run) i18n.Text {
	name, instance := reaction.Split(r.key)
	of := x.files().rule(name)
	if of == nil || !slices.ContainsFunc(of.Commands, func(c rule.Word) bool { return c.Text == r.command }) {
		return "its rule was rewritten or removed"
	}

	if reason := x.rules.Forbids(of, instance, x.Now, world{x}); reason != "" {
		return reason
	}

	for _, cause := range r.causes {
		// A rule with on-sleep: defer also runs for events that have ended, but an instance that has recovered needs no
		// repair.
		repairs := of.Effect == reaction.Repaired || (of.Urgent && rule.IsPlatform(cause.Event))
		needsActiveCause := of.OnSleep != rule.Defer || repairs
		if needsActiveCause && !x.lasts(of, cause) {
			return i18n.Textf("its event %s has ended", cause.Event)
		}

		if reason := x.rules.Brake(of, cause, r.replace, x.Now, world{x}); reason != "" {
			return reason
		}
	}

	return ""
}

// isCauseActive reports whether the cause of an event still exists.
func (x *Engine) lasts(of *reaction.Rule, o reaction.Occurrence) bool {
	i, there := x.Tree.Find(o.Instance)
	switch {
	case momentary(o.Event):
		return true
	case !there:
		return false
	case o.ByHand:
		return of.Recent(o, x.Now)
	case x.Has.Brakes && x.files().condition(o.Event) != nil:
		return world{x}.Holding(o.Event)
	case o.Event == rule.ProbeFailed:
		return x.probeFails(i, x.Now)
	case o.Event == rule.Recovered:
		return x.started(o.Instance)
	case o.Event == rule.Problem:
		// A machine may have come back, and may have been silent again for too short a time.
		reacting, _ := x.forProblem([]reaction.Rule{*of}, o.Instance)
		return len(reacting) > 0 && slices.Contains(x.troubles(i), o.Event)
	case rule.IsPlatform(o.Event):
		return slices.Contains(x.troubles(i), o.Event)
	case o.At.Equal(x.Now):
		return true
	case !x.started(o.Instance) || x.Tree.At(i).Since.After(o.At): // The probe measured an earlier start.
		return false
	}

	return x.files().onChange[o.Event] || of.Recent(o, x.Now)
}

// causesOf returns the events that must last until a run of a rule begins. These are the last event and, for a rule
// that needs several events, the latest event of each other kind that still lasts.
func (x *Engine) causesOf(f reaction.Firing) (causes []reaction.Occurrence) {
	if f.Rule.Scale != nil { // The runs of a rule that scales never wait.
		return nil
	}

	for _, o := range slices.Backward(f.Cause) {
		known := slices.ContainsFunc(causes, func(c reaction.Occurrence) bool { return c.Event == o.Event })
		isAlsoNeeded := func() bool { return !f.Rule.Any && !known && x.lasts(f.Rule, o) }
		if len(causes) == 0 || isAlsoNeeded() {
			causes = append(causes, o)
		}
	}

	return causes
}

// renewCauses tells the commands that have not begun that their event was reported again, or that it has ended.
func (x *Engine) renewCauses(o reaction.Occurrence) {
	for i := range x.runs {
		r := &x.runs[i]
		for k, cause := range r.causes {
			switch {
			case !r.begun.IsZero() || cause.Instance != o.Instance:
				continue
			case x.Has.Brakes && r.command == rule.Repair && cause.At.IsZero():
				continue // A repair needs a new series of events.
			case cause.Event == o.Event:
				cause.At = o.At
				cause.ByHand = o.ByHand
			case x.files().onChange[cause.Event] && opposite(cause.Event, o.Event):
				// The zero time is older than any start.
				cause = reaction.Occurrence{Event: cause.Event, Instance: cause.Instance}
			default:
				continue
			}

			r.causes = slices.Clone(r.causes)
			r.causes[k] = cause
			x.Host.Mark(Stored)
		}
	}
}

// endCauses tells the commands that have not begun that the event of a probe no longer holds at an instance.
func (x *State) endCauses(event, instance string) {
	for i := range x.runs {
		r := &x.runs[i]
		for k, cause := range r.causes {
			isSameEvent := cause.Event == event && cause.Instance == instance
			if r.begun.IsZero() && !cause.ByHand && isSameEvent {
				r.causes = slices.Clone(r.causes)
				// The zero time is older than any start.
				r.causes[k] = reaction.Occurrence{Event: event, Instance: instance}
			}
		}
	}
}

// areOpposite reports whether two events are the beginning and the end of the same condition of a probe.
func opposite(x, y string) bool {
	return x != y && strings.TrimSuffix(x, measure.Cleared) == strings.TrimSuffix(y, measure.Cleared)
}

// isRepairQueued reports whether a repair of an instance is in the queue.
func (x *State) repairQueued(instance string) bool {
	return slices.ContainsFunc(x.runs, func(r run) bool {
		return r.command == rule.Repair && r.given["EVENT_INSTANCE"] == instance
	})
}

// discardRuns removes the commands with an id from the queue. The rule does not count a run of which nothing has begun,
// nor a repair that has not begun.
func (x *State) discard(id string) {
	var uncounted *run
	kept := make([]run, 0, len(x.runs))
	first := true
	for _, r := range x.runs {
		if r.id != id {
			kept = append(kept, r)
			continue
		}

		isWaiting := r.origin == status.FromRule && r.begun.IsZero()
		opensRun := first && !r.follows
		if isWaiting && (opensRun || r.command == rule.Repair) {
			uncounted = &r
		}

		first = false
	}

	x.runs = kept

	if uncounted != nil {
		x.rules.Revoke(uncounted.key, uncounted.fired)
	}
}

// discardRest removes the remaining commands of a run that failed or was cancelled.
func (x *Engine) discardRest(id string) {
	if x.Has.Guards {
		x.discard(id)
		return
	}

	x.runs = slices.DeleteFunc(slices.Clone(x.runs), func(r run) bool { return r.id == id })
}

// Cancel cancels the commands of an operation before their next instruction. It reports whether there were any.
func (x *Engine) Cancel(id string) (found bool) {
	for _, r := range x.runs {
		if r.id == id {
			found = true
			x.ended(&r, errCancelled)
		}
	}

	if found {
		x.discardRest(id)
		x.Host.Mark(Shown)
		x.proceed()
	}

	return found
}
