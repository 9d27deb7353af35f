package manager

import (
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/runtime/barrier"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// Barrier returns whether an application has settled. It returns the zero value if the application does not exist.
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

// usesBarrier reports whether the manager asks the agents of an application to confirm their imports after each change.
// A simulation sees the imports directly, so it only pays for the questions when a rollout or a rule needs the result.
func (m *Manager) confirms(a *app) bool {
	return m.settings.since(formatBarriers) && (!m.settings.pretend || a.confirms)
}

// evaluateBarrier returns the result of the barrier for the instances of an application. It sends no messages.
func (m *Manager) judge(a *app) barrier.Result {
	if len(a.descents) > 0 {
		return barrier.Because(barrier.Working, "")
	}

	var last time.Time
	lastStart := func() time.Time {
		if !last.IsZero() {
			return last
		}

		for i := range a.nodes {
			n := &a.nodes[i]
			isStarted := n.used && n.state == lifecycle.DeployedStarted
			if isStarted && n.crashes == 0 && n.since.After(last) {
				last = n.since
			}
		}

		return last
	}

	earlier := slices.ContainsFunc(a.hosts, func(h host) bool {
		return h.model != "" && h.protocol < message.SyncProtocol
	})

	return barrier.Judge(func(yield func(barrier.Instance) bool) {
		for i := range a.nodes {
			if a.nodes[i].used && !yield(m.facts(a, int32(i), earlier)) {
				return
			}
		}
	}, lastStart)
}

// barrierInstance describes an instance for the barrier. hasOldAgent means that some agent reports no versions, so
// exports may still arrive.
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
		cannotStart := machine.failure != nil && machine.failure.Operation == StartMachine
		if !h.setupFailed() && !cannotStart {
			f.Link = barrier.Unreachable
		}
	// there is no agent to ask
	case !a.reachable(n.host):
	case !m.online || a.unheard(n.host):
		f.Link = barrier.Unheard
	case n.machine:
		agent := a.member(n.host)
		hasQueued := len(h.waiting) > 0 && !h.replays.held
		isNotQuestion := func(id string) bool { return id != m.barrier.Question(agent) }
		f.Requested = hasQueued || slices.ContainsFunc(a.askedOf(n.host), isNotQuestion)
		f.Expected = h.replays.held
		f.Updating = m.confirms(a) && !m.barrier.Current(agent)
		f.Lacks = m.barrier.Lacks(agent)
	case n.state != lifecycle.DeployedStarted:
		f.Image = n.failure != nil && a.graph.Policy(n.decl.Component).Image
		f.Expected = (earlier && a.aboutToStart(i)) || a.auto.Busy()
	}

	return f
}

// askForConfirmation asks the agents of an application that has nothing else to do, first for their exports and then
// for their imports. It returns the current result of the barrier.
func (m *Manager) askAll(a *app) barrier.Result {
	last, open := m.barrier.LastOpen()
	awaitsAnswer := open && last.App == a.name
	if awaitsAnswer && m.online && m.reachable(last) {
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

// continueWaits continues the jobs, turns, drains and rollouts that are waiting for agents. It runs after each step
// that changed something.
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

	if !m.answered {
		return
	}

	a := m.apps[m.cause.From.App]
	if a == nil || len(a.auto.Scripts()) == 0 {
		return
	}

	if result := m.askAll(a); !result.Progresses() {
		m.engine(a).Reconsider("")
	}
}

// askAllForConfirmation calls askForConfirmation for each application that uses the barrier. It runs at the end of a
// step, after the rules.
func (m *Manager) askAfterRules() {
	for _, a := range m.appsWith(m.confirms) {
		m.askAll(a)
	}
}

// appsWith returns the applications that match a predicate, sorted by name.
func (m *Manager) appsWith(has func(*app) bool) (apps []*app) {
	for _, a := range m.apps { // the order does not matter, because they are sorted below
		if has(a) {
			apps = append(apps, a)
		}
	}
	slices.SortFunc(apps, func(x, y *app) int { return strings.Compare(x.name, y.name) })
	return apps
}

// importerWait is a wait for importers with a deadline. The heartbeat check notices when the deadline has passed.
type wait struct {
	checks []check // replaced, never modified
	until  time.Time
}

// hasTimedOut reports whether a wait is over although an agent has not answered.
func (m *Manager) timedOut(w wait) bool {
	return m.online && !m.now.Before(w.until) && !m.restarts(w.checks)
}

// hasTimedWait reports whether the rollout or a turn of an application is in a wait with a deadline.
func (a *app) waitsLimited() bool {
	if a.rollout.WaitsLimited() {
		return true
	}

	return a.turns && slices.ContainsFunc(a.nodes, func(n node) bool { return n.hasBegunTurn() })
}
