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

	result := m.evaluateBarrier(a)
	if a.rollout.Running() && !result.Progresses() {
		return barrier.ResultFor(barrier.Working, "")
	}

	return result
}

// usesBarrier reports whether the manager asks the agents of an application to confirm their imports after each change.
// A simulation sees the imports directly, so it only pays for the questions when a rollout or a rule needs the result.
func (m *Manager) usesBarrier(a *app) bool {
	return m.settings.atLeast(formatBarriers) && (!m.settings.pretend || a.needsBarrier)
}

// evaluateBarrier returns the result of the barrier for the instances of an application. It sends no messages.
func (m *Manager) evaluateBarrier(a *app) barrier.Result {
	if len(a.orderedStops) > 0 {
		return barrier.ResultFor(barrier.Working, "")
	}

	var last time.Time
	lastStart := func() time.Time {
		if !last.IsZero() {
			return last
		}

		for i := range a.nodes {
			n := &a.nodes[i]
			isStarted := n.inUse && n.state == lifecycle.DeployedStarted
			if isStarted && n.crashes == 0 && n.since.After(last) {
				last = n.since
			}
		}

		return last
	}

	hasOldAgent := slices.ContainsFunc(a.hosts, func(h host) bool {
		return h.modelEpoch != "" && h.protocol < message.SyncProtocol
	})

	return barrier.Evaluate(func(yield func(barrier.Instance) bool) {
		for i := range a.nodes {
			if a.nodes[i].inUse && !yield(m.barrierInstance(a, int32(i), hasOldAgent)) {
				return
			}
		}
	}, lastStart)
}

// barrierInstance describes an instance for the barrier. hasOldAgent means that some agent reports no versions, so
// exports may still arrive.
func (m *Manager) barrierInstance(a *app, i int32, hasOldAgent bool) barrier.Instance {
	n := &a.nodes[i]
	h := a.hostOf(i)
	inst := barrier.Instance{
		Path:     n.path,
		State:    n.state,
		Failure:  realFailure(n.failure),
		Outdated: n.outdatedValues != "",
		Updating: n.turn != nil,
	}

	switch machine := &a.nodes[h.node]; {
	case machine.state == lifecycle.Problem:
		cannotStart := machine.failure != nil && machine.failure.Operation == StartMachine
		if !h.setupFailed() && !cannotStart {
			inst.Link = barrier.Unreachable
		}
	case !a.isReachable(n.host):
		// There is no agent to ask.
	case !m.online || a.isUnconfirmed(n.host):
		inst.Link = barrier.Unheard
	case n.isMachine:
		agent := a.barrierAgent(n.host)
		hasQueued := len(h.queue) > 0 && !h.replay.paused
		isNotQuestion := func(id string) bool { return id != m.barrier.Question(agent) }
		inst.Requested = hasQueued || slices.ContainsFunc(a.unansweredIDs(n.host), isNotQuestion)
		inst.Expected = h.replay.paused
		inst.Updating = m.usesBarrier(a) && !m.barrier.IsUpToDate(agent)
		inst.Lacks = m.barrier.LacksExport(agent)
	case n.state != lifecycle.DeployedStarted:
		inst.Image = n.failure != nil && a.graph.Policy(n.decl.Component).Image
		inst.Expected = (hasOldAgent && a.isAboutToStart(i)) || a.automation.Busy()
	}

	return inst
}

// askForConfirmation asks the agents of an application that has nothing else to do, first for their exports and then
// for their imports. It returns the current result of the barrier.
func (m *Manager) askForConfirmation(a *app) barrier.Result {
	last, open := m.barrier.LastOpenQuestion()
	awaitsAnswer := open && last.App == a.name
	if awaitsAnswer && m.online && m.isAgentReachable(last) {
		return barrier.ResultFor(barrier.Updating, last.Machine)
	}

	result := m.evaluateBarrier(a)
	if result.Cause != barrier.Updating {
		return result
	}

	for _, confirmed := range []func(barrier.Agent) bool{m.barrier.HasAnswered, m.barrier.IsUpToDate} {
		asked := false
		for hostIdx := range int32(len(a.hosts)) {
			if m.isReady(a, hostIdx) && !confirmed(a.barrierAgent(hostIdx)) {
				m.ensureQuestion(a, hostIdx)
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
	if !m.settings.atLeast(formatBarriers) {
		m.advanceRollouts()
		return
	}

	if m.onlyImports {
		return
	}

	m.continueJobs()

	// A step may have changed what an agent must know about jobs. Telling it drops its open question, which the waits
	// then have to ask again.
	for again := true; again; {
		m.continueTurns()
		m.forEachDrain(m.continueDrain)
		m.advanceRollouts()

		again = m.settings.atLeast(formatHandovers) && m.continueJobs()
	}

	if !m.questionAnswered {
		return
	}

	a := m.apps[m.cause.From.App]
	if a == nil || len(a.automation.Scripts()) == 0 {
		return
	}

	if result := m.askForConfirmation(a); !result.Progresses() {
		m.automationEngine(a).Reconsider("")
	}
}

// askAllForConfirmation calls askForConfirmation for each application that uses the barrier. It runs at the end of a
// step, after the rules.
func (m *Manager) askAllForConfirmation() {
	for _, a := range m.appsWith(m.usesBarrier) {
		m.askForConfirmation(a)
	}
}

// appsWith returns the applications that match a predicate, sorted by name.
func (m *Manager) appsWith(matches func(*app) bool) (apps []*app) {
	for _, a := range m.apps { // the order does not matter, because they are sorted below
		if matches(a) {
			apps = append(apps, a)
		}
	}
	slices.SortFunc(apps, func(x, y *app) int { return strings.Compare(x.name, y.name) })
	return apps
}

// importerWait is a wait for importers with a deadline. The heartbeat check notices when the deadline has passed.
type importerWait struct {
	checks   []check // replaced, never modified
	deadline time.Time
}

// hasTimedOut reports whether a wait is over although an agent has not answered.
func (m *Manager) hasTimedOut(w importerWait) bool {
	return m.online && !m.now.Before(w.deadline) && !m.anyHasTurn(w.checks)
}

// hasTimedWait reports whether the rollout or a turn of an application is in a wait with a deadline.
func (a *app) hasTimedWait() bool {
	if a.rollout.HasLimitedWait() {
		return true
	}

	for i := 0; a.hasTurns && i < len(a.nodes); i++ { // by index, because nodes are large
		if a.nodes[i].hasBegunTurn() {
			return true
		}
	}

	return false
}
