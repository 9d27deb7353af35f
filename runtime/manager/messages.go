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
func (m *Manager) handleMessage(e *message.Envelope) {
	a := m.apps[e.From.App]
	if a == nil || e.Domain != m.settings.domain || e.Expired(m.now) {
		return
	}

	if e.From.Kind != message.FromAgent {
		m.handleRefusedStart(a, e)
		return
	}

	i, ok := a.byPath[e.From.Scope]
	if !ok || !a.nodes[i].isMachine || a.hostOf(i).handedOver {
		return
	}

	m.cause = e
	m.corrID = e.Corr

	if beat, ok := e.Body.(*message.AgentHeartbeat); ok {
		m.handleHeartbeat(a, a.nodes[i].host, e.From.Epoch, beat)
		return
	}

	if !m.acceptsMessages(a, a.nodes[i].host, e.From.Epoch) {
		return
	}

	m.noteMessageReceived(&a.hosts[a.nodes[i].host], e.Time)

	// This message has its own sequence number, so its id need not be remembered.
	if report, ok := e.Body.(*message.InstanceChanged); ok {
		m.handleInstanceChanged(a, i, report)
		return
	}

	switch body := e.Body.(type) {
	case *message.RequestResult:
		m.handleOnce(e.ID, func() { m.handleRequestResult(a, a.nodes[i].host, body) })
	case *message.ImportsSynced:
		m.handleImportsSynced(a, body)
	case *message.InstanceRemoved:
		m.handleInstanceRemoved(a, i, body.Path, e.ID)
	case *message.AgentGoodbye:
		m.handleOnce(e.ID, func() { m.handleGoodbye(a, a.nodes[i].host, body.Reason) })
	case *message.ProbeReport:
		m.automationEngine(a).HandleProbeReport(i, body, e.Time)
	case *message.ProbeEvent:
		m.handleOnce(e.ID, func() {
			m.emit(Probed{App: a.name, Machine: e.From.Scope, ProbeEvent: body, At: e.Time})
		})
	default:
		m.forwardMessage(a, e)
	}
}

// handleOnce calls handle unless the message with this id was already handled, because messages may arrive twice
// (MS-60). The journal records the id.
func (m *Manager) handleOnce(id string, handle func()) {
	if !m.checkAndRecordID(id) {
		m.dirty = true
		handle()
	}
}

// forwardMessage turns a message that does not change the state of the manager into an effect.
func (m *Manager) forwardMessage(a *app, e *message.Envelope) {
	machine := e.From.Scope
	switch b := e.Body.(type) {
	case *message.RecipeOutput:
		m.emit(Output{App: a.name, Machine: machine, RecipeOutput: b, ID: m.corrID})
	case *message.Pong:
		m.emit(Ponged{App: a.name, Machine: machine, Pong: b})
	case *message.LogsChunk:
		m.emit(Logged{App: a.name, Machine: machine, LogsChunk: b})
	case *message.BlobWant:
		m.emit(Supply{App: a.name, Path: machine, Items: b.Items, Offset: b.Offset, Length: b.Length})
	}
}

// acceptsMessages reports whether the manager accepts messages from an agent process. It refuses messages from a
// machine that is not deployed (LC-84), and from previous processes.
func (m *Manager) acceptsMessages(a *app, hostIdx int32, epoch string) bool {
	h := &a.hosts[hostIdx]
	isPreviousProcess := slices.Contains(h.deadEpochs, epoch) || h.isFenced(epoch)
	return a.nodes[h.node].state != lifecycle.NotDeployed && !isPreviousProcess
}

// handleHeartbeat handles the heartbeat of any agent process that claims to run on a machine (LC-92).
func (m *Manager) handleHeartbeat(a *app, hostIdx int32, epoch string, beat *message.AgentHeartbeat) {
	h := &a.hosts[hostIdx]
	n := &a.nodes[h.node]
	isDraining := n.state == lifecycle.Undeploying && h.drain != nil
	hasLostDisk := m.settings.atLeast(formatReplays) && beat.ModelRequired && h.hasOtherDisk(epoch)
	isUnknown := n.state == lifecycle.NotDeployed && h.machineID == "" && !m.settings.adopt

	switch {
	case h.isFenced(epoch):
		m.dismissAgent(a, hostIdx, epoch)
	case isDraining && hasLostDisk:
		m.setDrain(a, hostIdx, nil) // nothing is left to stop
		m.continueTermination(a, hostIdx)
	case n.state == lifecycle.Undeploying:
		if h.drain != nil && h.needsResend { // after a restart of the manager
			h.needsResend = false
			m.dirty = true
			m.resendUnanswered(a, hostIdx)
		}
	case slices.Contains(h.deadEpochs, epoch), isUnknown:
		if _, kept := m.findUnclaimed(a, hostIdx); !kept {
			const reason = "the manager does not know this machine any more"
			m.publish(a.agentTarget(hostIdx), &message.AgentReset{Reason: reason, Epoch: epoch}, "")
		}
	default:
		m.acceptHeartbeat(a, hostIdx, epoch, beat)
	}
}

// acceptHeartbeat handles the heartbeat of the agent that owns a machine or is taking it over. It marks the machine as
// started, and sends the agent whatever it lacks.
func (m *Manager) acceptHeartbeat(a *app, hostIdx int32, epoch string, beat *message.AgentHeartbeat) {
	h := &a.hosts[hostIdx]
	n := &a.nodes[h.node]
	if h.protocol != beat.Protocol {
		h.protocol = beat.Protocol
		if h.modelEpoch != "" { // an upgraded agent has stored a model without the newer fields
			h.modelRevision++
		}
		m.markChanged(a)
	}

	if h.needsSetup {
		m.handleEarlyHeartbeat(a, hostIdx, epoch, beat)
		return
	}

	h.missedHeartbeats = 0
	m.catchUpAfterTakeover(a, hostIdx)

	// The exports of a machine that was unreachable for long, or that is adopted (D-22), belong to a new generation.
	hasReturned := h.exportsWithdrawn
	if hasReturned || n.state == lifecycle.NotDeployed {
		h.exportGen = max(h.exportGen, a.maxRemovedGen) + 1
		h.exportsWithdrawn = false
	}

	isNewProcess := h.epoch != epoch
	if isNewProcess || h.needsResend || n.state != lifecycle.DeployedStarted {
		m.barrier.Reset(a.barrierAgent(hostIdx))
		h.jobs.upToDate = false
		m.markChanged(a)
	}

	if n.state == lifecycle.Problem && m.settings.atLeast(formatReturns) {
		m.barrier.RecordReturn(a.barrierAgent(hostIdx))
	}

	if isNewProcess {
		m.registerProcess(a, hostIdx, epoch, beat)
	}

	m.updateAddress(a, hostIdx, beat.Address)

	if n.state != lifecycle.DeployedStarted {
		m.corrID = h.corrID
		h.runningSince = m.now
		h.healing.end()
		m.setMachineState(a, h.node, lifecycle.DeployedStarted, "its agent is connected", nil)
		m.finishMachineRequest(a, hostIdx, message.Done, "")
		m.corrID = ""
	}

	mayHaveMissedModel := isNewProcess || h.needsResend
	needsModel := beat.ModelRequired || hasReturned ||
		(mayHaveMissedModel && (beat.ModelRevision < h.modelRevision || beat.ModelDigest != a.modelDigest(hostIdx)))
	if needsModel {
		m.sendModel(a, hostIdx, false)
	} else if h.needsResend {
		m.resendBindingsAndProbes(a, hostIdx)
	}

	if h.needsResend {
		h.needsResend = false
		m.dirty = true
		a.version++
		m.resendUnanswered(a, hostIdx)
	}

	m.resumeReplay(a, hostIdx)
	m.flushQueue(a, hostIdx)
}

// resendBindingsAndProbes repeats what an agent may have missed besides its model. All these messages are idempotent.
func (m *Manager) resendBindingsAndProbes(a *app, hostIdx int32) {
	for _, prefix := range sortedKeys(a.bindings) {
		m.publish(a.agentTarget(hostIdx), &message.BindingChange{Prefix: prefix, Apps: a.bindings[prefix]}, m.corrID)
	}
	m.sendProbes(a, hostIdx)
}

// registerProcess registers a new agent process on a machine. A process without its journal does not know what it
// exported (LC-104), so its exports belong to a new generation.
func (m *Manager) registerProcess(a *app, hostIdx int32, epoch string, beat *message.AgentHeartbeat) {
	h := &a.hosts[hostIdx]
	m.dirty = true
	if h.epoch != "" {
		h.markDead(h.epoch)
	}

	switch {
	case !m.settings.atLeast(formatReplays) || !h.hasOtherDisk(epoch):
		// The previous agent does not count as replaced.
	case beat.ModelRequired:
		h.fenceAgent()
	default: // an agent of another release, which has ignored the last messages
		h.needsResend = h.modelEpoch != ""
	}

	h.epoch = epoch

	if beat.ModelRequired && h.modelEpoch != "" {
		m.withdrawScope(a, hostIdx, h.exportGen, false)
		h.exportGen++
		h.modelEpoch = ""
		a.nodes[h.node].imports = nil
		a.nodes[h.node].stateSeq = 0

		if m.settings.atLeast(formatReplays) {
			m.replayInstances(a, hostIdx)
		} else {
			m.markNotDeployed(a, a.agentScope(hostIdx)[1:], undeployCause{reason: "its agent lost its journal"})
		}
	}

	h.replay.cleanExit = false
}

// updateAddress stores the address of a machine. If the address has changed, the agent is asked to publish its exports
// again (D-12).
func (m *Manager) updateAddress(a *app, hostIdx int32, address string) {
	h := &a.hosts[hostIdx]
	if h.address == address {
		return
	}

	moved := h.address != "" && h.modelEpoch != ""
	h.address = address
	h.addressSince = m.now
	m.markChanged(a)

	if !moved {
		return
	}

	m.send(a, hostIdx, &message.ExportsResync{}, "")

	for _, i := range a.subtreeOf(h.node)[1:] { // recipes on nested machines receive the address
		if n := &a.nodes[i]; n.isMachine && a.hosts[n.host].modelEpoch != "" {
			m.sendModel(a, n.host, true)
		}
	}
}

// handleInstanceChanged stores the state of an instance that its agent has reported.
func (m *Manager) handleInstanceChanged(a *app, root int32, report *message.InstanceChanged) {
	i, ok := a.findReported(a.nodes[root].host, report.Path)
	if !ok {
		m.handleUnknownInstance(a, a.nodes[root].host, report)
	}

	if !ok || a.nodes[i].host != a.nodes[root].host || report.StateSeq <= a.nodes[i].stateSeq {
		return
	}

	n := &a.nodes[i]
	n.stateSeq = report.StateSeq

	// If only the imports have changed while a question is open, the waits continue when the answer arrives.
	agent := a.barrierAgent(n.host)
	hasNoFailure := n.failure == nil && report.Problem == nil
	isUnchanged := n.state == report.Status && hasNoFailure && n.needsRestart == report.NeedsRestart
	m.onlyImports = m.barrier.Question(agent) != "" && isUnchanged && !a.hosts[n.host].awaitingReports

	m.barrier.RecordChange(agent)
	a.updateAwaitingReports(n.host)
	m.markChanged(a)

	if n.isMachine { // the manager owns the state of a machine, and the agent owns its imports
		n.imports = report.Imports
		return
	}

	from := n.state
	m.countRestarts(n, report)
	a.recordReportedValues(i, report)
	a.recordReportedVersion(i, report)

	if m.usesBarrier(a) {
		n.noteRegainedImport(report.Status, report.Imports)
	}

	n.state = report.Status
	n.imports = report.Imports
	n.failure = n.failureAfter(report)
	a.noteHealth(i)
	a.recordRestartNeed(i, report.NeedsRestart)

	if from != report.Status || report.Why.Kind == message.WhyRestarting {
		n.since = m.now
	}
	if report.Status == lifecycle.DeployedStarted && m.settings.atLeast(formatBarriers) {
		a.noteStarted(i, from)
	}
	if report.Status == lifecycle.DeployedStarted && !n.shouldRun() && !a.isLeaving(i) { // adopted or restarted
		n.goal = report.Status
	}

	m.emit(Changed{
		App:     a.name,
		Path:    n.path,
		From:    from,
		To:      report.Status,
		Why:     report.Why,
		Failure: realFailure(report.Problem),
		ID:      m.corrID,
		Said:    m.cause.Time,
	})

	if report.Status == lifecycle.NotDeployed && from != report.Status {
		m.executeRemovals(a, i)
	}

	m.continueOrderedStops(a)
}

// handleRequestResult handles the answer to a request, and reports the outcome to users (LC-13, LC-142).
func (m *Manager) handleRequestResult(a *app, hostIdx int32, result *message.RequestResult) {
	if m.checkAndRecordID(result.Request) {
		return // the request arrived twice, so its result does too
	}

	request := a.unanswered[result.Request]
	delete(a.unanswered, result.Request)
	a.version++ // see Status.Requested

	if _, open := m.barrier.OpenQuestion(result.Request); open {
		m.handleDryRunAnswer(a, hostIdx, result.Request)
	} else {
		m.barrier.RecordChange(a.barrierAgent(hostIdx))
	}

	if request.internal {
		m.markChanged(a)
		m.resumeWaiter(request.waiter)

		switch asked := request.body.(type) {
		case *message.ProbeQuery:
			m.rolloutRun(a).QueryAnswered(asked, result)
		case *message.FilesFetch:
			a.rollout.FetchAnswered(result, asked.Path)
		}

		return
	}

	a.rollout.NoteResult(request.corrID, result)
	m.endRestart(a, result.Path)

	i, ok := a.byPath[result.Path]
	if ok && result.Outcome == message.Rejected && result.Request == a.nodes[i].removalID {
		a.nodes[i].removing = false // the removal may be requested again
	}

	m.emit(Finished{
		ID:          m.corrID,
		App:         a.name,
		Path:        result.Path,
		Outcome:     result.Outcome,
		Reason:      result.Words(),
		ExitCode:    result.ExitCode,
		Took:        result.Took,
		Interrupted: result.Interrupted,
	})
}

// handleInstanceRemoved deletes an instance after its agent has removed it. An agent cannot remove its own machine, so
// such a message is ignored.
func (m *Manager) handleInstanceRemoved(a *app, root int32, path, id string) {
	i, ok := a.byPath[path]
	isBeingRemoved := ok && i != root && a.nodes[i].removing
	if !isBeingRemoved || m.checkAndRecordID(id) {
		return
	}

	delete(a.unanswered, a.nodes[i].removalID)
	m.finishRemoval(a, i)
}

// handleGoodbye handles the orderly shutdown of an agent (LC-105).
func (m *Manager) handleGoodbye(a *app, hostIdx int32, reason string) {
	switch h := &a.hosts[hostIdx]; {
	case a.nodes[h.node].state == lifecycle.Undeploying: // the event of the target follows
	case reason == message.Released:
		m.releaseWithNested(a, hostIdx, undeployCause{reason: "its machine was released"})
	case h.needsSetup: // the result of the setup decides
		h.epoch = ""
	case reason == message.Ended:
		h.replay.cleanExit = len(a.unansweredIDs(hostIdx)) == 0
		m.setProblem(a, hostIdx, "its machine was told to end, and has stopped its instances")
	default:
		m.setProblem(a, hostIdx, "its agent stopped")
	}
}

// agentTarget returns the destination of messages to the agent of a machine.
func (a *app) agentTarget(hostIdx int32) message.Target {
	return message.Agent(a.name, a.nodes[a.hosts[hostIdx].node].path)
}

// isReady reports whether messages can be sent to the agent of a machine (LC-83).
func (m *Manager) isReady(a *app, hostIdx int32) bool {
	h := &a.hosts[hostIdx]
	hasAgent := h.node >= 0 && h.modelEpoch != "" && !h.needsResend && !h.handedOver
	return m.online && hasAgent && a.nodes[h.node].state == lifecycle.DeployedStarted
}

// sendModel sends an agent its model, ahead of any queued message (LC-92.5, LC-101). If the model has changed and the
// agent is not ready, the model is queued instead.
func (m *Manager) sendModel(a *app, hostIdx int32, changed bool) {
	h := &a.hosts[hostIdx]
	m.dirty = true
	if changed || h.modelRevision == 0 {
		h.modelRevision++
	}

	if changed && !m.isReady(a, hostIdx) {
		h.queue = slices.DeleteFunc(h.queue, func(entry queueEntry) bool { return entry.kind == entryModel })
		m.enqueue(h, queueEntry{kind: entryModel, corrID: m.corrID})
		return
	}

	h.modelEpoch = h.epoch
	h.jobs.upToDate = false
	m.publish(a.agentTarget(hostIdx), m.buildModelSet(a, hostIdx), m.corrID)
	m.sendProbes(a, hostIdx)
	m.verifySoleReplica(a, hostIdx)
}

// buildModelSet returns the message that gives the agent of a machine its model.
func (m *Manager) buildModelSet(a *app, hostIdx int32) *message.ModelSet {
	h := &a.hosts[hostIdx]
	n := &a.nodes[h.node]
	set := &message.ModelSet{
		Revision:        h.modelRevision,
		Gen:             h.exportGen,
		Graph:           a.subgraphFor(n.decl.Component),
		Root:            a.declarationTree(h.node, true),
		Ancestors:       a.ancestors(n.parent),
		ExternalPrefix:  a.descriptor.ExportsPrefix,
		ExternalExports: bareExports(a.descriptor.Exports),
		KeepValues:      true,
		KeepVersions:    a.inPlace,
		Coordinated:     h.protocol >= message.SyncProtocol,
	}

	if h.hasPreviousModel {
		set.Graph = extractSubgraph(a.rollout.Previous().Graph, n.decl.Component)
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
	ancestor := message.Ancestor{Path: n.path, Component: n.decl.Component}
	if n.isMachine {
		ancestor.Address = a.hosts[n.host].address
	}

	for _, v := range model.ResolvedExports(a.graph, n.path, n.decl, a.addressOf(i), a.findDecl) {
		ancestor.Exports = append(ancestor.Exports, model.Variable{Name: v.Name, Value: v.Value})
	}

	return append(a.ancestors(n.parent), ancestor)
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
func (a *app) modelDigest(hostIdx int32) string {
	var known [][2]string
	for _, i := range a.agentScope(hostIdx) {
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
