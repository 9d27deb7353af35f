package broker

import (
	"crypto/rand"
	"fmt"
	"slices"

	"github.com/roboconf/workbench/runtime/broker/wire"
)

// outcome is what happens to an unacknowledged message.
type outcome uint8

const (
	outcomeAck outcome = iota
	outcomeRequeue
	outcomeReject
)

// nackOutcome returns the outcome of basic.nack or basic.reject.
func nackOutcome(requeue bool) outcome {
	if requeue {
		return outcomeRequeue
	}
	return outcomeReject
}

// settleTags acknowledges, requeues or rejects deliveries.
func (ch *channel) settleTags(tag uint64, multiple bool, what outcome) (err error) {
	b := ch.conn.broker
	b.update(func(now int64) {
		if !multiple {
			d, ok := ch.unacked.take(tag)
			if !ok {
				err = wire.Errorf(wire.PreconditionFailed, "unknown delivery tag %d", tag)
				return
			}
			ch.settleDelivery(d, what, now)
			return
		}

		if tag != 0 && (ch.unacked.n == 0 || tag > ch.lastTag || ch.unacked.list[ch.unacked.head].tag > tag) {
			err = wire.Errorf(wire.PreconditionFailed, "unknown delivery tag %d", tag)
			return
		}

		all := ch.unacked.takeUpTo(tag)
		if what == outcomeRequeue {
			slices.Reverse(all)
		}

		for _, d := range all {
			ch.settleDelivery(d, what, now)
		}
	})

	return err
}

// settleDelivery acknowledges, requeues or rejects one delivery. The caller must hold the broker's lock.
func (ch *channel) settleDelivery(d delivery, what outcome, now int64) {
	b := ch.conn.broker
	switch {
	case what == outcomeRequeue:
		b.requeue(ch, d, now)
	case d.queue.deleted:
		b.unmarkUnacked(ch, d)
		b.releaseInMemory(d.queue, d.entry)
	case what == outcomeReject:
		b.unmarkUnacked(ch, d)
		b.discard(d.queue, d.entry, reasonRejected, now)
	default:
		b.unmarkUnacked(ch, d)
		b.release(d.queue, d.entry)
	}
}

// recoverAll handles basic.recover by requeuing all unacknowledged messages of the channel.
func (ch *channel) recoverAll(requeue, answer bool) error {
	if !requeue {
		return wire.Errorf(wire.NotImplemented, "requeue=false")
	}

	ch.conn.broker.update(func(now int64) {
		for _, d := range slices.Backward(ch.unacked.takeUpTo(0)) {
			ch.conn.broker.requeue(ch, d, now)
		}
	})

	if answer {
		ch.conn.send(ch.number, &wire.BasicRecoverOk{})
	}

	return nil
}

// handleQos limits the unacknowledged messages of each later consumer. With Global, it limits those of the whole
// channel, like RabbitMQ.
func (ch *channel) handleQos(m *wire.BasicQos) error {
	if m.PrefetchSize != 0 {
		return wire.Errorf(wire.NotImplemented, "prefetch_size!=0 (%d)", m.PrefetchSize)
	}

	ch.conn.broker.update(func(int64) {
		if m.Global {
			ch.prefetch = m.PrefetchCount
			ch.markConsumerQueues()
		} else {
			ch.consumerPrefetch = m.PrefetchCount
		}
	})

	ch.conn.send(ch.number, &wire.BasicQosOk{})
	return nil
}

// handleGet answers basic.get with the next ready message of a queue, or with basic.get-empty. The message stays
// unacknowledged on the channel, unless the client has set NoAck. It requires the read permission.
func (ch *channel) handleGet(m *wire.BasicGet) (err error) {
	b := ch.conn.broker
	b.update(func(now int64) {
		var q *mailbox
		if q, err = ch.findPermittedQueue(permRead, m.Queue); err != nil {
			return
		}

		b.markUsed(q)
		b.processQueue(q, now) // removes expired messages first

		e := q.ready.Pop()
		if e == nil {
			ch.conn.send(ch.number, &wire.BasicGetEmpty{})
			return
		}

		ch.lastTag++
		ch.conn.out.push(item{
			kind:    itemGet,
			channel: ch.number,
			tag:     ch.lastTag,
			flag:    e.Delivered,
			msg:     e.Msg,
			props:   q.propsWithDeliveryCount(e),
			count:   uint32(q.ready.Len()),
		})

		if m.NoAck {
			b.release(q, e)
		} else {
			b.markUnacked(ch, delivery{tag: ch.lastTag, queue: q, entry: e})
		}

		b.markDirty(q)
	})

	return err
}

// handleConsume adds a consumer to a queue, and answers unless NoWait is set. If the client has sent no consumer tag,
// it generates one and stores it in m. It requires the read permission.
func (ch *channel) handleConsume(m *wire.BasicConsume) (err error) {
	b := ch.conn.broker
	b.update(func(int64) {
		var q *mailbox
		if q, err = ch.findPermittedQueue(permRead, m.Queue); err != nil {
			return
		}

		if m.ConsumerTag == "" {
			m.ConsumerTag = "amq.ctag-" + rand.Text()
		}

		var c *consumer
		if c, err = ch.newConsumer(m, q); err != nil {
			return
		}

		ch.consumers[c.tag] = c
		q.hadConsumer = true

		if m.Exclusive {
			q.exclusiveConsumer = c
		}
		if !m.NoWait {
			ch.conn.send(ch.number, &wire.BasicConsumeOk{ConsumerTag: c.tag})
		}

		q.ready.Join(c)
		b.markDirty(q)
	})

	return err
}

// newConsumer returns a consumer for q without registering it. It fails if the tag is in use on the channel, if an
// exclusive consumer would share the queue, or if m has an argument other than a numeric x-priority.
func (ch *channel) newConsumer(m *wire.BasicConsume, q *mailbox) (*consumer, error) {
	if ch.consumers[m.ConsumerTag] != nil {
		return nil, wire.Errorf(wire.NotAllowed, "attempt to reuse consumer tag '%s'", m.ConsumerTag)
	}
	if q.exclusiveConsumer != nil || (m.Exclusive && len(q.ready.Consumers()) > 0) {
		return nil, wire.Errorf(wire.AccessRefused, "queue '%s' in vhost '/' in exclusive use", q.name)
	}

	c := &consumer{channel: ch, tag: m.ConsumerTag, queue: q, noAck: m.NoAck, prefetch: int(ch.consumerPrefetch)}
	for _, f := range m.Arguments {
		n, ok := wire.Int(f.Value)
		if f.Name != "x-priority" || !ok {
			return nil, wire.Errorf(wire.PreconditionFailed,
				"invalid arg '%s' for consumer: %v: this broker knows x-priority, a number", f.Name, f.Value)
		}
		c.priority = int(n)
	}

	return c, nil
}

func (ch *channel) handleCancel(m *wire.BasicCancel) error {
	ch.conn.broker.update(func(int64) {
		if c := ch.consumers[m.ConsumerTag]; c != nil {
			ch.removeConsumer(c)
		}
	})

	if !m.NoWait {
		ch.conn.send(ch.number, &wire.BasicCancelOk{ConsumerTag: m.ConsumerTag})
	}

	return nil
}

// findPermittedQueue returns a queue if the user has a permission for it. It checks the permission first, so that other
// users cannot find out whether the queue exists.
func (ch *channel) findPermittedQueue(p permission, name string) (*mailbox, error) {
	name, err := ch.resolveQueueName(name)
	if err != nil {
		return nil, err
	}

	if err := ch.conn.checkPermission(p, "queue", name); err != nil {
		return nil, err
	}

	return ch.findQueue(name)
}

// resolveQueueName returns the name of a queue. An empty name means the last declared queue.
func (ch *channel) resolveQueueName(name string) (string, error) {
	if name == "" && ch.lastQueue == "" {
		return "", wire.Errorf(wire.NotFound, "no previously declared queue")
	}
	if name == "" {
		return ch.lastQueue, nil
	}

	return name, nil
}

// findQueue returns a queue that this connection may use. The caller must hold the broker's lock.
func (ch *channel) findQueue(name string) (*mailbox, error) {
	q := ch.conn.broker.queues[name]
	if q == nil {
		return nil, wire.Errorf(wire.NotFound, "no queue '%s' in vhost '/'", name)
	}
	return q, ch.checkExclusiveOwner(q)
}

// checkExclusiveOwner returns an error for the exclusive queue of another connection.
func (ch *channel) checkExclusiveOwner(q *mailbox) error {
	if q.owner == nil || q.owner == ch.conn {
		return nil
	}
	return wire.Errorf(wire.ResourceLocked, "cannot obtain exclusive access to locked queue '%s' in vhost '/'. "+
		"It could be originally declared on another connection or the exclusive property value does not match that "+
		"of the original declaration.", q.name)
}

// notifyQueueDeleted informs the consumers of a queue that it was deleted.
func (b *Broker) notifyQueueDeleted(q *mailbox) {
	for _, c := range slices.Clone(q.ready.Consumers()) {
		ch := c.channel
		delete(ch.consumers, c.tag)
		q.ready.Leave(c)
		if ch.conn.capabilities.cancel && !ch.ended {
			ch.conn.send(ch.number, &wire.BasicCancel{ConsumerTag: c.tag, NoWait: true})
		}
	}
}

// generateQueueName returns a name for a queue that was declared without one.
func generateQueueName() string { return fmt.Sprintf("amq.gen-%s", rand.Text()) }
