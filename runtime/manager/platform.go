package manager

import (
	"slices"
	"time"

	"github.com/roboconf/workbench/model/rule"
	"github.com/roboconf/workbench/runtime/barrier"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager/reaction"
)

// lookEvery is how often the events of the platform are repeated while their cause lasts, as probes repeat theirs.
const lookEvery = 20 * time.Second

// machineDied is the cause of the change to NOT_DEPLOYED of a machine that ended by itself.
const machineDied = "its machine is dead"

// observe raises the events of the platform that follow from a change of an instance.
func (m *Manager) observe(a *app, e Changed) {
	if e.From == e.To && e.Failure == nil && !e.Created {
		return
	}
	was := slices.Contains(a.auto.dead, e.Path)
	died := e.To == lifecycle.NotDeployed && e.Cause == machineDied && !e.Removed
	if was != died && (was || died) {
		a.auto.dead = slices.DeleteFunc(slices.Clone(a.auto.dead), func(p string) bool { return p == e.Path })
		if i, ok := a.paths[e.Path]; died && ok && a.nodes[i].machine {
			a.auto.dead = append(a.auto.dead, e.Path)
		}
	}
	if e.Created && m.settings.since(formatBrakes) { // the time of low load begins anew
		a.auto.rules.Needed = m.now
	}
	a.auto.rules.Recount(world{m, a})
	a.auto.rules.Recover(a.auto.files().rules, world{m, a})
	if e.To == lifecycle.DeployedStarted && e.From != e.To {
		a.auto.rules.Well(a.auto.files().rules, e.Path, m.now)
		if e.From == lifecycle.Problem {
			m.raise(a, e.Path, rule.Recovered)
		}
	}
	if i, ok := a.paths[e.Path]; ok && len(a.auto.files().platform) > 0 {
		m.raiseAll(a, i)
	}
	m.rewake = true
	m.proceed(a)
}

// raise reports an event of the platform to the rules that wait for it.
func (m *Manager) raise(a *app, path, event string) {
	if slices.Contains(a.auto.files().platform, event) {
		m.occur(a, reaction.Occurrence{Event: event, Instance: path, Machine: a.machineOf(path), At: m.now})
	}
}

func (a *app) machineOf(path string) string {
	if i, ok := a.paths[path]; ok {
		return a.nodes[a.hostOf(i).node].path
	}
	return ""
}

// raiseAll reports what is wrong with an instance now.
func (m *Manager) raiseAll(a *app, i int32) {
	path := a.nodes[i].path
	for _, event := range m.troubles(a, i) {
		// The rule of an earlier event may have ended this one.
		if !m.settings.since(formatGuards) || slices.Contains(m.troubles(a, i), event) {
			m.raise(a, path, event)
		}
	}
}

// troubles returns the events of the platform whose cause exists at an instance now.
func (m *Manager) troubles(a *app, i int32) (events []string) {
	n := &a.nodes[i]
	switch {
	case n.machine && n.state == lifecycle.Problem:
		events = append(events, rule.Problem)
		if a.hosts[n.host].withdrawn && (m.deadFor(a, i, rule.DeadAfter) || !m.settings.since(formatGuards)) {
			events = append(events, rule.MachineDead)
		}
	case n.machine && n.state == lifecycle.NotDeployed && slices.Contains(a.auto.dead, n.path):
		events = append(events, rule.MachineDead)
	case n.failure != nil && n.failure.Next.IsZero() && n.state.Stable():
		events = append(events, rule.Problem)
		if n.failure.Operation == lifecycle.Start.String() {
			events = append(events, rule.StartFailed)
		}
	}
	for _, event := range a.auto.files().platform {
		if d, ok := rule.Waited(event); ok && n.state == lifecycle.Unresolved && m.now.Sub(n.since) >= d {
			events = append(events, event)
		}
		if d, ok := rule.DeadFor(event); ok && m.deadFor(a, i, d) {
			events = append(events, event)
		}
	}
	return events
}

// deadSince returns since when a machine is silent or has ended by itself; zero for other instances. Silence counts
// only while the manager is connected, because the machine may have returned unheard.
func (m *Manager) deadSince(a *app, i int32) (since time.Time) {
	switch n := &a.nodes[i]; {
	case !n.used || !n.machine:
	case n.state == lifecycle.NotDeployed && slices.Contains(a.auto.dead, n.path):
		return n.since
	case n.state != lifecycle.Problem || !m.online:
	case m.since.After(n.since):
		return m.since
	default:
		return n.since
	}
	return since
}

func (m *Manager) deadFor(a *app, i int32, d time.Duration) bool {
	since := m.deadSince(a, i)
	return !since.IsZero() && m.now.Sub(since) >= d
}

// forProblem returns the rules that react to rule.Problem at an instance now, and whether it is a dead machine. Rules
// that repair wait as for rule.MachineDead, because a silent machine can only be replaced.
func (m *Manager) forProblem(a *app, rules []reaction.Rule, path string) (reacting []reaction.Rule, dead bool) {
	i, there := a.paths[path]
	if !there || !a.nodes[i].machine || a.nodes[i].state != lifecycle.Problem {
		return rules, false
	}
	if m.deadFor(a, i, rule.DeadAfter) {
		return rules, true
	}
	return slices.DeleteFunc(slices.Clone(rules), func(r reaction.Rule) bool {
		return r.Effect == reaction.Repaired
	}), false
}

// nextDeath returns when a machine has been dead for as long as a rule waits; zero if no such time is to come.
func (m *Manager) nextDeath(a *app) (next time.Time) {
	if !m.settings.since(formatGuards) {
		return next
	}
	for _, d := range a.auto.files().delays {
		for k := range a.hosts {
			if a.hosts[k].node < 0 {
				continue
			}
			since := m.deadSince(a, a.hosts[k].node)
			if at := since.Add(d); !since.IsZero() && at.After(a.auto.looked) && (next.IsZero() || at.Before(next)) {
				next = at
			}
		}
	}
	return next
}

// repeatEvents reports again what is still wrong.
func (m *Manager) repeatEvents(a *app) {
	if at := m.nextLook(a); at.IsZero() || m.now.Before(at) {
		return
	}
	a.auto.looked = m.now
	for _, i := range a.breadth(a.roots) {
		if a.nodes[i].used {
			m.raiseAll(a, i)
		}
	}
}

// nextLook returns when to look for events of the platform again; zero if there is nothing to see.
func (m *Manager) nextLook(a *app) (next time.Time) {
	if len(a.auto.files().platform) == 0 {
		return next
	}
	for i := range a.nodes {
		n := &a.nodes[i]
		if n.used && (n.state == lifecycle.Problem || n.state == lifecycle.Unresolved || n.failure != nil) || len(a.auto.dead) > 0 {
			next = a.auto.looked.Add(lookEvery)
			if death := m.nextDeath(a); !death.IsZero() && death.Before(next) {
				return death
			}
			return next
		}
	}
	return next
}

// world answers the questions of the rules of an application.
type world struct {
	m *Manager
	a *app
}

func (w world) Settled(paths []string) bool {
	pending := map[string]bool(nil)
	for _, path := range paths {
		i, ok := w.a.paths[path]
		if !ok {
			continue
		}
		if pending == nil {
			pending = w.a.pending()
		}
		for _, d := range w.a.below(i) {
			if n := &w.a.nodes[d]; !n.state.Stable() || n.dying || pending[n.path] {
				return false
			}
		}
	}
	return len(paths) == 0 || !w.m.confirms(w.a) || w.m.judge(w.a).Cause != barrier.Updating
}

func (w world) Brakes() bool { return w.m.settings.since(formatBrakes) }

func (w world) Calm() bool {
	var roots []string
	for _, i := range w.a.roots {
		roots = append(roots, w.a.nodes[i].path)
	}
	return w.Settled(roots)
}

func (w world) Silent() (silent, all int) {
	for k := range w.a.hosts {
		h := &w.a.hosts[k]
		if h.node < 0 {
			continue
		}
		switch n := &w.a.nodes[h.node]; {
		case n.state == lifecycle.Problem, slices.Contains(w.a.auto.dead, n.path):
			silent++
			all++
		case n.state != lifecycle.NotDeployed:
			all++
		}
	}
	return silent, all
}

func (w world) Alike(path string) (count int) {
	i, ok := w.a.paths[path]
	if !ok {
		return 0
	}
	return len(w.a.allOf(w.a.nodes[i].decl.Component))
}

func (w world) Count(component string) int { return w.a.count(component, w.a.roots...) }

func (w world) Started(path string) (instance, machine time.Time) {
	i, ok := w.a.paths[path]
	if !ok || w.a.nodes[i].state != lifecycle.DeployedStarted {
		return instance, machine
	}
	return w.a.nodes[i].since, w.a.nodes[w.a.hostOf(i).node].since
}

func (w world) Running(key string) bool {
	if name, _ := reaction.Split(key); !w.m.settings.since(formatGuards) &&
		w.a.auto.files().rule(name).Effect == reaction.Repaired {
		return false
	}
	return slices.ContainsFunc(w.a.auto.runs, func(r run) bool { return r.key == key })
}
