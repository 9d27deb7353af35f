package broker

import (
	"time"

	"github.com/roboconf/workbench/runtime/broker/record"
	"github.com/roboconf/workbench/runtime/broker/wire"
)

// The caller must hold the broker's lock for all methods of this file except update.

// update takes the lock, executes a change of the state, and then processes its consequences, such as deliveries.
func (b *Broker) do(change func(now int64)) {
	now := time.Now().UnixNano()
	b.mu.Lock()
	change(now)
	b.settle(now)
	b.mu.Unlock()
}

// markDirty marks a queue that may now be able to deliver, or that may contain expired or excess messages.
func (b *Broker) touch(q *mailbox) {
	if !q.touched && !q.gone {
		q.touched = true
		b.touched = append(b.touched, q)
	}
}

// processDirtyQueues processes all marked queues until nothing changes, then blocks or unblocks publishers. It
// terminates, because a dead letter that returns to a queue by itself is dropped.
func (b *Broker) settle(now int64) {
	for i := 0; i < len(b.touched); i++ {
		q := b.touched[i]
		q.touched = false
		b.pump(q, now)
	}
	b.touched = b.touched[:0]
	b.weigh()
}

// processQueue delivers as many messages as possible, then removes expired and excess messages.
func (b *Broker) pump(q *mailbox, now int64) {
	for !q.gone {
		// A message that expires right now can still be delivered, because a message with a TTL of zero is delivered
		// immediately or never.
		if e := q.ready.Expired(now - 1); e != nil {
			b.discard(q, e, expired, now)
			continue
		}

		e, c, ok := q.ready.Next()
		if !ok {
			break
		}

		b.deliver(q, e, c)
	}

	for e := q.ready.Overflow(); e != nil; e = q.ready.Overflow() {
		b.discard(q, e, tooLong, now)
	}

	for e := q.ready.Expired(now); e != nil; e = q.ready.Expired(now) {
		b.discard(q, e, expired, now)
	}

	b.setAlarm(q)
}

// deliver sends a message to a consumer.
func (b *Broker) deliver(q *mailbox, e *entry, c *consumer) {
	ch := c.channel
	ch.lastTag++
	it := item{
		kind:     itemDeliver,
		channel:  ch.number,
		consumer: c.tag,
		tag:      ch.lastTag,
		again:    e.Delivered,
		msg:      e.Msg,
		props:    q.counted(e),
	}

	if ch.conn.out.push(it) {
		ch.conn.paused = true
	}

	if c.noAck {
		b.release(q, e)
		return
	}

	c.out++
	b.markUnacked(ch, held{tag: ch.lastTag, queue: q, entry: e, consumer: c})
}

// markUnacked records a message as unacknowledged.
func (b *Broker) markUnacked(ch *channel, h held) {
	q := h.queue
	e := h.entry
	q.unacked++
	q.unackedBytes += e.Size
	ch.lent.push(h)

	if h.consumer != nil {
		ch.out++
	}

	if !e.Delivered {
		e.Delivered = true
		if q.writes(e) {
			b.disk.delivered(q, e)
		}
	}
}

// unmarkUnacked reverses markUnacked. The caller must then requeue or release the message.
func (b *Broker) unmarkUnacked(ch *channel, h held) {
	q := h.queue
	q.unacked--
	q.unackedBytes -= h.entry.Size

	if h.consumer != nil {
		h.consumer.out--
		ch.out--
	}

	b.touch(q)

	if ch.prefetch > 0 { // other consumers of the channel may have waited too
		for _, c := range ch.consumers {
			b.touch(c.queue)
		}
	}
}

// propsWithDeliveryCount returns the properties of a message with the header x-delivery-count, for queues that count
// how often it was requeued. It returns nil if the properties are unchanged.
func (q *mailbox) counted(e *entry) []byte {
	if !q.decl.quorum || e.Returns == 0 {
		return nil
	}

	p, err := wire.DecodeProperties(e.Msg.props)
	if err != nil {
		return nil
	}

	p.Headers = p.Headers.With("x-delivery-count", int64(e.Returns))
	return p.Append(nil)
}

// storesOnDisk reports whether the queue stores a message on disk.
func (q *mailbox) writes(e *entry) bool { return q.kept && (e.Msg.persistent || q.decl.quorum) }

// enqueue adds a message to queues. refused means that a queue did not accept it. batch is the batch of the journal
// that the confirmation must wait for, or 0.
func (b *Broker) enqueue(m *message, queues []*mailbox, now int64) (refused bool, batch uint64) {
	var refs []record.Ref
	for _, q := range queues {
		if q.ready.Full() {
			refused = true
			if q.decl.rejectDead {
				e := &entry{Msg: m, Size: int64(len(m.body))}
				b.deadLetter(q, e, tooLong, now)
			}
			continue
		}

		e := q.ready.Push(now, m, int64(len(m.body)), m.deadline(now))
		b.hold(m)
		if q.writes(e) {
			m.places = append(m.places, queuePosition{q, e})
			refs = append(refs, ref(q, e))
		}

		b.touch(q)
	}

	if refs != nil {
		batch = b.disk.message(m, refs)
	}

	return refused, batch
}

// retain counts one more queue position of a message. The first position adds its size to the stored bytes.
func (b *Broker) hold(m *message) {
	m.refs++
	if m.refs == 1 {
		b.held += m.cost()
	}
}

// release removes a message from a queue for good.
func (b *Broker) release(q *mailbox, e *entry) {
	if q.writes(e) && !q.gone {
		b.disk.removed(q, e)
	}
	b.letGo(q, e)
}

// releaseInMemory is like release, but writes no record to the disk.
func (b *Broker) letGo(q *mailbox, e *entry) {
	m := e.Msg
	for i, p := range m.places {
		if p.entry == e {
			m.places[i] = m.places[len(m.places)-1]
			m.places = m.places[:len(m.places)-1]
			if len(m.places) == 0 {
				b.disk.drop(m)
			}
			break
		}
	}

	m.refs--
	if m.refs == 0 {
		b.held -= m.cost()
	}
}

// requeue returns a message to its queue.
func (b *Broker) requeue(ch *channel, h held, now int64) {
	b.unmarkUnacked(ch, h)
	q := h.queue
	e := h.entry
	if q.gone {
		b.letGo(q, e)
		return
	}

	if !q.ready.Requeue(e) {
		b.discard(q, e, returnedTooOften, now)
		return
	}

	if q.writes(e) {
		b.disk.returned(q, e)
	}
}

// updateBlocking blocks or unblocks publishers according to the memory use and the state of the disk.
func (b *Broker) weigh() {
	reason := b.trouble
	switch {
	case reason != "":
	case b.held > b.cfg.MemoryLimit, b.blocked != "" && b.held > b.cfg.MemoryLimit/10*9:
		reason = "low on memory"
	}

	if (reason == "") == (b.blocked == "") {
		return
	}

	b.blocked = reason
	b.blocking.Store(reason != "")

	if reason == "" {
		b.log.Info("publishers are unblocked", "bytes", b.held)
		close(b.unblocked)
		b.unblocked = make(chan struct{})
	} else {
		b.log.Warn("publishers are blocked", "reason", reason, "bytes", b.held, "limit", b.cfg.MemoryLimit)
	}

	for c := range b.conns {
		c.notifyBlocked(reason)
	}
}
