package manager

import (
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager/codec"
	"github.com/roboconf/workbench/runtime/message"
)

// With Config.Heals, a container that has disappeared is created again with the settings that it had, and its instances
// return to the states that were requested last (ADR 0056). Only the target's answer that a container does not exist
// leads here. A silent container is never replaced, so healing discards nothing that still exists.

const (
	// The pause between two attempts doubles from firstHealPause to maxHealPause. It is counted from the beginning of
	// the previous attempt, so the first attempt is immediate.
	firstHealPause = 5 * time.Second
	maxHealPause   = 2 * time.Minute
	// healMemory is the time after which earlier attempts no longer lengthen the pause.
	healMemory = 10 * time.Minute
	// healRecheck is the interval at which an attempt that yields to a rollout or a rule is reconsidered.
	healRecheck = 2 * time.Second
	// suspiciousChecks is the number of checks without a heartbeat after which the target is asked about a container.
	// One such check is normal, because heartbeats and checks have the same interval.
	suspiciousChecks = 2
)

const containerRemoved i18n.Text = "its container was removed"

// healing is what the manager knows about the lost containers of a machine.
type healing struct {
	// target holds the settings of the lost container until the agent of another one has connected. It is nil if
	// nothing is lost.
	target *targetSettings
	// gen is the generation of the last creation if that has failed, and otherwise 0. The next attempt uses it again,
	// so that it finds a container which the engine has created but could not start.
	gen      int
	attempts int
	last     time.Time // when the last attempt began
	due      time.Time // when the next attempt begins; zero if none is scheduled
}

func (c *coder) codeHealing(h *healing) {
	codec.Optional(c.Coder, &h.target, c.codeTargetSettings)
	codec.Number(c.Coder, &h.gen)
	codec.Number(c.Coder, &h.attempts)
	c.Time(&h.last)
	c.Time(&h.due)
}

// isLost reports whether the container of the machine has disappeared, and has no working replacement yet.
func (h *healing) isLost() bool { return h.target != nil }

// end forgets the lost container. The attempts still count if the next one is lost soon.
func (h *healing) end() { *h = healing{attempts: h.attempts, last: h.last} }

// handleDeath releases a machine that no longer exists, and schedules its replacement if the manager heals it.
func (m *Manager) handleDeath(a *app, hostIdx int32) {
	h := &a.hosts[hostIdx]
	heals := m.mayHeal(a, hostIdx)
	if heals {
		m.recordLoss(a, hostIdx)
	}

	m.releaseWithNested(a, hostIdx, undeployCause{reason: "its machine is dead", machineDied: true})

	if heals && h.node >= 0 {
		a.nodes[h.node].failure = m.newFailure(lifecycle.StartMachine, containerRemoved)
		a.noteHealth(h.node)
		m.scheduleHealing(a, hostIdx)
	}
}

// mayHeal reports whether a dead machine is to be replaced. A temporary replica belongs to its rollout. A machine that
// is only known from a backup is left to the next plan, because its data may not be restored yet.
func (m *Manager) mayHeal(a *app, hostIdx int32) bool {
	h := &a.hosts[hostIdx]
	n := &a.nodes[h.node]
	if !m.settings.heals || h.target == nil || h.awaitingReports || m.isBehindTakeover(h) {
		return false
	}

	return n.parent < 0 && !n.surge && n.shouldRun() && !a.isLeaving(h.node)
}

// recordLoss remembers what the replacement of a dead machine needs, while the states of its instances are still known.
func (m *Manager) recordLoss(a *app, hostIdx int32) {
	h := &a.hosts[hostIdx]
	h.healing.target = h.target
	h.healing.gen = 0

	isOfCommand := func(i int32) bool { return a.nodes[i].decl.Data[ByRule] != "" }
	for _, i := range a.agentScope(hostIdx)[1:] {
		switch n := &a.nodes[i]; {
		case !n.shouldRun():
			// The instance stays stopped.
		case a.isJob(i) && isOfCommand(i) && !isOfCommand(h.node): // such as the restore of a dump
			a.setGoal(i, lifecycle.NotDeployed)
		case a.isJob(i) && n.state == lifecycle.DeployedStopped: // it has failed for good
			a.setGoal(i, lifecycle.DeployedStopped)
		case !a.isJob(i) && n.parent == h.node && n.state != lifecycle.NotDeployed:
			n.restarts.add(1, &lifecycle.Restart{
				Time:  m.now,
				Kind:  lifecycle.AfterContainerRemoved,
				Cause: containerRemoved,
			})
		}
	}
}

// scheduleHealing sets the time of the next attempt to replace a lost container, and adds it to the failure of the
// machine.
func (m *Manager) scheduleHealing(a *app, hostIdx int32) {
	h := &a.hosts[hostIdx].healing
	if m.now.Sub(h.last) > healMemory {
		h.attempts = 0
	}

	h.due = m.now
	if next := h.last.Add(healPause(h.attempts)); next.After(m.now) {
		h.due = next
	}

	n := &a.nodes[a.hosts[hostIdx].node]
	failure := *n.failure
	failure.Next = h.due
	failure.Persistent = true // commands do not wait for attempts without a limit
	n.failure = &failure

	m.markChanged(a)
	m.setHealTimer()
}

// healPause returns the pause after a number of attempts.
func healPause(attempts int) time.Duration {
	if attempts == 0 {
		return 0
	}

	return min(firstHealPause<<min(attempts-1, 10), maxHealPause) // a longer shift could overflow
}

// retryHealing schedules another attempt after the replacement of a lost container has failed.
func (m *Manager) retryHealing(a *app, hostIdx int32) {
	if h := &a.hosts[hostIdx]; h.healing.isLost() {
		h.healing.gen = h.machineGen
		m.scheduleHealing(a, hostIdx)
	}
}

// awaitsHealing reports whether an attempt to replace the container of a machine is scheduled and still wanted.
func (a *app) awaitsHealing(h *host) bool {
	if h.node < 0 || h.healing.due.IsZero() {
		return false
	}

	n := &a.nodes[h.node]
	hasFailedSetup := n.state == lifecycle.Problem && h.setupFailed()

	return n.shouldRun() && (n.state == lifecycle.NotDeployed || hasFailedSetup)
}

// setHealTimer sets the timer for the earliest attempt, if there is one.
func (m *Manager) setHealTimer() {
	if next, found := m.nextHealing(); found {
		m.emit(fsm.Wait{Timer: timerHeal, After: max(next.Sub(m.now), 0)})
	}
}

// nextHealing returns the time of the earliest attempt that is scheduled.
func (m *Manager) nextHealing() (next time.Time, found bool) {
	for _, a := range m.apps { // the result does not depend on the order
		for k := range a.hosts {
			if h := &a.hosts[k]; a.awaitsHealing(h) && (!found || h.healing.due.Before(next)) {
				next = h.healing.due
				found = true
			}
		}
	}

	return next, found
}

// handleHealTimer begins the attempts that are due, except for the machines that a rollout or a rule is taking care of.
func (m *Manager) handleHealTimer() {
	for _, name := range m.appNames() {
		a := m.apps[name]
		for k := range a.hosts {
			h := &a.hosts[k]
			if !a.awaitsHealing(h) || h.healing.due.After(m.now) {
				continue
			}

			path := a.nodes[h.node].path
			if !a.rollout.WillChange(path) && !a.automation.IsReactingTo(path) {
				m.healMachine(a, int32(k))
			}
		}
	}

	if next, found := m.nextHealing(); found {
		wait := next.Sub(m.now)
		if wait <= 0 {
			wait = healRecheck
		}

		m.emit(fsm.Wait{Timer: timerHeal, After: wait})
	}
}

// healMachine makes one attempt to replace a lost container.
func (m *Manager) healMachine(a *app, hostIdx int32) {
	h := &a.hosts[hostIdx]
	h.healing.attempts++
	h.healing.last = m.now
	h.healing.due = time.Time{}

	if h.setupFailed() {
		m.retrySetup(a, hostIdx) // the requests are still queued
		return
	}

	instances := a.agentScope(hostIdx)[1:]
	wanted := a.statesToReplay(instances)

	m.acquireMachine(a, h.node, h.healing.target)
	if h.healing.gen != 0 {
		h.machineGen = h.healing.gen
	}

	m.setMachineState(a, h.node, lifecycle.Deploying, "its container is created again", nil)
	m.emit(CreateMachine{a.describeMachine(hostIdx)})

	for _, i := range instances {
		if wanted[i] != lifecycle.NotDeployed && !a.isPending(i) {
			request := &message.InstanceRequest{Path: a.nodes[i].path, Status: wanted[i], Skip: a.hasDoneItsWork(i)}
			m.enqueue(h, queueEntry{body: request})
		}
	}
}

// hasDoneItsWork reports whether an instance is the job of an image, such as a migration, that has already succeeded on
// the current data.
func (a *app) hasDoneItsWork(i int32) bool {
	n := &a.nodes[i]
	if !a.isJob(i) || !n.shouldRun() || !a.graph.Policy(n.decl.Component).Image {
		return false
	}

	s := a.successes[n.path]
	at := a.releaseOf(i, a.wantedVersion(i), "").indexIn(s.releases, "")

	return at >= 0 && at < s.covered && a.hasDatabases(i, s)
}

// setGoalsOfLost applies a stop or an undeployment to the instances in the given subtrees whose container is lost.
// These get no request, because they are not deployed, and would otherwise come back started.
func (m *Manager) setGoalsOfLost(a *app, tops []int32, wanted lifecycle.State) {
	for _, i := range a.withDescendants(tops) {
		n := &a.nodes[i]
		if !a.hostOf(i).healing.isLost() || n.state != lifecycle.NotDeployed {
			continue
		}

		if wanted == lifecycle.NotDeployed || (!n.isMachine && n.shouldRun()) {
			a.setGoal(i, wanted)
			m.markChanged(a)
			a.abandonIdleHealing(n.host)
		}
	}
}

// abandonIdleHealing ends the attempts to replace a lost container if nothing is meant to run in it any more. The next
// start creates the container, still without giving up its data.
func (a *app) abandonIdleHealing(hostIdx int32) {
	h := &a.hosts[hostIdx]
	n := &a.nodes[h.node]
	shouldRun := func(i int32) bool { return a.nodes[i].shouldRun() }

	if n.state == lifecycle.NotDeployed && !slices.ContainsFunc(a.agentScope(hostIdx)[1:], shouldRun) {
		h.healing.due = time.Time{}
		n.failure = nil
	}
}

// softwareOn returns the instances in the given subtrees that are not machines.
func (a *app) softwareOn(tops []int32) []int32 {
	return slices.DeleteFunc(a.withDescendants(tops), func(i int32) bool { return a.nodes[i].isMachine })
}
