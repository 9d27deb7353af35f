package automation

import (
	"slices"
	"time"

	"github.com/roboconf/workbench/model/rule"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager/reaction"
)

// platformCheckInterval is how often the events of the platform are repeated while their cause lasts, just as probes
// repeat their events.
const platformCheckInterval = 20 * time.Second

// HandleInstanceChange raises the events of the platform that follow from a change of an instance.
func (x *Engine) HandleInstanceChange(e Change) {
	x.handleChange(e)
	x.Reconsider("")
}

// handleChange updates the dead machines and the memory of the rules after a change of an instance, raises its events,
// and continues the commands.
func (x *Engine) handleChange(e Change) {
	if e.From == e.To && !e.Failed && !e.Created {
		return
	}

	if x.Dead(e.Path) != e.Died {
		x.deadMachines = slices.DeleteFunc(slices.Clone(x.deadMachines), func(p string) bool { return p == e.Path })
		if i, ok := x.Tree.Find(e.Path); e.Died && ok && x.Tree.At(i).Machine {
			x.deadMachines = append(x.deadMachines, e.Path)
		}
	}

	if e.Created && x.Has.Brakes { // The period of low load begins anew.
		x.rules.Needed = x.Now
	}

	x.rules.RecheckOutage(world{x})
	x.rules.RecheckSickComponents(x.parsedFiles().rules, world{x})

	if e.To == lifecycle.DeployedStarted && e.From != e.To {
		x.rules.RecordHealthy(x.parsedFiles().rules, e.Path, x.Now)
		if e.From == lifecycle.Problem {
			x.raisePlatformEvent(e.Path, rule.Recovered)
		}
	}

	if i, ok := x.Tree.Find(e.Path); ok && len(x.parsedFiles().platformEvents) > 0 {
		x.raiseProblems(i)
	}

	x.Host.Mark(Timed)
	x.advanceQueue()
}

// raisePlatformEvent reports an event of the platform to the rules that wait for it.
func (x *Engine) raisePlatformEvent(path, event string) {
	if slices.Contains(x.parsedFiles().platformEvents, event) {
		x.dispatchEvent(reaction.Occurrence{Event: event, Instance: path, Machine: x.machineOf(path), At: x.Now})
	}
}

// raiseProblems raises an event for each problem that an instance has now.
func (x *Engine) raiseProblems(i int32) {
	path := x.Tree.At(i).Path
	for _, event := range x.problemEvents(i) {
		// The rule of an earlier event may have ended this one.
		if !x.Has.Guards || slices.Contains(x.problemEvents(i), event) {
			x.raisePlatformEvent(path, event)
		}
	}
}

// problemEvents returns the events of the platform whose cause exists at an instance now.
func (x *Engine) problemEvents(i int32) (events []string) {
	n := x.Tree.At(i)
	switch {
	case n.Machine && n.State == lifecycle.Problem:
		events = append(events, rule.Problem)
		isOverdue := x.isDeadFor(i, rule.DeadAfter) || !x.Has.Guards
		if x.Tree.Is(i, Withdrawn) && isOverdue {
			events = append(events, rule.MachineDead)
		}
	case n.Machine && n.State == lifecycle.NotDeployed && x.Dead(n.Path):
		events = append(events, rule.MachineDead)
	case n.Failure != nil && n.Failure.Next.IsZero() && n.State.Stable():
		events = append(events, rule.Problem)
		if n.Failure.Operation == lifecycle.Start.String() {
			events = append(events, rule.StartFailed)
		}
	}

	for _, event := range x.parsedFiles().platformEvents {
		if d, ok := rule.Waited(event); ok && n.State == lifecycle.Unresolved && x.Now.Sub(n.Since) >= d {
			events = append(events, event)
		}

		if d, ok := rule.DeadFor(event); ok && x.isDeadFor(i, d) {
			events = append(events, event)
		}
	}

	return events
}

// deadSince returns the time since which a machine is silent or has exited by itself. It returns the zero time for
// other instances. Silence counts only while the manager is connected, because the machine may have returned unnoticed.
func (x *Engine) deadSince(i int32) (since time.Time) {
	switch n := x.Tree.At(i); {
	case !n.Machine:
		// Only machines can be dead.
	case n.State == lifecycle.NotDeployed && x.Dead(n.Path):
		return n.Since
	case n.State != lifecycle.Problem || !x.Online:
		// The machine is not silent, or the manager cannot tell.
	case x.OnlineSince.After(n.Since):
		return x.OnlineSince
	default:
		return n.Since
	}

	return since
}

// isDeadFor reports whether a machine has been dead for at least d.
func (x *Engine) isDeadFor(i int32, d time.Duration) bool {
	since := x.deadSince(i)
	return !since.IsZero() && x.Now.Sub(since) >= d
}

// rulesForProblem returns the rules that react to rule.Problem at an instance now, and reports whether the instance is
// a dead machine. Rules that repair wait as long as they do for rule.MachineDead, because a silent machine can only be
// replaced.
func (x *Engine) rulesForProblem(rules []reaction.Rule, path string) (reacting []reaction.Rule, dead bool) {
	i, found := x.Tree.Find(path)
	if !found || !x.Tree.At(i).Machine || x.Tree.At(i).State != lifecycle.Problem {
		return rules, false
	}
	if x.isDeadFor(i, rule.DeadAfter) {
		return rules, true
	}

	repairs := func(r reaction.Rule) bool { return r.Effect == reaction.Repaired }
	return slices.DeleteFunc(slices.Clone(rules), repairs), false
}

// NextDeath returns the next time at which a machine will have been dead for as long as a rule waits, or the zero time
// if there is no such time.
func (x *Engine) NextDeath() (next time.Time) {
	delays := x.parsedFiles().deadDelays
	if !x.Has.Guards || len(delays) == 0 {
		return next
	}

	for _, i := range x.Tree.UnhealthyMachines() {
		since := x.deadSince(i)
		for _, d := range delays {
			at := since.Add(d)
			isUpcoming := !since.IsZero() && at.After(x.lastPlatformCheck)
			isEarliest := next.IsZero() || at.Before(next)
			if isUpcoming && isEarliest {
				next = at
			}
		}
	}

	return next
}

// repeatEvents raises the events of the platform again for the problems that still exist, if that is due.
func (x *Engine) repeatEvents() {
	if at := x.nextPlatformCheck(); at.IsZero() || x.Now.Before(at) {
		return
	}

	x.lastPlatformCheck = x.Now

	for i := range x.Tree.Unhealthy() {
		x.raiseProblems(i)
	}
}

// nextPlatformCheck returns when to look for events of the platform again, or the zero time if there is nothing to look
// for.
func (x *Engine) nextPlatformCheck() (next time.Time) {
	if len(x.parsedFiles().platformEvents) == 0 {
		return next
	}
	if len(x.deadMachines) == 0 && !x.Tree.Troubled() {
		return next
	}

	next = x.lastPlatformCheck.Add(platformCheckInterval)
	if nextDeath := x.NextDeath(); !nextDeath.IsZero() && nextDeath.Before(next) {
		return nextDeath
	}

	return next
}

func (x world) Brakes() bool { return x.Has.Brakes }

// Calm reports whether no instance is between two states.
func (x world) Calm() bool {
	var roots []string
	for _, i := range x.Tree.Roots() {
		// A silent machine is left out, because it may take a repair to make it stable.
		if n := x.Tree.At(i); n.State != lifecycle.Problem || !x.Has.Calm {
			roots = append(roots, n.Path)
		}
	}
	return x.Settled(roots)
}

// Silent returns how many machines do not answer or are dead, and how many there are. Machines that are simply not
// deployed do not count.
func (x world) Silent() (silent, all int) {
	for i, state := range x.Tree.Machines() {
		switch {
		case state == lifecycle.Problem, len(x.deadMachines) > 0 && x.Dead(x.Tree.At(i).Path):
			silent++
			all++
		case state != lifecycle.NotDeployed:
			all++
		}
	}

	return silent, all
}

// Alike returns how many instances have the same component as the instance at path.
func (x world) Alike(path string) (count int) {
	i, ok := x.Tree.Find(path)
	if !ok {
		return 0
	}
	return len(x.pathsOf(x.Tree.At(i).Component))
}

func (x world) Count(component string) int { return x.Tree.Count(component, x.Tree.Roots()...) }

// Started returns since when an instance and its machine are started, or zero times if the instance is not started.
func (x world) Started(path string) (instance, machine time.Time) {
	i, ok := x.Tree.Find(path)
	if !ok || x.Tree.At(i).State != lifecycle.DeployedStarted {
		return instance, machine
	}
	return x.Tree.At(i).Since, x.Tree.At(x.Tree.At(i).Host).Since
}

// Running reports whether commands that the rule record with this key has started are still running or waiting.
func (x world) Running(key string) bool {
	name, _ := reaction.SplitKey(key)
	if !x.Has.Guards && x.parsedFiles().findRule(name).Effect == reaction.Repaired {
		return false
	}
	return slices.ContainsFunc(x.runs, func(r commandRun) bool { return r.ruleKey == key })
}
