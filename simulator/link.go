package simulator

import (
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/simulator/profile"
	"github.com/roboconf/workbench/simulator/trace"
)

const (
	resendDelay       = time.Second      // time until a lost message is sent again (MS-72)
	cutDetectionDelay = 20 * time.Second // time until missing heartbeats of the broker reveal a cut link
	prefetch          = 32               // number of messages delivered together (MS-74)
)

// link is the connection between a client and the broker, with the messages in transit. The messages of one client stay
// in order, as do the messages in its queue. Messages of different clients can arrive in any order.
type link struct {
	rng       rng
	connected bool // whether the client has a session with the broker
	cut       bool // whether this link is partitioned
	open      bool // whether messages can pass, because it is connected and not cut
	stale     bool // whether the session has ended without the client knowing yet
	gen       uint32

	delay, jitter time.Duration
	drop, dup     float64
	rate          int // bytes per second, or 0 for no limit

	// out[head:] holds the messages that were sent, but have not reached the broker yet.
	out  []outgoing
	head int
	// lastAt is the time at which the last message of out arrives.
	lastAt time.Duration
	// sentAtStep is the number of the step that sent the last message of out.
	sentAtStep int
	// upScheduled and downScheduled are set while an arrival at the broker or at the client is scheduled.
	upScheduled, downScheduled bool

	sent     recentMessages[outgoing]          // the latest messages that the broker accepted
	received recentMessages[*message.Envelope] // the latest messages that the client accepted
}

type outgoingKind uint8

const (
	publication outgoingKind = iota
	binding
	unbinding
)

// outgoing is a message or a request on its way from a client to the broker.
type outgoing struct {
	at          time.Duration // earliest arrival
	kind        outgoingKind
	isDuplicate bool // whether it is a duplicate, sent because the publisher missed the confirmation
	to          message.Target
	msg         *message.Envelope
}

// drawLatency returns the transit time of the next message.
func (w *World) drawLatency(l *link) time.Duration {
	r := w.options.Profile.Latency()
	took := l.rng.durationBetween(r.Min, r.Max) + l.delay
	if l.jitter > 0 {
		took += l.rng.durationBetween(0, l.jitter)
	}

	return took
}

// transferTime returns how long a message occupies a link with a limited rate.
func (l *link) transferTime(m *message.Envelope) time.Duration {
	if l.rate == 0 || m == nil {
		return 0
	}

	text, err := message.Encode(m)
	if err != nil {
		return 0 // A message that cannot be encoded is not sent (see encodeAndDecode).
	}

	return (time.Duration(len(text)) * time.Second / time.Duration(l.rate)).Round(timeResolution)
}

// sendToBroker adds a message to the link of a client. Messages of one step usually arrive together.
func (w *World) sendToBroker(c *client, p outgoing) {
	l := &c.link
	if l.sentAtStep == w.steps && len(l.out) > l.head && l.rng.intN(8) != 0 {
		p.at = l.lastAt
	} else {
		p.at = max(l.lastAt, w.now+w.drawLatency(l))
	}

	p.at += l.transferTime(p.msg)
	l.lastAt = p.at
	l.sentAtStep = w.steps
	l.out = append(l.out, p)
	w.scheduleUpstream(c)
}

// scheduleUpstream schedules the next arrival of a client's messages at the broker.
func (w *World) scheduleUpstream(c *client) {
	l := &c.link
	if !l.open || l.upScheduled || l.head == len(l.out) {
		return
	}

	l.upScheduled = true
	w.scheduleEvent(c, onBrokerArrival, l.out[l.head].at-w.now, uint64(l.gen))
}

// deliverToBroker passes all due messages of a client to the broker.
func (w *World) deliverToBroker(c *client, gen uint64) {
	l := &c.link
	if uint64(l.gen) != gen {
		return
	}

	l.upScheduled = false

	for l.head < len(l.out) && l.out[l.head].at <= w.now {
		if l.rng.happens(l.drop) {
			l.out[l.head].at = w.now + resendDelay
			break
		}

		p := l.out[l.head]
		l.out[l.head] = outgoing{}
		l.head++
		w.handleAtBroker(c, p)
	}

	l.compact()
	w.scheduleUpstream(c)
}

// compact frees the memory of the messages that have arrived.
func (l *link) compact() {
	if l.head == len(l.out) {
		l.out = l.out[:0]
		l.head = 0
	} else if l.head > 64 && l.head > len(l.out)/2 {
		n := copy(l.out, l.out[l.head:])
		clear(l.out[n:])
		l.out = l.out[:n]
		l.head = 0
	}
}

// handleAtBroker lets the broker process a message or a request.
func (w *World) handleAtBroker(c *client, p outgoing) {
	switch p.kind {
	case binding:
		w.broker.Bind(c.queue, p.to)
		c.repeats.askedAt = w.handled
		return
	case unbinding:
		w.broker.Unbind(c.queue, p.to)
		return
	}

	if p.msg.Expired(w.clock()) {
		return
	}

	routed := w.route(c, p)
	w.recordConfirmed(&c.link, p)
	for _, q := range routed {
		w.scheduleDownstream(w.ownerOf(q))
	}

	if len(routed) == 0 && p.to.Direct() {
		w.noteUnroutable(p)
	}

	if l := &c.link; !p.isDuplicate && l.rng.happens(l.dup) {
		p.isDuplicate = true
		p.at = max(l.lastAt, w.now+resendDelay)
		l.lastAt = p.at
		l.out = append(l.out, p)
	}
}

// noteUnroutable traces a direct message that has no recipient, because its machine and that machine's queue no longer
// exist.
func (w *World) noteUnroutable(p outgoing) {
	if w.options.Messages {
		w.addTrace(trace.Entry{
			Kind:  trace.Message,
			Path:  p.to.Path,
			Words: i18n.Textf("nobody receives %s", p.msg.Type),
		})
	}
}

// scheduleDownstream schedules the next delivery from the queue of a client.
func (w *World) scheduleDownstream(c *client) {
	l := &c.link
	canReceive := c.stateMachine != nil && l.open
	if !canReceive || l.downScheduled || w.broker.Ready(c.queue) == 0 {
		return
	}

	l.downScheduled = true
	took := w.drawLatency(l)
	if l.rate > 0 {
		for m := range w.broker.Waiting(c.queue) {
			took += l.transferTime(m)
			break
		}
	}

	w.scheduleEvent(c, onClientArrival, took, uint64(l.gen))
}

// deliverToClient delivers a batch of messages from the queue of a client.
func (w *World) deliverToClient(c *client, gen uint64) {
	l := &c.link
	if uint64(l.gen) != gen || c.stateMachine == nil {
		return
	}

	l.downScheduled = false
	batchSize := prefetch
	if c.machine == nil {
		batchSize *= 8
	}

	if l.rate > 0 {
		batchSize = 1 // With a limited rate, messages are delivered one by one.
	}

	for n := min(w.broker.Ready(c.queue), batchSize); n > 0 && c.stateMachine != nil; n-- {
		if l.rng.happens(l.drop) {
			l.downScheduled = true
			w.scheduleEvent(c, onClientArrival, resendDelay, uint64(l.gen))
			return
		}
		w.deliverNextMessage(c)
	}

	w.scheduleDownstream(c)
}

// deliverNextMessage passes the next message in the queue to the client, and acknowledges it.
func (w *World) deliverNextMessage(c *client) {
	d, ok := w.broker.Take(c.queue)
	if !ok {
		return
	}

	if !d.Again && c.link.rng.happens(c.link.dup) {
		w.broker.Repeat(c.queue, d.Msg)
	}
	if !isPeriodicMessage(d.Msg) && !w.isRoutineMessage(d.Msg) {
		w.lastActivity = w.now
	}

	if w.options.Messages {
		w.addTrace(trace.Entry{
			Kind:  trace.Message,
			Path:  c.path,
			Words: i18n.Textf("receives %s from %s", d.Msg.Type, d.Msg.From.Scope),
		})
	}

	w.stepClient(c, fsm.Delivered{Msg: d.Msg})
	w.broker.Ack(c.queue)
	w.recordAcknowledged(&c.link, d.Msg)
}

// connectClient opens the session of a process with the broker, if the link allows it.
func (w *World) connectClient(c *client, gen uint64) {
	l := &c.link
	isObsolete := uint64(l.gen) != gen || c.stateMachine == nil
	if isObsolete || l.connected || w.isCut(c) {
		return
	}

	if c.queue == 0 {
		c.queue = w.declareQueue(c)
	}

	l.connected = true
	l.stale = false
	w.refreshLink(c)
	w.noteManagerConnected(c)

	if c.machine != nil {
		w.addTrace(trace.Entry{Kind: trace.Machine, Path: c.path, Words: "agent connected"})
	}

	w.stepClient(c, fsm.Connected{})
}

// isCut reports whether a client cannot reach the broker, because it is partitioned or the broker is stopped.
func (w *World) isCut(c *client) bool { return w.isPartitioned(c) || w.brokerStopped }

// isPartitioned reports whether the network lets no message pass between a client and the broker.
func (w *World) isPartitioned(c *client) bool {
	return c.link.cut || w.brokerUnreachable || c.paused || c.displaced
}

// refreshLink recomputes whether messages can pass, invalidates the scheduled arrivals and schedules them again.
func (w *World) refreshLink(c *client) {
	w.resumeHeartbeats(c)

	l := &c.link
	l.gen++
	l.upScheduled = false
	l.downScheduled = false
	w.broker.Requeue(c.queue)
	l.open = l.connected && !w.isCut(c)
	w.scheduleUpstream(c)
	w.scheduleDownstream(c)
}

// partitionLink cuts the link of a client. The client notices this later.
func (w *World) partitionLink(c *client) {
	w.refreshLink(c)
	if c.link.connected && c.stateMachine != nil {
		w.scheduleEvent(c, onLost, cutDetectionDelay, uint64(c.link.gen))
	}
}

// reportUnreachable informs a client that the broker is unreachable.
func (w *World) reportUnreachable(c *client, gen uint64) {
	l := &c.link
	if uint64(l.gen) != gen || c.stateMachine == nil || !w.isCut(c) {
		return
	}

	l.connected = false
	l.stale = false
	w.refreshLink(c)
	w.stepClient(c, fsm.Lost{Reason: "the broker does not answer"})
}

// resetConnection breaks the connection of a client. The client notices this immediately and reconnects.
func (w *World) resetConnection(c *client) {
	if c.stateMachine == nil || !c.link.connected || c.paused {
		return
	}

	w.dropSession(c, "the connection was reset")

	if c.stateMachine != nil {
		w.scheduleConnect(c)
	}
}

// restoreLink restores the link of a client. The client may then learn that its session has ended.
func (w *World) restoreLink(c *client) {
	if c.link.stale && c.stateMachine != nil && !w.isPartitioned(c) {
		w.dropSession(c, "the broker ended")
	}

	w.refreshLink(c)

	if c.stateMachine != nil && !c.link.connected {
		w.scheduleConnect(c)
	}
}

// scheduleConnect schedules the connection of a process to the broker.
func (w *World) scheduleConnect(c *client) {
	w.scheduleEvent(c, onConnect,
		c.link.rng.durationBetween(profile.Join.Min, profile.Join.Max)+c.link.delay, uint64(c.link.gen))
}

// hasPendingTraffic reports whether anything other than a periodic message is on its way to the broker.
func (l *link) hasPendingTraffic() bool {
	for i := l.head; i < len(l.out); i++ {
		if l.out[i].kind != publication {
			return true
		}
		if !isPeriodicMessage(l.out[i].msg) {
			return true
		}
	}

	return false
}

// isPeriodicMessage reports whether a message is periodic, and therefore also sent at rest.
func isPeriodicMessage(m *message.Envelope) bool {
	switch m.Body.(type) {
	case *message.AgentHeartbeat, *message.ProbeEvent, *message.ProbeReport:
		return true
	}
	return false
}

// keepDurableMessages reduces the outbox of a killed process to the messages that it had saved to disk.
func (l *link) keepDurableMessages() {
	kept := l.out[:0:0]
	for _, p := range l.out[l.head:] {
		if p.kind == publication && isDurable(p.msg.Body) {
			kept = append(kept, p)
		}
	}

	l.out = kept
	l.head = 0
}

// isDurable reports whether an agent saves a message to disk before it sends the message.
func isDurable(b message.Body) bool {
	switch b.(type) {
	case *message.InstanceChanged, *message.InstanceRemoved, *message.RequestResult,
		*message.ImportAdd, *message.ImportRemove, *message.ImportRequest, *message.ImportsSynced:
		return true
	}
	return false
}
