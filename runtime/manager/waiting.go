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
type waitingFor uint8

const (
	waitingBody    waitingFor = iota // a message
	waitingModel                     // the model, as it is when it is sent
	waitingMachine                   // the creation of a nested machine, once the outer machine runs
)

// queueEntry is something that waits in the queue of a machine until its agent is ready (LC-83).
type waiting struct {
	order uint64 // sequence number; a returned message gets its old position again
	what  waitingFor
	body  message.Body
	corr  string
	path  string // path of the machine to create; for a request, of the instance to drain first
}

// sentRequest is a request or a removal that an agent has not answered yet. After a restart, the manager sends it again
// with the same id (LC-113).
type asked struct {
	order  uint64
	host   int32
	corr   string
	body   message.Body // a *message.InstanceRequest is stored without its files
	own    bool         // the manager sent it on its own behalf; see sendInternal
	waiter waiter
}

// idSequence generates message ids in a sequence that continues across all processes of a manager. It is a plain value
// that can be copied.
type askIDs struct {
	origin string
	given  uint64
	ids    message.IDs
}

func newAskIDs(origin string, given uint64) askIDs {
	return askIDs{origin: origin, given: given, ids: message.NewIDs(origin, given)}
}

func (i *askIDs) next() string {
	i.given++
	return i.ids.Next()
}

// send sends a message to an agent. If the agent is not ready, the message is queued; the order of messages is kept
// (LC-83, D-20).
func (m *Manager) send(a *app, k int32, body message.Body, corr string) {
	m.enqueue(&a.hosts[k], waiting{body: body, corr: corr})
	m.flush(a, k)
}

// enqueue appends an entry to the queue of a machine without sending anything.
func (m *Manager) enqueue(h *host, w waiting) {
	m.queued++
	m.dirty = true
	w.order = m.queued
	h.waiting = append(h.waiting, w)
}

// sendRequest sends a request like send. It replaces a queued request for the same instance, because only the last
// requested state counts (MG-62). The request takes the position of the replaced request, unless a message between them
// concerns an ancestor or a descendant.
//
// Nothing is replaced behind a drain, because without the drain the agent would have executed all requests.
func (m *Manager) sendRequest(a *app, k int32, r *message.InstanceRequest, how pace) {
	h := &a.hosts[k]
	next := waiting{body: r, corr: m.corr}
	if how == drained && r.Status != lifecycle.DeployedStarted {
		next.path = r.Path
	}

	for at := len(h.waiting) - 1; at >= 0 && h.drain == nil; at-- {
		w := &h.waiting[at]
		if w.order < h.renewed {
			break // the entry is for the machine that is being undeployed
		}

		if old, ok := w.body.(*message.InstanceRequest); ok && old.Path == r.Path {
			m.dirty = true
			reason := i18n.Textf("replaced by a later request for %s", r.Status.String())
			m.reportFinished(w.corr, a, r.Path, message.Cancelled, reason)
			w.body = r
			w.corr = next.corr
			w.path = next.path
			return
		}

		if related(w.about(), r.Path) {
			break
		}
	}

	m.enqueue(h, next)
	m.flush(a, k)
}

// arePathsRelated reports whether two paths are equal, or one is an ancestor of the other.
func related(x, y string) bool {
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
func (m *Manager) reportFinished(corr string, a *app, path string, o message.Outcome, reason i18n.Text) {
	if corr != "" {
		m.do(Finished{ID: corr, App: a.name, Path: path, Outcome: o, Reason: reason})
	}
}

// flushQueue sends the queued messages of a machine in order, up to the first stop that has to wait for importers.
func (m *Manager) flush(a *app, k int32) {
	h := &a.hosts[k]
	isHeldBack := h.drain != nil || h.replays.held
	if len(h.waiting) == 0 || isHeldBack || !m.ready(a, k) {
		return
	}

	m.dirty = true
	list := h.waiting
	h.waiting = nil
	// The model goes first, because the versions in requests refer to it.
	at := slices.IndexFunc(list, func(w waiting) bool { return w.what == waitingModel })
	if at > 0 && h.protocol > 0 {
		list = slices.Concat(list[at:at+1], list[:at], list[at+1:])
	}

	for at, w := range list {
		mayNeedDrain := w.what == waitingBody && w.path != ""
		if mayNeedDrain && m.beginDrain(a, k, w) {
			h.waiting = slices.Concat(list[at:], h.waiting)
			return
		}

		switch w.what {
		case waitingMachine:
			m.createNested(a, w)
		case waitingModel:
			h.model = h.epoch
			h.jobs.current = false
			m.publish(a.agent(k), m.modelSet(a, k), w.corr)
			m.sendProbes(a, k)
		default:
			m.hand(a, k, w)
		}
	}
}

// publishEntry publishes a queued message. Requests and removals are recorded until they are answered.
func (m *Manager) hand(a *app, k int32, w waiting) {
	switch b := w.body.(type) {
	case *message.InstanceRequest:
		if reason := m.tooNewFor(a, k, b); reason != "" {
			m.reportFinished(w.corr, a, b.Path, message.Rejected, reason)
			m.endRestart(a, b.Path)
			return
		}
		m.forgetRefusal(a, b)
		m.prepareStart(a, k, b, w.corr)

	case *message.InstanceWeight:
		m.askAhead(a, k, b, "", waiter{})
		return

	case *message.InstanceRemove:
		if i, ok := a.paths[b.Path]; ok {
			a.nodes[i].removal = m.ask(a, k, w)
		}
		return

	case *message.InstanceAdd:
		a.hosts[k].jobs.current = false
		m.publish(a.agent(k), b, w.corr)
		return

	default:
		m.publish(a.agent(k), b, w.corr)
		return
	}

	m.ask(a, k, w)
}

// checkAgentSupport returns why the agent of a machine must not get a request, or "" if it may get the request. An
// agent of an earlier release would publish the exports of an instance with the property "for" to all importers, and
// would mistake a reference to a secret for a password.
func (m *Manager) tooNewFor(a *app, k int32, r *message.InstanceRequest) i18n.Text {
	i, ok := a.paths[r.Path]
	if !ok || a.hosts[k].protocol > 1 || r.DryRun {
		return ""
	}

	starts := r.Status == lifecycle.DeployedStarted
	deploys := r.Status == lifecycle.DeployedStopped && a.nodes[i].state == lifecycle.NotDeployed

	var unknown i18n.Text
	switch decl := a.nodes[i].decl; {
	case starts && model.Consumers(a.graph, decl) != nil:
		unknown = "has the property for"
	case (starts || deploys) && m.getsSecret(a, r.Path, decl.Component):
		unknown = "needs a secret in a value"
	default:
		return ""
	}

	return i18n.Textf("%s %s, which the agent of %s does not know, because it is of an earlier release; "+
		"give that machine a newer agent", r.Path, unknown, a.nodes[a.hosts[k].node].path)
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
func (m *Manager) ask(a *app, k int32, w waiting) string {
	id := m.asking.next()
	a.setAsked(id, asked{order: w.order, host: k, corr: w.corr, body: w.body})
	m.publishAs(id, a.agent(k), a.complete(w.body), w.corr)
	return id
}

// withRecipeFiles returns a copy of a request with the current recipe files and their version, if the request may need
// them (PL-13, MG-62).
func (a *app) complete(b message.Body) message.Body {
	r, ok := b.(*message.InstanceRequest)
	if !ok || r.Status == lifecycle.NotDeployed || r.DryRun {
		return b
	}

	i, ok := a.paths[r.Path]
	if !ok || (len(a.recipes) == 0 && !a.keepsVersion(i)) {
		return a.withSkip(b)
	}

	full := *r
	full.Files = a.files(a.nodes[i].decl.Component)
	full.Version = a.wantedVersion(i)

	if a.nodes[i].pinned {
		a.completePinned(i, &full)
	} else if r.Status == lifecycle.DeployedStarted && a.keepsVersion(i) {
		full.Upgrade = true
		full.From = a.nodes[i].version
	}

	return a.withSkip(&full)
}

// createNestedMachine creates a machine that was waiting for the machine that contains it.
func (m *Manager) createNested(a *app, w waiting) {
	i, ok := a.paths[w.path]
	if !ok || a.nodes[i].state != lifecycle.NotDeployed {
		return
	}

	corr := m.corr
	m.corr = w.corr

	if err := m.createMachine(a, i); err != nil {
		m.do(Finished{ID: w.corr, App: a.name, Path: w.path, Outcome: message.Rejected, Reason: i18n.FromError(err)})
	}

	m.corr = corr
}

// handleReturned handles a message that the broker returned because the agent has no queue (LC-83, MS-72). A request
// waits at its old position until the agent sends a heartbeat or until the next flush. Other messages are repeated when
// the agent reports that it lacks them.
func (m *Manager) returned(ev fsm.Returned) {
	a := m.apps[ev.To.App]
	if a == nil || ev.To.Kind != message.ToAgent {
		return
	}

	i, ok := a.paths[ev.To.Path]
	if !ok || !a.nodes[i].machine {
		return
	}

	h := &a.hosts[a.nodes[i].host]
	switch b := ev.Msg.Body.(type) {
	case *message.InstanceRequest, *message.InstanceRemove, *message.InstanceDrain, *message.InstanceWeight,
		*message.ProbeQuery, *message.InstanceRestart:
		r, open := a.asked[ev.Msg.ID]
		if !open {
			return
		}

		// In these cases resendUnanswered repeats the message, so that a stop that is being drained stays first in the
		// queue.
		if r.own || h.drain != nil {
			h.unsure = true
			a.version++
			break
		}

		delete(a.asked, ev.Msg.ID)
		h.put(waiting{order: r.order, body: r.body, corr: r.corr})

	case *message.ExportsResync, *message.InstancesSend:
		m.enqueue(h, waiting{body: b, corr: ev.Msg.Corr})

	case *message.ModelSet, *message.InstanceAdd, *message.BindingChange, *message.ProbesSet, *message.JobsDone,
		*message.ImportsSync:
		h.unsure = true
		a.version++

	default:
		return
	}

	m.dirty = true
	m.do(fsm.Wait{Timer: timerFlush, After: m.cfg.FlushEvery})
}

// requeue inserts an entry into the queue at the position that its order gives.
func (h *host) put(w waiting) {
	at, _ := slices.BinarySearchFunc(h.waiting, w, func(x, y waiting) int {
		if x.order < y.order {
			return -1
		}
		return 1
	})
	h.waiting = slices.Insert(slices.Clip(h.waiting), at, w)
}

// cancelOperation drops the queued messages of an earlier Do, and asks agents to cancel the requests that were already
// sent.
func (m *Manager) cancel(a *app, op Cancel) error {
	count := len(a.descents)

	if op.Path == "" {
		a.descents = slices.DeleteFunc(slices.Clone(a.descents), func(d descent) bool { return d.corr == op.ID })
	}

	found := len(a.descents) < count
	if op.Path == "" && a.rollout.Open() && a.rollout.Correlation() == op.ID {
		found = true
		m.rolling(a).Override("it was cancelled")
	}

	if op.Path == "" && m.engine(a).Cancel(op.ID) {
		found = true
	}

	for k := range a.hosts {
		h := &a.hosts[k]
		kept := h.waiting[:0:0]
		for _, w := range h.waiting {
			isOnPath := op.Path == "" || op.Path == w.about()
			if w.corr != op.ID || !w.asks() || !isOnPath {
				kept = append(kept, w)
				continue
			}

			found = true

			m.do(Finished{
				ID:      op.ID,
				App:     a.name,
				Path:    w.about(),
				Outcome: message.Cancelled,
				Reason:  "cancelled before it was sent",
			})
		}

		drainsForStop := h.drain != nil && a.nodes[h.node].state != lifecycle.Undeploying
		stopGone := drainsForStop && (len(kept) == 0 || kept[0].order != h.waiting[0].order)
		h.waiting = kept
		if stopGone {
			m.undoDrain(a, int32(k))
		}
	}

	for _, id := range a.open() {
		r := a.asked[id]
		b, ok := r.body.(*message.InstanceRequest)
		if !ok || r.own || r.corr != op.ID {
			continue
		}

		if op.Path == "" || op.Path == b.Path {
			found = true
			m.publish(a.agent(r.host), &message.OperationCancel{Request: id}, m.corr)
		}
	}

	if !found {
		return i18n.Errorf("cancel %s: nothing of it is left to do", op.ID)
	}

	m.touch(a)
	return nil
}

// allUnansweredIDs returns the sorted ids of all messages that are not answered yet.
func (a *app) open() []string { return slices.Sorted(maps.Keys(a.asked)) }

// requestsState reports whether the entry requests a state. Other entries keep the model of an agent up to date and
// cannot be cancelled.
func (w waiting) asks() bool {
	_, request := w.body.(*message.InstanceRequest)
	return request || w.what == waitingMachine
}

// instancePath returns the path of the instance that an entry concerns, or "" if it concerns the machine as a whole.
func (w waiting) about() string {
	if w.what == waitingMachine {
		return w.path
	}

	switch b := w.body.(type) {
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

// Pendings returns the open messages of an application, machine by machine. For each machine, the sent messages come
// first.
func (m *Manager) Pendings(name string) []Pending {
	a := m.apps[name]
	if a == nil {
		return nil
	}

	var list []Pending
	sent := a.open()
	for k := range a.hosts {
		h := &a.hosts[k]
		if h.node < 0 {
			continue
		}

		at := a.nodes[h.node].path
		for _, id := range sent {
			if r := a.asked[id]; r.host == int32(k) && !r.own {
				list = append(list, pending(at, waiting{body: r.body, corr: r.corr}, true))
			}
		}

		for _, w := range h.waiting {
			list = append(list, pending(at, w, false))
		}
	}

	return list
}

func pending(at string, w waiting, sent bool) Pending {
	p := Pending{Machine: at, Path: w.about(), ID: w.corr, Sent: sent, State: lifecycle.DeployedStarted}
	switch {
	case w.what == waitingMachine:
		p.Type = "machine.create"
	case w.what == waitingModel:
		p.Type = (*message.ModelSet)(nil).Type()
	default:
		p.Type = w.body.Type()
	}

	if r, ok := w.body.(*message.InstanceRequest); ok {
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

	i, ok := a.paths[path]
	isMachine := ok && a.nodes[i].machine
	if path != "" && !isMachine {
		return []error{noInstance(path, "%s %s: %s has no such machine", body.Type(), path, a.name)}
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
		m.publish(a.agent(int32(k)), body, m.corr)
	}

	if !sent && path != "" {
		return []error{i18n.Errorf("%s %s: the machine is NOT_DEPLOYED, there is no agent", body.Type(), path)}
	}

	return nil
}
