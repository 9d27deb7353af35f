package simulator

import (
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/model/rule"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/simulator/property"
)

// audit records what rules and jobs do to instances. Expectations about automation are checked against it.
type audit struct {
	rules      []rule.Rule
	quantities []string       // the quantities whose values the rules read
	invariants []rollout.Line // the invariants that also hold between rollouts

	runs          map[string]*action // all actions, by ID
	actions       []*action          // the actions that changed something, in order
	lastChange    map[string]change  // the last change of each instance, by path
	begun         []*action          // the actions whose first command has begun, in order
	failure       Defect             // the defect of the first command that failed
	growth        growth
	losses        []dataLoss
	surge         map[string]string // the temporary machines of the last push; see plan.Plan
	checker       *invariantChecker // nil unless invariants are being checked
	jobHasRun     bool              // whether a job has run
	profileFailed bool              // whether the profile has made a recipe or a machine fail
}

// action is one run of a rule or of a job.
type action struct {
	name            string
	rule            *rule.Rule // nil for a job
	event           string
	at              time.Duration
	isRepair        bool // whether it reacts to a failure, as opposed to a load
	builtIn         bool // whether it runs rule.Repair
	running, failed bool
	changes         []change
	retried         []string // instances whose start it requested again
	recorded        bool     // whether it is in audit.actions

	commands       []string // the commands that have begun
	requests       int      // number of operations that the manager accepted
	skipped        bool     // whether an instruction was skipped
	limited        bool     // whether a limit has stopped it
	added, deleted []string // paths of instances
	// finishedJob is the path of a run-once instance that the action asked to start although it had already finished.
	finishedJob string
}

// change is the request of an action to add or start an instance, or to stop or remove it.
type change struct {
	action          *action
	at              time.Duration
	path, component string
	isStart         bool
	isHost          bool // whether it is a machine with software, which is counted instead of the machine
}

// Words names the rule or the job of the action for the user.
func (a *action) Words() i18n.Text {
	if a.rule == nil {
		return i18n.Textf("[[actor]]schedule %s", a.name)
	}
	return i18n.Textf("[[actor]]rule %s", a.name)
}

// Rules returns the valid rules among the scripts of an application.
func Rules(scripts []model.Script) (list []rule.Rule) {
	for _, s := range scripts {
		if !strings.HasSuffix(s.Name, ".drl") {
			continue
		}

		if f := rule.Parse(s.Name, s.Text); f.Loadable() {
			list = append(list, f.Rule)
		}
	}

	return list
}

// Standing reports whether a line of a rollout file is an invariant that also holds between rollouts.
func Standing(l rollout.Line) bool { return l.Kind.Invariant() && !l.Aged() && !l.Amount.Percent }

// loadScripts reads the rules, the quantities that they use and the standing invariants from the scripts.
func (a *audit) loadScripts(scripts []model.Script) {
	a.rules = Rules(scripts)
	a.quantities = nil
	for _, r := range a.rules {
		if r.Scale != nil {
			a.quantities = append(a.quantities, r.Scale.Quantity.Text)
		}

		for _, e := range r.Events {
			if c, ok := rule.ConditionOf(e.Text); ok {
				a.quantities = append(a.quantities, c.Quantity)
			}
		}
	}

	a.invariants = slices.DeleteFunc(rollout.Of(scripts), func(l rollout.Line) bool { return !Standing(l) })
}

// recordRuleRun begins the action of a rule.
func (w *World) recordRuleRun(e manager.RuleRan) {
	k := slices.IndexFunc(w.audit.rules, func(r rule.Rule) bool { return r.Name.Text == e.Rule })
	if k < 0 || e.Observed {
		return
	}

	r := &w.audit.rules[k]
	w.audit.runs[e.ID] = &action{
		name:     e.Rule,
		rule:     r,
		event:    e.Event,
		at:       w.now,
		isRepair: r.Scale == nil && (rule.IsPlatform(e.Event) || w.hasCurableLoad(e.Instance)),
	}
}

// recordCommandBegan begins the action of a job, or continues the action of a rule.
func (w *World) recordCommandBegan(e manager.CommandBegan) {
	if e.Origin == manager.FromSchedule {
		w.audit.runs[e.ID] = &action{name: e.By, at: w.now}
		w.audit.jobHasRun = true
	}

	if a := w.audit.runs[e.ID]; a != nil {
		a.running = true
		a.builtIn = a.builtIn || e.Command == rule.Repair
		a.isRepair = a.isRepair || a.builtIn
		a.commands = append(a.commands, e.Command)
		if len(a.commands) == 1 {
			w.audit.begun = append(w.audit.begun, a)
		}
	}
}

func (w *World) recordCommandEnded(e manager.CommandEnded) {
	w.recordResult(e)
	if a := w.audit.runs[e.ID]; a != nil && e.Origin != manager.FromCommand {
		a.running = false
		a.failed = e.Error != "" && !e.Skipped
	}
}

// isRoutineMessage reports whether a message belongs to a job that has only requested states that its instances already
// have.
func (w *World) isRoutineMessage(m *message.Envelope) bool {
	a := w.audit.runs[m.Corr]
	return a != nil && a.rule == nil && !a.recorded
}

// recordOperation records an operation of a command. It must be called before the requested states are updated.
func (w *World) recordOperation(e manager.Requested) {
	a := w.audit.runs[e.ID]
	if a == nil {
		return
	}

	a.requests++

	switch op := e.Op.(type) {
	case manager.Add:
		w.recordAddition(a, op.Parent+"/"+op.Instance.Name)
	case manager.Replicate:
		w.recordAddition(a, "/"+op.Name)
	case manager.DeployAndStart:
		w.recordRequest(a, w.subtreeOf(op.Path), lifecycle.DeployedStarted)
	case manager.StopAll:
		w.recordRequest(a, w.subtreeOf(op.Path), lifecycle.DeployedStopped)
	case manager.UndeployAll:
		w.recordRequest(a, w.subtreeOf(op.Path), lifecycle.NotDeployed)
	case manager.Request:
		list := w.subtreeOf(op.Path)
		if op.State == lifecycle.DeployedStarted {
			list = list[:min(1, len(list))]
		}
		w.recordRequest(a, list, op.State)
	case manager.Remove:
		w.recordRemoval(a, op.Path)
	}

	if !a.recorded && len(a.changes)+len(a.retried) > 0 {
		a.recorded = true
		w.audit.actions = append(w.audit.actions, a)
	}
}

func (w *World) recordAddition(a *action, path string) {
	a.added = append(a.added, path)
	list := w.subtreeOf(path)
	for _, i := range list {
		w.recordChange(a, i, true)
	}

	if !w.isAdditionLimited(a, list) {
		w.audit.growth.add(a, path, w.now)
	}
}

// recordRemoval records in the audit that the action a deletes the instance at path, with the instances below it and
// the data of its volumes. It does not delete anything itself.
func (w *World) recordRemoval(a *action, path string) {
	a.deleted = append(a.deleted, path)
	list := w.subtreeOf(path)
	w.recordRequest(a, list, lifecycle.NotDeployed)
	w.recordAbandonedVolumes(a, path)

	// An instance that was not deployed is already gone, so reverse the changes that added it.
	if c := w.audit.lastChange[path]; list == nil && c.isStart {
		for _, c := range c.action.changes {
			if c.isStart && model.Within(c.path, path) {
				c.action = a
				c.at = w.now
				c.isStart = false
				a.changes = append(a.changes, c)
				w.audit.lastChange[c.path] = c
			}
		}
	}
}

// recordRequest records the effect of requesting a state for the listed instances.
func (w *World) recordRequest(a *action, list []*property.Instance, state lifecycle.State) {
	up := state == lifecycle.DeployedStarted

	if state == lifecycle.NotDeployed {
		w.recordLosses(a, list)
	}

	for _, i := range list {
		switch wasStarted := w.wanted[i.Path] == lifecycle.DeployedStarted; {
		case i.Machine && state == lifecycle.DeployedStopped:
			// Machines are never stopped.
		case wasStarted != up:
			w.recordChange(a, i, up)
		case up && i.State != lifecycle.DeployedStarted:
			a.retried = append(a.retried, i.Path)
		case up && w.graph.Policy(i.Declared.Component).Job && !slices.ContainsFunc(list, w.keepsRunning):
			a.finishedJob = i.Path
		}
	}
}

func (w *World) recordChange(a *action, i *property.Instance, up bool) {
	if last := w.audit.lastChange[i.Path]; last.action == a && last.isStart == up {
		return
	}

	c := change{
		action:    a,
		at:        w.now,
		path:      i.Path,
		component: i.Declared.Component,
		isStart:   up,
		isHost:    i.Machine && len(i.Children) > 0,
	}

	a.changes = append(a.changes, c)
	w.audit.lastChange[i.Path] = c
}

// netChange returns how many more instances of a component the action has started than stopped.
func (a *action) netChange(component string) (n int) {
	for _, c := range a.changes {
		switch {
		case c.component != component || c.isHost:
			// The change does not count for this component.
		case c.isStart:
			n++
		default:
			n--
		}
	}

	return n
}

// Scaled returns the components whose number of instances was changed by rules, in the order of their first change.
func (w *World) Scaled() (components []string) {
	for _, a := range w.audit.actions {
		for _, c := range a.changes {
			if a.rule != nil && !slices.Contains(components, c.component) && a.netChange(c.component) != 0 {
				components = append(components, c.component)
			}
		}
	}

	return components
}

// Unlucky reports whether the profile has made a recipe or a machine fail.
func (w *World) Unlucky() bool { return w.audit.profileFailed }

// suspendedRules returns the names of the rules that the manager has stopped with a question to the user.
func (w *World) suspendedRules() (names []string) {
	for _, r := range w.Automation().Rules {
		if len(r.Asks) > 0 {
			names = append(names, r.Name)
		}
	}
	return names
}
