package manager

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// A requested stop first withdraws the exports, and then waits until the importers have applied the withdrawal. The
// manager waits rather than the agent, because importer and exporter may share an agent (LC-130). In the meantime, the
// stop and all later messages for that machine stay in its queue, so that their order is kept.

// drain is the wait before the stop of an instance, or before the termination of a machine. It is immutable.
type drain struct {
	path     string
	phase    drainPhase
	checks   []check   // unanswered messages of this phase
	deadline time.Time // time at which the manager stops waiting for the answers
}

// drainPhase is the step that a drain has reached.
type drainPhase uint8

const (
	drainWithdrawing drainPhase = iota // the agent withdraws the exports
	drainUpdating                      // the importers drop the exports
	drainStopping                      // machines only: the software stops
	drainOverdue                       // stopping takes longer than waveTimeout, but a stop recipe is running
)

// These timeouts limit how long the termination of a machine waits for its software.
const (
	// stopSilenceTimeout is the time after which the target is asked whether the machine exists, if no recipe is
	// running.
	stopSilenceTimeout = 5 * time.Second
	// maxStopWait limits the wait for a stop recipe that is running.
	maxStopWait = 5 * time.Minute
	// maxJobWait limits the wait for a running job, because the manager no longer notices if its agent is silent.
	maxJobWait = time.Hour
)

// drainWaiter identifies the machine whose drain waits for an answer. The zero value means that no drain waits.
type drainWaiter struct {
	app  string
	host int32
}

// appNode identifies an instance of any application.
type appNode struct {
	app  *app
	node int32
}

// importersOf returns the started instances outside a subtree that declare an import of something that the started
// instances in the subtree export. It does not use the actual imports, because the journal does not contain them.
// Instances on unreachable machines are left out.
func (m *Manager) importersOf(a *app, top int32) (list []appNode) {
	var offers []exportOffer
	exportsExternally := false
	for _, i := range a.subtreeOf(top) {
		n := &a.nodes[i]
		exports := a.mayExport(i) || (m.settings.atLeast(formatLookahead) && a.isAboutToStart(i))
		needsDrain := exports && a.graph.Policy(n.decl.Component).Drain != model.NoDrain
		isTopMachine := i == top && n.isMachine
		if needsDrain || isTopMachine {
			o, external := a.offerOf(i)
			offers = append(offers, o)
			exportsExternally = exportsExternally || external
		}
	}

	matchesOffers := func(component string, imp model.Import) bool { return a.isOffered(offers, component, imp) }
	list = m.appendImporters(list, a, matchesOffers, a.nodes[top].path)

	if !exportsExternally {
		return list
	}

	prefix := a.descriptor.ExportsPrefix
	external := func(_ string, imp model.Import) bool { return imp.External && imp.Prefix == prefix }
	for _, name := range m.appNames() {
		if other := m.apps[name]; other != a && slices.Contains(other.bindings[prefix], a.name) {
			list = m.appendImporters(list, other, external, "")
		}
	}

	return list
}

// exportOffer holds the prefixes that an instance exports to its own application, and the types that may import them
// (MOD-117).
type exportOffer struct{ prefixes, consumers []string }

// offerOf returns the offer of an instance, and whether it exports to other applications too.
func (a *app) offerOf(i int32) (o exportOffer, isExternal bool) {
	o.prefixes, isExternal = a.exportedPrefixes(i)
	o.consumers = model.Consumers(a.graph, a.nodes[i].decl)
	return o, isExternal && o.consumers == nil
}

// isOffered reports whether any of the offers satisfies an import of a component.
func (a *app) isOffered(offers []exportOffer, component string, imp model.Import) bool {
	return !imp.External && slices.ContainsFunc(offers, func(o exportOffer) bool {
		return slices.Contains(o.prefixes, imp.Prefix) && a.graph.Admits(o.consumers, component)
	})
}

// mayExport reports whether an instance has published its exports, or may publish them before its agent gets the next
// message.
func (a *app) mayExport(i int32) bool {
	if isRunningState(a.nodes[i].state) {
		return true
	}
	state, open := a.requestedState(i)
	return open && state == lifecycle.DeployedStarted
}

// appendImporters appends the started instances that have a matching import, except for the instance at path except and
// its descendants. It includes instances that are stopping, because they may still use their imports.
func (m *Manager) appendImporters(
	list []appNode, a *app, matches func(string, model.Import) bool, except string,
) []appNode {
	var components []string
	graphs := []*model.Graph{a.graph}

	// Instances of the previous version keep their imports.
	if previous := a.rollout.Previous().Graph; previous != nil && previous != a.graph {
		graphs = append(graphs, previous)
	}

	for _, g := range graphs {
		for _, c := range g.Components() {
			imports := func(imp model.Import) bool { return matches(c.Name, imp) }
			if !g.IsMachine(c) && !g.Policy(c.Name).Job && slices.ContainsFunc(g.Imports(c), imports) {
				components = append(components, c.Name)
			}
		}
	}

	if components == nil {
		return list
	}

	for i := range a.nodes {
		n := &a.nodes[i]
		isStopping := n.state == lifecycle.Stopping && m.settings.atLeast(formatBarriers)
		usesImports := n.state == lifecycle.DeployedStarted || isStopping
		isImporter := n.inUse && usesImports && slices.Contains(components, n.decl.Component)
		if !isImporter || !a.isReachable(n.host) {
			continue
		}

		if except == "" || !model.Within(n.path, except) {
			list = append(list, appNode{a, int32(i)})
		}
	}

	return list
}

// isReachable reports whether a machine has an agent that is not known to be silent.
func (a *app) isReachable(hostIdx int32) bool {
	h := &a.hosts[hostIdx]
	return h.modelEpoch != "" && !h.handedOver && a.nodes[h.node].state == lifecycle.DeployedStarted
}

// sendInternal sends a request on behalf of the manager itself, ahead of the queued messages. No client is told the
// result. The returned check refers to the answer.
func (m *Manager) sendInternal(a *app, hostIdx int32, body message.Body, corrID string, waiter drainWaiter) check {
	m.lastOrder++
	m.dirty = true
	entry := queueEntry{order: m.lastOrder, body: body, corrID: corrID}
	id := m.requestIDs.next()
	a.recordUnanswered(id, sentRequest{
		order:    entry.order,
		host:     hostIdx,
		corrID:   corrID,
		body:     body,
		internal: true,
		waiter:   waiter,
	})
	m.publishAs(id, a.agentTarget(hostIdx), body, corrID)

	return check{App: a.name, ID: id, Path: entry.instancePath()}
}

// unansweredPaths returns the paths of the checks that are not answered yet, or whose instance waits for a restart.
func (m *Manager) unansweredPaths(checks []check) (paths []string) {
	for _, c := range checks {
		if m.isUnanswered(c) || m.anyHasTurn([]check{c}) {
			paths = append(paths, c.Path)
		}
	}
	return paths
}

// describeFailedUpdate describes an importer that could not apply the last change of its imports. It returns "" if
// there is no such importer.
func (m *Manager) describeFailedUpdate(checks []check) i18n.Text {
	for _, c := range checks {
		a := m.apps[c.App]
		if a == nil {
			continue
		}

		switch i, ok := a.byPath[c.Path]; {
		case !ok || a.nodes[i].state != lifecycle.DeployedStarted:
			// Only started importers count.
		case isFailureOf(a.nodes[i].failure, lifecycle.Update):
			return i18n.Textf("%s: %s", c.Path, a.nodes[i].failure.Words())
		case m.barrier.LacksExport(a.barrierAgent(a.nodes[i].host)):
			return i18n.Textf("%s does not get the exports that it imports", c.Path)
		}
	}

	return ""
}

// isFailureOf reports whether f is a failure of the given operation. f may be nil.
func isFailureOf(f *lifecycle.Failure, op lifecycle.Operation) bool {
	return f != nil && f.Operation == op.String()
}

// beginDrain withdraws the exports of the instance that the first queued request of a machine would stop. It reports
// whether that request has to wait.
func (m *Manager) beginDrain(a *app, hostIdx int32, entry queueEntry) bool {
	i, ok := a.byPath[entry.path]
	if !ok || a.hosts[hostIdx].protocol == 0 || len(m.importersOf(a, i)) == 0 {
		return false
	}

	request := &message.InstanceDrain{Path: entry.path}
	asked := m.sendInternal(a, hostIdx, request, entry.corrID, drainWaiter{a.name, hostIdx})
	m.setDrain(a, hostIdx, &drain{path: entry.path, checks: []check{asked}, deadline: m.now.Add(a.drainTimeout(i))})
	return true
}

// drainMachine withdraws the exports of a machine that is being undeployed. If its agent answers, the termination waits
// until the importers have dropped the exports and the software has stopped (LC-82).
func (m *Manager) drainMachine(a *app, hostIdx int32) {
	h := &a.hosts[hostIdx]
	m.setDrain(a, hostIdx, nil) // the queued requests are dropped with the machine
	m.withdrawExports(a, hostIdx)

	hasAgent := h.previousState == lifecycle.DeployedStarted && h.modelEpoch != ""
	if h.stopMode == stopAbruptly || !m.settings.atLeast(formatDrains) || !hasAgent {
		return
	}

	d := &drain{path: a.nodes[h.node].path, phase: drainUpdating, deadline: m.now.Add(a.drainTimeout(h.node))}
	if h.stopMode == stopAfterDrain && m.settings.atLeast(formatBarriers) {
		d.checks, _ = m.awaitSubtree(a, h.node, nil)
	} else if h.stopMode == stopAfterDrain {
		d.checks = m.sendDryRuns(m.importersOf(a, h.node), drainWaiter{a.name, hostIdx})
	}

	if len(d.checks) == 0 {
		d = m.stopSoftware(a, hostIdx, false)
	}

	m.setDrain(a, hostIdx, d)
}

// stopSoftware requests the stop of every instance that runs on a machine, deepest first. It returns the drain that
// waits for these stops, or nil if nothing runs.
func (m *Manager) stopSoftware(a *app, hostIdx int32, hadImporters bool) *drain {
	h := &a.hosts[hostIdx]
	d := &drain{path: a.nodes[h.node].path, phase: drainStopping, deadline: m.now.Add(waveTimeout)}

	list := slices.DeleteFunc(a.agentScope(hostIdx)[1:], func(i int32) bool {
		return !isRunningState(a.nodes[i].state) && a.nodes[i].state != lifecycle.Stopping
	})
	if len(list) == 0 || h.handedOver { // after a handover, the software belongs to another machine
		return nil
	}

	m.cancelStarts(a, hostIdx)

	for _, i := range list {
		if hadImporters && h.protocol > 0 && a.nodes[i].parent == h.node { // lets its open connections finish
			m.sendInternal(a, hostIdx, &message.InstanceDrain{Path: a.nodes[i].path}, h.corrID, drainWaiter{})
		}
	}

	for _, i := range a.sortDeepestFirst(list) {
		stop := &message.InstanceRequest{Path: a.nodes[i].path, Status: lifecycle.DeployedStopped}
		d.checks = append(d.checks, m.sendInternal(a, hostIdx, stop, h.corrID, drainWaiter{a.name, hostIdx}))
	}

	return d
}

// drainTimeout returns the longest timeout.drain in a subtree.
func (a *app) drainTimeout(top int32) (limit time.Duration) {
	for _, i := range a.subtreeOf(top) {
		if n := &a.nodes[i]; !n.isMachine {
			if prefixes, _ := a.exportedPrefixes(i); len(prefixes) > 0 {
				limit = max(limit, cmp.Or(a.graph.Policy(n.decl.Component).Drain, model.DefaultDrain))
			}
		}
	}

	return cmp.Or(limit, model.DefaultDrain)
}

// setDrain replaces the drain of a machine, and updates the drain timer. A nil drain removes the current drain.
func (m *Manager) setDrain(a *app, hostIdx int32, d *drain) {
	h := &a.hosts[hostIdx]
	switch {
	case h.drain == nil && d == nil:
		return
	case h.drain == nil:
		m.drainCount++
	case d == nil:
		m.drainCount--
	}

	h.drain = d
	m.markChanged(a)

	switch {
	case m.drainCount == 0:
		m.drainTimerAt = time.Time{}
		m.emit(fsm.Wait{Timer: timerDrain, After: -1})
	case d != nil && d.phase == drainStopping:
		m.scheduleDrainTimer(m.now.Add(stopSilenceTimeout))
	case d != nil:
		m.scheduleDrainTimer(d.deadline)
	}
}

// scheduleDrainTimer sets the drain timer to the given time, unless the timer fires earlier anyway.
func (m *Manager) scheduleDrainTimer(at time.Time) {
	if m.drainTimerAt.IsZero() || at.Before(m.drainTimerAt) {
		m.drainTimerAt = at
		m.emit(fsm.Wait{Timer: timerDrain, After: max(0, at.Sub(m.now))})
	}
}

// resumeWaiter continues the drain that was waiting for an answer.
func (m *Manager) resumeWaiter(w drainWaiter) {
	a := m.apps[w.app]
	if a != nil && w.host >= 0 && int(w.host) < len(a.hosts) {
		m.continueDrain(a, w.host)
	}
}

// continueDrain begins the next phase of a drain if all messages of the current phase are answered.
func (m *Manager) continueDrain(a *app, hostIdx int32) {
	d := a.hosts[hostIdx].drain
	if d == nil || m.lastUnansweredPath(d.checks) != "" || m.drainAwaitsJob(a, hostIdx) {
		return
	}

	if i, ok := a.byPath[d.path]; ok && d.phase <= drainUpdating && m.settings.atLeast(formatBarriers) {
		checks, awaited := m.awaitSubtree(a, i, nil)
		d = &drain{path: d.path, phase: drainUpdating, checks: checks, deadline: d.deadline}
		if m.anyHasTurn(checks) { // the restarts have their own timeouts
			d.deadline = m.now.Add(a.drainTimeout(i))
		}

		m.setDrain(a, hostIdx, d)

		if awaited != "" {
			return
		}
	} else if ok && d.phase == drainWithdrawing {
		if checks := m.sendDryRuns(m.importersOf(a, i), drainWaiter{a.name, hostIdx}); checks != nil {
			m.setDrain(a, hostIdx, &drain{path: d.path, phase: drainUpdating, checks: checks, deadline: d.deadline})
			return
		}
	}

	var problem i18n.Text
	if d.phase == drainUpdating {
		problem = m.describeFailedUpdate(d.checks)
	}

	m.finishDrain(a, hostIdx, problem)
}

// drainAwaitsJob reports whether a drain of a rollout waits for a job that began after the step of the drain (LC-178).
func (m *Manager) drainAwaitsJob(a *app, hostIdx int32) bool {
	h := &a.hosts[hostIdx]

	if !a.rollout.Active() || !m.settings.atLeast(formatLookahead) {
		return false
	}

	top, exists := a.byPath[h.drain.path]
	isUndeploying := a.nodes[h.node].state == lifecycle.Undeploying && h.corrID == a.rollout.Correlation()
	belongsToRollout := isUndeploying || (len(h.queue) > 0 && a.isDrainingForRollout(hostIdx))
	if !exists || !belongsToRollout {
		return false
	}

	isRunningJob := func(i int32) bool {
		return a.nodes[i].state == lifecycle.Starting && a.isJob(i) && m.now.Sub(a.nodes[i].since) < maxJobWait
	}

	if isUndeploying && slices.ContainsFunc(a.subtreeOf(top), isRunningJob) {
		return true
	}

	return h.drain.phase <= drainUpdating && m.rolloutRun(a).AwaitsJob(top)
}

// finishDrain executes the stop or the termination that the drain of a machine was holding back. If there is a problem,
// a rollout pauses instead.
func (m *Manager) finishDrain(a *app, hostIdx int32, problem i18n.Text) {
	h := &a.hosts[hostIdx]
	d := h.drain
	corrID := m.corrID
	defer func() { m.corrID = corrID }()

	switch {
	case a.nodes[h.node].state == lifecycle.Undeploying:
		// The termination continues below.
	case !a.isReachable(hostIdx): // the instance is drained again when its agent is back
		m.undoDrain(a, hostIdx)
		return
	default:
		if problem == "" || !m.holdStop(a, hostIdx, problem) {
			m.setDrain(a, hostIdx, nil)
			h.queue[0].path = ""
			m.flushQueue(a, hostIdx)
		}
		return
	}

	m.corrID = h.corrID

	if d.phase >= drainStopping {
		d = nil
	} else {
		d = m.stopSoftware(a, hostIdx, true)
	}

	m.setDrain(a, hostIdx, d)
	m.continueTermination(a, hostIdx)
}

// undoDrain cancels a drain without executing its stop, and asks the agent to publish the exports again.
func (m *Manager) undoDrain(a *app, hostIdx int32) {
	m.sendInternal(a, hostIdx, &message.InstanceDrain{Path: a.hosts[hostIdx].drain.path, Undo: true}, "", drainWaiter{})
	m.setDrain(a, hostIdx, nil)
	m.flushQueue(a, hostIdx)
}

// isUndoingDrain reports whether a reachable agent has yet to answer the request of undoDrain.
func (a *app) isUndoingDrain() bool {
	for _, r := range a.unanswered { // the result does not depend on the order
		if d, ok := r.body.(*message.InstanceDrain); ok && d.Undo && a.isReachable(r.host) {
			return true
		}
	}
	return false
}

// forEachDrain calls f for each machine that has a drain.
func (m *Manager) forEachDrain(f func(a *app, hostIdx int32)) {
	if m.drainCount == 0 {
		return
	}

	for _, name := range m.appNames() {
		for a, k := m.apps[name], 0; k < len(a.hosts); k++ {
			if a.hosts[k].drain != nil {
				f(a, int32(k))
			}
		}
	}
}

// handleDrainTimer finishes the drains that have timed out. While the broker is unreachable, it extends the drains
// instead, except for the drains of machines that are being undeployed.
func (m *Manager) handleDrainTimer() {
	m.drainTimerAt = time.Time{}

	m.forEachDrain(func(a *app, hostIdx int32) {
		d := a.hosts[hostIdx].drain
		isStopping := func(i int32) bool { return a.nodes[i].state == lifecycle.Stopping }
		stopRecipeRuns := d.phase == drainStopping && slices.ContainsFunc(a.agentScope(hostIdx), isStopping)

		switch {
		case m.now.Before(d.deadline):
			m.scheduleDrainTimer(d.deadline)
			if d.phase == drainStopping && !stopRecipeRuns {
				m.emit(QueryMachine{a.describeMachine(hostIdx)})
			}
		case m.drainAwaitsJob(a, hostIdx):
			m.extendDrain(a, hostIdx)
		case stopRecipeRuns:
			m.setDrain(a, hostIdx, &drain{
				path:     d.path,
				phase:    drainOverdue,
				checks:   d.checks,
				deadline: m.now.Add(maxStopWait - waveTimeout),
			})
		case !m.online && a.nodes[a.hosts[hostIdx].node].state != lifecycle.Undeploying,
			d.phase == drainUpdating && m.anyHasTurn(d.checks):
			m.extendDrain(a, hostIdx)
		default:
			const text = "timeout while %s was drained: no answer for %s"
			m.finishDrain(a, hostIdx, i18n.Textf(text, d.path, strings.Join(m.unansweredPaths(d.checks), ", ")))
		}
	})
}

// extendDrain restarts the timeout of a drain, after a period in which no answer could arrive.
func (m *Manager) extendDrain(a *app, hostIdx int32) {
	d := *a.hosts[hostIdx].drain
	if i, ok := a.byPath[d.path]; ok {
		d.deadline = m.now.Add(a.drainTimeout(i))
	}
	m.setDrain(a, hostIdx, &d)
}

// awaitedImporters returns the paths of the importers that the stop of an instance is waiting for.
func (m *Manager) awaitedImporters(a *app, i int32) []string {
	d := a.hostOf(i).drain
	isWaiting := d != nil && d.phase == drainUpdating
	if !isWaiting || !model.Within(a.nodes[i].path, d.path) || !isRunningState(a.nodes[i].state) {
		return nil
	}
	return m.unansweredPaths(d.checks)
}
