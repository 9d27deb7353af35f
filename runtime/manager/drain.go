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
	path   string
	phase  drainPhase
	checks []check   // unanswered messages of this phase
	until  time.Time // time at which the manager stops waiting for the answers
}

// drainPhase is the step that a drain has reached.
type drainPhase uint8

const (
	withdrawing drainPhase = iota // the agent withdraws the exports
	updating                      // the importers drop the exports
	stopping                      // machines only: the software stops
	overdue                       // stopping takes longer than waveTimeout, but a stop recipe is running
)

// These timeouts limit how long the termination of a machine waits for its software.
const (
	// stopSilenceTimeout is the time after which the target is asked whether the machine exists, if no recipe is
	// running.
	stopSilence = 5 * time.Second
	// maxStopWait limits the wait for a stop recipe that is running.
	longestStop = 5 * time.Minute
	// maxJobWait limits the wait for a running job, because the manager no longer notices if its agent is silent.
	longestJob = time.Hour
)

// drainWaiter identifies the machine whose drain waits for an answer. The zero value means that no drain waits.
type waiter struct {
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
func (m *Manager) importers(a *app, top int32) (list []appNode) {
	var offers []offer
	outside := false
	for _, i := range a.below(top) {
		n := &a.nodes[i]
		exports := a.mayExport(i) || (m.settings.since(formatLookahead) && a.aboutToStart(i))
		needsDrain := exports && a.graph.Policy(n.decl.Component).Drain != model.NoDrain
		isTopMachine := i == top && n.machine
		if needsDrain || isTopMachine {
			o, external := a.offerOf(i)
			offers = append(offers, o)
			outside = outside || external
		}
	}

	own := func(component string, imp model.Import) bool { return a.offered(offers, component, imp) }
	list = m.appendImporters(list, a, own, a.nodes[top].path)

	if !outside {
		return list
	}

	prefix := a.descriptor.ExportsPrefix
	external := func(_ string, imp model.Import) bool { return imp.External && imp.Prefix == prefix }
	for _, name := range m.names() {
		if other := m.apps[name]; other != a && slices.Contains(other.bindings[prefix], a.name) {
			list = m.appendImporters(list, other, external, "")
		}
	}

	return list
}

// exportOffer holds the prefixes that an instance exports to its own application, and the types that may import them
// (MOD-117).
type offer struct{ prefixes, consumers []string }

// offerOf returns the offer of an instance, and whether it exports to other applications too.
func (a *app) offerOf(i int32) (o offer, outside bool) {
	o.prefixes, outside = a.prefixes(i)
	o.consumers = model.Consumers(a.graph, a.nodes[i].decl)
	return o, outside && o.consumers == nil
}

// isOffered reports whether any of the offers satisfies an import of a component.
func (a *app) offered(offers []offer, component string, imp model.Import) bool {
	return !imp.External && slices.ContainsFunc(offers, func(o offer) bool {
		return slices.Contains(o.prefixes, imp.Prefix) && a.graph.Admits(o.consumers, component)
	})
}

// mayExport reports whether an instance has published its exports, or may publish them before its agent gets the next
// message.
func (a *app) mayExport(i int32) bool {
	if running(a.nodes[i].state) {
		return true
	}
	state, open := a.requested(i)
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
		isStopping := n.state == lifecycle.Stopping && m.settings.since(formatBarriers)
		usesImports := n.state == lifecycle.DeployedStarted || isStopping
		isImporter := n.used && usesImports && slices.Contains(components, n.decl.Component)
		if !isImporter || !a.reachable(n.host) {
			continue
		}

		if except == "" || !model.Within(n.path, except) {
			list = append(list, appNode{a, int32(i)})
		}
	}

	return list
}

// isReachable reports whether a machine has an agent that is not known to be silent.
func (a *app) reachable(k int32) bool {
	return a.hosts[k].model != "" && a.nodes[a.hosts[k].node].state == lifecycle.DeployedStarted
}

// sendInternal sends a request on behalf of the manager itself, ahead of the queued messages. No client is told the
// result. The returned check refers to the answer.
func (m *Manager) askAhead(a *app, k int32, body message.Body, corr string, by waiter) check {
	m.queued++
	m.dirty = true
	w := waiting{order: m.queued, body: body, corr: corr}
	id := m.asking.next()
	a.setAsked(id, asked{order: w.order, host: k, corr: corr, body: body, own: true, waiter: by})
	m.publishAs(id, a.agent(k), body, corr)

	return check{App: a.name, ID: id, Path: w.about()}
}

// unansweredPaths returns the paths of the checks that are not answered yet, or whose instance waits for a restart.
func (m *Manager) unansweredOf(checks []check) (paths []string) {
	for _, c := range checks {
		if m.unanswered(c) || m.restarts([]check{c}) {
			paths = append(paths, c.Path)
		}
	}
	return paths
}

// describeFailedUpdate describes an importer that could not apply the last change of its imports. It returns "" if
// there is no such importer.
func (m *Manager) failedUpdate(checks []check) i18n.Text {
	for _, c := range checks {
		a := m.apps[c.App]
		if a == nil {
			continue
		}

		switch i, ok := a.paths[c.Path]; {
		// only started importers count
		case !ok || a.nodes[i].state != lifecycle.DeployedStarted:
		case failedAt(a.nodes[i].failure, lifecycle.Update):
			return i18n.Textf("%s: %s", c.Path, a.nodes[i].failure.Words())
		case m.barrier.Lacks(a.member(a.nodes[i].host)):
			return i18n.Textf("%s does not get the exports that it imports", c.Path)
		}
	}

	return ""
}

// isFailureOf reports whether f is a failure of the given operation. f may be nil.
func failedAt(f *lifecycle.Failure, op lifecycle.Operation) bool {
	return f != nil && f.Operation == op.String()
}

// beginDrain withdraws the exports of the instance that the first queued request of a machine would stop. It reports
// whether that request has to wait.
func (m *Manager) beginDrain(a *app, k int32, w waiting) bool {
	i, ok := a.paths[w.path]
	if !ok || a.hosts[k].protocol == 0 || len(m.importers(a, i)) == 0 {
		return false
	}

	asked := m.askAhead(a, k, &message.InstanceDrain{Path: w.path}, w.corr, waiter{a.name, k})
	m.setDrain(a, k, &drain{path: w.path, checks: []check{asked}, until: m.now.Add(a.drainLimit(i))})
	return true
}

// drainMachine withdraws the exports of a machine that is being undeployed. If its agent answers, the termination waits
// until the importers have dropped the exports and the software has stopped (LC-82).
func (m *Manager) retire(a *app, k int32) {
	h := &a.hosts[k]
	m.setDrain(a, k, nil) // the queued requests are dropped with the machine
	m.withdrawExports(a, k)

	hasAgent := h.before == lifecycle.DeployedStarted && h.model != ""
	if h.pace == abrupt || !m.settings.since(formatDrains) || !hasAgent {
		return
	}

	d := &drain{path: a.nodes[h.node].path, phase: updating, until: m.now.Add(a.drainLimit(h.node))}
	if h.pace == drained && m.settings.since(formatBarriers) {
		d.checks, _ = m.awaitSubtree(a, h.node, nil)
	} else if h.pace == drained {
		d.checks = m.askAgents(m.importers(a, h.node), waiter{a.name, k})
	}

	if len(d.checks) == 0 {
		d = m.stopSoftware(a, k, false)
	}

	m.setDrain(a, k, d)
}

// stopSoftware requests the stop of every instance that runs on a machine, deepest first. It returns the drain that
// waits for these stops, or nil if nothing runs.
func (m *Manager) stopSoftware(a *app, k int32, hadImporters bool) *drain {
	h := &a.hosts[k]
	d := &drain{path: a.nodes[h.node].path, phase: stopping, until: m.now.Add(waveLimit)}

	list := slices.DeleteFunc(a.scope(k)[1:], func(i int32) bool {
		return !running(a.nodes[i].state) && a.nodes[i].state != lifecycle.Stopping
	})
	if len(list) == 0 {
		return nil
	}

	m.cancelStarts(a, k)

	for _, i := range list {
		if hadImporters && h.protocol > 0 && a.nodes[i].parent == h.node { // lets its open connections finish
			m.askAhead(a, k, &message.InstanceDrain{Path: a.nodes[i].path}, h.corr, waiter{})
		}
	}

	for _, i := range a.deepestFirst(list) {
		stop := &message.InstanceRequest{Path: a.nodes[i].path, Status: lifecycle.DeployedStopped}
		d.checks = append(d.checks, m.askAhead(a, k, stop, h.corr, waiter{a.name, k}))
	}

	return d
}

// drainTimeout returns the longest timeout.drain in a subtree.
func (a *app) drainLimit(top int32) (limit time.Duration) {
	for _, i := range a.below(top) {
		if n := &a.nodes[i]; !n.machine {
			if prefixes, _ := a.prefixes(i); len(prefixes) > 0 {
				limit = max(limit, cmp.Or(a.graph.Policy(n.decl.Component).Drain, model.DefaultDrain))
			}
		}
	}

	return cmp.Or(limit, model.DefaultDrain)
}

// setDrain replaces the drain of a machine, and updates the drain timer. A nil drain removes the current drain.
func (m *Manager) setDrain(a *app, k int32, d *drain) {
	h := &a.hosts[k]
	switch {
	case h.drain == nil && d == nil:
		return
	case h.drain == nil:
		m.drains++
	case d == nil:
		m.drains--
	}

	h.drain = d
	m.touch(a)

	switch {
	case m.drains == 0:
		m.drainWake = time.Time{}
		m.do(fsm.Wait{Timer: timerDrain, After: -1})
	case d != nil && d.phase == stopping:
		m.wakeDrain(m.now.Add(stopSilence))
	case d != nil:
		m.wakeDrain(d.until)
	}
}

// scheduleDrainTimer sets the drain timer to the given time, unless the timer fires earlier anyway.
func (m *Manager) wakeDrain(at time.Time) {
	if m.drainWake.IsZero() || at.Before(m.drainWake) {
		m.drainWake = at
		m.do(fsm.Wait{Timer: timerDrain, After: max(0, at.Sub(m.now))})
	}
}

// resumeWaiter continues the drain that was waiting for an answer.
func (m *Manager) wakeWaiter(w waiter) {
	a := m.apps[w.app]
	if a != nil && w.host >= 0 && int(w.host) < len(a.hosts) {
		m.continueDrain(a, w.host)
	}
}

// continueDrain begins the next phase of a drain if all messages of the current phase are answered.
func (m *Manager) continueDrain(a *app, k int32) {
	d := a.hosts[k].drain
	if d == nil || m.lastUnanswered(d.checks) != "" || m.drainAwaitsJob(a, k) {
		return
	}

	if i, ok := a.paths[d.path]; ok && d.phase <= updating && m.settings.since(formatBarriers) {
		checks, waits := m.awaitSubtree(a, i, nil)
		d = &drain{path: d.path, phase: updating, checks: checks, until: d.until}
		if m.restarts(checks) { // the restarts have their own timeouts
			d.until = m.now.Add(a.drainLimit(i))
		}

		m.setDrain(a, k, d)

		if waits != "" {
			return
		}
	} else if ok && d.phase == withdrawing {
		if checks := m.askAgents(m.importers(a, i), waiter{a.name, k}); checks != nil {
			m.setDrain(a, k, &drain{path: d.path, phase: updating, checks: checks, until: d.until})
			return
		}
	}

	var problem i18n.Text
	if d.phase == updating {
		problem = m.failedUpdate(d.checks)
	}

	m.endDrain(a, k, problem)
}

// drainAwaitsJob reports whether a drain of a rollout waits for a job that began after the step of the drain (LC-178).
func (m *Manager) drainAwaitsJob(a *app, k int32) bool {
	h := &a.hosts[k]

	if !a.rollout.Active() || !m.settings.since(formatLookahead) {
		return false
	}

	top, there := a.paths[h.drain.path]
	isUndeploying := a.nodes[h.node].state == lifecycle.Undeploying && h.corr == a.rollout.Correlation()
	belongsToRollout := isUndeploying || (len(h.waiting) > 0 && a.drainsForRollout(k))
	if !there || !belongsToRollout {
		return false
	}

	runs := func(i int32) bool {
		return a.nodes[i].state == lifecycle.Starting && a.isJob(i) && m.now.Sub(a.nodes[i].since) < longestJob
	}

	if isUndeploying && slices.ContainsFunc(a.below(top), runs) {
		return true
	}

	return h.drain.phase <= updating && m.rolling(a).AwaitsJob(top)
}

// finishDrain executes the stop or the termination that the drain of a machine was holding back. If there is a problem,
// a rollout pauses instead.
func (m *Manager) endDrain(a *app, k int32, problem i18n.Text) {
	h := &a.hosts[k]
	d := h.drain
	corr := m.corr
	defer func() { m.corr = corr }()

	switch {
	// the termination continues below
	case a.nodes[h.node].state == lifecycle.Undeploying:
	case !a.reachable(k): // the instance is drained again when its agent is back
		m.undoDrain(a, k)
		return
	default:
		if problem == "" || !m.holdStop(a, k, problem) {
			m.setDrain(a, k, nil)
			h.waiting[0].path = ""
			m.flush(a, k)
		}
		return
	}

	m.corr = h.corr

	if d.phase >= stopping {
		d = nil
	} else {
		d = m.stopSoftware(a, k, true)
	}

	m.setDrain(a, k, d)
	m.advance(a, k)
}

// undoDrain cancels a drain without executing its stop, and asks the agent to publish the exports again.
func (m *Manager) undoDrain(a *app, k int32) {
	m.askAhead(a, k, &message.InstanceDrain{Path: a.hosts[k].drain.path, Undo: true}, "", waiter{})
	m.setDrain(a, k, nil)
	m.flush(a, k)
}

// isUndoingDrain reports whether a reachable agent has yet to answer the request of undoDrain.
func (a *app) undoesDrain() bool {
	for _, r := range a.asked { // the result does not depend on the order
		if d, ok := r.body.(*message.InstanceDrain); ok && d.Undo && a.reachable(r.host) {
			return true
		}
	}
	return false
}

// forEachDrain calls f for each machine that has a drain.
func (m *Manager) eachDrain(f func(a *app, k int32)) {
	if m.drains == 0 {
		return
	}

	for _, name := range m.names() {
		for a, k := m.apps[name], 0; k < len(a.hosts); k++ {
			if a.hosts[k].drain != nil {
				f(a, int32(k))
			}
		}
	}
}

// handleDrainTimer finishes the drains that have timed out. While the broker is unreachable, it extends the drains
// instead, except for the drains of machines that are being undeployed.
func (m *Manager) drainTimer() {
	m.drainWake = time.Time{}

	m.eachDrain(func(a *app, k int32) {
		d := a.hosts[k].drain
		stops := func(i int32) bool { return a.nodes[i].state == lifecycle.Stopping }
		working := d.phase == stopping && slices.ContainsFunc(a.scope(k), stops)

		switch {
		case m.now.Before(d.until):
			m.wakeDrain(d.until)
			if d.phase == stopping && !working {
				m.do(QueryMachine{a.machine(k)})
			}
		case m.drainAwaitsJob(a, k):
			m.extendDrain(a, k)
		case working:
			m.setDrain(a, k, &drain{
				path:   d.path,
				phase:  overdue,
				checks: d.checks,
				until:  m.now.Add(longestStop - waveLimit),
			})
		case !m.online && a.nodes[a.hosts[k].node].state != lifecycle.Undeploying,
			d.phase == updating && m.restarts(d.checks):
			m.extendDrain(a, k)
		default:
			const text = "timeout while %s was drained: no answer for %s"
			m.endDrain(a, k, i18n.Textf(text, d.path, strings.Join(m.unansweredOf(d.checks), ", ")))
		}
	})
}

// extendDrain restarts the timeout of a drain, after a period in which no answer could arrive.
func (m *Manager) extendDrain(a *app, k int32) {
	d := *a.hosts[k].drain
	if i, ok := a.paths[d.path]; ok {
		d.until = m.now.Add(a.drainLimit(i))
	}
	m.setDrain(a, k, &d)
}

// awaitedImporters returns the paths of the importers that the stop of an instance is waiting for.
func (m *Manager) draining(a *app, i int32) []string {
	d := a.hostOf(i).drain
	isWaiting := d != nil && d.phase == updating
	if !isWaiting || !model.Within(a.nodes[i].path, d.path) || !running(a.nodes[i].state) {
		return nil
	}
	return m.unansweredOf(d.checks)
}
