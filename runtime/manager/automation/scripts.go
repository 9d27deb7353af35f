package automation

import (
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
	"github.com/roboconf/workbench/runtime/manager/reaction"
)

// parsedScripts holds the parsed script files of an application. It is immutable.
type parsedScripts struct {
	// rules are sorted by name.
	rules []reaction.Rule
	// rulesByEvent has the rules that wait for each event.
	rulesByEvent map[string][]reaction.Rule
	commands     map[string]*command.File
	// commandNames has the sorted keys of commands.
	commandNames []string
	jobs         []job.Job
	probes       []probeCheck
	// platformEvents are the events of the platform for which rules wait.
	platformEvents []string
	// deadDelays are the times for which rules wait until a machine counts as dead.
	deadDelays []time.Duration
	// onChange are the events that probes raise only when their condition begins or ends.
	onChange map[string]bool
	// measuring has, for each quantity, the components whose probes measure it.
	measuring map[string][]string
	// belowThreshold has the events that probes raise when a value is below a threshold.
	belowThreshold map[string]bool

	// checks has the checks of each component.
	checks map[string][]measure.Check
	// conditions are the conditions for which rules wait.
	conditions []condition

	// lines are the lines of the rollout file.
	lines []rollout.Line
	// invariants is the result of standingInvariants.
	invariants []rollout.Line
}

// parsedFiles returns the parsed scripts, and parses them on first use.
func (x *State) parsedFiles() *parsedScripts {
	if x.parsed == nil {
		x.parsed = parseScripts(x.scripts)
	}
	return x.parsed
}

// parseScripts parses the commands, probes, rules, jobs and the rollout file among the scripts.
func parseScripts(list []model.Script) *parsedScripts {
	p := &parsedScripts{commands: map[string]*command.File{}, rulesByEvent: map[string][]reaction.Rule{}}
	for _, s := range list {
		if name, ok := strings.CutSuffix(path.Base(s.Name), ".commands"); ok {
			p.commands[name] = command.Parse(s.Name, name, s.Text)
			p.commandNames = append(p.commandNames, name)
		}
	}

	p.checks = map[string][]measure.Check{}
	for component, c := range allChecks(list) {
		p.checks[component] = append(p.checks[component], c)
	}

	every, onChange := probeEvents(list)
	p.onChange = onChange
	p.measuring, p.belowThreshold = probeQuantities(list)

	for _, s := range list {
		if !strings.HasSuffix(s.Name, ".drl") {
			continue
		}

		if f := rule.ParseAmong(s.Name, s.Text, p.commandNames); f.Loadable() { // RUL-11
			p.rules = append(p.rules, p.compileRule(f.Rule, every))
		}
	}

	p.jobs = job.Of(list)
	p.lines = rollout.Of(list)
	p.invariants = standingInvariants(list)
	slices.Sort(p.commandNames)
	p.probes = probeChecks(p.checks)

	slices.SortFunc(p.rules, func(a, b reaction.Rule) int { return strings.Compare(a.Name.Text, b.Name.Text) })
	for _, r := range p.rules {
		for i, e := range r.Events {
			if slices.IndexFunc(r.Events, func(w rule.Word) bool { return w.Text == e.Text }) == i {
				p.rulesByEvent[e.Text] = append(p.rulesByEvent[e.Text], r)
			}
			if strings.HasPrefix(e.Text, "@") && !slices.Contains(p.platformEvents, e.Text) {
				p.platformEvents = append(p.platformEvents, e.Text)
			}

			if d, ok := deadDelay(&r, e.Text); ok && !slices.Contains(p.deadDelays, d) {
				p.deadDelays = append(p.deadDelays, d)
			}
		}
	}

	return p
}

// deadDelay returns how long a machine must be silent before a rule reacts to an event. It returns false for events
// that are not about dead machines.
func deadDelay(r *reaction.Rule, event string) (time.Duration, bool) {
	repairsProblem := event == rule.Problem && r.Effect == reaction.Repaired
	if event == rule.MachineDead || repairsProblem {
		return rule.DeadAfter, true
	}
	return rule.DeadFor(event)
}

// compileRule completes a rule with what its commands do, and with how often its events are checked.
func (p *parsedScripts) compileRule(r rule.Rule, every map[string]time.Duration) reaction.Rule {
	if r.Scale != nil {
		return compileScale(r)
	}

	out := reaction.Rule{Rule: r, Scarce: p.belowThreshold[r.Events[0].Text]}
	if c, ok := rule.ConditionOf(r.Events[0].Text); ok {
		out.Scarce = p.belowThreshold[c.Event] || c.Below()
	}

	for _, e := range r.Events {
		out.Period = max(out.Period, every[e.Text], p.addCondition(e.Text))
	}

	var all command.Effect
	for _, c := range r.Commands {
		if c.Text == rule.Repair {
			out.Effect = reaction.Repaired
			out.Urgent = true
			return out
		}

		e := command.EffectOf(p.commands[c.Text], p.commands)
		all = command.Effect{
			Adds:     all.Adds || e.Adds,
			Removes:  all.Removes || e.Removes,
			Machines: all.Machines || e.Machines,
		}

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

// findRule returns the rule with a name, or nil if there is none.
func (p *parsedScripts) findRule(name string) *reaction.Rule {
	i := slices.IndexFunc(p.rules, func(r reaction.Rule) bool { return r.Name.Text == name })
	if i < 0 {
		return nil
	}
	return &p.rules[i]
}

// RulesAddMachines reports whether a rule among the files of an application can add machines.
func RulesAddMachines(files []model.Script) bool {
	return slices.ContainsFunc(parseScripts(files).rules, func(r reaction.Rule) bool {
		return r.Machines && r.Effect != reaction.Shrinks
	})
}

// ChangeScripts replaces the scripts of an application, unless a mistake in the file of a job would end that job
// (SCH-3).
func (x *Engine) ChangeScripts(list []model.Script) error {
	valid := job.Of(list)
	for _, s := range list {
		id, ok := job.IDOf(s.Name)
		same := func(j job.Job) bool { return j.ID == id }
		if ok && slices.ContainsFunc(x.parsedFiles().jobs, same) && !slices.ContainsFunc(valid, same) {
			return i18n.Errorf("change the job %s: %s lacks a name, a command or a valid time; the job stays as it is",
				id, s.Name)
		}
	}

	x.setScripts(list)
	return nil
}

// setScripts replaces the scripts of an application. Commands that are running continue unchanged. A rule that now does
// something else must be accepted again.
func (x *Engine) setScripts(list []model.Script) {
	before := x.parsedFiles()
	x.scripts = slices.Clone(list)
	x.parsed = nil
	x.Host.Mark(Timed)

	for _, old := range before.rules {
		name := old.Name.Text
		if current := x.parsedFiles().findRule(name); current != nil &&
			x.rules.Accepted[name] && !current.IsEquivalent(&old) {
			delete(x.rules.Accepted, name)
			delete(x.rules.Growth, name)
			delete(x.rules.Scaling, name)
			const text = "rule %s was rewritten and only observes (%s)"
			x.Host.Emit(Alarm{App: x.App, Text: i18n.Textf(text, name, "roboconf do accept rules "+name)})
		}
	}

	x.forgetRemoved()
	x.forgetResults()

	x.rules.Forget(func(name, instance string) bool {
		_, found := x.Tree.Find(instance)
		hasInstance := instance == "" || found
		return hasInstance && x.parsedFiles().findRule(name) != nil
	})

	x.Host.Mark(Shown)
}

// standingInvariants returns the invariants that also hold between rollouts, which are the invariants without ages and
// percentages.
func standingInvariants(list []model.Script) []rollout.Line {
	return slices.DeleteFunc(rollout.Of(list), func(l rollout.Line) bool {
		return !l.Kind.Invariant() || l.Aged() || l.Amount.Percent
	})
}
