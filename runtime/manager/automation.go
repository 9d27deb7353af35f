package manager

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/command"
	"github.com/roboconf/workbench/model/job"
	"github.com/roboconf/workbench/model/measure"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/model/rule"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/manager/reaction"
	"github.com/roboconf/workbench/runtime/manager/schedule"
)

// automation is what an application does by itself: its scripts, the memory of its rules, and the commands that run or wait.
type automation struct {
	scripts []model.Script // replaced, never changed
	rules   reaction.State
	runs    []run     // in the order of their arrival, see mayBegin
	dead    []string  // machines that ended by themselves and were not deployed again
	looked  time.Time // when the events of the platform were repeated last
	jobs    schedule.State
	ran     map[string]time.Time // the last run of each job, by ID

	suspended []string             // IDs of jobs; replaced, never changed
	holding   map[string]time.Time // when each condition that holds was raised last
	repair    repair
	results   map[string]results // by resultKey
	trends    map[string]trend   // by the key of a probeCheck
	outboxes  [len(Channels)]outbox

	parsed *scripts // derived from scripts; nil until it is needed
}

// scripts are the parsed files of an application. They are immutable.
type scripts struct {
	rules    []reaction.Rule            // sorted by name
	waiting  map[string][]reaction.Rule // those that wait for an event
	commands map[string]*command.File
	names    []string // of the commands, sorted
	jobs     []job.Job
	probes   []probeCheck
	// platform are the events of the platform for which rules wait.
	platform []string
	// delays are the times for which rules wait until a machine counts as dead.
	delays []time.Duration
	// onChange are the events that probes raise only when their condition begins or ends.
	onChange map[string]bool
	// measuring are the components whose probes measure each quantity.
	measuring map[string][]string
	// scarce are the events that probes raise below a threshold.
	scarce map[string]bool

	checks     map[string][]measure.Check // by component
	conditions []condition                // for which rules wait

	lines      []rollout.Line // of the rollout file
	invariants []rollout.Line // see standingInvariants
}

func (x *automation) clone() automation {
	c := *x
	c.rules, c.runs, c.jobs, c.ran = x.rules.Clone(), cloneRuns(x.runs), x.jobs.Clone(), maps.Clone(x.ran)
	c.holding = maps.Clone(x.holding)
	c.results, c.trends = maps.Clone(x.results), maps.Clone(x.trends)
	return c
}

// files returns the parsed scripts.
func (x *automation) files() *scripts {
	if x.parsed == nil {
		x.parsed = parseScripts(x.scripts)
	}
	return x.parsed
}

func parseScripts(list []model.Script) *scripts {
	p := &scripts{commands: map[string]*command.File{}, waiting: map[string][]reaction.Rule{}}
	for _, s := range list {
		if name, ok := strings.CutSuffix(path.Base(s.Name), ".commands"); ok {
			p.commands[name] = command.Parse(s.Name, name, s.Text)
			p.names = append(p.names, name)
		}
	}
	p.checks = map[string][]measure.Check{}
	for component, c := range allChecks(list) {
		p.checks[component] = append(p.checks[component], c)
	}
	every, onChange := probeEvents(list)
	p.onChange = onChange
	p.measuring, p.scarce = probeQuantities(list)
	for _, s := range list {
		if !strings.HasSuffix(s.Name, ".drl") {
			continue
		}
		if f := rule.ParseAmong(s.Name, s.Text, p.names); f.Loadable() { // RUL-11
			p.rules = append(p.rules, p.compile(f.Rule, every))
		}
	}
	p.jobs, p.lines, p.invariants = job.Of(list), rollout.Of(list), standingInvariants(list)
	slices.Sort(p.names)
	p.probes = probeChecks(p.checks)
	slices.SortFunc(p.rules, func(a, b reaction.Rule) int { return strings.Compare(a.Name.Text, b.Name.Text) })
	for _, r := range p.rules {
		for i, e := range r.Events {
			if slices.IndexFunc(r.Events, func(w rule.Word) bool { return w.Text == e.Text }) == i {
				p.waiting[e.Text] = append(p.waiting[e.Text], r)
			}
			if strings.HasPrefix(e.Text, "@") && !slices.Contains(p.platform, e.Text) {
				p.platform = append(p.platform, e.Text)
			}
			if d, ok := deadDelay(&r, e.Text); ok && !slices.Contains(p.delays, d) {
				p.delays = append(p.delays, d)
			}
		}
	}
	return p
}

// deadDelay returns how long a machine must be silent before a rule reacts to an event; false for other events.
func deadDelay(r *reaction.Rule, event string) (time.Duration, bool) {
	if event == rule.MachineDead || event == rule.Problem && r.Effect == reaction.Repaired {
		return rule.DeadAfter, true
	}
	return rule.DeadFor(event)
}

// compile adds to a rule what its commands do, and how often its events are checked.
func (p *scripts) compile(r rule.Rule, every map[string]time.Duration) reaction.Rule {
	if r.Scale != nil {
		return compileScale(r)
	}
	out := reaction.Rule{Rule: r, Scarce: p.scarce[r.Events[0].Text]}
	if c, ok := rule.ConditionOf(r.Events[0].Text); ok {
		out.Scarce = p.scarce[c.Event] || c.Below()
	}
	for _, e := range r.Events {
		out.Period = max(out.Period, every[e.Text], p.addCondition(e.Text))
	}
	var all command.Effect
	for _, c := range r.Commands {
		if c.Text == rule.Repair {
			out.Effect, out.Urgent = reaction.Repaired, true
			return out
		}
		e := command.EffectOf(p.commands[c.Text], p.commands)
		all = command.Effect{Adds: all.Adds || e.Adds, Removes: all.Removes || e.Removes, Machines: all.Machines || e.Machines}
		out.Urgent = out.Urgent || e.Adds || e.Removes || command.Starts(p.commands[c.Text], p.commands)
	}
	out.Machines = all.Machines
	switch {
	case all.Adds && !all.Removes:
		out.Effect = reaction.Grows
	case all.Removes && !all.Adds:
		out.Effect = reaction.Shrinks
	}
	return out
}

// RulesAddMachines reports whether a rule among the files of an application can add machines.
func RulesAddMachines(files []model.Script) bool {
	return slices.ContainsFunc(parseScripts(files).rules, func(r reaction.Rule) bool { return r.Machines && r.Effect != reaction.Shrinks })
}

// changeScripts replaces the scripts of an application, unless that would end a job by a mistake in its file (SCH-3).
func (m *Manager) changeScripts(a *app, list []model.Script) error {
	valid := job.Of(list)
	for _, s := range list {
		id, is := job.IDOf(s.Name)
		same := func(j job.Job) bool { return j.ID == id }
		if is && slices.ContainsFunc(a.auto.files().jobs, same) && !slices.ContainsFunc(valid, same) {
			return i18n.Errorf("change the job %s: %s lacks a name, a command or a valid time; the job stays as it is", id, s.Name)
		}
	}
	m.setScripts(a, list)
	return nil
}

// setScripts replaces the scripts of an application. Commands that run continue as they were. A rule that does something else
// now must be accepted again.
func (m *Manager) setScripts(a *app, list []model.Script) {
	before := a.auto.files()
	a.auto.scripts, a.auto.parsed, m.rewake = slices.Clone(list), nil, true
	for _, old := range before.rules {
		name := old.Name.Text
		if now := a.auto.files().rule(name); now != nil && a.auto.rules.Accepted[name] && !now.Same(&old) {
			delete(a.auto.rules.Accepted, name)
			delete(a.auto.rules.Growth, name)
			delete(a.auto.rules.Scaling, name)
			m.do(Alarm{App: a.name, Text: i18n.Textf("rule %s was rewritten and only observes (roboconf do accept rules %s)", name, name)})
		}
	}
	a.auto.forgetRemoved()
	a.auto.forgetResults()
	a.auto.rules.Forget(func(name, instance string) bool {
		_, there := a.paths[instance]
		return (instance == "" || there) && a.auto.files().rule(name) != nil
	})
	m.touch(a)
	m.do(AppChanged{App: a.name, Kind: Edited, ID: m.corr})
}

func (p *scripts) rule(name string) *reaction.Rule {
	i := slices.IndexFunc(p.rules, func(r reaction.Rule) bool { return r.Name.Text == name })
	if i < 0 {
		return nil
	}
	return &p.rules[i]
}

// steer executes the operations with which users control rules.
func (m *Manager) steer(a *app, op SetRule) error {
	var all []string
	for _, r := range a.auto.files().rules {
		all = append(all, r.Name.Text)
	}
	names := []string{op.Name}
	if op.Name == "" {
		names = all
	}
	for _, name := range names {
		if a.auto.files().rule(name) == nil {
			has := listOrNone(all)
			return i18n.Errorf("%s rule %s: %s has no such rule; it has %s", op.Do, name, a.name, has)
		}
	}
	switch rules := &a.auto.rules; op.Do {
	case Freeze, Thaw:
		rules.Frozen = op.Do == Freeze
	case Hold:
		rules.Push.Begin(m.now)
	case Release:
		rules.Push.End(m.now)
		m.rewake = true
	case Accept:
		for _, name := range names {
			rules.Accept(name)
		}
	case Observe:
		for _, name := range names {
			delete(rules.Accepted, name)
		}
	case Continue:
		asked := false
		for _, name := range names {
			asked = rules.Answer(name) || asked
		}
		if !asked {
			return i18n.Errorf("continue rule %s: it asks nothing", op.Name)
		}
	}
	m.touch(a)
	m.do(AppChanged{App: a.name, Kind: Edited, ID: m.corr})
	return nil
}

// react lets rules and commands react to what this step did. Each rule runs at most once in a step.
func (m *Manager) react() {
	for i := 1; i < len(m.out); i++ { // it adds effects itself
		switch e := m.out[i].(type) {
		case Changed:
			if a := m.apps[e.App]; a != nil && len(a.auto.scripts) > 0 {
				m.observe(a, e)
				m.reconsider(a, "")
			}
		case Alarm:
			m.alarmed(e)
		case CommandEnded:
			m.commandEnded(e)
		case AppChanged:
			m.reconsider(m.apps[e.App], "")
			m.rewake = m.rewake || e.Kind == Born // its jobs run also if nothing is deployed
		case Probed:
			if a := m.apps[e.App]; a != nil {
				m.probed(a, e)
			}
		}
	}
	if m.rewake {
		m.rewake = false
		m.wake()
	}
}

// occur takes an event and starts the commands of the rules that react to it.
func (m *Manager) occur(a *app, o reaction.Occurrence) {
	m.gateEvent(a, o)
	m.renewCauses(a, o)
	rules := a.auto.files().waiting[o.Event]
	if o.Event == rule.Problem && !o.ByHand && m.settings.since(formatGuards) {
		rules, o.Dead = m.forProblem(a, rules, o.Instance)
	}
	if len(rules) == 0 {
		return
	}
	m.dirty = true
	m.rewake = true
	m.launch(a, a.auto.rules.Occur(rules, o, world{m, a}))
	for i := range rules {
		// An event that begins moves the time at which the rule can run, which users see.
		if r := &rules[i]; r.Effect != reaction.Other && a.auto.rules.Records[reaction.Key(r, o.Instance)].InRow == 1 {
			m.touch(a)
		}
	}
}

// raiseByHand takes an event from a user.
func (m *Manager) raiseByHand(a *app, op Raise) error {
	if _, ok := a.paths[op.Path]; !ok {
		return noInstance(op.Path, "raise %s at %s: %s has no such instance", op.Event, op.Path, a.name)
	}
	m.occur(a, reaction.Occurrence{
		Event: op.Event, Instance: op.Path, Machine: a.machineOf(op.Path), Value: op.Value, At: m.now, ByHand: true,
	})
	return nil
}

// launch queues the commands of rules.
func (m *Manager) launch(a *app, fired []reaction.Firing) {
	if len(fired) > 0 {
		m.touch(a)
	}
	for _, f := range fired {
		if f.Alarm != "" {
			m.do(Alarm{App: a.name, Text: f.Alarm})
			continue
		}
		last := f.Cause[len(f.Cause)-1]
		key := reaction.Key(f.Rule, last.Instance)
		if f.Rule.Effect == reaction.Repaired && !f.Observed && m.settings.since(formatGuards) &&
			a.auto.repairQueued(last.Instance) {
			a.auto.rules.Revoke(key, m.now) // another rule was first
			continue
		}
		id := m.asking.next()
		m.do(RuleRan{
			ID: id, App: a.name, Rule: f.Rule.Name.Text, Event: last.Event, Instance: last.Instance, Observed: f.Observed,
			Cause: cmp.Or(f.Resize.Reason, i18n.Raw(last.Event)),
		})
		if f.Observed {
			continue
		}
		causes := m.causesOf(a, f)
		for k, c := range f.Rule.Commands {
			a.auto.runs = append(a.auto.runs, run{
				id: id, command: c.Text, origin: FromRule, by: f.Rule.Name.Text, key: key, given: variables(f.Rule, k, last),
				replace: f.Replace, fired: m.now, causes: causes, urgent: f.Rule.Urgent, orders: a.scaleOrders(f.Resize),
			})
		}
	}
	m.proceed(a)
}

// runJobs queues the commands of the jobs that are due (AU-60).
func (m *Manager) runJobs(a *app) {
	run, skipped := a.auto.jobs.Due(a.auto.scheduled(), m.now, func(id string) bool {
		return slices.ContainsFunc(a.auto.runs, func(r run) bool { return r.job == id })
	})
	for _, j := range skipped {
		m.do(CommandEnded{
			ID: m.asking.next(), App: a.name, Command: j.Command, Origin: FromSchedule, By: j.Name, Started: m.now, Error: "its previous run has not ended",
		})
	}
	for _, j := range run {
		a.auto.runs = append(a.auto.runs, newRun(m.asking.next(), j))
	}
	if len(run)+len(skipped) > 0 {
		m.touch(a)
	}
}

// wake sets the timer for what the rules and commands of all applications wait for.
func (m *Manager) wake() {
	var next time.Time
	for _, a := range m.apps { // the order does not matter
		if at := m.wakeOf(a); !at.IsZero() && (next.IsZero() || at.Before(next)) {
			next = at
		}
	}
	if next.IsZero() || next.Equal(m.woken) {
		return
	}
	m.woken = next
	m.do(fsm.Wait{Timer: timerReact, After: max(next.Sub(m.now), 0)})
}

func (m *Manager) wakeOf(a *app) (next time.Time) {
	if len(a.auto.scripts) == 0 && len(a.auto.runs) == 0 {
		return a.auto.nextNotice()
	}
	files := a.auto.files()
	times := []time.Time{
		a.auto.rules.Wake(files.rules, m.now, world{m, a}), a.auto.jobs.Wake(a.auto.scheduled(), m.now), m.nextLook(a),
	}
	for i := range a.auto.runs {
		times = append(times, a.auto.runs[i].innermost().until)
	}
	for _, at := range append(times, a.auto.nextNotice()) {
		if !at.IsZero() && (next.IsZero() || at.Before(next)) {
			next = at
		}
	}
	return next
}

// reactTimer continues what waited for a time.
func (m *Manager) reactTimer() {
	m.woken = time.Time{}
	for _, name := range m.names() {
		a := m.apps[name]
		m.notify(a)
		if len(a.auto.scripts) == 0 && len(a.auto.runs) == 0 {
			continue
		}
		m.dirty, m.rewake = true, true
		m.repeatEvents(a)
		m.runJobs(a)
		m.launch(a, a.auto.rules.Due(a.auto.files().rules, m.now, world{m, a}))
	}
}
