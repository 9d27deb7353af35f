package simulator

import (
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/command"
	"github.com/roboconf/workbench/model/job"
	"github.com/roboconf/workbench/model/rule"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/simulator/property"
	"github.com/roboconf/workbench/simulator/trace"
)

// missingEffect returns a defect for a rule or a job whose commands succeed, but do not have the intended effect.
func (w *World) missingEffect() Defect {
	for _, first := range firstActionPerCaller(w.audit.begun) {
		runs := slices.DeleteFunc(w.runsOf(first), func(a *action) bool { return a.running || a.failed || a.builtIn })
		if len(runs) == 0 || !w.isEffectDue(runs[0]) {
			continue
		}

		finders := []func([]*action) Defect{
			w.findNeverStarted, w.findEmptyAddition, w.findStuckDeletion, w.findUselessRuns, w.findLeftStopped,
		}
		for _, find := range finders {
			if d := find(runs); d.Text != "" {
				if d.Files == nil {
					d.Files = w.filesOf(first)
				}
				return d
			}
		}
	}

	return Defect{}
}

// isEffectDue reports whether an action has had enough time to take effect. What one job begins, any other job may
// complete.
func (w *World) isEffectDue(a *action) bool {
	if w.now-a.at < causeWindow {
		return false
	}

	mayStillComplete := func(j job.Job) bool {
		next, ok := j.Schedule.Next(Epoch.Add(a.at))
		isPending := j.Enabled && ok && next.Add(causeWindow).After(w.clock())
		return isPending && w.commandHas(j.Command, command.Changes)
	}

	return a.rule != nil || !slices.ContainsFunc(job.Of(w.files.Scripts), mayStillComplete)
}

// commandHas reports whether the named command has a property. If name is "", it reports whether any command has it.
func (w *World) commandHas(name string, has func(*command.File, map[string]*command.File) bool) bool {
	all := Commands(w.files.Scripts)
	if name != "" {
		return has(all[name], all)
	}
	return slices.ContainsFunc(w.files.Scripts, func(s model.Script) bool { return has(all[commandName(s)], all) })
}

// Commands parses the commands among the scripts of an application, and returns them by name.
func Commands(scripts []model.Script) map[string]*command.File {
	all := map[string]*command.File{}
	for _, s := range scripts {
		if name := commandName(s); name != "" {
			all[name] = command.Parse(s.Name, name, s.Text)
		}
	}
	return all
}

// commandName returns the name of the command in a script, or "" if the script is not a command.
func commandName(s model.Script) string {
	if name, ok := strings.CutSuffix(s.Name[strings.LastIndex(s.Name, "/")+1:], ".commands"); ok {
		return name
	}
	return ""
}

// keepsRunning reports whether an instance is software that does not exit by itself.
func (w *World) keepsRunning(i *property.Instance) bool {
	return !i.Machine && !w.graph.Policy(i.Declared.Component).Job
}

// findNeverStarted returns a defect if the runs add or start instances of a component, and none of them ever starts.
func (w *World) findNeverStarted(runs []*action) Defect {
	started := map[string]time.Duration{}
	served := map[string]bool{}
	for e := range w.trace.Since(0) {
		if e.Kind == trace.State && e.To == lifecycle.DeployedStarted.String() {
			started[e.Path] = e.At
		}
	}

	for _, a := range runs {
		for _, c := range a.changes {
			i := w.lookupInstance(c.path)
			isStarted := i != nil && i.State == lifecycle.DeployedStarted
			hasStarted := isStarted || started[c.path] >= c.at
			if c.isStart && hasStarted {
				served[c.component] = true
			}
		}
	}

	for _, c := range slices.Backward(runs[0].changes) {
		if !c.isStart || served[c.component] {
			continue
		}

		text := i18n.Textf("no %s of %s ever serves", c.component, c.action)
		i := w.lookupInstance(c.path)
		last := w.audit.lastChange[c.path]
		switch {
		case !last.isStart && last.action.sameCaller(c.action):
			return Defect{
				Text: i18n.Textf("%s: %s is stopped or removed before it has started", text, c.path),
				Cure: `start it, and write "wait until PATH is deployed and started for at most 10m" before its end`,
			}
		case i == nil || !last.isStart:
			// Another caller has removed the instance.
		case w.wanted[c.path] != lifecycle.DeployedStarted:
			return Defect{
				Text:     i18n.Textf("%s: %s is added, and nothing starts it", text, c.path),
				Cure:     `end the command with "deploy and start all" and the path of what it adds`,
				Inherent: true,
			}
		case w.queue.busy == 0:
			return Defect{
				Text: i18n.Textf("%s: %s %s", text, c.path, w.explainState(&i.Instance)),
				Cure: "also start its machine and what it imports",
			}
		}
	}

	return Defect{}
}

// findEmptyAddition returns a defect if an added instance lacks software, although all instances of its component in
// the files have some.
func (w *World) findEmptyAddition(runs []*action) Defect {
	lacksSoftware := func(i *model.Instance) bool {
		return !slices.ContainsFunc(i.Children, func(c *model.Instance) bool {
			return !w.graph.Policy(c.Component).Job
		})
	}

	for _, path := range runs[0].added {
		i := w.lookupInstance(path)
		isEmpty := i != nil && len(i.Children) == 0
		if !isEmpty || !w.audit.lastChange[path].isStart || w.everHadChildren(path) {
			continue
		}

		all := instancesOf(w.files.Instances, i.Declared.Component)
		if len(all) > 0 && !slices.ContainsFunc(all, lacksSoftware) {
			return Defect{
				Text:     i18n.Textf("%s adds %s, but nothing runs on it", runs[0], path),
				Cure:     `copy a whole machine with "replicate", or "create" the software under it`,
				Inherent: true,
			}
		}
	}

	return Defect{}
}

// everHadChildren reports whether any action has changed a child of the instance at path.
func (w *World) everHadChildren(path string) bool {
	return slices.ContainsFunc(w.audit.actions, func(a *action) bool {
		return slices.ContainsFunc(a.changes, func(c change) bool { return model.Parent(c.path) == path })
	})
}

// findStuckDeletion returns a defect if a deletion waits for an undeployment that nothing requests (CMD-50).
func (w *World) findStuckDeletion(runs []*action) Defect {
	for _, path := range runs[0].deleted {
		i := w.lookupInstance(path)
		last := w.audit.lastChange[path]
		isDeployed := i != nil && i.State != lifecycle.NotDeployed
		isOverdue := w.now-last.at >= causeWindow && w.queue.busy == 0
		if isDeployed && !last.isStart && isOverdue {
			return Defect{
				Text: i18n.Textf("%s deletes %s, but it stays, because it is still deployed", runs[0], path),
				Cure: `write "undeploy all" with the same path before "delete"`,
			}
		}
	}

	return Defect{}
}

// findUselessRuns returns a defect if the runs of a job start something that has already finished, or skip their
// changes because of instances that cannot exist.
func (w *World) findUselessRuns(runs []*action) Defect {
	a := runs[len(runs)-1]
	switch {
	case a.rule != nil || len(runs) < 2:
		// Only repeated runs of a job are checked.
	case !slices.ContainsFunc(runs[1:], func(a *action) bool { return a.finishedJob == "" }):
		return Defect{
			Text: i18n.Textf("%s does not run %s again: that is done already, so its start changes nothing",
				a, a.finishedJob),
			Cure: "stop or undeploy it first, and wait until it has that state",
		}
	case w.skipsAllChanges(runs):
		return Defect{
			Text: i18n.Textf("%s skips all its changes: no instance has the name that it looks for", a),
			Cure: `correct the path after "if exists", or the name and the bound of $(EXISTING_INDEX)`,
		}
	}

	return Defect{}
}

// skipsAllChanges reports whether every run of a job has skipped its changes, although no command and no rule could
// add the instances that it looks for.
func (w *World) skipsAllChanges(runs []*action) bool {
	didNotSkip := func(a *action) bool { return !a.skipped || a.requests > 0 }
	if slices.ContainsFunc(runs, didNotSkip) || !w.commandHas(runs[len(runs)-1].commands[0], command.Changes) {
		return false
	}

	scales := func(r rule.Rule) bool { return r.Scale != nil }
	return !w.commandHas("", addsInstances) && !slices.ContainsFunc(w.audit.rules, scales)
}

// findLeftStopped returns a defect if a job permanently stops an instance declared in the files, although another job
// is meant to start it. Such a job either starts the other stopped instances, or never changes anything. A job that
// only stops instances may rely on users or on a rule.
func (w *World) findLeftStopped(runs []*action) Defect {
	a := runs[0]
	startsInstances := func(r rule.Rule) bool {
		return slices.ContainsFunc(r.Commands, func(c rule.Word) bool { return w.commandHas(c.Text, command.Starts) })
	}
	if a.rule != nil || slices.ContainsFunc(w.audit.rules, startsInstances) {
		return Defect{}
	}

	for _, c := range a.changes {
		i := w.lookupInstance(c.path)
		isLastingStop := !c.isStart && w.audit.lastChange[c.path] == c
		if !isLastingStop || i == nil {
			continue
		}

		if !w.keepsRunning(&i.Instance) || model.Find(w.files.Instances, c.path) == nil {
			continue
		}

		if disabled := w.disabledStartJob(); disabled != nil {
			return Defect{
				Text:  i18n.Textf("%s stops %s, and %s, which starts instances, is disabled", a, c.path, disabled),
				Cure:  "enable both schedules, or neither",
				Files: w.filesOf(a, disabled),
			}
		}

		for _, other := range firstActionPerCaller(w.audit.begun) {
			if other.rule == nil && w.isCounterpart(other, a) {
				return Defect{
					Text:  i18n.Textf("%s stops %s, and %s does not start it again", a, c.path, other),
					Cure:  i18n.Textf(`let %s run "deploy and start all %s"`, other, c.path),
					Files: w.filesOf(a, other),
				}
			}
		}
	}

	return Defect{}
}

// disabledStartJob returns a disabled job that starts existing instances, or nil if there is none.
func (w *World) disabledStartJob() *action {
	for _, j := range job.Of(w.files.Scripts) {
		if !j.Enabled && w.commandHas(j.Command, command.Starts) && !w.commandHas(j.Command, addsInstances) {
			return &action{name: j.Name}
		}
	}
	return nil
}

func addsInstances(f *command.File, all map[string]*command.File) bool {
	return command.EffectOf(f, all).Adds
}

// briefStopPattern matches the names that users give to jobs whose stops are not meant to last.
var briefStopPattern = regexp.MustCompile(`(?i)restart|reboot|recycle|refresh|backup`)

// isCounterpart reports whether the job of other seems meant to undo the stops of an action.
func (w *World) isCounterpart(other, stop *action) bool {
	changesNothing := other.requests > 0
	for _, a := range w.runsOf(other) {
		changesNothing = changesNothing && len(a.changes) == 0
		for _, c := range a.changes {
			stopsSameInstance := func(o change) bool { return !o.isStart && o.path == c.path }
			if c.isStart && slices.ContainsFunc(stop.changes, stopsSameInstance) {
				return true
			}
		}
	}

	if changesNothing || !other.sameCaller(stop) {
		return changesNothing
	}

	if briefStopPattern.MatchString(stop.name + " " + stop.commands[0]) {
		return true
	}

	isStart := func(c change) bool { return c.isStart }
	return w.commandHas(stop.commands[0], command.Starts) && !slices.ContainsFunc(stop.changes, isStart)
}
