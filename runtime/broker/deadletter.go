package broker

import (
	"github.com/roboconf/workbench/runtime/broker/wire"
)

// These are the reasons for dead letters in the x-death header.
const (
	reasonRejected      = "rejected"
	reasonExpired       = "expired"
	reasonMaxLength     = "maxlen"
	reasonDeliveryLimit = "delivery_limit"
)

// discard removes a message for good. If the queue has a dead letter exchange, the message is published there.
func (b *Broker) discard(q *mailbox, e *entry, reason string, now int64) {
	// The copy is stored before the original is removed, so that a crash between the two leaves two copies instead of
	// none.
	b.deadLetter(q, e, reason, now)
	b.release(q, e)
}

// deadLetter publishes a copy of a message to the dead letter exchange of a queue, if the queue has one.
func (b *Broker) deadLetter(q *mailbox, e *entry, reason string, now int64) {
	if q.decl.deadLetterExchange == nil {
		return
	}

	x := b.router.Exchange(*q.decl.deadLetterExchange)
	if x == nil {
		return
	}

	props, err := wire.DecodeProperties(e.Msg.props)
	if err != nil {
		return
	}

	key := e.Msg.key
	if q.decl.deadLetterKey != nil {
		key = *q.decl.deadLetterKey
	}

	props = deadLetterProperties(props, q.name, e.Msg, reason, now)
	m := &message{
		exchange:   x.Name,
		key:        key,
		props:      props.Append(nil),
		body:       e.Msg.body,
		persistent: e.Msg.persistent,
		ttl:        -1,
	}

	deaths, _ := props.Headers.Find("x-death")
	var to []*mailbox
	for _, name := range b.router.Route(x, key, func() wire.Table { return props.Headers }) {
		target := b.queues[name]
		if target == nil || (reason != reasonRejected && isDeadLetterCycle(name, deaths)) {
			continue
		}
		to = append(to, target)
	}

	b.enqueue(m, to, now)
}

// deadLetterProperties returns the properties of a dead letter, in the same form as RabbitMQ.
func deadLetterProperties(p wire.Properties, queue string, m *message, reason string, now int64) wire.Properties {
	deaths, _ := p.Headers.Find("x-death")
	list, _ := deaths.([]any)

	death := wire.Table{
		{Name: "count", Value: int64(1)},
		{Name: "reason", Value: reason},
		{Name: "queue", Value: queue},
		{Name: "time", Value: wire.Timestamp(now / 1e9)},
		{Name: "exchange", Value: m.exchange},
		{Name: "routing-keys", Value: []any{m.key}},
	}

	if p.Expiration != "" {
		death = append(death, wire.Field{Name: "original-expiration", Value: p.Expiration})
		p = p.WithoutExpiration()
	}

	rest := make([]any, 0, len(list)+1)
	rest = append(rest, nil)
	for _, d := range list {
		old, ok := d.(wire.Table)
		if ok && hasField(old, "queue", queue) && hasField(old, "reason", reason) {
			n, _ := old.Find("count")
			times, _ := wire.Int(n)
			death = old.With("count", times+1)
			continue
		}
		rest = append(rest, d)
	}

	rest[0] = death
	p.Headers = p.Headers.With("x-death", rest)
	if len(list) == 0 {
		for _, f := range []wire.Field{
			{Name: "x-first-death-exchange", Value: m.exchange},
			{Name: "x-first-death-queue", Value: queue},
			{Name: "x-first-death-reason", Value: reason},
		} {
			if _, there := p.Headers.Find(f.Name); !there {
				p.Headers = append(p.Headers, f)
			}
		}
	}

	return p
}

func hasField(t wire.Table, name, want string) bool {
	v, _ := t.Find(name)
	return v == want
}

// isDeadLetterCycle reports whether a message was in a queue before and was not rejected since. Such a message would
// circulate forever.
func isDeadLetterCycle(queue string, deaths any) bool {
	list, _ := deaths.([]any)
	for _, d := range list {
		t, ok := d.(wire.Table)
		if !ok || hasField(t, "reason", reasonRejected) {
			return false
		}
		if hasField(t, "queue", queue) {
			return true
		}
	}

	return false
}
