package manager

import (
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/runtime/barrier"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// Barrier returns whether an application has settled; the zero value if it does not exist.
func (m *Manager) Barrier(name string) barrier.Result {
	a := m.apps[name]
	if a == nil {
		return barrier.Result{}
	}

	result := m.judge(a)
	if a.rollout.Running() && !result.Progresses() {
		return barrier.Because(barrier.Working, "")
	}

	return result
}

// confirms reports whether the manager asks the agents of an application after each change. A simulation sees their
// imports itself, so it only pays for that when a rollout or a rule needs the result.
func (m *Manager) confirms(a *app) bool {
	return m.settings.since(formatBarriers) && (!m.settings.pretend || a.confirms)
}

// judge returns the result of the barrier for the instances of an application.
func (m *Manager) judge(a *app) barrier.Result {
	if len(a.descents) > 0 {
		return barrier.Because(barrier.Working, "")
	}

	var last time.Time
	lastStart := func() time.Time {
		for i, known := 0, !last.IsZero(); !known && i < len(a.nodes); i++ {
			if n := &a.nodes[i]; n.used && n.state == lifecycle.DeployedStarted &&
				n.crashes == 0 && n.since.After(last) {
				last = n.since
			}
		}
		return last
	}

	earlier := slices.ContainsFunc(a.hosts, func(h host) bool {
		return h.model != "" &&
			h.protocol < message.SyncProtocol
	})

	return barrier.Judge(func(yield func(barrier.Instance) bool) {
		for i := range a.nodes {
			if a.nodes[i].used && !yield(m.facts(a, int32(i), earlier)) {
				return
			}
		}
	}, lastStart)
}

// facts describes an instance for the barrier. earlier means that an agent tells no versions, so exports may still
// arrive.
func (m *Manager) facts(a *app, i int32, earlier bool) barrier.Instance {
	n := &a.nodes[i]
	h := a.hostOf(i)
	f := barrier.Instance{
		Path:     n.path,
		State:    n.state,
		Failure:  realFailure(n.failure),
		Outdated: n.outdated != "",
		Updating: n.turn != nil,
	}

	switch machine := &a.nodes[h.node]; {
	case machine.state == lifecycle.Problem:
		if !h.setupFailed() && (machine.failure == nil || machine.failure.Operation != StartMachine) {
			f.Link = barrier.Unreachable
		}
	case !a.reachable(n.host):
	case !m.online || a.unheard(n.host):
		f.Link = barrier.Unheard
	case n.machine:
		agent := a.member(n.host)
		f.Requested = (len(h.waiting) > 0 && !h.replays.held) ||
			slices.ContainsFunc(a.askedOf(n.host), func(id string) bool { return id != m.barrier.Question(agent) })
		f.Expected = h.replays.held
		f.Updating = m.confirms(a) && !m.barrier.Current(agent)
		f.Lacks = m.barrier.Lacks(agent)
	case n.state != lifecycle.DeployedStarted:
		f.Image = n.failure != nil && a.graph.Policy(n.decl.Component).Image
		f.Expected = (earlier && a.aboutToStart(i)) || a.auto.Busy()
	}

	return f
}

// askAll asks the agents of an application that has nothing else to do: first for their exports, then for their
// imports.
func (m *Manager) askAll(a *app) barrier.Result {
	if last, open := m.barrier.LastOpen(); open && last.App == a.name && m.online && m.reachable(last) {
		return barrier.Because(barrier.Updating, last.Machine)
	}

	result := m.judge(a)
	if result.Cause != barrier.Updating {
		return result
	}

	for _, confirmed := range []func(barrier.Agent) bool{m.barrier.Heard, m.barrier.Current} {
		asked := false
		for k := range int32(len(a.hosts)) {
			if m.ready(a, k) && !confirmed(a.member(k)) {
				m.question(a, k)
				asked = true
			}
		}

		if asked {
			break
		}
	}

	return result
}

// continueWaits continues all that waits for agents, after a step that changed something.
func (m *Manager) continueWaits() {
	if !m.settings.since(formatBarriers) {
		m.rollAll()
		return
	}

	if m.onlyImports {
		return
	}

	m.continueJobs()
	m.continueTurns()
	m.eachDrain(m.continueDrain)
	m.rollAll()

	if m.answered {
		if a := m.apps[m.cause.From.App]; a != nil && len(a.auto.Scripts()) > 0 && !m.askAll(a).Progresses() {
			m.engine(a).Reconsider("")
		}
	}
}

// askAfterRules is askAll for each application, at the end of a step.
func (m *Manager) askAfterRules() {
	for _, a := range m.appsWith(m.confirms) {
		m.askAll(a)
	}
}

// appsWith returns the applications that have a property, sorted by name.
func (m *Manager) appsWith(has func(*app) bool) (apps []*app) {
	for _, a := range m.apps { // any order: they are sorted below
		if has(a) {
			apps = append(apps, a)
		}
	}
	slices.SortFunc(apps, func(x, y *app) int { return strings.Compare(x.name, y.name) })
	return apps
}

// wait is a limited wait for importers. The check of heartbeats notices its end.
type wait struct {
	checks []check // never changed
	until  time.Time
}

// timedOut reports whether a wait is over although an agent has not answered.
func (m *Manager) timedOut(w wait) bool {
	return m.online && !m.now.Before(w.until) && !m.restarts(w.checks)
}

// waitsLimited reports whether an application has a wait.
func (a *app) waitsLimited() bool {
	return a.rollout.WaitsLimited() ||
		(a.turns && slices.ContainsFunc(a.nodes, func(n node) bool { return n.turn != nil && n.turn.phase > queued }))
}
