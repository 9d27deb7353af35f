package manager

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/job"
	"github.com/roboconf/workbench/model/measure"
	"github.com/roboconf/workbench/model/rule"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager/reaction"
)

// proceed executes the commands of an application until all of them wait.
func (m *Manager) proceed(a *app) {
	if m.proceeding || len(a.auto.runs) == 0 { // if an instruction led here, the outer call continues
		return
	}
	m.touch(a)
	corr := m.corr
	m.proceeding, m.dirty, m.rewake = true, true, true
	for i := 0; i < len(a.auto.runs); i++ {
		if m.advanceRun(a, i) {
			i = -1 // the others may have waited for its end
		}
	}
	m.corr, m.proceeding = corr, false
}

// advanceRun executes a command of the queue as far as possible. It reports whether the command has left the queue.
func (m *Manager) advanceRun(a *app, i int) (left bool) {
	r := a.auto.runs[i]
	m.corr = r.id
	if r.begun.IsZero() {
		if !m.mayBegin(a, i) {
			return false
		}
		if reason := m.obsolete(a, &r); reason != "" {
			m.do(CommandEnded{
				ID: r.id, App: a.name, Command: r.command, Origin: r.origin, By: r.by, Started: m.now, Error: reason,
				Skipped: true,
			})
			a.auto.discard(r.id)
			return true
		}
		m.do(CommandBegan{ID: r.id, App: a.name, Command: r.command, Origin: r.origin, By: r.by})
	}
	done, err := m.carry(a, &r)
	if !done {
		a.auto.runs[i] = r
		return false
	}
	a.auto.runs = slices.Delete(slices.Clone(a.auto.runs), i, i+1)
	if i < len(a.auto.runs) && a.auto.runs[i].id == r.id { // the next command of this run of a rule
		next := &a.auto.runs[i]
		next.below, next.follows, next.committed = r.below, true, r.committed || len(r.touched) > 0
	}
	if r.key != "" {
		a.auto.rules.Touched(r.key, r.touched)
		a.confirms = a.confirms || len(r.touched) > 0
	}
	m.ended(a, &r, err)
	if err != nil && r.origin == FromRule { // the other commands of this run of the rule are skipped (AU-26)
		m.discardRest(a, r.id)
	}
	return true
}

// mayBegin reports whether it is the turn of a command. Commands run in order (AU-26), but those that repair or scale
// wait only for earlier ones of their rule. No file runs twice at a time, because both runs would choose the same
// names.
func (m *Manager) mayBegin(a *app, i int) bool {
	runs := a.auto.runs
	r := &runs[i]
	if i > 0 && (!r.urgent || !m.settings.since(formatGuards)) {
		return false
	}
	for j := range runs {
		other := &runs[j]
		if j < i && other.key == r.key || !other.begun.IsZero() && other.command == r.command {
			return false
		}
	}
	return true
}

// obsolete returns why a command must not begin although it is its turn; "" if it must.
func (m *Manager) obsolete(a *app, r *run) i18n.Text {
	switch {
	case !m.settings.since(formatGuards):
	case r.origin == FromSchedule:
		wanted := func(j job.Job) bool { return j.ID == r.job && j.Enabled && j.Command == r.command }
		if !slices.ContainsFunc(a.auto.scheduled(), wanted) {
			return "its job was suspended, changed or removed"
		}
	case r.origin != FromRule:
	case r.committed && (r.command != rule.Repair || !a.started(r.given["EVENT_INSTANCE"])):
		// Half a run could leave instances stopped.
	default:
		return m.obsoleteForRule(a, r)
	}
	return ""
}

func (m *Manager) obsoleteForRule(a *app, r *run) i18n.Text {
	name, instance := reaction.Split(r.key)
	of := a.auto.files().rule(name)
	if of == nil || !slices.ContainsFunc(of.Commands, func(c rule.Word) bool { return c.Text == r.command }) {
		return "its rule was rewritten or removed"
	}
	if reason := a.auto.rules.Forbids(of, instance, m.now, world{m, a}); reason != "" {
		return reason
	}
	for _, cause := range r.causes {
		// A rule with on-sleep: defer asks for events that have ended, but what is well again needs no repair.
		repairs := of.Effect == reaction.Repaired || of.Urgent && rule.IsPlatform(cause.Event)
		if (of.OnSleep != rule.Defer || repairs) && !m.lasts(a, of, cause) {
			return i18n.Textf("its event %s has ended", cause.Event)
		}
		if reason := a.auto.rules.Brake(of, cause, r.replace, m.now, world{m, a}); reason != "" {
			return reason
		}
	}
	return ""
}

// lasts reports whether the cause of an event still exists.
func (m *Manager) lasts(a *app, of *reaction.Rule, o reaction.Occurrence) bool {
	i, there := a.paths[o.Instance]
	switch {
	case momentary(o.Event):
		return true
	case !there:
		return false
	case o.ByHand:
		return of.Recent(o, m.now)
	case m.settings.since(formatBrakes) && a.auto.files().condition(o.Event) != nil:
		return world{m, a}.Holding(o.Event)
	case o.Event == rule.ProbeFailed:
		return a.probeFails(i, m.now)
	case o.Event == rule.Recovered:
		return a.started(o.Instance)
	case o.Event == rule.Problem: // a machine may have come back, and be silent again for too short a time
		reacting, _ := m.forProblem(a, []reaction.Rule{*of}, o.Instance)
		return len(reacting) > 0 && slices.Contains(m.troubles(a, i), o.Event)
	case rule.IsPlatform(o.Event):
		return slices.Contains(m.troubles(a, i), o.Event)
	case o.At.Equal(m.now):
		return true
	case !a.started(o.Instance) || a.nodes[i].since.After(o.At): // the probe measured an earlier start
		return false
	}
	return a.auto.files().onChange[o.Event] || of.Recent(o, m.now)
}

func (a *app) started(path string) bool {
	i, there := a.paths[path]
	return there && a.nodes[i].state == lifecycle.DeployedStarted
}

// causesOf returns the events that must last until a run of a rule begins: the last one, and for a rule that needs
// several, the latest of each other kind that lasts now.
func (m *Manager) causesOf(a *app, f reaction.Firing) (causes []reaction.Occurrence) {
	if f.Rule.Scale != nil { // its runs never wait
		return nil
	}
	for _, o := range slices.Backward(f.Cause) {
		known := slices.ContainsFunc(causes, func(c reaction.Occurrence) bool { return c.Event == o.Event })
		if len(causes) == 0 || !f.Rule.Any && !known && m.lasts(a, f.Rule, o) {
			causes = append(causes, o)
		}
	}
	return causes
}

// renewCauses tells the commands that have not begun that their event was reported again, or that it has ended.
func (m *Manager) renewCauses(a *app, o reaction.Occurrence) {
	for i := range a.auto.runs {
		r := &a.auto.runs[i]
		for k, cause := range r.causes {
			switch {
			case !r.begun.IsZero() || cause.Instance != o.Instance:
				continue
			case m.settings.since(formatBrakes) && r.command == rule.Repair && cause.At.IsZero():
				continue // a repair needs a new series
			case cause.Event == o.Event:
				cause.At, cause.ByHand = o.At, o.ByHand
			case a.auto.files().onChange[cause.Event] && opposite(cause.Event, o.Event):
				cause = reaction.Occurrence{Event: cause.Event, Instance: cause.Instance} // older than any start
			default:
				continue
			}
			r.causes = slices.Clone(r.causes)
			r.causes[k], m.dirty = cause, true
		}
	}
}

// endCauses tells the commands that have not begun that the event of a probe no longer holds at an instance.
func (x *automation) endCauses(event, instance string) {
	for i := range x.runs {
		r := &x.runs[i]
		for k, cause := range r.causes {
			if r.begun.IsZero() && !cause.ByHand && cause.Event == event && cause.Instance == instance {
				r.causes = slices.Clone(r.causes)
				r.causes[k] = reaction.Occurrence{Event: event, Instance: instance} // older than any start
			}
		}
	}
}

// opposite reports whether two events are the beginning and the end of one condition of a probe.
func opposite(x, y string) bool {
	return x != y && strings.TrimSuffix(x, measure.Cleared) == strings.TrimSuffix(y, measure.Cleared)
}

// repairQueued reports whether a repair of an instance waits for its turn.
func (x *automation) repairQueued(instance string) bool {
	return slices.ContainsFunc(x.runs, func(r run) bool {
		return r.command == rule.Repair && r.given["EVENT_INSTANCE"] == instance
	})
}

// discard removes the commands with an id from the queue. The rule does not count a run of which nothing began, nor a
// repair that did not begin.
func (x *automation) discard(id string) {
	var uncounted *run
	kept := make([]run, 0, len(x.runs))
	first := true
	for _, r := range x.runs {
		if r.id != id {
			kept = append(kept, r)
			continue
		}
		if r.origin == FromRule && r.begun.IsZero() && (first && !r.follows || r.command == rule.Repair) {
			uncounted = &r
		}
		first = false
	}
	if x.runs = kept; uncounted != nil {
		x.rules.Revoke(uncounted.key, uncounted.fired)
	}
}

// discardRest removes the other commands of a run that failed or was cancelled.
func (m *Manager) discardRest(a *app, id string) {
	if m.settings.since(formatGuards) {
		a.auto.discard(id)
		return
	}
	a.auto.runs = slices.DeleteFunc(slices.Clone(a.auto.runs), func(r run) bool { return r.id == id })
}

// cancelCommands ends the commands of an operation before their next instruction.
func (m *Manager) cancelCommands(a *app, id string) (found bool) {
	for _, r := range a.auto.runs {
		if r.id == id {
			found = true
			m.ended(a, &r, errCancelled)
		}
	}
	if found {
		m.discardRest(a, id)
		m.touch(a)
		m.proceed(a)
	}
	return found
}
