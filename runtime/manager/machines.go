package manager

import (
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// createMachine requests a machine from its target (LC-81).
func (m *Manager) createMachine(a *app, i int32) error {
	n := &a.nodes[i]
	h := &a.hosts[n.host]
	if h.acquired || h.machineID != "" {
		return nil
	}

	if above := a.machineAbove(i); above >= 0 {
		if outer := &a.nodes[a.hosts[above].node]; outer.state != lifecycle.DeployedStarted {
			return i18n.Errorf("deploy %s: the machine that it runs on, %s, is %s; deploy that first",
				n.path, outer.path, outer.state.String())
		}
	}

	if m.hasStray(a.name, n.path) {
		return i18n.Errorf("deploy %s: its previous machine still exists; try again in a moment", n.path)
	}

	c, err := m.chooseTarget(a, i)
	if err != nil {
		return i18n.Errorf("deploy %s: %w", n.path, err)
	}

	if m.isRolloutStep(a) && !a.rollout.IsRollback() { // its plan has said which data the machine gets
		h.healing.end()
	}

	m.acquireMachine(a, i, c)
	m.setMachineState(a, i, lifecycle.Deploying, "on request", nil)
	m.emit(CreateMachine{a.describeMachine(n.host)})

	return nil
}

// isRolloutStep reports whether the current operation is a step of the rollout of an application.
func (m *Manager) isRolloutStep(a *app) bool {
	return a.rollout.Open() && m.corrID == a.rollout.Correlation()
}

// acquireMachine records that a machine is being created with the given settings, and chooses its generation.
func (m *Manager) acquireMachine(a *app, i int32, c *targetSettings) {
	n := &a.nodes[i]
	h := &a.hosts[n.host]
	h.target = c
	h.acquired = true
	h.creating = true
	h.setupFinished = false
	h.corrID = m.corrID
	h.needsSetup = m.settings.atLeast(formatSetup)

	h.exportGen = max(h.exportGen, a.maxRemovedGen, m.partnerGen(a, i)) + 1
	if f, exists := m.findUnclaimed(a, n.host); exists {
		h.machineGen = f.Gen // the target finds the machine by its generation
	} else if successor, isReady := m.readySuccessor(a, i); isReady {
		h.machineGen = a.hosts[successor].machineGen
		m.beginHandover(a, successor)
	} else {
		h.machineGen = h.exportGen
	}

	h.missedHeartbeats = 0
	h.modelEpoch = ""
	h.epoch = ""
}

// describeMachine returns what a target must know about a machine.
func (a *app) describeMachine(hostIdx int32) Machine {
	h := &a.hosts[hostIdx]
	n := &a.nodes[h.node]
	machine := Machine{
		App:       a.name,
		Path:      n.path,
		Component: n.decl.Component,
		Gen:       h.machineGen,
		MachineID: h.machineID,
		Lost:      h.healing.isLost(),
	}
	if n.surge {
		machine.SurgeOf = n.copyOf
	}
	if successor, found := a.handedOverSuccessor(h.node); found {
		machine.Successor = a.nodes[a.hosts[successor].node].path
	}

	if root := a.rootOf(h.node); root != h.node {
		machine.Below = a.hostOf(root).address
	}

	if h.target != nil {
		machine.Target = h.target.id
		machine.Handler = h.target.handler
		machine.Properties = h.target.properties
	}

	return machine
}

// setMachineState changes the state of a machine and reports the change to users.
func (m *Manager) setMachineState(a *app, i int32, to lifecycle.State, cause i18n.Text, f *lifecycle.Failure) {
	n := &a.nodes[i]
	from := n.state
	n.state = to
	n.since = m.now
	n.failure = f
	a.noteHealth(i)
	m.markChanged(a)

	if from == lifecycle.Problem || to == lifecycle.Problem {
		m.markImportingAppsChanged(a.name)
	}

	m.emit(Changed{App: a.name, Path: n.path, From: from, To: to, Cause: cause, Failure: f, ID: m.corrID})
}

// newFailure returns a failure of an operation at the time of this step.
func (m *Manager) newFailure(operation string, text i18n.Text) *lifecycle.Failure {
	return lifecycle.Failure{Time: m.now, Operation: operation}.Because(text)
}

// finishMachineRequest reports the outcome of the open request for a machine, if there is such a request.
func (m *Manager) finishMachineRequest(a *app, hostIdx int32, o message.Outcome, reason i18n.Text) {
	if id := a.hosts[hostIdx].corrID; id != "" {
		m.emit(Finished{ID: id, App: a.name, Path: a.nodes[a.hosts[hostIdx].node].path, Outcome: o, Reason: reason})
		a.hosts[hostIdx].corrID = ""
	}
}

// handleMachineCreated continues after the target has created a machine or failed to create it (LC-81.6).
func (m *Manager) handleMachineCreated(a *app, hostIdx int32, ev MachineCreated) {
	h := &a.hosts[hostIdx]
	if !h.creating {
		return
	}

	m.dirty = true
	m.corrID = h.corrID
	h.creating = false
	h.machineID = ev.MachineID
	a.version++

	n := &a.nodes[h.node]
	switch {
	case ev.Error == "" && n.state == lifecycle.Undeploying:
		m.continueTermination(a, hostIdx)
	case ev.Error == "":
		n.failure = nil // forget the failure of an earlier attempt
	case n.state == lifecycle.Undeploying:
		h.machineID = ""
		m.releaseMachine(a, hostIdx, undeployCause{reason: "its machine was never created"})
	default:
		h.machineID = ""
		h.acquired = false
		h.target = nil
		failure := m.newFailure(lifecycle.CreateMachine, ev.Error)
		m.setMachineState(a, h.node, lifecycle.NotDeployed, "its machine could not be created", failure)
		m.finishMachineRequest(a, hostIdx, message.Failed, ev.Error)
		m.dropMessages(a, hostIdx, i18n.Textf("the machine %s could not be created: %s", n.path, ev.Error))
		m.retryHealing(a, hostIdx)
	}
}

// StartMachine is the operation in the failure of a machine that has stopped and cannot be started again.
const StartMachine = lifecycle.StartMachine

// EndMachine is the operation in the failure of a machine that cannot be terminated.
const EndMachine = lifecycle.TerminateMachine

// handleMachineDelayed reports why a machine is not ready while its target retries. The state of the machine does not
// change, unless the machine only counts as started because that state was stored.
func (m *Manager) handleMachineDelayed(a *app, hostIdx int32, errText i18n.Text) {
	h := &a.hosts[hostIdx]
	n := &a.nodes[h.node]
	isSilent := a.isUnconfirmed(hostIdx) || n.state == lifecycle.Problem
	if m.settings.engineRestarts && !h.setupFailed() && isSilent {
		m.explainSilence(a, hostIdx, lifecycle.Unplaced, i18n.Textf("its engine says: %s", errText))
		return
	}

	if a.isUnconfirmed(hostIdx) {
		m.setMachineState(a, h.node, lifecycle.Problem, "its agent does not start", m.newFailure(StartMachine, errText))
		return
	}

	var operation string
	switch n.state {
	case lifecycle.Deploying:
		operation = lifecycle.CreateMachine
	case lifecycle.Undeploying:
		operation = EndMachine
	case lifecycle.Problem:
		operation = StartMachine
	default:
		return
	}

	isReported := n.failure != nil && n.failure.Message == errText.String()
	if h.setupFailed() || isReported {
		return
	}

	m.corrID = h.corrID
	n.failure = m.newFailure(operation, errText)
	a.noteHealth(h.node)
	m.markChanged(a)
	m.emit(Changed{
		App:     a.name,
		Path:    n.path,
		From:    n.state,
		To:      n.state,
		Cause:   "trying again",
		Failure: n.failure,
		ID:      m.corrID,
	})
}

// undeployMachine starts to terminate a machine (LC-82).
func (m *Manager) undeployMachine(a *app, i int32, mode stopMode) {
	hostIdx := a.nodes[i].host
	h := &a.hosts[hostIdx]
	if h.corrID != "" {
		m.finishMachineRequest(a, hostIdx, message.Cancelled, "it is undeployed instead")
	}

	h.previousState = a.nodes[i].state
	h.corrID = m.corrID
	h.terminating = false
	m.setMachineState(a, i, lifecycle.Undeploying, "on request", nil)
	h.stopMode = mode
	m.drainMachine(a, hostIdx)
	m.continueTermination(a, hostIdx)
}

// withdrawExports withdraws the exports of a machine before it is terminated, so that importers stop using it in
// time. If the termination fails, the exports return with the next heartbeat.
func (m *Manager) withdrawExports(a *app, hostIdx int32) {
	if h := &a.hosts[hostIdx]; h.hasExportsToWithdraw() {
		h.exportsWithdrawn = true
		m.withdrawScope(a, hostIdx, h.exportGen, false)
	}
}

// continueTermination terminates the machines inside a machine, deepest first, and then the machine itself (LC-82.2,
// D-19). It is called again whenever something that the termination waits for has finished.
func (m *Manager) continueTermination(a *app, hostIdx int32) {
	h := &a.hosts[hostIdx]

	if inner := a.deepestMachine(hostIdx); inner >= 0 {
		if n := &a.nodes[a.hosts[inner].node]; n.state != lifecycle.Undeploying {
			innerHost := &a.hosts[inner]
			innerHost.previousState = n.state
			innerHost.terminating = false
			innerHost.stopMode = h.stopMode
			cause := i18n.Textf("the machine that it runs on, %s, is undeployed", a.nodes[h.node].path)
			m.setMachineState(a, innerHost.node, lifecycle.Undeploying, cause, nil)
			m.drainMachine(a, inner)
			m.continueTermination(a, inner)
		}

		return
	}

	switch {
	case h.creating || h.terminating: // wait for the event of the target
	case h.drain != nil:
		// Wait for the drain to finish.
	case h.machineID == "":
		m.releaseMachine(a, hostIdx, undeployCause{reason: "its machine is gone"})
	default:
		h.terminating = true
		m.emit(TerminateMachine{Machine: a.describeMachine(hostIdx)})
	}
}

// deepestMachine returns the host index of the deepest machine inside a machine that is not NOT_DEPLOYED, or -1 if
// there is none.
func (a *app) deepestMachine(hostIdx int32) int32 {
	best := int32(-1)
	for _, d := range a.subtreeOf(a.hosts[hostIdx].node)[1:] {
		if n := &a.nodes[d]; n.isMachine && n.state != lifecycle.NotDeployed {
			if best < 0 || n.depth > a.nodes[a.hosts[best].node].depth {
				best = n.host
			}
		}
	}

	return best
}

// handleMachineTerminated continues after the target has terminated a machine or failed to terminate it (LC-82.7).
func (m *Manager) handleMachineTerminated(a *app, hostIdx int32, errText i18n.Text) {
	h := &a.hosts[hostIdx]
	if !h.terminating {
		return
	}

	m.dirty = true
	m.corrID = h.corrID
	h.terminating = false

	if errText == "" {
		m.releaseMachine(a, hostIdx, undeployCause{reason: "its machine was terminated"})
		return
	}

	for outerIdx := hostIdx; outerIdx >= 0; outerIdx = a.machineAbove(a.hosts[outerIdx].node) {
		outer := &a.hosts[outerIdx]
		if a.nodes[outer.node].state != lifecycle.Undeploying {
			break
		}

		m.setDrain(a, outerIdx, nil)
		outer.nextMachineOrder = 0 // new requests go to the machine that still exists

		if outer.needsSetup { // the termination cancelled the setup
			outer.setupFinished = true
			outer.previousState = lifecycle.Problem
		}

		failure := m.newFailure(lifecycle.TerminateMachine, errText)
		m.setMachineState(a, outer.node, outer.previousState, "its machine could not be terminated", failure)
		m.finishMachineRequest(a, outerIdx, message.Failed, errText)
	}
}

// undeployCause says why instances are no longer deployed.
type undeployCause struct {
	reason      i18n.Text
	machineDied bool // their machine stopped without being asked to
}

// releaseMachine cleans up after a machine and its agent are gone (LC-82, steps 4 to 6).
func (m *Manager) releaseMachine(a *app, hostIdx int32, cause undeployCause) {
	h := &a.hosts[hostIdx]
	if h.creating {
		m.markStray(a, hostIdx)
	}

	m.undeployHandedOver(a, h.node)

	m.withdrawScope(a, hostIdx, h.exportGen, false)

	if h.epoch != "" {
		h.markDead(h.epoch)
	}
	if m.settings.engineRestarts { // the agent may still be running on a node that is cut off
		h.fenceAgent()
	}

	h.replay = replayState{fencedDisks: h.replay.fencedDisks}
	h.machineID = ""
	h.address = ""
	h.epoch = ""
	h.modelEpoch = ""
	h.acquired = false
	h.creating = false
	h.terminating = false
	h.querying = false
	h.needsResend = false
	h.setupFinished = false
	h.target = nil
	h.missedHeartbeats = 0
	h.runningSince = time.Time{}
	h.exportsWithdrawn = false
	h.withdrawalCount = 0
	h.needsSetup = false
	h.protocol = 0
	h.awaitingReports = false
	h.aheadOfModel = false
	h.handedOver = false

	m.setDrain(a, hostIdx, nil)
	a.markDatabasesLost(a.nodes[h.node].path, false)
	m.markNotDeployed(a, a.agentScope(hostIdx), cause)
	m.dropMessages(a, hostIdx, i18n.Textf("the machine %s is gone", a.nodes[h.node].path))
	m.finishMachineRequest(a, hostIdx, message.Done, "")

	above := a.machineAbove(h.node)
	m.executeRemovals(a, h.node)
	m.createNextMachine(a, hostIdx)
	m.continueOrderedStops(a)

	if above >= 0 && a.nodes[a.hosts[above].node].state == lifecycle.Undeploying {
		m.continueTermination(a, above)
	}
}

// markDead marks an agent process as dead, so that its late messages are ignored.
func (h *host) markDead(epoch string) {
	const maxEpochs = 8
	h.deadEpochs = append(slices.Clip(h.deadEpochs[max(0, len(h.deadEpochs)-maxEpochs+1):]), epoch)
}

// markNotDeployed sets instances to NOT_DEPLOYED, and forgets their imports and everything else that their agent
// reported.
func (m *Manager) markNotDeployed(a *app, list []int32, cause undeployCause) {
	for _, i := range list {
		n := &a.nodes[i]
		n.imports = nil
		n.stateSeq = 0
		n.removing = false
		n.needsRestart = false
		n.turn = nil
		n.outdatedValues = ""
		n.restarting = false
		n.version = message.InstanceVersion{}
		n.crashes = 0

		if !cause.machineDied {
			n.restarts = restartLog{}
		}

		if n.state == lifecycle.NotDeployed {
			continue
		}

		from := n.state
		n.state = lifecycle.NotDeployed
		n.since = m.now
		a.noteHealth(i)
		m.emit(Changed{
			App:         a.name,
			Path:        n.path,
			From:        from,
			To:          n.state,
			Failure:     n.failure,
			ID:          m.corrID,
			Cause:       cause.reason,
			machineDied: cause.machineDied,
		})
	}

	m.markChanged(a)
}

// executeRemovals executes the deferred removals in a subtree and among its ancestors, deepest first.
func (m *Manager) executeRemovals(a *app, i int32) {
	for _, d := range a.sortDeepestFirst(a.subtreeOf(i)) {
		if n := &a.nodes[d]; n.inUse && n.removalDeferred {
			if _, deployed := a.findDeployed(d); !deployed {
				m.beginRemoval(a, d)
			}
		}
	}

	if !a.nodes[i].inUse {
		return
	}

	for p := a.nodes[i].parent; p >= 0; {
		above := a.nodes[p].parent
		if a.nodes[p].removalDeferred {
			if _, deployed := a.findDeployed(p); !deployed {
				m.beginRemoval(a, p)
			}
		}
		p = above
	}
}

// withdrawScope withdraws the exports of an agent that is gone, deepest instance first (LC-82.4, MS-23). If the agent
// may return, components with on-lost = keep retain their exports.
func (m *Manager) withdrawScope(a *app, hostIdx int32, gen int, mayReturn bool) {
	if a.hosts[hostIdx].modelEpoch == "" {
		return // without a model the agent published nothing
	}

	m.barrier.Remove(a.barrierAgent(hostIdx))

	for _, i := range a.sortDeepestFirst(a.agentScope(hostIdx)) {
		path := a.nodes[i].path

		if mayReturn && a.keepsExportsWhenLost(i) {
			continue
		}

		prefixes, outside := a.exportedPrefixes(i)
		for _, p := range prefixes {
			m.withdrawPrefix(a.name, p, path, gen, false)
		}

		if outside {
			m.withdrawPrefix(a.name, a.descriptor.ExportsPrefix, path, gen, true)
		}
	}
}

// withdrawPrefix tells importers to drop one prefix of an instance, and stores the withdrawal so that it cannot get
// lost.
func (m *Manager) withdrawPrefix(app, prefix, path string, gen int, external bool) {
	w := withdrawal{app: app, prefix: prefix, path: path, gen: gen, external: external, at: m.now}
	m.keepWithdrawal(w)
	m.publishWithdrawal(w)
}

// dropMessages drops the queued and the unanswered messages for an agent (LC-82.6). Clients are told that their queued
// requests are rejected.
func (m *Manager) dropMessages(a *app, hostIdx int32, reason i18n.Text) {
	m.rejectQueued(a, hostIdx, reason)
	for _, w := range a.dropUnanswered(hostIdx) {
		m.resumeWaiter(w)
	}
}

// rejectQueued drops the queued messages for an agent and reports them to their clients as rejected. It keeps the
// messages for the next machine.
func (m *Manager) rejectQueued(a *app, hostIdx int32, reason i18n.Text) {
	h := &a.hosts[hostIdx]
	later := h.queuedForNextMachine()
	for _, entry := range h.queue[:len(h.queue)-len(later)] {
		if entry.corrID != "" {
			m.emit(Finished{
				ID:      entry.corrID,
				App:     a.name,
				Path:    entry.instancePath(),
				Outcome: message.Rejected,
				Reason:  reason,
			})
		}
	}

	h.queue = later
}

// checkHeartbeats looks for machines that have missed too many heartbeats (LC-94). The journal contains no heartbeats,
// so it stores the result of the check instead (see JournalEvent).
func (m *Manager) checkHeartbeats() {
	wasCutOff := m.cutOff
	m.cutOff = m.areAllSilent()
	if wasCutOff && !m.cutOff {
		m.allowReconnect()
	}

	var found []MissedHeartbeats
	for _, name := range m.appNames() {
		a := m.apps[name]
		for k := range a.hosts {
			if h := &a.hosts[k]; h.node >= 0 && !h.heartbeatsAssumed && m.countMissedHeartbeat(a, h) {
				found = append(found, MissedHeartbeats{
					App:    name,
					Path:   a.nodes[h.node].path,
					Missed: h.missedHeartbeats,
				})
			}
		}
	}

	if found != nil {
		timeout := HeartbeatTimeout{Machines: found}
		m.emit(timeout)
		m.handleHeartbeatTimeout(timeout)
	}

	m.messagesLate = false
	m.terminateStrays()
}

// allowReconnect gives every agent extra time to reconnect after the broker was unreachable. The extra time of an agent
// ends with its next heartbeat.
func (m *Manager) allowReconnect() {
	credit := min(0, m.cfg.Tolerated-int(Returning/m.cfg.CheckEvery))
	for _, name := range m.appNames() {
		for k := range m.apps[name].hosts {
			m.apps[name].hosts[k].missedHeartbeats = credit
		}
	}
}

// countMissedHeartbeat counts a missed heartbeat and reports whether the machine has exceeded its limit. For a new
// machine the limit is its boot time, so that no machine stays DEPLOYING forever. Nothing is counted while the broker
// is unreachable or messages arrive late, because there may be heartbeats that the manager has not received.
func (m *Manager) countMissedHeartbeat(a *app, h *host) bool {
	state := a.nodes[h.node].state
	tolerated := m.cfg.Tolerated
	if state == lifecycle.Deploying && h.setupFinished {
		tolerated = int(m.cfg.Boot / m.cfg.CheckEvery)
	} else if state == lifecycle.NotDeployed || state == lifecycle.Deploying || state == lifecycle.Undeploying {
		h.missedHeartbeats = 0
		return false
	}

	if !m.online || m.brokerBlocked || m.messagesLate || h.handedOver {
		return false
	}

	h.missedHeartbeats++

	if m.settings.heals && state == lifecycle.DeployedStarted && h.missedHeartbeats == suspiciousChecks {
		m.emit(QueryMachine{a.describeMachine(a.nodes[h.node].host)})
	}

	if state != lifecycle.Problem {
		return h.missedHeartbeats > tolerated
	}

	// Ask the target at growing intervals, because the machine may have stopped after its agent said goodbye.
	isPowerOfTwo := h.missedHeartbeats&(h.missedHeartbeats-1) == 0
	if h.machineID != "" && isPowerOfTwo {
		m.emit(QueryMachine{a.describeMachine(a.nodes[h.node].host)})
	}

	return !m.cutOff && h.hasExportsToWithdraw() && h.missedHeartbeats > tolerated+m.graceChecks(h)
}

// handleHeartbeatTimeout puts silent machines in PROBLEM, and withdraws the exports of the machines that have been
// silent for too long.
func (m *Manager) handleHeartbeatTimeout(timeout HeartbeatTimeout) {
	for _, s := range timeout.Machines {
		a := m.apps[s.App]
		if a == nil {
			continue
		}

		i, ok := a.byPath[s.Path]
		switch {
		case !ok || !a.nodes[i].isMachine:
			// The machine no longer exists.
		case a.nodes[i].state == lifecycle.Problem:
			m.withdrawUnreachable(a, a.nodes[i].host)
		default:
			reason := i18n.Textf("its agent missed %d heartbeats", s.Missed)
			if a.nodes[i].state == lifecycle.Deploying {
				reason = "its agent never sent a heartbeat: it does not run, or cannot reach the broker"
			}
			m.setProblem(a, a.nodes[i].host, reason)
		}
	}
}

// setProblem puts a machine in PROBLEM and asks its target once whether it runs (LC-94, LC-96, LC-105).
func (m *Manager) setProblem(a *app, hostIdx int32, reason i18n.Text) {
	h := &a.hosts[hostIdx]
	m.corrID = ""
	m.setMachineState(a, h.node, lifecycle.Problem, reason, m.newFailure("heartbeat", reason))

	if h.machineID != "" {
		m.emit(QueryMachine{a.describeMachine(hostIdx)})
	}
}

// handleMachineSeen handles the answer of a target to QueryMachine (LC-96). A machine in PROBLEM that does not run
// counts as terminated; after a restart of the manager, this holds in every state. If the machine may be running, its
// agent is asked for the states of its instances (LC-112).
func (m *Manager) handleMachineSeen(a *app, hostIdx int32, answer Running) {
	h := &a.hosts[hostIdx]
	state := a.nodes[h.node].state
	isSuspected := state == lifecycle.Problem || (m.settings.heals && state == lifecycle.DeployedStarted)
	countsAsDead := answer == NotRunning && (isSuspected || h.querying)

	switch {
	case h.handedOver:
		// The target knows the container under the key of the original.
	case state == lifecycle.Undeploying && h.drain != nil && answer == NotRunning: // nothing is left to stop
		m.setDrain(a, hostIdx, nil)
		m.continueTermination(a, hostIdx)
	case state == lifecycle.NotDeployed || state == lifecycle.Undeploying:
		// The machine is gone or going anyway.
	case countsAsDead:
		m.dirty = true
		m.handleDeath(a, hostIdx)
		return
	case h.querying && h.modelEpoch != "":
		m.send(a, hostIdx, &message.InstancesSend{}, "")
	}

	if answer == IsRunning && state == lifecycle.Problem && a.nodes[h.node].isUnplaced() {
		m.explainSilence(a, hostIdx, "", "its engine runs it again, but its agent has not answered yet")
	}

	if h.querying {
		h.querying = false
		m.dirty = true
	}
}

// releaseWithNested releases a machine and the machines inside it, deepest first.
func (m *Manager) releaseWithNested(a *app, hostIdx int32, cause undeployCause) {
	for inner := a.deepestMachine(hostIdx); inner >= 0; inner = a.deepestMachine(hostIdx) {
		m.releaseMachine(a, inner, cause)
	}
	m.releaseMachine(a, hostIdx, cause)
}
