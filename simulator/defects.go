package simulator

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/command"
	"github.com/roboconf/workbench/model/job"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/model/rule"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/status"
	"github.com/roboconf/workbench/simulator/scenario"
)

// Defect describes how automation fails to do its work. Its Text is "" if there is no defect.
type Defect struct {
	Text, Cure i18n.Text
	Files      []string // paths relative to the folder of the application
	// Inherent means that no fault explains the defect, as when a command cannot even begin or starts nothing.
	Inherent bool
}

// Check checks an expectation about automation, and returns the defect that it finds. It ignores other steps.
func (w *World) Check(s scenario.Step) Defect {
	switch s := s.(type) {
	case scenario.ExpectAtLeast:
		n := w.Working(s.Component)
		return w.countDefect(s.Component, n < s.Count, i18n.Textf("%d are started", n))
	case scenario.ExpectAtMost:
		n := len(instancesOf(w.Instances(), s.Component))
		return w.countDefect(s.Component, n > s.Count, i18n.Textf("there are %d", n))
	case scenario.ExpectCommands:
		return w.audit.failure
	case scenario.ExpectEffects:
		return w.missingEffect()
	case scenario.ExpectRule:
		return w.checkRuleRan(s.Name)
	case scenario.ExpectNoRepair:
		return w.checkNoRepair()
	case scenario.ExpectSchedules:
		return w.checkSchedules()
	case scenario.ExpectRollout:
		return w.checkRolloutEnd(s)
	}

	return Defect{}
}

func instancesOf(roots []*model.Instance, component string) (list []*model.Instance) {
	for _, i := range model.Walk(roots) {
		if i.Component == component {
			list = append(list, i)
		}
	}
	return list
}

// countDefect returns a defect if the component is unknown, or with the given text if its number of instances is wrong.
func (w *World) countDefect(component string, wrong bool, text i18n.Text) Defect {
	switch {
	case w.graph.Component(component) == nil:
		return Defect{Text: i18n.FromError(w.unknownComponentError(component))}
	case wrong:
		return Defect{Text: text}
	}
	return Defect{}
}

// checkRuleRan returns a defect if the named rule does not exist or has never run.
func (w *World) checkRuleRan(name string) Defect {
	rules := w.Automation().Rules
	switch k := slices.IndexFunc(rules, func(r manager.RuleStatus) bool { return r.Name == name }); {
	case k < 0:
		return Defect{Text: "there is no such rule"}
	case rules[k].Last.IsZero():
		return Defect{Text: "it has not run"}
	}

	return Defect{}
}

// checkNoRepair returns a defect for the first instance that a rule has repaired.
func (w *World) checkNoRepair() Defect {
	for _, a := range w.audit.actions {
		for _, c := range a.changes {
			isStopByRule := a.rule != nil && !c.isStart && !c.isHost
			if !isStopByRule {
				continue
			}

			if a.builtIn || a.netChange(c.component) == 0 {
				return Defect{Text: i18n.Textf("%s repairs %s", a, c.path), Files: w.filesOf(a)}
			}
		}
	}

	return Defect{}
}

// checkRolloutEnd advances the time while the rollout progresses automatically, then returns a defect if it has not
// ended as expected.
func (w *World) checkRolloutEnd(s scenario.ExpectRollout) Defect {
	end := cmp.Or(w.options.Until, w.now+scenario.Longest)
	r := w.Rollout()
	for ; r.State == manager.RolloutRunning && w.now < end && !w.abandoned; r = w.Rollout() {
		if r.Until.IsZero() && w.quietTime() > time.Hour {
			break
		}
		w.Run(min(end, w.now+time.Minute))
	}

	switch {
	case r.ID == 0:
		return Defect{Text: "no rollout has begun"}
	case s.Aborted && r.State == manager.RolloutAborted, !s.Aborted && r.State == manager.RolloutDone:
		return Defect{}
	}

	return Defect{Text: r.Headline()}
}

// WrongSchedule returns a defect for a job that never runs, or whose expression has a * where a 0 is meant.
func WrongSchedule(scripts []model.Script) Defect {
	for _, j := range job.Of(scripts) {
		d := Defect{Files: []string{jobFile(j)}}
		switch _, ok := j.Schedule.Next(Epoch); {
		case !j.Enabled:
			continue
		case !ok:
			d.Text = i18n.Textf("schedule %s never runs: no future date matches %q", j.Name, j.Schedule)
			d.Cure = "correct the day, the month or the year"
		case runsInBursts(j, time.Second, time.Minute), runsInBursts(j, time.Minute, 3*time.Hour):
			d.Text = i18n.Textf("schedule %s runs 60 times in a row, because of a * in %q", j.Name, j.Schedule)
			d.Cure = "write 0 for the minute and the second, or 0-59 if each one is meant"
		default:
			continue
		}

		return d
	}

	return Defect{}
}

// runsInBursts reports whether a * makes a job run 60 times at intervals of step, followed by a gap longer than pause.
func runsInBursts(j job.Job, step, pause time.Duration) bool {
	first, _ := j.Schedule.Next(Epoch.Add(-time.Second))
	last := first
	for range 59 {
		last, _ = j.Schedule.Next(last)
	}

	next, _ := j.Schedule.Next(last)
	return last.Sub(first) == 59*step && next.Sub(last) > pause && !strings.Contains(j.Schedule.String(), "0-59")
}

// recordResult records the first failure of a command that a rule or a job has run.
func (w *World) recordResult(e manager.CommandEnded) {
	a := w.audit.runs[e.ID]
	if a != nil {
		a.skipped = a.skipped || slices.ContainsFunc(e.Lines, func(l status.Outcome) bool { return l.Skipped })
	}

	hasFailed := e.Error != "" && !e.Skipped && !e.Cancelled
	isBuiltIn := e.Command == rule.Repair || e.Command == rule.Scaling
	switch {
	case !hasFailed || w.audit.failure.Text != "":
	// Only the first failure is recorded.
	case a == nil && e.Origin == manager.FromSchedule: // The command has not begun (SCH-4).
		w.audit.failure = w.overlapDefect(&action{name: e.By})
	case a == nil, isBuiltIn, a.limited || w.coincidesWithUser(a):
		// The failure is not a defect of the user's rules and jobs.
	default:
		w.audit.failure = w.commandDefect(a, e)
	}
}

// coincidesWithUser reports whether a job ran at about the same time as an operation of the user, such as the first
// deployment.
func (w *World) coincidesWithUser(a *action) bool {
	return a.rule == nil &&
		slices.ContainsFunc(w.deeds, func(d Deed) bool { return d.Op != nil && (a.at-d.At).Abs() < causeWindow })
}

// commandDefect describes the failure of an action's command, and suggests a remedy.
func (w *World) commandDefect(a *action, e manager.CommandEnded) Defect {
	runNumber := slices.Index(w.runsOf(a), a) + 1
	d := Defect{
		Text:     i18n.Textf("%s fails at its run %d, in the command %s: %s", a, runNumber, e.Command, e.Error),
		Cure:     "correct that instruction, or what its caller passes to it",
		Inherent: a.rule != nil && runNumber == 1,
	}

	if !slices.Contains(a.commands, e.Command) {
		a.commands = append(a.commands, e.Command)
	}

	kind := lastInstruction(e)
	limitable := []command.Kind{command.Create, command.Replicate, command.Bulk, command.Change}
	switch {
	case kind == command.Wait:
		d.Cure = "request that state before the wait, wait for longer, or run it when nothing else stops the instance"
		d.Inherent = false
	case a.rule != nil && slices.Contains(limitable, kind):
		// The instruction was valid when the command began (CMD-51), so a limit has refused it.
		a.limited = true
		return Defect{}
	case runNumber > 1:
		d.Cure = `make the command repeatable: delete what it creates or name that with $(SMART_INDEX), ` +
			`and write "if exists" before what may be gone`
	}

	d.Files = w.filesOf(a)
	return d
}

// lastInstruction returns the kind of the instruction with which a command ended, or "" if no instruction has begun.
func lastInstruction(e manager.CommandEnded) command.Kind {
	if n := len(e.Lines); n > 0 {
		if list := command.AsWritten(command.Parse("", e.Command, e.Lines[n-1].Text), nil); len(list) > 0 {
			return list[0].Kind
		}
	}
	return ""
}

// overlapDefect describes why a job loses a run. It is not a defect if a short command of another caller is in the way.
func (w *World) overlapDefect(lost *action) Defect {
	for _, a := range slices.Backward(w.audit.begun) {
		if !a.running {
			continue
		}

		took := w.now - a.at
		blocksItself := a.sameCaller(lost) && !w.coincidesWithUser(a)
		if blocksItself || took >= time.Hour {
			return Defect{
				Text: i18n.Textf("%s loses a run, because the command of %s still runs after %s", lost, a,
					rollout.Duration(took.Round(time.Second))),
				Cure:  "shorten the waits of that command, split it into two schedules, or run the schedule less often",
				Files: w.filesOf(lost, a),
			}
		}
	}

	return Defect{}
}

// sameCaller reports whether two actions belong to the same rule or the same job.
func (a *action) sameCaller(b *action) bool {
	return a.name == b.name && (a.rule == nil) == (b.rule == nil)
}

// runsOf returns all actions of the rule or the job that a belongs to.
func (w *World) runsOf(a *action) []*action {
	return slices.DeleteFunc(slices.Clone(w.audit.begun), func(b *action) bool { return !a.sameCaller(b) })
}

// firstActionPerCaller returns the first action of each rule and each job.
func firstActionPerCaller(actions []*action) (first []*action) {
	for _, a := range actions {
		if !slices.ContainsFunc(first, a.sameCaller) {
			first = append(first, a)
		}
	}
	return first
}

// ActiveFiles returns the files of the rules and jobs that have changed instances, and the files of their commands.
func (w *World) ActiveFiles() []string { return w.filesOf(firstActionPerCaller(w.audit.actions)...) }

// filesOf returns the sorted files of the rules, jobs and commands behind the actions.
func (w *World) filesOf(actions ...*action) (files []string) {
	scripts := w.files.Scripts
	for _, a := range actions {
		files = append(files, commandFiles(scripts, a.commands)...)

		if a.rule != nil {
			files = append(files, RuleFiles(scripts, a.name)...)
			continue
		}

		for _, j := range job.Of(scripts) {
			if j.Name == a.name {
				files = append(files, jobFile(j))
			}
		}
	}

	slices.Sort(files)
	return slices.Compact(files)
}

// RuleFiles returns the file of a rule, followed by the files of its commands.
func RuleFiles(scripts []model.Script, name string) []string {
	for k, s := range scripts {
		if list := Rules(scripts[k : k+1]); len(list) == 1 && list[0].Name.Text == name {
			var commands []string
			for _, c := range list[0].Commands {
				commands = append(commands, c.Text)
			}
			return append([]string{s.Name}, commandFiles(scripts, commands)...)
		}
	}

	return nil
}

func commandFiles(scripts []model.Script, names []string) (files []string) {
	for _, s := range scripts {
		if slices.Contains(names, commandName(s)) {
			files = append(files, s.Name)
		}
	}
	return files
}

func jobFile(j job.Job) string { return job.Dir + "/" + j.ID + job.Ext }
