package automation

import (
	"slices"
	"time"

	"github.com/roboconf/workbench/model/rule"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager/reaction"
)

// platformCheckInterval is how often the events of the platform are repeated while their cause lasts, as probes repeat
// theirs.
const platformCheckInterval = 20 * time.Second

// Changed raises the events of the platform that follow from a change of an instance.
func (x *Engine) Changed(e Change) {
	x.observe(e)
	x.Reconsider("")
}

func (x *Engine) observe(e Change) {
	if e.From == e.To && !e.Failed && !e.Created {
		return
	}

	if x.Dead(e.Path) != e.Died {
		x.dead = slices.DeleteFunc(slices.Clone(x.dead), func(p string) bool { return p == e.Path })
		if i, ok := x.Tree.Find(e.Path); e.Died && ok && x.Tree.At(i).Machine {
			x.dead = append(x.dead, e.Path)
		}
	}

	if e.Created && x.Has.Brakes { // the time of low load begins anew
		x.rules.Needed = x.Now
	}

	x.rules.Recount(world{x})
	x.rules.Recover(x.files().rules, world{x})

	if e.To == lifecycle.DeployedStarted && e.From != e.To {
		x.rules.Well(x.files().rules, e.Path, x.Now)
		if e.From == lifecycle.Problem {
			x.raise(e.Path, rule.Recovered)
		}
	}

	if i, ok := x.Tree.Find(e.Path); ok && len(x.files().platform) > 0 {
		x.raiseAll(i)
	}

	x.Host.Mark(Timed)
	x.proceed()
}

// raise reports an event of the platform to the rules that wait for it.
func (x *Engine) raise(path, event string) {
	if slices.Contains(x.files().platform, event) {
		x.occur(reaction.Occurrence{Event: event, Instance: path, Machine: x.machineOf(path), At: x.Now})
	}
}

// raiseAll reports what is wrong with an instance now.
func (x *Engine) raiseAll(i int32) {
	path := x.Tree.At(i).Path
	for _, event := range x.troubles(i) {
		// The rule of an earlier event may have ended this one.
		if !x.Has.Guards || slices.Contains(x.troubles(i), event) {
			x.raise(path, event)
		}
	}
}

// troubles returns the events of the platform whose cause exists at an instance now.
func (x *Engine) troubles(i int32) (events []string) {
	n := x.Tree.At(i)
	switch {
	case n.Machine && n.State == lifecycle.Problem:
		events = append(events, rule.Problem)
		if x.Tree.Is(i, Withdrawn) && (x.deadFor(i, rule.DeadAfter) || !x.Has.Guards) {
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

	for _, event := range x.files().platform {
		if d, ok := rule.Waited(event); ok && n.State == lifecycle.Unresolved && x.Now.Sub(n.Since) >= d {
			events = append(events, event)
		}

		if d, ok := rule.DeadFor(event); ok && x.deadFor(i, d) {
			events = append(events, event)
		}
	}

	return events
}

// deadSince returns since when a machine is silent or has ended by itself; zero for other instances. Silence counts
// only while the manager is connected, because the machine may have returned unheard.
func (x *Engine) deadSince(i int32) (since time.Time) {
	switch n := x.Tree.At(i); {
	case !n.Machine:
	case n.State == lifecycle.NotDeployed && x.Dead(n.Path):
		return n.Since
	case n.State != lifecycle.Problem || !x.Online:
	case x.OnlineSince.After(n.Since):
		return x.OnlineSince
	default:
		return n.Since
	}

	return since
}

func (x *Engine) deadFor(i int32, d time.Duration) bool {
	since := x.deadSince(i)
	return !since.IsZero() && x.Now.Sub(since) >= d
}

// forProblem returns the rules that react to rule.Problem at an instance now, and whether it is a dead machine. Rules
// that repair wait as for rule.MachineDead, because a silent machine can only be replaced.
func (x *Engine) forProblem(rules []reaction.Rule, path string) (reacting []reaction.Rule, dead bool) {
	i, there := x.Tree.Find(path)
	if !there || !x.Tree.At(i).Machine || x.Tree.At(i).State != lifecycle.Problem {
		return rules, false
	}
	if x.deadFor(i, rule.DeadAfter) {
		return rules, true
	}

	return slices.DeleteFunc(slices.Clone(rules), func(r reaction.Rule) bool {
		return r.Effect == reaction.Repaired
	}), false
}

// NextDeath returns when a machine has been dead for as long as a rule waits; zero if no such time is to come.
func (x *Engine) NextDeath() (next time.Time) {
	if !x.Has.Guards {
		return next
	}

	for _, d := range x.files().delays {
		for i, state := range x.Tree.Machines() {
			if state != lifecycle.Problem && (state != lifecycle.NotDeployed || len(x.dead) == 0) {
				continue
			}

			since := x.deadSince(i)
			if at := since.Add(d); !since.IsZero() && at.After(x.looked) && (next.IsZero() || at.Before(next)) {
				next = at
			}
		}
	}

	return next
}

// repeatEvents reports again what is still wrong.
func (x *Engine) repeatEvents() {
	if at := x.nextPlatformCheck(); at.IsZero() || x.Now.Before(at) {
		return
	}

	x.looked = x.Now

	for _, i := range x.subtree("") {
		if x.Tree.At(i).Path != "" {
			x.raiseAll(i)
		}
	}
}

// nextPlatformCheck returns when to look for events of the platform again; zero if there is nothing to see.
func (x *Engine) nextPlatformCheck() (next time.Time) {
	if len(x.files().platform) == 0 || (len(x.dead) == 0 && !x.Tree.Troubled()) {
		return next
	}

	next = x.looked.Add(platformCheckInterval)
	if death := x.NextDeath(); !death.IsZero() && death.Before(next) {
		return death
	}

	return next
}

func (x world) Brakes() bool { return x.Has.Brakes }

func (x world) Calm() bool {
	var roots []string
	for _, i := range x.Tree.Roots() {
		if n := x.Tree.At(i); n.State != lifecycle.Problem || !x.Has.Calm { // only a repair may make that one stable
			roots = append(roots, n.Path)
		}
	}
	return x.Settled(roots)
}

func (x world) Silent() (silent, all int) {
	for i, state := range x.Tree.Machines() {
		switch {
		case state == lifecycle.Problem, len(x.dead) > 0 && x.Dead(x.Tree.At(i).Path):
			silent++
			all++
		case state != lifecycle.NotDeployed:
			all++
		}
	}

	return silent, all
}

func (x world) Alike(path string) (count int) {
	i, ok := x.Tree.Find(path)
	if !ok {
		return 0
	}
	return len(x.allOf(x.Tree.At(i).Component))
}

func (x world) Count(component string) int { return x.Tree.Count(component, x.Tree.Roots()...) }

func (x world) Started(path string) (instance, machine time.Time) {
	i, ok := x.Tree.Find(path)
	if !ok || x.Tree.At(i).State != lifecycle.DeployedStarted {
		return instance, machine
	}
	return x.Tree.At(i).Since, x.Tree.At(x.Tree.At(i).Host).Since
}

func (x world) Running(key string) bool {
	if name, _ := reaction.Split(key); !x.Has.Guards &&
		x.files().rule(name).Effect == reaction.Repaired {
		return false
	}
	return slices.ContainsFunc(x.runs, func(r run) bool { return r.key == key })
}
