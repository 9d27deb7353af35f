package manager

import (
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/manager/reaction"
	"github.com/roboconf/workbench/runtime/manager/schedule"
)

// Automation returns the rules and commands of an application.
func (m *Manager) Automation(name string) Automation {
	a := m.apps[name]
	if a == nil {
		return Automation{}
	}
	view := Automation{Scripts: a.auto.scripts, Frozen: a.auto.rules.Frozen, Limits: m.limits}
	view.Probes = a.probeStatuses(m.now)
	view.AlarmTexts = append(a.auto.rules.Alarms(world{m, a}), a.auto.lastingAlarms(view.Probes)...)
	view.Alarms, view.Unrepaired = i18n.Strings(view.AlarmTexts), a.auto.rules.SickAlarms(world{m, a})
	rules := a.auto.files().rules
	for i := range rules {
		view.Rules = append(view.Rules, a.ruleStatus(&rules[i], m.now, world{m, a}))
	}
	for _, j := range a.auto.scheduled() {
		s := JobStatus{Name: j.Name, Command: j.Command, Times: j.Schedule.String(), Last: a.auto.ran[j.ID]}
		s.Suspended = slices.Contains(a.auto.suspended, j.ID)
		s.Next, _ = schedule.Next(j, m.now)
		s.Result = a.auto.results[resultKey(FromSchedule, j.Name)].last
		view.Jobs = append(view.Jobs, s)
	}
	for _, r := range a.auto.runs {
		c := CommandStatus{ID: r.id, Command: r.command, Origin: r.origin.String(), By: r.by, Started: r.begun}
		if r.next < len(r.orders) {
			c.Line = r.orders[r.next].text
		}
		view.Runs = append(view.Runs, c)
	}
	return view
}

func (a *app) ruleStatus(r *reaction.Rule, now time.Time, w world) RuleStatus {
	s := RuleStatus{Name: r.Name.Text, Any: r.Any, Accepted: a.auto.rules.Accepted[r.Name.Text]}
	s.Result = a.auto.results[resultKey(FromRule, s.Name)].last
	for _, e := range r.Events {
		s.Events = append(s.Events, e.Text)
	}
	for _, c := range r.Commands {
		s.Commands = append(s.Commands, c.Text)
	}
	instance := ""
	for key, rec := range a.auto.rules.Records { // the latest counts, so the order does not matter
		name, of := reaction.Split(key)
		if name != s.Name {
			continue
		}
		if rec.Asks != "" {
			if s.AskTexts == nil {
				s.AskTexts = map[string]i18n.Text{}
			}
			s.AskTexts[of] = rec.Asks
		}
		if rec.Last.After(s.Last) {
			s.Last, s.Observed = rec.Last, !s.Accepted && !slices.ContainsFunc(rec.Recent, rec.Last.Equal)
		}
		if rec.Latest.After(s.Event) || rec.Latest.Equal(s.Event) && of < instance {
			s.Event, instance = rec.Latest, of
		}
	}
	if hold := a.auto.rules.Holds(r, instance, now, w); !s.Event.IsZero() || hold.Until.IsZero() || hold.Until.Equal(a.auto.rules.Push.Until) {
		s.HoldText, s.Until = hold.Reason, hold.Until
	}
	if r.Scale != nil {
		w.scaleStatus(r, &s)
	}
	if stopped := a.auto.rules.Growth[s.Name].Stopped; stopped != "" {
		s.AskTexts = map[string]i18n.Text{"": stopped}
	}
	return s.Completed()
}

// Words describes the reaction of a rule.
func (e RuleRan) Words() i18n.Text {
	cause := e.Cause
	if e.Instance != "" {
		cause = i18n.Textf("[[event]]%s of %s", cause, e.Instance)
	}
	if e.Observed {
		return i18n.Textf("rule %s would run its commands because of %s; accept it to let it do so", e.Rule, cause)
	}
	return i18n.Textf("rule %s runs its commands because of %s", e.Rule, cause)
}

// Words returns the text of the alarm for users.
func (e Alarm) Words() i18n.Text { return i18n.Textf("alarm: %s", e.Text) }

// Words describes how a command ended.
func (e CommandEnded) Words() i18n.Text {
	by, skipped := e.Origin.RunBy(e.By), 0
	for _, l := range e.Lines {
		if l.Skipped {
			skipped++
		}
	}
	switch {
	case e.Skipped:
		return i18n.Textf("command %s, %s, skipped: %s", e.Command, by, e.Error)
	case e.Error != "":
		return i18n.Textf("command %s, %s, failed: %s", e.Command, by, e.Error)
	case skipped > 0:
		return i18n.Textf("command %s, %s, done; %d of %d instructions were skipped", e.Command, by, skipped, len(e.Lines))
	}
	return i18n.Textf("command %s, %s, done", e.Command, by)
}

// Run returns its entry for the history.
func (e CommandEnded) Run() CommandRun {
	return CommandRun{
		Command: e.Command, Origin: e.Origin, By: e.By, Took: e.Took, Failed: e.Error != "" && !e.Skipped,
		Skipped: e.Skipped || slices.ContainsFunc(e.Lines, func(l Outcome) bool { return l.Skipped }),
	}
}
