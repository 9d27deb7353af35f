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
		h.made = f.Gen // its target finds it by that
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

// machine returns what a target must know of a machine.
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

// moveMachine changes the state of a machine and reports it to users.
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

func (m *Manager) failure(operation string, text i18n.Text) *lifecycle.Failure {
	return lifecycle.Failure{Time: m.now, Operation: operation}.Because(text)
}

// finished reports how the request for a machine ended.
func (m *Manager) finished(a *app, h int32, o message.Outcome, reason i18n.Text) {
	if id := a.hosts[h].corr; id != "" {
		m.do(Finished{ID: id, App: a.name, Path: a.nodes[a.hosts[h].node].path, Outcome: o, Reason: reason})
		a.hosts[h].corr = ""
	}
}

// created continues after the target created a machine or failed to (LC-81.6).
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
		n.failure = nil // of an earlier attempt
	case n.state == lifecycle.Undeploying:
		h.machineID = ""
		m.release(a, k, ending{reason: "its machine was never created"})
	default:
		h.machineID = ""
		h.acquired = false
		h.choice = nil
		m.moveMachine(a, h.node, lifecycle.NotDeployed, "its machine could not be created",
			m.failure(lifecycle.CreateMachine, ev.Error))
		m.finished(a, k, message.Failed, ev.Error)
		m.dropWaiting(a, k, i18n.Textf("the machine %s could not be created: %s", n.path, ev.Error))
	}
}

// StartMachine is the operation of the failure of a machine that stopped and cannot be started again.
const StartMachine = lifecycle.StartMachine

// EndMachine is the operation of the failure of a machine that cannot be terminated.
const EndMachine = lifecycle.TerminateMachine

// delayed reports why a machine is not ready while its target retries. The state does not change, unless it was only
// stored as started.
func (m *Manager) delayed(a *app, k int32, text i18n.Text) {
	h := &a.hosts[k]
	n := &a.nodes[h.node]
	if m.settings.restarts && !h.setupFailed() && (a.unheard(k) || n.state == lifecycle.Problem) {
		m.explainSilence(a, k, lifecycle.Unplaced, i18n.Textf("its engine says: %s", text))
		return
	}

	if a.unheard(k) {
		m.moveMachine(a, h.node, lifecycle.Problem, "its agent does not start", m.failure(StartMachine, text))
		return
	}

	operation := map[lifecycle.State]string{
		lifecycle.Deploying:   lifecycle.CreateMachine,
		lifecycle.Undeploying: EndMachine,
		lifecycle.Problem:     StartMachine,
	}[n.state]
	if operation == "" || h.setupFailed() || (n.failure != nil && n.failure.Message == text.String()) {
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

// advance terminates the machines inside this one, the deepest first, then this one (LC-82.2, D-19).
func (m *Manager) advance(a *app, k int32) {
	h := &a.hosts[k]

	if inner := a.deepestMachine(k); inner >= 0 {
		if n := &a.nodes[a.hosts[inner].node]; n.state != lifecycle.Undeploying {
			in := &a.hosts[inner]
			in.before = n.state
			in.ending = false
			in.pace = h.pace
			m.moveMachine(a, in.node, lifecycle.Undeploying,
				i18n.Textf("the machine that it runs on, %s, is undeployed", a.nodes[h.node].path), nil)
			m.retire(a, inner)
			m.advance(a, inner)
		}

		return
	}

	switch {
	case h.creating || h.ending: // wait for the event of the target
	case h.drain != nil:
	case h.machineID == "":
		m.release(a, k, ending{reason: "its machine is gone"})
	default:
		h.ending = true
		m.do(TerminateMachine{Machine: a.machine(k)})
	}
}

// deepestMachine returns the index of the deepest machine below another that is not NOT_DEPLOYED; -1 when there is
// none.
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

// terminated continues after the target terminated a machine or failed to (LC-82.7).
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

		if outer.needsSetup { // the termination cancelled its set-up
			outer.ready = true
			outer.before = lifecycle.Problem
		}

		m.moveMachine(a, outer.node, outer.before, "its machine could not be terminated",
			m.failure(lifecycle.TerminateMachine, text))
		m.finished(a, r, message.Failed, text)
	}
}

// ending is why instances are no longer deployed.
type ending struct {
	reason i18n.Text
	died   bool // their machine has ended by itself
}

// release cleans up after a machine that is gone, with its agent (LC-82, steps 4 to 6).
func (m *Manager) release(a *app, k int32, end ending) {
	h := &a.hosts[k]
	if h.creating {
		m.abandon(a, k)
	}

	m.withdrawScope(a, k, h.gen, false)

	if h.epoch != "" {
		h.markDead(h.epoch)
	}
	if m.settings.restarts { // it may still run on a node that is cut off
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

// markDead marks an agent process as dead: its late messages are ignored.
func (h *host) markDead(epoch string) {
	const kept = 8
	h.dead = append(slices.Clip(h.dead[max(0, len(h.dead)-kept+1):]), epoch)
}

// clear sets instances to NOT_DEPLOYED, without imports.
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

// executeRemovals executes the deferred removals in a subtree and above it, the deepest first.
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

// withdrawScope withdraws the exports of an agent that is gone, the deepest first (LC-82.4, MS-23). If the agent may
// return (lost), components with on-lost = keep keep their exports.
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

func (m *Manager) withdraw(app, prefix, path string, gen int, external bool) {
	f := withdrawal{app: app, prefix: prefix, path: path, gen: gen, external: external, at: m.now}
	m.keepWithdrawal(f)
	m.publishWithdrawal(f)
}

// dropWaiting drops the messages that waited for an agent (LC-82.6) and reports that to the clients that requested
// them.
func (m *Manager) dropWaiting(a *app, k int32, reason i18n.Text) {
	m.rejectWaiting(a, k, reason)
	for _, w := range a.forgetAsked(k) {
		m.wakeWaiter(w)
	}
}

// rejectWaiting is dropWaiting for the messages that were not sent.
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

// check looks for missed heartbeats (LC-94). The journal contains no heartbeats, so it stores the result of the check
// (JournalEvent).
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

// allowReconnect gives every agent the time to reconnect after the broker was away. The next heartbeat ends this
// extra time.
func (m *Manager) allowReconnect() {
	credit := min(0, m.cfg.Tolerated-int(Returning/m.cfg.CheckEvery))
	for _, name := range m.names() {
		for k := range m.apps[name].hosts {
			m.apps[name].hosts[k].missed = credit
		}
	}
}

// silent counts a missed heartbeat and reports whether the machine exceeded its limit. A new machine gets its boot
// time first, so that none is DEPLOYING for ever. Nothing is counted while the broker is away or messages arrive
// late, because heartbeats may exist that the manager has not received.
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

	// at growing intervals, because the machine may have ended after its agent said goodbye
	if h.machineID != "" && h.missed&(h.missed-1) == 0 {
		m.do(QueryMachine{a.machine(a.nodes[h.node].host)})
	}

	return !m.cutOff && h.withdrawable() && h.missed > tolerated+m.grace(h)
}

// heartbeatsMissed puts silent machines in PROBLEM and withdraws the exports of those that were silent for too long.
func (m *Manager) heartbeatsMissed(l HeartbeatTimeout) {
	for _, s := range l.Machines {
		a := m.apps[s.App]
		if a == nil {
			continue
		}

		i, ok := a.paths[s.Path]
		switch {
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

// seenMachine handles the answer of a target (LC-96). A machine that does not run counts as terminated; after a
// restart this holds in every state. If it may run, its agent is asked for the states of its instances (LC-112).
func (m *Manager) seenMachine(a *app, k int32, r Running) {
	h := &a.hosts[k]
	state := a.nodes[h.node].state
	switch {
	case state == lifecycle.Undeploying && h.drain != nil && r == NotRunning: // nothing is left to stop
		m.setDrain(a, k, nil)
		m.advance(a, k)
	case state == lifecycle.NotDeployed || state == lifecycle.Undeploying:
	case r == NotRunning && (state == lifecycle.Problem || h.looking):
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

// releaseAll releases a machine and the machines inside it, the deepest first.
func (m *Manager) releaseAll(a *app, k int32, end ending) {
	for inner := a.deepestMachine(k); inner >= 0; inner = a.deepestMachine(k) {
		m.release(a, inner, end)
	}
	m.release(a, k, end)
}
