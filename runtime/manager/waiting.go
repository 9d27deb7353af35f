package manager

import (
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// entryKind is the kind of an entry in the queue of a machine.
type entryKind uint8

const (
	entryMessage entryKind = iota // a message
	entryModel                    // the model, as it is when it is sent
	entryMachine                  // the creation of a nested machine, once the outer machine runs
)

// queueEntry is something that waits in the queue of a machine until its agent is ready (LC-83).
type queueEntry struct {
	order  uint64 // sequence number; a returned message gets its old position again
	kind   entryKind
	body   message.Body
	corrID string
	path   string // path of the machine to create; for a request, of the instance to drain first
}

// sentRequest is a request or a removal that an agent has not answered yet. After a restart, the manager sends it again
// with the same id (LC-113).
type sentRequest struct {
	order    uint64
	host     int32
	corrID   string
	body     message.Body // a *message.InstanceRequest is stored without its files
	internal bool         // the manager sent it on its own behalf; see sendInternal
	waiter   drainWaiter
}

// idSequence generates message ids in a sequence that continues across all processes of a manager. It is a plain value
// that can be copied.
type idSequence struct {
	origin string
	issued uint64
	ids    message.IDs
}

func newIDSequence(origin string, issued uint64) idSequence {
	return idSequence{origin: origin, issued: issued, ids: message.NewIDs(origin, issued)}
}

func (s *idSequence) next() string {
	s.issued++
	return s.ids.Next()
}

// send sends a message to an agent. If the agent is not ready, the message is queued; the order of messages is kept
// (LC-83, D-20).
func (m *Manager) send(a *app, hostIdx int32, body message.Body, corrID string) {
	m.enqueue(&a.hosts[hostIdx], queueEntry{body: body, corrID: corrID})
	m.flushQueue(a, hostIdx)
}

// enqueue appends an entry to the queue of a machine without sending anything.
func (m *Manager) enqueue(h *host, entry queueEntry) {
	m.lastOrder++
	m.dirty = true
	entry.order = m.lastOrder
	h.queue = append(h.queue, entry)
}

// sendRequest sends a request like send. It replaces a queued request for the same instance, because only the last
// requested state counts (MG-62). The request takes the position of the replaced request, unless a message between them
// concerns an ancestor or a descendant.
//
// Nothing is replaced behind a drain, because without the drain the agent would have executed all requests.
func (m *Manager) sendRequest(a *app, hostIdx int32, r *message.InstanceRequest, mode stopMode) {
	h := &a.hosts[hostIdx]
	next := queueEntry{body: r, corrID: m.corrID}
	if mode == stopAfterDrain && r.Status != lifecycle.DeployedStarted {
		next.path = r.Path
	}

	for at := len(h.queue) - 1; at >= 0 && h.drain == nil; at-- {
		entry := &h.queue[at]
		if entry.order < h.nextMachineOrder {
			break // the entry is for the machine that is being undeployed
		}

		if old, ok := entry.body.(*message.InstanceRequest); ok && old.Path == r.Path {
			m.dirty = true
			reason := i18n.Textf("replaced by a later request for %s", r.Status.String())
			m.reportFinished(entry.corrID, a, r.Path, message.Cancelled, reason)
			entry.body = r
			entry.corrID = next.corrID
			entry.path = next.path
			return
		}

		if arePathsRelated(entry.instancePath(), r.Path) {
			break
		}
	}

	m.enqueue(h, next)
	m.flushQueue(a, hostIdx)
}

// arePathsRelated reports whether two paths are equal, or one is an ancestor of the other.
func arePathsRelated(x, y string) bool {
	if len(x) > len(y) {
		x, y = y, x
	}

	if x == "" || !strings.HasPrefix(y, x) {
		return false
	}

	return len(x) == len(y) || y[len(x)] == '/'
}

// reportFinished tells the client with the given correlation id the outcome of its request. It does nothing if the id
// is empty.
func (m *Manager) reportFinished(corrID string, a *app, path string, o message.Outcome, reason i18n.Text) {
	if corrID != "" {
		m.emit(Finished{ID: corrID, App: a.name, Path: path, Outcome: o, Reason: reason})
	}
}

// flushQueue sends the queued messages of a machine in order, up to the first stop that has to wait for importers.
func (m *Manager) flushQueue(a *app, hostIdx int32) {
	h := &a.hosts[hostIdx]
	isHeldBack := h.drain != nil || h.replay.paused
	if len(h.queue) == 0 || isHeldBack || !m.isReady(a, hostIdx) {
		return
	}

	m.dirty = true
	list := h.queue
	h.queue = nil
	// The model goes first, because the versions in requests refer to it.
	at := slices.IndexFunc(list, func(entry queueEntry) bool { return entry.kind == entryModel })
	if at > 0 && h.protocol > 0 {
		list = slices.Concat(list[at:at+1], list[:at], list[at+1:])
	}

	for at, entry := range list {
		mayNeedDrain := entry.kind == entryMessage && entry.path != ""
		if mayNeedDrain && m.beginDrain(a, hostIdx, entry) {
			h.queue = slices.Concat(list[at:], h.queue)
			return
		}

		switch entry.kind {
		case entryMachine:
			m.createNestedMachine(a, entry)
		case entryModel:
			h.modelEpoch = h.epoch
			h.jobs.upToDate = false
			m.publish(a.agentTarget(hostIdx), m.buildModelSet(a, hostIdx), entry.corrID)
			m.sendProbes(a, hostIdx)
		default:
			m.publishEntry(a, hostIdx, entry)
		}
	}
}

// publishEntry publishes a queued message. Requests and removals are recorded until they are answered.
func (m *Manager) publishEntry(a *app, hostIdx int32, entry queueEntry) {
	switch b := entry.body.(type) {
	case *message.InstanceRequest:
		if reason := m.checkAgentSupport(a, hostIdx, b); reason != "" {
			m.reportFinished(entry.corrID, a, b.Path, message.Rejected, reason)
			m.endRestart(a, b.Path)
			return
		}
		m.forgetRefusal(a, b)
		m.prepareStart(a, hostIdx, b, entry.corrID)

	case *message.InstanceWeight:
		m.sendInternal(a, hostIdx, b, "", drainWaiter{})
		return

	case *message.InstanceRemove:
		if i, ok := a.byPath[b.Path]; ok {
			a.nodes[i].removalID = m.publishRequest(a, hostIdx, entry)
		}
		return

	case *message.InstanceAdd:
		a.hosts[hostIdx].jobs.upToDate = false
		m.publish(a.agentTarget(hostIdx), b, entry.corrID)
		return

	default:
		m.publish(a.agentTarget(hostIdx), b, entry.corrID)
		return
	}

	m.publishRequest(a, hostIdx, entry)
}

// checkAgentSupport returns why the agent of a machine must not get a request, or "" if it may get the request. An
// agent of an earlier release would publish the exports of an instance with the property "for" to all importers, and
// would mistake a reference to a secret for a password.
func (m *Manager) checkAgentSupport(a *app, hostIdx int32, r *message.InstanceRequest) i18n.Text {
	i, ok := a.byPath[r.Path]
	if !ok || a.hosts[hostIdx].protocol > 1 || r.DryRun {
		return ""
	}

	starts := r.Status == lifecycle.DeployedStarted
	deploys := r.Status == lifecycle.DeployedStopped && a.nodes[i].state == lifecycle.NotDeployed

	var feature i18n.Text
	switch decl := a.nodes[i].decl; {
	case starts && model.Consumers(a.graph, decl) != nil:
		feature = "has the property for"
	case (starts || deploys) && m.getsSecret(a, r.Path, decl.Component):
		feature = "needs a secret in a value"
	default:
		return ""
	}

	return i18n.Textf("%s %s, which the agent of %s does not know, because it is of an earlier release; "+
		"give that machine a newer agent", r.Path, feature, a.nodes[a.hosts[hostIdx].node].path)
}

// getsSecret reports whether the recipes of an instance get a secret from its own application or from a bound
// application.
func (m *Manager) getsSecret(a *app, path, component string) bool {
	for _, u := range model.SecretUses(a.graph, m.Instances(a.name)) {
		if u.Reaches(a.graph, path, component) {
			return true
		}
	}

	imports := a.graph.Imports(a.graph.Component(component))
	for _, i := range imports {
		for _, name := range a.bindings[i.Prefix] {
			if other := m.apps[name]; other != nil {
				reaches := func(u model.SecretUse) bool {
					return u.ReachesExternal(i.Prefix, other.descriptor.Exports, imports)
				}
				if slices.ContainsFunc(model.SecretUses(other.graph, m.Instances(name)), reaches) {
					return true
				}
			}
		}
	}

	return false
}

// publishRequest publishes a message that needs an answer, records it as unanswered, and returns its id.
func (m *Manager) publishRequest(a *app, hostIdx int32, entry queueEntry) string {
	id := m.requestIDs.next()
	a.recordUnanswered(id, sentRequest{order: entry.order, host: hostIdx, corrID: entry.corrID, body: entry.body})
	m.publishAs(id, a.agentTarget(hostIdx), a.withRecipeFiles(entry.body), entry.corrID)
	return id
}

// withRecipeFiles returns a copy of a request with the current recipe files and their version, if the request may need
// them (PL-13, MG-62).
func (a *app) withRecipeFiles(b message.Body) message.Body {
	r, ok := b.(*message.InstanceRequest)
	if !ok || r.Status == lifecycle.NotDeployed || r.DryRun {
		return b
	}

	i, ok := a.byPath[r.Path]
	if !ok || (len(a.recipes) == 0 && !a.keepsVersion(i)) {
		return a.withSkipFlag(b)
	}

	full := *r
	full.Files = a.recipeFiles(a.nodes[i].decl.Component)
	full.Version = a.wantedVersion(i)

	if a.nodes[i].pinned {
		a.addPreviousFiles(i, &full)
	} else if r.Status == lifecycle.DeployedStarted && a.keepsVersion(i) {
		full.Upgrade = true
		full.From = a.nodes[i].version
	}

	return a.withSkipFlag(&full)
}

// createNestedMachine creates a machine that was waiting for the machine that contains it.
func (m *Manager) createNestedMachine(a *app, entry queueEntry) {
	i, ok := a.byPath[entry.path]
	if !ok || a.nodes[i].state != lifecycle.NotDeployed {
		return
	}

	corrID := m.corrID
	m.corrID = entry.corrID

	if err := m.createMachine(a, i); err != nil {
		m.emit(Finished{
			ID:      entry.corrID,
			App:     a.name,
			Path:    entry.path,
			Outcome: message.Rejected,
			Reason:  i18n.FromError(err),
		})
	}

	m.corrID = corrID
}

// handleReturned handles a message that the broker returned because the agent has no queue (LC-83, MS-72). A request
// waits at its old position until the agent sends a heartbeat or until the next flush. Other messages are repeated when
// the agent reports that it lacks them.
func (m *Manager) handleReturned(ev fsm.Returned) {
	a := m.apps[ev.To.App]
	if a == nil || ev.To.Kind != message.ToAgent {
		return
	}

	i, ok := a.byPath[ev.To.Path]
	if !ok || !a.nodes[i].isMachine {
		return
	}

	h := &a.hosts[a.nodes[i].host]
	switch b := ev.Msg.Body.(type) {
	case *message.InstanceRequest, *message.InstanceRemove, *message.InstanceDrain, *message.InstanceWeight,
		*message.ProbeQuery, *message.FilesFetch, *message.InstanceRestart:
		r, open := a.unanswered[ev.Msg.ID]
		if !open {
			return
		}

		// In these cases resendUnanswered repeats the message, so that a stop that is being drained stays first in the
		// queue.
		if r.internal || h.drain != nil {
			h.needsResend = true
			a.version++
			break
		}

		delete(a.unanswered, ev.Msg.ID)
		h.requeue(queueEntry{order: r.order, body: r.body, corrID: r.corrID})

	case *message.ExportsResync, *message.InstancesSend:
		m.enqueue(h, queueEntry{body: b, corrID: ev.Msg.Corr})

	case *message.ModelSet, *message.InstanceAdd, *message.BindingChange, *message.ProbesSet, *message.JobsDone,
		*message.ImportsSync:
		h.needsResend = true
		a.version++

	default:
		return
	}

	m.dirty = true
	m.emit(fsm.Wait{Timer: timerFlush, After: m.cfg.FlushEvery})
}

// requeue inserts an entry into the queue at the position that its order gives.
func (h *host) requeue(entry queueEntry) {
	at, _ := slices.BinarySearchFunc(h.queue, entry, func(x, y queueEntry) int {
		if x.order < y.order {
			return -1
		}
		return 1
	})
	h.queue = slices.Insert(slices.Clip(h.queue), at, entry)
}

// cancelOperation drops the queued messages of an earlier Do, and asks agents to cancel the requests that were already
// sent.
func (m *Manager) cancelOperation(a *app, op Cancel) error {
	count := len(a.orderedStops)

	if op.Path == "" {
		a.orderedStops = slices.DeleteFunc(slices.Clone(a.orderedStops), func(stop orderedStop) bool {
			return stop.corrID == op.ID
		})
	}

	found := len(a.orderedStops) < count
	if op.Path == "" && a.rollout.Open() && a.rollout.Correlation() == op.ID {
		found = true
		m.rolloutRun(a).Override("it was cancelled")
	}

	if op.Path == "" && m.automationEngine(a).Cancel(op.ID) {
		found = true
	}

	for k := range a.hosts {
		h := &a.hosts[k]
		kept := h.queue[:0:0]
		for _, entry := range h.queue {
			isOnPath := op.Path == "" || op.Path == entry.instancePath()
			if entry.corrID != op.ID || !entry.requestsState() || !isOnPath {
				kept = append(kept, entry)
				continue
			}

			found = true

			m.emit(Finished{
				ID:      op.ID,
				App:     a.name,
				Path:    entry.instancePath(),
				Outcome: message.Cancelled,
				Reason:  "cancelled before it was sent",
			})
		}

		drainsForStop := h.drain != nil && a.nodes[h.node].state != lifecycle.Undeploying
		stopGone := drainsForStop && (len(kept) == 0 || kept[0].order != h.queue[0].order)
		h.queue = kept
		if stopGone {
			m.undoDrain(a, int32(k))
		}
	}

	for _, id := range a.allUnansweredIDs() {
		r := a.unanswered[id]
		b, ok := r.body.(*message.InstanceRequest)
		if !ok || r.internal || r.corrID != op.ID {
			continue
		}

		if op.Path == "" || op.Path == b.Path {
			found = true
			m.publish(a.agentTarget(r.host), &message.OperationCancel{Request: id}, m.corrID)
		}
	}

	if !found {
		return i18n.Errorf("cancel %s: nothing of it is left to do", op.ID)
	}

	m.markChanged(a)
	return nil
}

// allUnansweredIDs returns the sorted ids of all messages that are not answered yet.
func (a *app) allUnansweredIDs() []string { return slices.Sorted(maps.Keys(a.unanswered)) }

// requestsState reports whether the entry requests a state. Other entries keep the model of an agent up to date and
// cannot be cancelled.
func (entry queueEntry) requestsState() bool {
	_, request := entry.body.(*message.InstanceRequest)
	return request || entry.kind == entryMachine
}

// instancePath returns the path of the instance that an entry concerns, or "" if it concerns the machine as a whole.
func (entry queueEntry) instancePath() string {
	if entry.kind == entryMachine {
		return entry.path
	}

	switch b := entry.body.(type) {
	case *message.InstanceRequest:
		return b.Path
	case *message.InstanceRemove:
		return b.Path
	case *message.InstanceDrain:
		return b.Path
	case *message.InstanceRestart:
		return b.Path
	case *message.ProbeQuery:
		return b.Path
	case *message.FilesFetch:
		return b.Path
	case *message.InstanceAdd:
		return b.Parent + "/" + b.Node.Name
	}

	return ""
}

// Pending is a message for an agent that has not been sent or has not been answered yet (MG-62).
type Pending struct {
	Machine string // path of the machine
	// Type is the type of the message, or "machine.create" for a nested machine that waits for its outer machine.
	Type  string
	Path  string          // path of the instance that it concerns; "" for the machine as a whole
	State lifecycle.State // the requested state
	ID    string          // id of the Do that caused it, for Cancel; "" when there is none
	Sent  bool            // the agent may have it already
}

// PendingMessages returns the open messages of an application, machine by machine. For each machine, the sent messages
// come first.
func (m *Manager) PendingMessages(name string) []Pending {
	a := m.apps[name]
	if a == nil {
		return nil
	}

	var list []Pending
	sent := a.allUnansweredIDs()
	for k := range a.hosts {
		h := &a.hosts[k]
		if h.node < 0 {
			continue
		}

		machine := a.nodes[h.node].path
		for _, id := range sent {
			if r := a.unanswered[id]; r.host == int32(k) && !r.internal {
				list = append(list, newPending(machine, queueEntry{body: r.body, corrID: r.corrID}, true))
			}
		}

		for _, entry := range h.queue {
			list = append(list, newPending(machine, entry, false))
		}
	}

	return list
}

// newPending converts an entry in the queue of a machine into a Pending. Its State is the requested state for an
// instance request, and DeployedStarted for any other entry.
func newPending(machine string, entry queueEntry, sent bool) Pending {
	p := Pending{
		Machine: machine,
		Path:    entry.instancePath(),
		ID:      entry.corrID,
		Sent:    sent,
		State:   lifecycle.DeployedStarted,
	}
	switch {
	case entry.kind == entryMachine:
		p.Type = "machine.create"
	case entry.kind == entryModel:
		p.Type = (*message.ModelSet)(nil).Type()
	default:
		p.Type = entry.body.Type()
	}

	if r, ok := entry.body.(*message.InstanceRequest); ok {
		p.State = r.Status
	}

	return p
}

// sendNow sends a message immediately, to the agent at path or, if path is empty, to all running agents (MG-60). A
// message that cannot be sent now is refused instead of queued.
func (m *Manager) sendNow(a *app, path string, body message.Body) []error {
	if !m.online {
		return []error{i18n.Errorf("%s %s of %s: the broker is not reachable; try again later",
			body.Type(), path, a.name)}
	}

	i, ok := a.byPath[path]
	isMachine := ok && a.nodes[i].isMachine
	if path != "" && !isMachine {
		return []error{noInstanceErrorf(path, "%s %s: %s has no such machine", body.Type(), path, a.name)}
	}

	sent := false
	for k := range a.hosts {
		h := &a.hosts[k]
		if h.node < 0 || a.nodes[h.node].state == lifecycle.NotDeployed {
			continue
		}
		if path != "" && a.nodes[h.node].path != path {
			continue
		}
		sent = true
		m.publish(a.agentTarget(int32(k)), body, m.corrID)
	}

	if !sent && path != "" {
		return []error{i18n.Errorf("%s %s: the machine is NOT_DEPLOYED, there is no agent", body.Type(), path)}
	}

	return nil
}
