package manager

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// handleMessage handles a message from an agent. It drops messages from unknown applications, paths or processes
// (LC-93).
func (m *Manager) delivered(e *message.Envelope) {
	a := m.apps[e.From.App]
	if a == nil || e.Domain != m.settings.domain || e.Expired(m.now) {
		return
	}

	if e.From.Kind != message.FromAgent {
		m.startRefused(a, e)
		return
	}

	i, ok := a.paths[e.From.Scope]
	if !ok || !a.nodes[i].machine {
		return
	}

	m.cause = e
	m.corr = e.Corr

	if b, ok := e.Body.(*message.AgentHeartbeat); ok {
		m.heartbeat(a, a.nodes[i].host, e.From.Epoch, b)
		return
	}

	if !m.listens(a, a.nodes[i].host, e.From.Epoch) {
		return
	}

	m.messageReceived(&a.hosts[a.nodes[i].host], e.Time)

	// This message has its own sequence number, so its id need not be remembered.
	if b, ok := e.Body.(*message.InstanceChanged); ok {
		m.changed(a, i, b)
		return
	}

	switch b := e.Body.(type) {
	case *message.RequestResult:
		m.once(e.ID, func() { m.result(a, a.nodes[i].host, b) })
	case *message.ImportsSynced:
		m.synced(a, b)
	case *message.InstanceRemoved:
		m.removed(a, i, b.Path, e.ID)
	case *message.AgentGoodbye:
		m.once(e.ID, func() { m.goodbye(a, a.nodes[i].host, b.Reason) })
	case *message.ProbeReport:
		m.engine(a).Reported(i, b, e.Time)
	case *message.ProbeEvent:
		m.once(e.ID, func() { m.do(Probed{App: a.name, Machine: e.From.Scope, ProbeEvent: b, At: e.Time}) })
	default:
		m.passed(a, e)
	}
}

// handleOnce calls handle unless the message with this id was already handled, because messages may arrive twice
// (MS-60). The journal records the id.
func (m *Manager) once(id string, handle func()) {
	if !m.known(id) {
		m.dirty = true
		handle()
	}
}

// forwardMessage turns a message that does not change the state of the manager into an effect.
func (m *Manager) passed(a *app, e *message.Envelope) {
	at := e.From.Scope
	switch b := e.Body.(type) {
	case *message.RecipeOutput:
		m.do(Output{App: a.name, Machine: at, RecipeOutput: b, ID: m.corr})
	case *message.Pong:
		m.do(Ponged{App: a.name, Machine: at, Pong: b})
	case *message.LogsChunk:
		m.do(Logged{App: a.name, Machine: at, LogsChunk: b})
	case *message.BlobWant:
		m.do(Supply{App: a.name, Path: at, Items: b.Items, Offset: b.Offset, Length: b.Length})
	}
}

// acceptsMessages reports whether the manager accepts messages from an agent process. It refuses messages from a
// machine that is not deployed (LC-84), and from previous processes.
func (m *Manager) listens(a *app, k int32, epoch string) bool {
	h := &a.hosts[k]
	if a.nodes[h.node].state == lifecycle.NotDeployed || slices.Contains(h.dead, epoch) || h.fenced(epoch) {
		return false
	}
	return true
}

// handleHeartbeat handles the heartbeat of any agent process that claims to run on a machine (LC-92).
func (m *Manager) heartbeat(a *app, k int32, epoch string, b *message.AgentHeartbeat) {
	h := &a.hosts[k]
	n := &a.nodes[h.node]
	isDraining := n.state == lifecycle.Undeploying && h.drain != nil
	hasLostDisk := m.settings.since(formatReplays) && b.ModelRequired && h.otherDisk(epoch)
	isUnknown := n.state == lifecycle.NotDeployed && h.machineID == "" && !m.settings.adopt

	switch {
	case h.fenced(epoch):
		m.dismiss(a, k, epoch)
	case isDraining && hasLostDisk:
		m.setDrain(a, k, nil) // nothing is left to stop
		m.advance(a, k)
	case n.state == lifecycle.Undeploying:
		if h.drain != nil && h.unsure { // after a restart of the manager
			h.unsure = false
			m.dirty = true
			m.askAgain(a, k)
		}
	case slices.Contains(h.dead, epoch), isUnknown:
		if _, kept := m.unclaimed(a, k); !kept {
			const reason = "the manager does not know this machine any more"
			m.publish(a.agent(k), &message.AgentReset{Reason: reason, Epoch: epoch}, "")
		}
	default:
		m.alive(a, k, epoch, b)
	}
}

// acceptHeartbeat handles the heartbeat of the agent that owns a machine or is taking it over. It marks the machine as
// started, and sends the agent whatever it lacks.
func (m *Manager) alive(a *app, k int32, epoch string, b *message.AgentHeartbeat) {
	h := &a.hosts[k]
	n := &a.nodes[h.node]
	if h.protocol != b.Protocol {
		h.protocol = b.Protocol
		if h.model != "" { // an upgraded agent has stored a model without the newer fields
			h.revision++
		}
		m.touch(a)
	}

	if h.needsSetup {
		m.earlyHeartbeat(a, k, epoch, b)
		return
	}

	h.missed = 0
	m.catchUp(a, k)
	// The exports of a machine that was unreachable for long, or that is adopted (D-22), belong to a new generation.
	back := h.withdrawn
	if back || n.state == lifecycle.NotDeployed {
		h.gen = max(h.gen, a.gens) + 1
		h.withdrawn = false
	}

	fresh := h.epoch != epoch
	if fresh || h.unsure || n.state != lifecycle.DeployedStarted {
		m.barrier.Reset(a.member(k))
		h.jobs.current = false
		m.touch(a)
	}

	if fresh {
		m.registerProcess(a, k, epoch, b)
	}

	m.address(a, k, b.Address)

	if n.state != lifecycle.DeployedStarted {
		m.corr = h.corr
		h.running = m.now
		m.moveMachine(a, h.node, lifecycle.DeployedStarted, "its agent is connected", nil)
		m.finished(a, k, message.Done, "")
		m.corr = ""
	}

	mayHaveMissedModel := fresh || h.unsure
	needsModel := b.ModelRequired || back ||
		(mayHaveMissedModel && (b.ModelRevision < h.revision || b.ModelDigest != a.digest(k)))
	if needsModel {
		m.sendModel(a, k, false)
	} else if h.unsure {
		m.remind(a, k)
	}

	if h.unsure {
		h.unsure = false
		m.dirty = true
		a.version++
		m.askAgain(a, k)
	}

	m.resumeReplay(a, k)
	m.flush(a, k)
}

// resendBindingsAndProbes repeats what an agent may have missed besides its model. All these messages are idempotent.
func (m *Manager) remind(a *app, k int32) {
	for _, prefix := range sortedKeys(a.bindings) {
		m.publish(a.agent(k), &message.BindingChange{Prefix: prefix, Apps: a.bindings[prefix]}, m.corr)
	}
	m.sendProbes(a, k)
}

// registerProcess registers a new agent process on a machine. A process without its journal does not know what it
// exported (LC-104), so its exports belong to a new generation.
func (m *Manager) registerProcess(a *app, k int32, epoch string, b *message.AgentHeartbeat) {
	h := &a.hosts[k]
	m.dirty = true
	if h.epoch != "" {
		h.markDead(h.epoch)
	}

	switch {
	case !m.settings.since(formatReplays) || !h.otherDisk(epoch):
		// The previous agent does not count as replaced.
	case b.ModelRequired:
		h.fence()
	default: // an agent of another release, which has ignored the last messages
		h.unsure = h.model != ""
	}

	h.epoch = epoch

	if b.ModelRequired && h.model != "" {
		m.withdrawScope(a, k, h.gen, false)
		h.gen++
		h.model = ""
		a.nodes[h.node].imports = nil
		a.nodes[h.node].stateSeq = 0

		if m.settings.since(formatReplays) {
			m.replay(a, k)
		} else {
			m.clear(a, a.scope(k)[1:], ending{reason: "its agent lost its journal"})
		}
	}

	h.replays.moved = false
}

// updateAddress stores the address of a machine. If the address has changed, the agent is asked to publish its exports
// again (D-12).
func (m *Manager) address(a *app, k int32, address string) {
	h := &a.hosts[k]
	if h.address == address {
		return
	}

	moved := h.address != "" && h.model != ""
	h.address = address
	h.moved = m.now
	m.touch(a)

	if !moved {
		return
	}

	m.send(a, k, &message.ExportsResync{}, "")

	for _, i := range a.below(h.node)[1:] { // recipes on nested machines receive the address
		if n := &a.nodes[i]; n.machine && a.hosts[n.host].model != "" {
			m.sendModel(a, n.host, true)
		}
	}
}

// handleInstanceChanged stores the state of an instance that its agent has reported.
func (m *Manager) changed(a *app, root int32, b *message.InstanceChanged) {
	i, ok := a.of(a.nodes[root].host, b.Path)
	if !ok {
		m.reportedUnknown(a, a.nodes[root].host, b)
	}

	if !ok || a.nodes[i].host != a.nodes[root].host || b.StateSeq <= a.nodes[i].stateSeq {
		return
	}

	n := &a.nodes[i]
	n.stateSeq = b.StateSeq

	// If only the imports have changed while a question is open, the waits continue when the answer arrives.
	agent := a.member(n.host)
	hasNoFailure := n.failure == nil && b.Problem == nil
	isUnchanged := n.state == b.Status && hasNoFailure && n.needsRestart == b.NeedsRestart
	m.onlyImports = m.barrier.Question(agent) != "" && isUnchanged && !a.hosts[n.host].reporting

	m.barrier.Changed(agent)
	a.endReporting(n.host)
	m.touch(a)

	if n.machine { // the manager owns the state of a machine, and the agent owns its imports
		n.imports = b.Imports
		return
	}

	from := n.state
	a.reportValues(i, b)
	a.reportVersion(i, b)

	if m.confirms(a) {
		n.noteRegained(b.Status, b.Imports)
	}

	n.state = b.Status
	n.imports = b.Imports
	n.failure = n.failureAfter(b)
	a.reportRestart(i, b.NeedsRestart)

	if from != b.Status || b.Why.Kind == message.WhyRestarting {
		n.since = m.now
	}
	if b.Status == lifecycle.DeployedStarted && m.settings.since(formatBarriers) {
		a.noteStarted(i, from)
	}
	if b.Status == lifecycle.DeployedStarted && !n.shouldRun() && !a.leaving(i) { // adopted or restarted
		n.goal = b.Status
	}

	m.do(Changed{
		App:     a.name,
		Path:    n.path,
		From:    from,
		To:      b.Status,
		Why:     b.Why,
		Failure: realFailure(b.Problem),
		ID:      m.corr,
		Said:    m.cause.Time,
	})

	if b.Status == lifecycle.NotDeployed && from != b.Status {
		m.executeRemovals(a, i)
	}

	m.continueDescents(a)
}

// handleRequestResult handles the answer to a request, and reports the outcome to users (LC-13, LC-142).
func (m *Manager) result(a *app, k int32, b *message.RequestResult) {
	if m.known(b.Request) {
		return // the request arrived twice, so its result does too
	}

	request := a.asked[b.Request]
	delete(a.asked, b.Request)
	a.version++ // see Status.Requested

	if _, open := m.barrier.Open(b.Request); open {
		m.dryRunAnswered(a, k, b.Request)
	} else {
		m.barrier.Changed(a.member(k))
	}

	if request.own {
		m.touch(a)
		m.wakeWaiter(request.waiter)

		switch asked := request.body.(type) {
		case *message.ProbeQuery:
			m.rolling(a).QueryAnswered(asked, b)
		case *message.FilesFetch:
			a.rollout.FetchAnswered(b, asked.Path)
		}

		return
	}

	a.rollout.NoteResult(request.corr, b)
	m.endRestart(a, b.Path)

	i, ok := a.paths[b.Path]
	if ok && b.Outcome == message.Rejected && b.Request == a.nodes[i].removal {
		a.nodes[i].removing = false // the removal may be requested again
	}

	m.do(Finished{
		ID:          m.corr,
		App:         a.name,
		Path:        b.Path,
		Outcome:     b.Outcome,
		Reason:      b.Words(),
		ExitCode:    b.ExitCode,
		Took:        b.Took,
		Interrupted: b.Interrupted,
	})
}

// handleInstanceRemoved deletes an instance after its agent has removed it. An agent cannot remove its own machine, so
// such a message is ignored.
func (m *Manager) removed(a *app, root int32, path, id string) {
	i, ok := a.paths[path]
	isBeingRemoved := ok && i != root && a.nodes[i].removing
	if !isBeingRemoved || m.known(id) {
		return
	}

	delete(a.asked, a.nodes[i].removal)
	m.erase(a, i)
}

// handleGoodbye handles the orderly shutdown of an agent (LC-105).
func (m *Manager) goodbye(a *app, k int32, reason string) {
	switch h := &a.hosts[k]; {
	case a.nodes[h.node].state == lifecycle.Undeploying: // the event of the target follows
	case reason == message.Released:
		m.releaseAll(a, k, ending{reason: "its machine was released"})
	case h.needsSetup: // the result of the setup decides
		h.epoch = ""
	case reason == message.Ended:
		h.replays.moved = len(a.askedOf(k)) == 0
		m.setProblem(a, k, "its machine was told to end, and has stopped its instances")
	default:
		m.setProblem(a, k, "its agent stopped")
	}
}

// agentTarget returns the destination of messages to the agent of a machine.
func (a *app) agent(k int32) message.Target {
	return message.Agent(a.name, a.nodes[a.hosts[k].node].path)
}

// isReady reports whether messages can be sent to the agent of a machine (LC-83).
func (m *Manager) ready(a *app, k int32) bool {
	h := &a.hosts[k]
	hasAgent := h.node >= 0 && h.model != "" && !h.unsure
	return m.online && hasAgent && a.nodes[h.node].state == lifecycle.DeployedStarted
}

// sendModel sends an agent its model, ahead of any queued message (LC-92.5, LC-101). If the model has changed and the
// agent is not ready, the model is queued instead.
func (m *Manager) sendModel(a *app, k int32, changed bool) {
	h := &a.hosts[k]
	m.dirty = true
	if changed || h.revision == 0 {
		h.revision++
	}

	if changed && !m.ready(a, k) {
		h.waiting = slices.DeleteFunc(h.waiting, func(w waiting) bool { return w.what == waitingModel })
		m.enqueue(h, waiting{what: waitingModel, corr: m.corr})
		return
	}

	h.model = h.epoch
	h.jobs.current = false
	m.publish(a.agent(k), m.modelSet(a, k), m.corr)
	m.sendProbes(a, k)
	m.askIfLast(a, k)
}

// buildModelSet returns the message that gives the agent of a machine its model.
func (m *Manager) modelSet(a *app, k int32) *message.ModelSet {
	h := &a.hosts[k]
	n := &a.nodes[h.node]
	set := &message.ModelSet{
		Revision:        h.revision,
		Gen:             h.gen,
		Graph:           a.partFor(n.decl.Component),
		Root:            a.tree(h.node, true),
		Ancestors:       a.ancestors(n.parent),
		ExternalPrefix:  a.descriptor.ExportsPrefix,
		ExternalExports: bareExports(a.descriptor.Exports),
		KeepValues:      true,
		KeepVersions:    a.inPlace,
		Coordinated:     h.protocol >= message.SyncProtocol,
	}

	if h.hasPreviousModel {
		set.Graph = part(a.rollout.Previous().Graph, n.decl.Component)
		set.Root = a.previousTree(n.path, set.Root)
	}

	for _, prefix := range sortedKeys(a.bindings) {
		set.Bindings = append(set.Bindings, message.Binding{Prefix: prefix, Apps: a.bindings[prefix]})
	}

	return set
}

// ancestors returns the instances from the root down to instance i, as an agent needs them.
func (a *app) ancestors(i int32) []message.Ancestor {
	if i < 0 {
		return nil
	}

	n := &a.nodes[i]
	one := message.Ancestor{Path: n.path, Component: n.decl.Component}
	if n.machine {
		one.Address = a.hosts[n.host].address
	}

	for _, v := range model.ResolvedExports(a.graph, n.path, n.decl, a.addressOf(i), a.find) {
		one.Exports = append(one.Exports, model.Variable{Name: v.Name, Value: v.Value})
	}

	return append(a.ancestors(n.parent), one)
}

// bareExports returns a sorted copy of the exports that has only their variables and aliases.
func bareExports(list []model.Export) []model.Export {
	out := make([]model.Export, len(list))
	for i, e := range list {
		out[i] = model.Export{Variable: e.Variable, Alias: e.Alias}
	}

	slices.SortFunc(out, func(x, y model.Export) int { return strings.Compare(x.Variable, y.Variable) })
	return out
}

// modelDigest returns a checksum of the instances that the agent of a machine should know (LC-104).
func (a *app) digest(k int32) string {
	var known [][2]string
	for _, i := range a.scope(k) {
		known = append(known, [2]string{a.nodes[i].path, a.nodes[i].decl.Component})
	}
	return message.Digest(known)
}

func sortedKeys[V any](set map[string]V) []string {
	keys := make([]string, 0, len(set))
	for k := range set {
		keys = append(keys, k)
	}

	slices.Sort(keys)
	return keys
}
