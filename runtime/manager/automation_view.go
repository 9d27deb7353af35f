package manager

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/manager/reaction"
	"github.com/roboconf/workbench/runtime/manager/schedule"
)

// Automation is what an application does by itself, for users. It is immutable.
type Automation struct {
	Scripts []model.Script  `json:"scripts,omitempty"`
	Frozen  bool            `json:"frozen,omitempty"` // no rule runs
	Rules   []RuleStatus    `json:"rules,omitempty"`  // by name
	Jobs    []JobStatus     `json:"jobs,omitempty"`
	Runs    []CommandStatus `json:"runs,omitempty"`   // those that run or wait for their turn
	Alarms  []string        `json:"alarms,omitempty"` // those whose cause lasts
	Limits  SetLimits       `json:"limits,omitzero"`
	Probes  []ProbeStatus   `json:"probes,omitempty"` // by component
}

// Acts reports whether a rule is accepted. Only then must a push hold the rules.
func (a Automation) Acts() bool {
	return slices.ContainsFunc(a.Rules, func(r RuleStatus) bool { return r.Accepted })
}

// Stored returns the view for a reader that hears no manager: no value is current, and no job has a next run.
func (a Automation) Stored() Automation {
	a.Rules, a.Jobs, a.Probes = slices.Clone(a.Rules), slices.Clone(a.Jobs), slices.Clone(a.Probes)
	for i, r := range a.Rules {
		if r.Scale != nil {
			a.Rules[i].Scale = new(*r.Scale)
			a.Rules[i].Scale.Value = nil
		}
	}
	for i := range a.Jobs {
		a.Jobs[i].Next = time.Time{}
	}
	for i, p := range a.Probes {
		a.Probes[i] = ProbeStatus{Component: p.Component, Event: p.Event, Quantity: p.Quantity}
	}
	return a
}

// RuleStatus is the state of a rule.
type RuleStatus struct {
	Name     string   `json:"name"`
	Events   []string `json:"events"`
	Any      bool     `json:"any,omitempty"` // one of the events is enough
	Commands []string `json:"commands"`
	// Accepted is false while the rule only reports that it would run.
	Accepted bool `json:"accepted,omitempty"`
	// Last is when it ran, Event when its event was reported last; zero for never.
	Last  time.Time `json:"last,omitzero"`
	Event time.Time `json:"event,omitzero"`
	// Result is that of its last command; missing if none has ended.
	Result Result `json:"result,omitzero"`
	// Hold is why it would not run now; "" if it would. Until is when that ends; zero if no time ends it.
	Hold  string    `json:"hold,omitempty"`
	Until time.Time `json:"until,omitzero"`
	// Asks are the questions that a user must answer before it continues, by instance; "" for the whole rule.
	Asks map[string]string `json:"asks,omitempty"`
	// Scale is set for a rule that scales a component.
	Scale *ScaleStatus `json:"scale,omitempty"`
	// Observed says that the rule only observed at its last run, so that no command ran.
	Observed bool `json:"observed,omitempty"`
}

// ScaleStatus is what a rule that scales a component sees.
type ScaleStatus struct {
	Component string   `json:"component"`
	Quantity  string   `json:"quantity"`
	Target    float64  `json:"target"`
	Value     *float64 `json:"value,omitempty"` // the mean; missing if nothing is measured
	Min       int      `json:"min"`             // at this time of day
	Max       int      `json:"max"`
	Serving   int      `json:"serving"`
	Wanted    int      `json:"wanted"`
}

// JobStatus is a command that runs at certain times.
type JobStatus struct {
	Name    string    `json:"name"`
	Command string    `json:"command"`
	Times   string    `json:"times"`         // the expression
	Last    time.Time `json:"last,omitzero"` // zero for never
	Next    time.Time `json:"next,omitzero"` // zero if it is disabled or over
	// Suspended is true after the operation "suspend jobs".
	Suspended bool   `json:"suspended,omitempty"`
	Result    Result `json:"result,omitzero"` // of its last run
}

// CommandStatus is a command that runs or waits for its turn.
type CommandStatus struct {
	ID      string    `json:"id"`
	Command string    `json:"command"`
	Origin  string    `json:"origin"`
	By      string    `json:"by,omitempty"`
	Started time.Time `json:"started,omitzero"` // zero while it waits for its turn
	Line    string    `json:"line,omitempty"`   // the instruction that it executes
}

// Automation returns the rules and commands of an application.
func (m *Manager) Automation(name string) Automation {
	a := m.apps[name]
	if a == nil {
		return Automation{}
	}
	view := Automation{Scripts: a.auto.scripts, Frozen: a.auto.rules.Frozen, Limits: m.limits, Alarms: a.auto.rules.Alarms(world{m, a})}
	view.Probes = a.probeStatuses(m.now)
	view.Alarms = append(view.Alarms, a.auto.lastingAlarms(view.Probes)...)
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
			if s.Asks == nil {
				s.Asks = map[string]string{}
			}
			s.Asks[of] = rec.Asks
		}
		if rec.Last.After(s.Last) {
			s.Last, s.Observed = rec.Last, !s.Accepted && !slices.ContainsFunc(rec.Recent, rec.Last.Equal)
		}
		if rec.Latest.After(s.Event) || rec.Latest.Equal(s.Event) && of < instance {
			s.Event, instance = rec.Latest, of
		}
	}
	if hold := a.auto.rules.Holds(r, instance, now, w); !s.Event.IsZero() || hold.Until.IsZero() || hold.Until.Equal(a.auto.rules.Push.Until) {
		s.Hold, s.Until = hold.Reason, hold.Until
	}
	if r.Scale != nil {
		w.scaleStatus(r, &s)
	}
	if stopped := a.auto.rules.Growth[s.Name].Stopped; stopped != "" {
		s.Asks = map[string]string{"": stopped}
	}
	return s
}

// Words describes the reaction of a rule.
func (e RuleRan) Words() string {
	of := ""
	if e.Instance != "" {
		of = " of " + e.Instance
	}
	if e.Observed {
		return fmt.Sprintf("rule %s would run its commands because of %s%s; accept it to let it do so", e.Rule, e.Event, of)
	}
	return fmt.Sprintf("rule %s runs its commands because of %s%s", e.Rule, e.Event, of)
}

// Words returns the text of the alarm for users.
func (e Alarm) Words() string { return "alarm: " + e.Text }

// String returns the line, the instruction and its result.
func (o Outcome) String() string {
	text := fmt.Sprintf("line %d: %s", o.Line, o.Text)
	switch {
	case o.Error != "":
		return text + " (failed: " + o.Error + ")"
	case o.Skipped:
		return text + " (skipped)"
	}
	return text
}

// Words describes how a command ended.
func (e CommandEnded) Words() string {
	text := fmt.Sprintf("command %s, run by %s", e.Command, e.Origin)
	if e.By != "" {
		text += " " + e.By
	}
	skipped := 0
	for _, l := range e.Lines {
		if l.Skipped {
			skipped++
		}
	}
	switch {
	case e.Skipped:
		return text + ", skipped: " + e.Error
	case e.Error != "":
		return text + ", failed: " + e.Error
	case skipped > 0:
		return fmt.Sprintf("%s, done; %d of %d instructions were skipped", text, skipped, len(e.Lines))
	}
	return text + ", done"
}

// When returns the events of the rule in words.
func (r RuleStatus) When() string {
	if r.Any {
		return strings.Join(r.Events, " or ")
	}
	return strings.Join(r.Events, " and ")
}

// Next says when the rule can run next, and why not now. clock formats a time.
func (r RuleStatus) Next(now time.Time, clock func(time.Time) string) (texts []string) {
	for _, instance := range slices.Sorted(maps.Keys(r.Asks)) {
		return []string{strings.TrimSpace("asks "+instance) + ": " + r.Asks[instance]}
	}
	if !r.Accepted {
		texts = append(texts, "only observes")
	}
	switch {
	case r.Hold == "":
	case r.Until.After(now):
		texts = append(texts, "possible at "+clock(r.Until), r.Hold)
	case r.Until.IsZero():
		texts = append(texts, "not now", r.Hold)
	}
	return texts
}

// CommandRun is what the history keeps of a command that has ended (AU-65).
type CommandRun struct {
	Command string        `json:"command"`
	Origin  Origin        `json:"origin"`
	By      string        `json:"by,omitempty"`
	Took    time.Duration `json:"took,omitempty"`
	Failed  bool          `json:"failed,omitempty"`
	Skipped bool          `json:"skipped,omitempty"` // some of its instructions, or all
}

// Run returns its entry for the history.
func (e CommandEnded) Run() CommandRun {
	return CommandRun{
		Command: e.Command, Origin: e.Origin, By: e.By, Took: e.Took, Failed: e.Error != "" && !e.Skipped,
		Skipped: e.Skipped || slices.ContainsFunc(e.Lines, func(l Outcome) bool { return l.Skipped }),
	}
}
