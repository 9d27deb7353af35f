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

	c, err := m.choose(a, i)
	if err != nil {
		return i18n.Errorf("deploy %s: %w", n.path, err)
	}

	h.choice = c
	h.acquired = true
	h.creating = true
	h.ready = false
	h.corr = m.corr
	h.needsSetup = m.settings.since(formatSetup)

	h.gen = max(h.gen, a.gens) + 1
	if f, there := m.unclaimed(a, n.host); there {
		h.made = f.Gen // the target finds the machine by its generation
	} else {
		h.made = h.gen
	}

	h.missed = 0
	h.model = ""
	h.epoch = ""
	m.moveMachine(a, i, lifecycle.Deploying, "on request", nil)
	m.do(CreateMachine{a.machine(n.host)})

	return nil
}

// describeMachine returns what a target must know about a machine.
func (a *app) machine(k int32) Machine {
	h := &a.hosts[k]
	n := &a.nodes[h.node]
	x := Machine{App: a.name, Path: n.path, Component: n.decl.Component, Gen: h.made, MachineID: h.machineID}
	if n.surge {
		x.SurgeOf = n.copyOf
	}

	if root := a.root(h.node); root != h.node {
		x.Below = a.hostOf(root).address
	}

	if h.choice != nil {
		x.Target = h.choice.target
		x.Handler = h.choice.handler
		x.Properties = h.choice.properties
	}

	return x
}

// setMachineState changes the state of a machine and reports the change to users.
func (m *Manager) moveMachine(a *app, i int32, to lifecycle.State, cause i18n.Text, f *lifecycle.Failure) {
	n := &a.nodes[i]
	from := n.state
	n.state = to
	n.since = m.now
	n.failure = f
	m.touch(a)

	if from == lifecycle.Problem || to == lifecycle.Problem {
		m.touchUsers(a.name)
	}

	m.do(Changed{App: a.name, Path: n.path, From: from, To: to, Cause: cause, Failure: f, ID: m.corr})
}

// newFailure returns a failure of an operation at the time of this step.
func (m *Manager) failure(operation string, text i18n.Text) *lifecycle.Failure {
	return lifecycle.Failure{Time: m.now, Operation: operation}.Because(text)
}

// finishMachineRequest reports the outcome of the open request for a machine, if there is such a request.
func (m *Manager) finished(a *app, h int32, o message.Outcome, reason i18n.Text) {
	if id := a.hosts[h].corr; id != "" {
		m.do(Finished{ID: id, App: a.name, Path: a.nodes[a.hosts[h].node].path, Outcome: o, Reason: reason})
		a.hosts[h].corr = ""
	}
}

// handleMachineCreated continues after the target has created a machine or failed to create it (LC-81.6).
func (m *Manager) created(a *app, k int32, ev MachineCreated) {
	h := &a.hosts[k]
	if !h.creating {
		return
	}

	m.dirty = true
	m.corr = h.corr
	h.creating = false
	h.machineID = ev.MachineID
	a.version++

	n := &a.nodes[h.node]
	switch {
	case ev.Error == "" && n.state == lifecycle.Undeploying:
		m.advance(a, k)
	case ev.Error == "":
		n.failure = nil // forget the failure of an earlier attempt
	case n.state == lifecycle.Undeploying:
		h.machineID = ""
		m.release(a, k, ending{reason: "its machine was never created"})
	default:
		h.machineID = ""
		h.acquired = false
		h.choice = nil
		failure := m.failure(lifecycle.CreateMachine, ev.Error)
		m.moveMachine(a, h.node, lifecycle.NotDeployed, "its machine could not be created", failure)
		m.finished(a, k, message.Failed, ev.Error)
		m.dropWaiting(a, k, i18n.Textf("the machine %s could not be created: %s", n.path, ev.Error))
	}
}

// StartMachine is the operation in the failure of a machine that has stopped and cannot be started again.
const StartMachine = lifecycle.StartMachine

// EndMachine is the operation in the failure of a machine that cannot be terminated.
const EndMachine = lifecycle.TerminateMachine

// handleMachineDelayed reports why a machine is not ready while its target retries. The state of the machine does not
// change, unless the machine only counts as started because that state was stored.
func (m *Manager) delayed(a *app, k int32, text i18n.Text) {
	h := &a.hosts[k]
	n := &a.nodes[h.node]
	isSilent := a.unheard(k) || n.state == lifecycle.Problem
	if m.settings.restarts && !h.setupFailed() && isSilent {
		m.explainSilence(a, k, lifecycle.Unplaced, i18n.Textf("its engine says: %s", text))
		return
	}

	if a.unheard(k) {
		m.moveMachine(a, h.node, lifecycle.Problem, "its agent does not start", m.failure(StartMachine, text))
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

	isReported := n.failure != nil && n.failure.Message == text.String()
	if h.setupFailed() || isReported {
		return
	}

	m.corr = h.corr
	n.failure = m.failure(operation, text)
	m.touch(a)
	m.do(Changed{
		App:     a.name,
		Path:    n.path,
		From:    n.state,
		To:      n.state,
		Cause:   "trying again",
		Failure: n.failure,
		ID:      m.corr,
	})
}

// undeployMachine starts to terminate a machine (LC-82).
func (m *Manager) undeployMachine(a *app, i int32, how pace) {
	k := a.nodes[i].host
	h := &a.hosts[k]
	if h.corr != "" {
		m.finished(a, k, message.Cancelled, "it is undeployed instead")
	}

	h.before = a.nodes[i].state
	h.corr = m.corr
	h.ending = false
	m.moveMachine(a, i, lifecycle.Undeploying, "on request", nil)
	h.pace = how
	m.retire(a, k)
	m.advance(a, k)
}

// withdrawExports withdraws the exports of a machine before it is terminated, so that importers stop using it in
// time. If the termination fails, the exports return with the next heartbeat.
func (m *Manager) withdrawExports(a *app, k int32) {
	if h := &a.hosts[k]; h.withdrawable() {
		h.withdrawn = true
		m.withdrawScope(a, k, h.gen, false)
	}
}

// continueTermination terminates the machines inside a machine, deepest first, and then the machine itself (LC-82.2,
// D-19). It is called again whenever something that the termination waits for has finished.
func (m *Manager) advance(a *app, k int32) {
	h := &a.hosts[k]

	if inner := a.deepestMachine(k); inner >= 0 {
		if n := &a.nodes[a.hosts[inner].node]; n.state != lifecycle.Undeploying {
			in := &a.hosts[inner]
			in.before = n.state
			in.ending = false
			in.pace = h.pace
			cause := i18n.Textf("the machine that it runs on, %s, is undeployed", a.nodes[h.node].path)
			m.moveMachine(a, in.node, lifecycle.Undeploying, cause, nil)
			m.retire(a, inner)
			m.advance(a, inner)
		}

		return
	}

	switch {
	case h.creating || h.ending: // wait for the event of the target
	// wait for the drain to finish
	case h.drain != nil:
	case h.machineID == "":
		m.release(a, k, ending{reason: "its machine is gone"})
	default:
		h.ending = true
		m.do(TerminateMachine{Machine: a.machine(k)})
	}
}

// deepestMachine returns the host index of the deepest machine inside a machine that is not NOT_DEPLOYED, or -1 if
// there is none.
func (a *app) deepestMachine(k int32) int32 {
	best := int32(-1)
	for _, d := range a.below(a.hosts[k].node)[1:] {
		if n := &a.nodes[d]; n.machine && n.state != lifecycle.NotDeployed {
			if best < 0 || n.depth > a.nodes[a.hosts[best].node].depth {
				best = n.host
			}
		}
	}

	return best
}

// handleMachineTerminated continues after the target has terminated a machine or failed to terminate it (LC-82.7).
func (m *Manager) terminated(a *app, k int32, text i18n.Text) {
	h := &a.hosts[k]
	if !h.ending {
		return
	}

	m.dirty = true
	m.corr = h.corr
	h.ending = false

	if text == "" {
		m.release(a, k, ending{reason: "its machine was terminated"})
		return
	}

	for r := k; r >= 0; r = a.machineAbove(a.hosts[r].node) {
		outer := &a.hosts[r]
		if a.nodes[outer.node].state != lifecycle.Undeploying {
			break
		}

		m.setDrain(a, r, nil)
		outer.renewed = 0 // new requests go to the machine that still exists

		if outer.needsSetup { // the termination cancelled the setup
			outer.ready = true
			outer.before = lifecycle.Problem
		}

		failure := m.failure(lifecycle.TerminateMachine, text)
		m.moveMachine(a, outer.node, outer.before, "its machine could not be terminated", failure)
		m.finished(a, r, message.Failed, text)
	}
}

// undeployCause says why instances are no longer deployed.
type ending struct {
	reason i18n.Text
	died   bool // their machine stopped without being asked to
}

// releaseMachine cleans up after a machine and its agent are gone (LC-82, steps 4 to 6).
func (m *Manager) release(a *app, k int32, end ending) {
	h := &a.hosts[k]
	if h.creating {
		m.abandon(a, k)
	}

	m.withdrawScope(a, k, h.gen, false)

	if h.epoch != "" {
		h.markDead(h.epoch)
	}
	if m.settings.restarts { // the agent may still be running on a node that is cut off
		h.fence()
	}

	h.replays = replays{disks: h.replays.disks}
	h.machineID = ""
	h.address = ""
	h.epoch = ""
	h.model = ""
	h.acquired = false
	h.creating = false
	h.ending = false
	h.looking = false
	h.unsure = false
	h.ready = false
	h.choice = nil
	h.missed = 0
	h.running = time.Time{}
	h.withdrawn = false
	h.losses = 0
	h.needsSetup = false
	h.protocol = 0
	h.reporting = false
	h.ahead = false

	m.setDrain(a, k, nil)
	a.loseDatabases(a.nodes[h.node].path, false)
	m.clear(a, a.scope(k), end)
	m.dropWaiting(a, k, i18n.Textf("the machine %s is gone", a.nodes[h.node].path))
	m.finished(a, k, message.Done, "")

	above := a.machineAbove(h.node)
	m.executeRemovals(a, h.node)
	m.createNextMachine(a, k)
	m.continueDescents(a)

	if above >= 0 && a.nodes[a.hosts[above].node].state == lifecycle.Undeploying {
		m.advance(a, above)
	}
}

// markDead marks an agent process as dead, so that its late messages are ignored.
func (h *host) markDead(epoch string) {
	const kept = 8
	h.dead = append(slices.Clip(h.dead[max(0, len(h.dead)-kept+1):]), epoch)
}

// markNotDeployed sets instances to NOT_DEPLOYED, and forgets their imports and everything else that their agent
// reported.
func (m *Manager) clear(a *app, list []int32, end ending) {
	for _, i := range list {
		n := &a.nodes[i]
		n.imports = nil
		n.stateSeq = 0
		n.removing = false
		n.needsRestart = false
		n.turn = nil
		n.outdated = ""
		n.restarting = false
		n.version = message.InstanceVersion{}
		n.crashes = 0

		if n.state == lifecycle.NotDeployed {
			continue
		}

		from := n.state
		n.state = lifecycle.NotDeployed
		n.since = m.now
		m.do(Changed{
			App:     a.name,
			Path:    n.path,
			From:    from,
			To:      n.state,
			Failure: n.failure,
			ID:      m.corr,
			Cause:   end.reason,
			died:    end.died,
		})
	}

	m.touch(a)
}

// executeRemovals executes the deferred removals in a subtree and among its ancestors, deepest first.
func (m *Manager) executeRemovals(a *app, i int32) {
	for _, d := range a.deepestFirst(a.below(i)) {
		if n := &a.nodes[d]; n.used && n.dying {
			if _, deployed := a.deployedBelow(d); !deployed {
				m.drop(a, d)
			}
		}
	}

	if !a.nodes[i].used {
		return
	}

	for p := a.nodes[i].parent; p >= 0; {
		above := a.nodes[p].parent
		if a.nodes[p].dying {
			if _, deployed := a.deployedBelow(p); !deployed {
				m.drop(a, p)
			}
		}
		p = above
	}
}

// withdrawScope withdraws the exports of an agent that is gone, deepest instance first (LC-82.4, MS-23). If the agent
// may return, components with on-lost = keep retain their exports.
func (m *Manager) withdrawScope(a *app, k int32, gen int, lost bool) {
	if a.hosts[k].model == "" {
		return // without a model the agent published nothing
	}

	m.barrier.Remove(a.member(k))

	for _, i := range a.deepestFirst(a.scope(k)) {
		path := a.nodes[i].path

		if lost && a.keepsLost(i) {
			continue
		}

		prefixes, outside := a.prefixes(i)
		for _, p := range prefixes {
			m.withdraw(a.name, p, path, gen, false)
		}

		if outside {
			m.withdraw(a.name, a.descriptor.ExportsPrefix, path, gen, true)
		}
	}
}

// withdrawPrefix tells importers to drop one prefix of an instance, and stores the withdrawal so that it cannot get
// lost.
func (m *Manager) withdraw(app, prefix, path string, gen int, external bool) {
	f := withdrawal{app: app, prefix: prefix, path: path, gen: gen, external: external, at: m.now}
	m.keepWithdrawal(f)
	m.publishWithdrawal(f)
}

// dropMessages drops the queued and the unanswered messages for an agent (LC-82.6). Clients are told that their queued
// requests are rejected.
func (m *Manager) dropWaiting(a *app, k int32, reason i18n.Text) {
	m.rejectWaiting(a, k, reason)
	for _, w := range a.forgetAsked(k) {
		m.wakeWaiter(w)
	}
}

// rejectQueued drops the queued messages for an agent and reports them to their clients as rejected. It keeps the
// messages for the next machine.
func (m *Manager) rejectWaiting(a *app, k int32, reason i18n.Text) {
	h := &a.hosts[k]
	later := h.later()
	for _, w := range h.waiting[:len(h.waiting)-len(later)] {
		if w.corr != "" {
			m.do(Finished{ID: w.corr, App: a.name, Path: w.about(), Outcome: message.Rejected, Reason: reason})
		}
	}

	h.waiting = later
}

// checkHeartbeats looks for machines that have missed too many heartbeats (LC-94). The journal contains no heartbeats,
// so it stores the result of the check instead (see JournalEvent).
func (m *Manager) check() {
	was := m.cutOff
	m.cutOff = m.hearsNone()
	if was && !m.cutOff {
		m.allowReconnect()
	}

	var found []MissedHeartbeats
	for _, name := range m.names() {
		a := m.apps[name]
		for k := range a.hosts {
			if h := &a.hosts[k]; h.node >= 0 && m.silent(a, h) {
				found = append(found, MissedHeartbeats{App: name, Path: a.nodes[h.node].path, Missed: h.missed})
			}
		}
	}

	if found != nil {
		l := HeartbeatTimeout{Machines: found}
		m.do(l)
		m.heartbeatsMissed(l)
	}

	m.behind = false
	m.endStrays()
}

// allowReconnect gives every agent extra time to reconnect after the broker was unreachable. The extra time of an agent
// ends with its next heartbeat.
func (m *Manager) allowReconnect() {
	credit := min(0, m.cfg.Tolerated-int(Returning/m.cfg.CheckEvery))
	for _, name := range m.names() {
		for k := range m.apps[name].hosts {
			m.apps[name].hosts[k].missed = credit
		}
	}
}

// countMissedHeartbeat counts a missed heartbeat and reports whether the machine has exceeded its limit. For a new
// machine the limit is its boot time, so that no machine stays DEPLOYING forever. Nothing is counted while the broker
// is unreachable or messages arrive late, because there may be heartbeats that the manager has not received.
func (m *Manager) silent(a *app, h *host) bool {
	state := a.nodes[h.node].state
	tolerated := m.cfg.Tolerated
	if state == lifecycle.Deploying && h.ready {
		tolerated = int(m.cfg.Boot / m.cfg.CheckEvery)
	} else if state == lifecycle.NotDeployed || state == lifecycle.Deploying || state == lifecycle.Undeploying {
		h.missed = 0
		return false
	}

	if !m.online || m.blocked || m.behind {
		return false
	}

	h.missed++

	if state != lifecycle.Problem {
		return h.missed > tolerated
	}

	// Ask the target at growing intervals, because the machine may have stopped after its agent said goodbye.
	isPowerOfTwo := h.missed&(h.missed-1) == 0
	if h.machineID != "" && isPowerOfTwo {
		m.do(QueryMachine{a.machine(a.nodes[h.node].host)})
	}

	return !m.cutOff && h.withdrawable() && h.missed > tolerated+m.grace(h)
}

// handleHeartbeatTimeout puts silent machines in PROBLEM, and withdraws the exports of the machines that have been
// silent for too long.
func (m *Manager) heartbeatsMissed(l HeartbeatTimeout) {
	for _, s := range l.Machines {
		a := m.apps[s.App]
		if a == nil {
			continue
		}

		i, ok := a.paths[s.Path]
		switch {
		// the machine no longer exists
		case !ok || !a.nodes[i].machine:
		case a.nodes[i].state == lifecycle.Problem:
			m.lose(a, a.nodes[i].host)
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
func (m *Manager) setProblem(a *app, k int32, reason i18n.Text) {
	h := &a.hosts[k]
	m.corr = ""
	m.moveMachine(a, h.node, lifecycle.Problem, reason, m.failure("heartbeat", reason))

	if h.machineID != "" {
		m.do(QueryMachine{a.machine(k)})
	}
}

// handleMachineSeen handles the answer of a target to QueryMachine (LC-96). A machine in PROBLEM that does not run
// counts as terminated; after a restart of the manager, this holds in every state. If the machine may be running, its
// agent is asked for the states of its instances (LC-112).
func (m *Manager) seenMachine(a *app, k int32, r Running) {
	h := &a.hosts[k]
	state := a.nodes[h.node].state
	countsAsDead := r == NotRunning && (state == lifecycle.Problem || h.looking)

	switch {
	case state == lifecycle.Undeploying && h.drain != nil && r == NotRunning: // nothing is left to stop
		m.setDrain(a, k, nil)
		m.advance(a, k)
	// the machine is gone or going anyway
	case state == lifecycle.NotDeployed || state == lifecycle.Undeploying:
	case countsAsDead:
		m.dirty = true
		m.releaseAll(a, k, ending{reason: "its machine is dead", died: true})
		return
	case h.looking && h.model != "":
		m.send(a, k, &message.InstancesSend{}, "")
	}

	if r == IsRunning && state == lifecycle.Problem && a.nodes[h.node].unplaced() {
		m.explainSilence(a, k, "", "its engine runs it again, but its agent has not answered yet")
	}

	if h.looking {
		h.looking = false
		m.dirty = true
	}
}

// releaseWithNested releases a machine and the machines inside it, deepest first.
func (m *Manager) releaseAll(a *app, k int32, end ending) {
	for inner := a.deepestMachine(k); inner >= 0; inner = a.deepestMachine(k) {
		m.release(a, inner, end)
	}
	m.release(a, k, end)
}
