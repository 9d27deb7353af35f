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
	retry             = time.Second      // time until a lost message is sent again (MS-72)
	cutDetectionDelay = 20 * time.Second // time until missing heartbeats of the broker reveal a cut link
	prefetch          = 32               // number of messages delivered together (MS-74)
)

// link is the connection between a client and the broker, with the messages in transit. The messages of one client stay
// in order, as do the messages in its queue. Messages of different clients can arrive in any order.
type link struct {
	luck      chance
	connected bool // whether the client has a session with the broker
	cut       bool // whether this link is partitioned
	open      bool // whether messages can pass, because it is connected and not cut
	stale     bool // whether the session has ended without the client knowing yet
	gen       uint32

	delay, jitter time.Duration
	drop, dup     float64
	rate          int // bytes per second, or 0 for no limit

	// out[head:] holds the messages that were sent, but have not reached the broker yet.
	out  []posted
	head int
	// lastAt is the time at which the last message of out arrives.
	lastAt time.Duration
	// sentAtStep is the number of the step that sent the last message of out.
	sentAt int
	// upScheduled and downScheduled are set while an arrival at the broker or at the client is scheduled.
	upBusy, downB bool

	sent  latest[posted]            // the latest messages that the broker accepted
	heard latest[*message.Envelope] // the latest messages that the client accepted
}

type postedKind uint8

const (
	publication postedKind = iota
	binding
	unbinding
)

// outgoing is a message or a request on its way from a client to the broker.
type posted struct {
	at    time.Duration // earliest arrival
	what  postedKind
	again bool // whether it is a duplicate, sent because the publisher missed the confirmation
	to    message.Target
	msg   *message.Envelope
}

// latency returns the transit time of the next message.
func (w *World) latency(l *link) time.Duration {
	r := w.options.Profile.Latency()
	took := l.luck.between(r.Min, r.Max) + l.delay
	if l.jitter > 0 {
		took += l.luck.between(0, l.jitter)
	}

	return took
}

// transferTime returns how long a message occupies a link with a limited rate.
func (l *link) weight(m *message.Envelope) time.Duration {
	if l.rate == 0 || m == nil {
		return 0
	}

	text, err := message.Encode(m)
	if err != nil {
		return 0 // A message that cannot be encoded is not sent (see encodeAndDecode).
	}

	return (time.Duration(len(text)) * time.Second / time.Duration(l.rate)).Round(grain)
}

// sendToBroker adds a message to the link of a client. Messages of one step usually arrive together.
func (w *World) send(c *client, p posted) {
	l := &c.link
	if l.sentAt == w.steps && len(l.out) > l.head && l.luck.below(8) != 0 {
		p.at = l.lastAt
	} else {
		p.at = max(l.lastAt, w.now+w.latency(l))
	}

	p.at += l.weight(p.msg)
	l.lastAt = p.at
	l.sentAt = w.steps
	l.out = append(l.out, p)
	w.pumpUp(c)
}

// scheduleUpstream schedules the next arrival of a client's messages at the broker.
func (w *World) pumpUp(c *client) {
	l := &c.link
	if !l.open || l.upBusy || l.head == len(l.out) {
		return
	}

	l.upBusy = true
	w.at(c, onUp, l.out[l.head].at-w.now, uint64(l.gen))
}

// deliverToBroker passes all due messages of a client to the broker.
func (w *World) up(c *client, gen uint64) {
	l := &c.link
	if uint64(l.gen) != gen {
		return
	}

	l.upBusy = false

	for l.head < len(l.out) && l.out[l.head].at <= w.now {
		if l.luck.hits(l.drop) {
			l.out[l.head].at = w.now + retry
			break
		}

		p := l.out[l.head]
		l.out[l.head] = posted{}
		l.head++
		w.arrive(c, p)
	}

	l.shrink()
	w.pumpUp(c)
}

// compact frees the memory of the messages that have arrived.
func (l *link) shrink() {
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
func (w *World) arrive(c *client, p posted) {
	switch p.what {
	case binding:
		w.broker.Bind(c.queue, p.to)
		return
	case unbinding:
		w.broker.Unbind(c.queue, p.to)
		return
	}

	if p.msg.Expired(w.clock()) {
		return
	}

	routed := w.broker.Publish(p.to, p.msg)
	w.confirmed(&c.link, p)
	for _, q := range routed {
		w.pumpDown(w.clients[w.owners[q-1]])
	}

	if len(routed) == 0 && p.to.Direct() {
		w.unroutable(p)
	}

	if l := &c.link; !p.again && l.luck.hits(l.dup) {
		p.again = true
		p.at = max(l.lastAt, w.now+retry)
		l.lastAt = p.at
		l.out = append(l.out, p)
	}
}

// noteUnroutable traces a direct message that has no recipient, because its machine and that machine's queue no longer
// exist.
func (w *World) unroutable(p posted) {
	if w.options.Messages {
		w.note(trace.Entry{Kind: trace.Message, Path: p.to.Path, Words: i18n.Textf("nobody receives %s", p.msg.Type)})
	}
}

// scheduleDownstream schedules the next delivery from the queue of a client.
func (w *World) pumpDown(c *client) {
	l := &c.link
	canReceive := c.mind != nil && l.open
	if !canReceive || l.downB || w.broker.Ready(c.queue) == 0 {
		return
	}

	l.downB = true
	took := w.latency(l)
	if l.rate > 0 {
		for m := range w.broker.Waiting(c.queue) {
			took += l.weight(m)
			break
		}
	}

	w.at(c, onDown, took, uint64(l.gen))
}

// deliverToClient delivers a batch of messages from the queue of a client.
func (w *World) down(c *client, gen uint64) {
	l := &c.link
	if uint64(l.gen) != gen || c.mind == nil {
		return
	}

	l.downB = false
	maximum := prefetch
	if c.box == nil {
		maximum *= 8
	}

	if l.rate > 0 {
		maximum = 1 // With a limited rate, messages are delivered one by one.
	}

	for n := min(w.broker.Ready(c.queue), maximum); n > 0 && c.mind != nil; n-- {
		if l.luck.hits(l.drop) {
			l.downB = true
			w.at(c, onDown, retry, uint64(l.gen))
			return
		}
		w.deliver(c)
	}

	w.pumpDown(c)
}

// deliverNextMessage passes the next message in the queue to the client, and acknowledges it.
func (w *World) deliver(c *client) {
	d, ok := w.broker.Take(c.queue)
	if !ok {
		return
	}

	if !d.Again && c.link.luck.hits(c.link.dup) {
		w.broker.Repeat(c.queue, d.Msg)
	}
	if !beats(d.Msg) && !w.routine(d.Msg) {
		w.active = w.now
	}

	if w.options.Messages {
		w.note(trace.Entry{
			Kind:  trace.Message,
			Path:  c.path,
			Words: i18n.Textf("receives %s from %s", d.Msg.Type, d.Msg.From.Scope),
		})
	}

	w.step(c, fsm.Delivered{Msg: d.Msg})
	w.broker.Ack(c.queue)
	w.acknowledged(&c.link, d.Msg)
}

// connectClient opens the session of a process with the broker, if the link allows it.
func (w *World) connect(c *client, gen uint64) {
	l := &c.link
	isObsolete := uint64(l.gen) != gen || c.mind == nil
	if isObsolete || l.connected || w.isCut(c) {
		return
	}

	if c.queue == 0 {
		c.queue = w.declare(c)
	}

	l.connected = true
	l.stale = false
	w.reopen(c)
	w.met(c)

	if c.box != nil {
		w.note(trace.Entry{Kind: trace.Machine, Path: c.path, Words: "agent connected"})
	}

	w.step(c, fsm.Connected{})
}

// isCut reports whether a client cannot reach the broker, because it is partitioned or the broker is stopped.
func (w *World) isCut(c *client) bool { return w.severed(c) || w.stopped }

// isPartitioned reports whether the network lets no message pass between a client and the broker.
func (w *World) severed(c *client) bool { return c.link.cut || w.away || c.paused || c.displaced }

// refreshLink recomputes whether messages can pass, invalidates the scheduled arrivals and schedules them again.
func (w *World) reopen(c *client) {
	l := &c.link
	l.gen++
	l.upBusy = false
	l.downB = false
	w.broker.Requeue(c.queue)
	l.open = l.connected && !w.isCut(c)
	w.pumpUp(c)
	w.pumpDown(c)
}

// partitionLink cuts the link of a client. The client notices this later.
func (w *World) partition(c *client) {
	w.reopen(c)
	if c.link.connected && c.mind != nil {
		w.at(c, onLost, cutDetectionDelay, uint64(c.link.gen))
	}
}

// reportUnreachable informs a client that the broker is unreachable.
func (w *World) lose(c *client, gen uint64) {
	l := &c.link
	if uint64(l.gen) != gen || c.mind == nil || !w.isCut(c) {
		return
	}

	l.connected = false
	l.stale = false
	w.reopen(c)
	w.step(c, fsm.Lost{Reason: "the broker does not answer"})
}

// resetConnection breaks the connection of a client. The client notices this immediately and reconnects.
func (w *World) reset(c *client) {
	if c.mind == nil || !c.link.connected || c.paused {
		return
	}

	w.lost(c, "the connection was reset")

	if c.mind != nil {
		w.join(c)
	}
}

// restoreLink restores the link of a client. The client may then learn that its session has ended.
func (w *World) heal(c *client) {
	if c.link.stale && c.mind != nil && !w.severed(c) {
		w.lost(c, "the broker ended")
	}

	w.reopen(c)

	if c.mind != nil && !c.link.connected {
		w.join(c)
	}
}

// scheduleConnect schedules the connection of a process to the broker.
func (w *World) join(c *client) {
	w.at(c, onConnect, c.link.luck.between(profile.Join.Min, profile.Join.Max)+c.link.delay, uint64(c.link.gen))
}

// hasPendingTraffic reports whether anything other than a periodic message is on its way to the broker.
func (l *link) matters() bool {
	for i := l.head; i < len(l.out); i++ {
		if l.out[i].what != publication {
			return true
		}
		if !beats(l.out[i].msg) {
			return true
		}
	}

	return false
}

// isPeriodicMessage reports whether a message is periodic, and therefore also sent at rest.
func beats(m *message.Envelope) bool {
	switch m.Body.(type) {
	case *message.AgentHeartbeat, *message.ProbeEvent, *message.ProbeReport:
		return true
	}
	return false
}

// keepDurableMessages reduces the outbox of a killed process to the messages that it had saved to disk.
func (l *link) survive() {
	kept := l.out[:0:0]
	for _, p := range l.out[l.head:] {
		if p.what == publication && durable(p.msg.Body) {
			kept = append(kept, p)
		}
	}

	l.out = kept
	l.head = 0
}

// isDurable reports whether an agent saves a message to disk before it sends the message.
func durable(b message.Body) bool {
	switch b.(type) {
	case *message.InstanceChanged, *message.InstanceRemoved, *message.RequestResult,
		*message.ImportAdd, *message.ImportRemove, *message.ImportRequest, *message.ImportsSynced:
		return true
	}
	return false
}
