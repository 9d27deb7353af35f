package broker

import (
	"time"

	"github.com/roboconf/workbench/runtime/broker/record"
	"github.com/roboconf/workbench/runtime/broker/wire"
)

// The caller must hold the broker's lock for all methods of this file except update.

// update takes the lock, executes a change of the state, and then processes its consequences, such as deliveries.
func (b *Broker) update(change func(now int64)) {
	now := time.Now().UnixNano()
	b.mu.Lock()
	change(now)
	b.processDirtyQueues(now)
	b.mu.Unlock()
}

// markDirty marks a queue that may now be able to deliver, or that may contain expired or excess messages.
func (b *Broker) markDirty(q *mailbox) {
	if !q.dirty && !q.deleted {
		q.dirty = true
		b.dirtyQueues = append(b.dirtyQueues, q)
	}
}

// processDirtyQueues processes all marked queues until nothing changes, then blocks or unblocks publishers. It
// terminates, because a dead letter that returns to a queue by itself is dropped.
func (b *Broker) processDirtyQueues(now int64) {
	for i := 0; i < len(b.dirtyQueues); i++ {
		q := b.dirtyQueues[i]
		q.dirty = false
		b.processQueue(q, now)
	}
	b.dirtyQueues = b.dirtyQueues[:0]
	b.updateBlocking()
}

// processQueue delivers as many messages as possible, then removes expired and excess messages.
func (b *Broker) processQueue(q *mailbox, now int64) {
	for !q.deleted {
		// A message that expires right now can still be delivered, because a message with a TTL of zero is delivered
		// immediately or never.
		if e := q.ready.Expired(now - 1); e != nil {
			b.discard(q, e, reasonExpired, now)
			continue
		}

		e, c, ok := q.ready.Next()
		if !ok {
			break
		}

		b.deliver(q, e, c)
	}

	for e := q.ready.Overflow(); e != nil; e = q.ready.Overflow() {
		b.discard(q, e, reasonMaxLength, now)
	}

	for e := q.ready.Expired(now); e != nil; e = q.ready.Expired(now) {
		b.discard(q, e, reasonExpired, now)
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
		flag:     e.Delivered,
		msg:      e.Msg,
		props:    q.propsWithDeliveryCount(e),
	}

	if ch.conn.out.push(it) {
		ch.conn.paused = true
	}

	if c.noAck {
		b.release(q, e)
		return
	}

	c.inFlight++
	b.markUnacked(ch, delivery{tag: ch.lastTag, queue: q, entry: e, consumer: c})
}

// markUnacked records a message as unacknowledged.
func (b *Broker) markUnacked(ch *channel, d delivery) {
	q := d.queue
	e := d.entry
	q.unacked++
	q.unackedBytes += e.Size
	ch.unacked.push(d)

	if d.consumer != nil {
		ch.inFlight++
	}

	if !e.Delivered {
		e.Delivered = true
		if q.storesOnDisk(e) {
			b.disk.storeDelivery(q, e)
		}
	}
}

// unmarkUnacked reverses markUnacked. The caller must then requeue or release the message.
func (b *Broker) unmarkUnacked(ch *channel, d delivery) {
	q := d.queue
	q.unacked--
	q.unackedBytes -= d.entry.Size

	if d.consumer != nil {
		d.consumer.inFlight--
		ch.inFlight--
	}

	b.markDirty(q)

	if ch.prefetch > 0 { // other consumers of the channel may have waited too
		for _, c := range ch.consumers {
			b.markDirty(c.queue)
		}
	}
}

// propsWithDeliveryCount returns the properties of a message with the header x-delivery-count, for queues that count
// how often it was requeued. It returns nil if the properties are unchanged.
func (q *mailbox) propsWithDeliveryCount(e *entry) []byte {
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
func (q *mailbox) storesOnDisk(e *entry) bool { return q.onDisk && (e.Msg.persistent || q.decl.quorum) }

// enqueue adds a message to queues. refused means that a queue did not accept it. batch is the batch of the journal
// that the confirmation must wait for, or 0.
func (b *Broker) enqueue(m *message, queues []*mailbox, now int64) (refused bool, batch uint64) {
	var refs []record.Ref
	for _, q := range queues {
		if q.ready.Full() {
			refused = true
			if q.decl.deadLetterRejected {
				e := &entry{Msg: m, Size: int64(len(m.body))}
				b.deadLetter(q, e, reasonMaxLength, now)
			}
			continue
		}

		e := q.ready.Push(now, m, int64(len(m.body)), m.expiryTime(now))
		b.retain(m)
		if q.storesOnDisk(e) {
			m.positions = append(m.positions, queuePosition{q, e})
			refs = append(refs, newRef(q, e))
		}

		b.markDirty(q)
	}

	if refs != nil {
		batch = b.disk.storeMessage(m, refs)
	}

	return refused, batch
}

// retain counts one more queue position of a message. The first position adds its size to the stored bytes.
func (b *Broker) retain(m *message) {
	m.refs++
	if m.refs == 1 {
		b.storedBytes += m.memoryCost()
	}
}

// release removes a message from a queue for good.
func (b *Broker) release(q *mailbox, e *entry) {
	if q.storesOnDisk(e) && !q.deleted {
		b.disk.storeRemoval(q, e)
	}
	b.releaseInMemory(q, e)
}

// releaseInMemory is like release, but writes no record to the disk.
func (b *Broker) releaseInMemory(q *mailbox, e *entry) {
	m := e.Msg
	for i, p := range m.positions {
		if p.entry == e {
			m.positions[i] = m.positions[len(m.positions)-1]
			m.positions = m.positions[:len(m.positions)-1]
			if len(m.positions) == 0 {
				b.disk.untrackLive(m)
			}
			break
		}
	}

	m.refs--
	if m.refs == 0 {
		b.storedBytes -= m.memoryCost()
	}
}

// requeue returns a message to its queue.
func (b *Broker) requeue(ch *channel, d delivery, now int64) {
	b.unmarkUnacked(ch, d)
	q := d.queue
	e := d.entry
	if q.deleted {
		b.releaseInMemory(q, e)
		return
	}

	if !q.ready.Requeue(e) {
		b.discard(q, e, reasonDeliveryLimit, now)
		return
	}

	if q.storesOnDisk(e) {
		b.disk.storeRequeue(q, e)
	}
}

// updateBlocking blocks or unblocks publishers according to the memory use and the state of the disk.
func (b *Broker) updateBlocking() {
	reason := b.diskError
	switch {
	case reason != "":
	case b.storedBytes > b.cfg.MemoryLimit, b.blockReason != "" && b.storedBytes > b.cfg.MemoryLimit/10*9:
		reason = "low on memory"
	}

	if (reason == "") == (b.blockReason == "") {
		return
	}

	b.blockReason = reason
	b.isBlocked.Store(reason != "")

	if reason == "" {
		b.log.Info("publishers are unblocked", "bytes", b.storedBytes)
		close(b.unblocked)
		b.unblocked = make(chan struct{})
	} else {
		b.log.Warn("publishers are blocked", "reason", reason, "bytes", b.storedBytes, "limit", b.cfg.MemoryLimit)
	}

	for c := range b.conns {
		c.notifyBlocked(reason)
	}
}
