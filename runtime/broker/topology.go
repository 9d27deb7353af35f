package broker

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/runtime/broker/record"
	"github.com/roboconf/workbench/runtime/broker/route"
	"github.com/roboconf/workbench/runtime/broker/wire"
)

// binding is a binding in a request of a client.
type binding struct {
	source, destination string
	toExchange          bool
	key                 string
	arguments           wire.Table
}

func isPredeclared(name string) bool {
	return slices.ContainsFunc(route.Predeclared(), func(x route.Exchange) bool { return x.Name == name })
}

// changeTopology executes a change of durable objects under the lock, waits until it is on disk, then sends answer
// unless that is nil.
func (ch *channel) changeTopology(answer wire.Method, do func(now int64) (batch uint64, err error)) error {
	var batch uint64
	var err error
	ch.conn.broker.update(func(now int64) { batch, err = do(now) })
	if err != nil {
		return err
	}

	if err := ch.conn.broker.waitForBatch(ch.conn.ctx, batch); err != nil {
		if ch.conn.closing.Load() {
			return nil // reported already
		}
		return err
	}

	if answer != nil {
		ch.conn.send(ch.number, answer)
	}

	return nil
}

// answerUnlessNoWait returns the answer, or nil if the client wants none.
func answerUnlessNoWait(noWait bool, answer wire.Method) wire.Method {
	if noWait {
		return nil
	}
	return answer
}

// handleExchangeDeclare creates an exchange, or checks that the existing one has the same settings. A passive
// declaration only checks that the exchange exists. If the broker has a disk, it answers only after a durable exchange
// is stored.
func (ch *channel) handleExchangeDeclare(m *wire.ExchangeDeclare) error {
	return ch.changeTopology(answerUnlessNoWait(m.NoWait, &wire.ExchangeDeclareOk{}), func(int64) (uint64, error) {
		b := ch.conn.broker
		x := b.router.Exchange(m.Exchange)

		if m.Passive {
			if x == nil {
				return 0, wire.Errorf(wire.NotFound, "no exchange '%s' in vhost '/'", m.Exchange)
			}
			return 0, nil
		}

		if m.Exchange == "" {
			return 0, wire.Errorf(wire.AccessRefused, "operation not permitted on the default exchange")
		}

		s, err := ch.parseExchangeSettings(m)
		if err != nil {
			return 0, err
		}

		if x != nil {
			return 0, checkExchangeEquivalent(x, s)
		}
		if strings.HasPrefix(m.Exchange, "amq.") {
			return 0, wire.Errorf(wire.AccessRefused, "exchange name '%s' contains reserved prefix 'amq.*'", m.Exchange)
		}

		x = b.router.Declare(m.Exchange, s)

		if !s.Durable || b.disk == nil {
			return 0, nil
		}

		return b.disk.storeDefinition(exchangeRecord(x)), nil
	})
}

// parseExchangeSettings parses a declaration and checks the permissions.
func (ch *channel) parseExchangeSettings(m *wire.ExchangeDeclare) (route.Settings, error) {
	s := route.Settings{Kind: m.Type, Durable: m.Durable, AutoDelete: m.AutoDelete, Internal: m.Internal}

	if !route.Known(m.Type) {
		return s, wire.Errorf(wire.CommandInvalid, "unknown exchange type '%s'", m.Type)
	}

	if err := ch.conn.checkPermission(permConfigure, "exchange", m.Exchange); err != nil {
		return s, err
	}

	for _, f := range m.Arguments {
		alternate, ok := f.Value.(string)
		if f.Name != "alternate-exchange" || !ok {
			return s, wire.Errorf(wire.PreconditionFailed, "invalid arg '%s' for exchange '%s' in vhost '/': %v: "+
				"this broker knows alternate-exchange, a name", f.Name, m.Exchange, f.Value)
		}

		if err := ch.conn.checkPermission(permRead, "exchange", m.Exchange); err != nil {
			return s, err
		}

		if err := ch.conn.checkPermission(permWrite, "exchange", alternate); err != nil {
			return s, err
		}

		s.Alternate = alternate
	}

	return s, nil
}

// checkExchangeEquivalent returns an error if an exchange has other settings than s.
func checkExchangeEquivalent(x *route.Exchange, s route.Settings) error {
	have := x.Settings
	for _, d := range []struct {
		name       string
		want, have any
	}{
		{"type", s.Kind, have.Kind},
		{"durable", s.Durable, have.Durable},
		{"auto_delete", s.AutoDelete, have.AutoDelete},
		{"internal", s.Internal, have.Internal},
		{"alternate-exchange", s.Alternate, have.Alternate},
	} {
		if d.want != d.have {
			return wire.Errorf(wire.PreconditionFailed, "inequivalent arg '%s' for exchange '%s' in vhost '/': "+
				"received '%v' but current is '%v'", d.name, x.Name, d.want, d.have)
		}
	}

	return nil
}

// handleExchangeDelete deletes an exchange, and stores the deletion. It succeeds for a missing exchange. It fails for
// the default and predeclared exchanges, without the configure permission, and if IfUnused is set and the exchange is
// in use.
func (ch *channel) handleExchangeDelete(m *wire.ExchangeDelete) error {
	return ch.changeTopology(answerUnlessNoWait(m.NoWait, &wire.ExchangeDeleteOk{}), func(int64) (uint64, error) {
		b := ch.conn.broker

		if m.Exchange == "" {
			return 0, wire.Errorf(wire.AccessRefused, "operation not permitted on the default exchange")
		}
		if isPredeclared(m.Exchange) {
			return 0, wire.Errorf(wire.AccessRefused, "exchange name '%s' contains reserved prefix 'amq.*'", m.Exchange)
		}

		if err := ch.conn.checkPermission(permConfigure, "exchange", m.Exchange); err != nil {
			return 0, err
		}

		x := b.router.Exchange(m.Exchange)
		switch {
		case x == nil:
			return 0, nil
		case m.IfUnused && !x.Unused():
			return 0, wire.Errorf(wire.PreconditionFailed, "exchange '%s' in vhost '/' in use", m.Exchange)
		}

		return b.storeExchangeDeletions(b.router.Delete(m.Exchange)), nil
	})
}

// storeExchangeDeletions stores the deletion of exchanges. It returns the batch to wait for.
func (b *Broker) storeExchangeDeletions(gone []*route.Exchange) (batch uint64) {
	for _, x := range gone {
		if x.Settings.Durable && b.disk != nil {
			batch = b.disk.storeDefinition(record.ExchangeGone{Name: x.Name})
		}
	}
	return batch
}

// resolveBinding checks the permissions for the source and the destination of a binding, and fills in the names that
// default to the last declared queue. found tells whether both exist. If mustExist is set, a missing one is an error.
func (ch *channel) resolveBinding(to *binding, mustExist bool) (found bool, err error) {
	b := ch.conn.broker
	what := "queue"
	exists := false
	if to.toExchange {
		what = "exchange"
		exists = b.router.Exchange(to.destination) != nil
	} else {
		name, err := ch.resolveQueueName(to.destination)
		if err != nil {
			return false, err
		}

		if to.destination == "" && to.key == "" {
			to.key = name
		}

		to.destination = name
		exists = b.queues[name] != nil
	}

	if to.source == "" || (to.toExchange && to.destination == "") {
		return false, wire.Errorf(wire.AccessRefused, "operation not permitted on the default exchange")
	}

	if err := ch.conn.checkPermission(permWrite, what, to.destination); err != nil {
		return false, err
	}

	if err := ch.conn.checkPermission(permRead, "exchange", to.source); err != nil {
		return false, err
	}

	if !ch.conn.user.mayBind(to.source, to.key) { // the user exists, because it has the read permission
		return false, wire.Errorf(wire.AccessRefused, "read access to topic '%s' in exchange '%s' in vhost '/' "+
			"refused for user '%s'", to.key, to.source, ch.conn.userName)
	}

	if exists && !to.toExchange {
		if err := ch.checkExclusiveOwner(b.queues[to.destination]); err != nil {
			return false, err
		}
	}

	if !exists && mustExist {
		return false, wire.Errorf(wire.NotFound, "no %s '%s' in vhost '/'", what, to.destination)
	}

	source := b.router.Exchange(to.source)
	if source == nil && mustExist {
		return false, wire.Errorf(wire.NotFound, "no exchange '%s' in vhost '/'", to.source)
	}

	if mustExist && source.Settings.Kind == route.Headers {
		if err := route.ValidHeaders(to.arguments); err != nil {
			return false, err
		}
	}

	return exists && source != nil, nil
}

func (to binding) toRoute() route.Binding {
	return route.Binding{
		Source:      to.source,
		Destination: to.destination,
		ToExchange:  to.toExchange,
		Key:         to.key,
		Arguments:   to.arguments,
	}
}

func (ch *channel) handleBind(to binding, noWait bool, answer wire.Method) error {
	return ch.changeTopology(answerUnlessNoWait(noWait, answer), func(int64) (uint64, error) {
		b := ch.conn.broker

		if _, err := ch.resolveBinding(&to, true); err != nil {
			return 0, err
		}

		if !b.router.Bind(to.toRoute()) || b.disk == nil || !b.isDurableBinding(to.toRoute()) {
			return 0, nil
		}

		return b.disk.storeDefinition(bindingRecord(to.toRoute(), false)), nil
	})
}

// handleUnbind removes a binding and the auto-delete exchanges that become unused, stores the durable changes, and
// sends answer unless noWait is set. A missing binding is not an error.
func (ch *channel) handleUnbind(to binding, noWait bool, answer wire.Method) error {
	return ch.changeTopology(answerUnlessNoWait(noWait, answer), func(int64) (batch uint64, err error) {
		b := ch.conn.broker

		found, err := ch.resolveBinding(&to, false)
		if err != nil || !found {
			return 0, err
		}

		lasting := b.disk != nil && b.isDurableBinding(to.toRoute())
		was, gone := b.router.Unbind(to.toRoute())
		if was && lasting {
			batch = b.disk.storeDefinition(bindingRecord(to.toRoute(), true))
		}

		return max(batch, b.storeExchangeDeletions(gone)), nil
	})
}

// handleQueueDeclare creates a queue or checks the existing one, and answers with its name and its numbers of messages
// and consumers. A passive declaration creates nothing; any other gets a generated name if it has none. The queue
// counts as used, and becomes the last queue of the channel.
func (ch *channel) handleQueueDeclare(m *wire.QueueDeclare) error {
	answer := &wire.QueueDeclareOk{}
	return ch.changeTopology(answerUnlessNoWait(m.NoWait, answer), func(int64) (batch uint64, err error) {
		b := ch.conn.broker

		if m.Queue == "" && !m.Passive {
			m.Queue = generateQueueName()
		}

		q := b.queues[m.Queue]
		if m.Passive {
			var name string
			if name, err = ch.resolveQueueName(m.Queue); err == nil {
				q, err = ch.findQueue(name)
			}
		} else {
			q, batch, err = ch.declareQueue(m, q)
		}

		if err != nil {
			return 0, err
		}

		b.markUsed(q)
		ch.lastQueue = q.name

		*answer = wire.QueueDeclareOk{
			Queue:         q.name,
			MessageCount:  uint32(q.ready.Len()),
			ConsumerCount: uint32(len(q.ready.Consumers())),
		}

		return batch, nil
	})
}

// declareQueue creates a queue, or checks that the existing one has the same properties.
func (ch *channel) declareQueue(m *wire.QueueDeclare, q *mailbox) (*mailbox, uint64, error) {
	b := ch.conn.broker

	if err := ch.conn.checkPermission(permConfigure, "queue", m.Queue); err != nil {
		return nil, 0, err
	}

	d, err := newDeclaration(m.Arguments)
	if err != nil {
		return nil, 0, err
	}

	d.durable = m.Durable
	d.exclusive = m.Exclusive
	d.autoDelete = m.AutoDelete

	if q != nil {
		if err := ch.checkExclusiveOwner(q); err != nil {
			return nil, 0, err
		}

		if d.exclusive != q.decl.exclusive {
			return nil, 0, wire.Errorf(wire.PreconditionFailed,
				"inequivalent arg 'exclusive' for queue '%s' in vhost '/': received '%t' but current is '%t'",
				q.name, d.exclusive, q.decl.exclusive)
		}

		return q, 0, q.checkEquivalent(d)
	}

	if err := ch.checkDeclaration(m, d); err != nil {
		return nil, 0, err
	}

	b.lastQueueNumber++
	q = newMailbox(m.Queue, b.lastQueueNumber, d)
	b.queues[q.name] = q

	if d.exclusive {
		q.owner = ch.conn
		ch.conn.exclusiveQueues[q] = struct{}{}
	}

	q.onDisk = d.durable && !d.exclusive && b.disk != nil
	if q.onDisk {
		return q, b.disk.storeDefinition(q.toRecord()), nil
	}

	return q, 0, nil
}

// checkDeclaration returns an error if a new queue has a reserved name or conflicting properties, or if the user lacks
// the permissions for its dead letters.
func (ch *channel) checkDeclaration(m *wire.QueueDeclare, d declaration) error {
	if strings.HasPrefix(m.Queue, "amq.") && !strings.HasPrefix(m.Queue, "amq.gen-") {
		return wire.Errorf(wire.AccessRefused, "queue name '%s' contains reserved prefix 'amq.*'", m.Queue)
	}

	if d.quorum && (!d.durable || d.exclusive || d.autoDelete) {
		return wire.Errorf(wire.PreconditionFailed, "invalid property for queue '%s' in vhost '/': "+
			"a queue of the type quorum is durable, neither exclusive nor auto-delete", m.Queue)
	}

	if d.deadLetterExchange == nil {
		return nil
	}

	if err := ch.conn.checkPermission(permRead, "queue", m.Queue); err != nil {
		return err
	}

	return ch.conn.checkPermission(permWrite, "exchange", *d.deadLetterExchange)
}

// markUsed restarts the time after which an unused queue expires.
func (b *Broker) markUsed(q *mailbox) {
	if q.decl.expires >= 0 {
		q.lastUsed = time.Now().UnixNano()
		b.markDirty(q)
	}
}

func (ch *channel) handleQueuePurge(m *wire.QueuePurge) error {
	answer := &wire.QueuePurgeOk{}
	return ch.changeTopology(answerUnlessNoWait(m.NoWait, answer), func(int64) (uint64, error) {
		q, err := ch.findPermittedQueue(permRead, m.Queue)
		if err != nil {
			return 0, err
		}

		for e := q.ready.Pop(); e != nil; e = q.ready.Pop() {
			answer.MessageCount++
			ch.conn.broker.release(q, e)
		}

		return 0, nil
	})
}

// handleQueueDelete deletes a queue, and answers with the number of its ready messages. It succeeds for a missing
// queue. It fails without the configure permission, for the exclusive queue of another connection, and if IfUnused or
// IfEmpty is not satisfied.
func (ch *channel) handleQueueDelete(m *wire.QueueDelete) error {
	answer := &wire.QueueDeleteOk{}
	return ch.changeTopology(answerUnlessNoWait(m.NoWait, answer), func(int64) (uint64, error) {
		b := ch.conn.broker

		name, err := ch.resolveQueueName(m.Queue)
		if err != nil {
			return 0, err
		}

		if err := ch.conn.checkPermission(permConfigure, "queue", name); err != nil {
			return 0, err
		}

		q := b.queues[name]
		if q == nil {
			return 0, nil // deleting a missing queue succeeds
		}

		if err := ch.checkExclusiveOwner(q); err != nil {
			return 0, err
		}

		if m.IfUnused && len(q.ready.Consumers()) > 0 {
			return 0, wire.Errorf(wire.PreconditionFailed, "queue '%s' in vhost '/' in use", q.name)
		}
		if m.IfEmpty && q.ready.Len() > 0 {
			return 0, wire.Errorf(wire.PreconditionFailed, "queue '%s' in vhost '/' not empty", q.name)
		}

		answer.MessageCount = uint32(q.ready.Len())
		return b.deleteQueue(q), nil
	})
}

// deleteQueue deletes a queue with its messages. Unacknowledged messages can still be acknowledged but are not
// requeued.
func (b *Broker) deleteQueue(q *mailbox) (batch uint64) {
	if q.deleted {
		return 0
	}

	q.deleted = true
	delete(b.queues, q.name)

	if q.owner != nil {
		delete(q.owner.exclusiveQueues, q)
	}

	gone := b.router.Drop(q.name, false)

	for e := q.ready.Pop(); e != nil; e = q.ready.Pop() {
		b.releaseInMemory(q, e)
	}

	b.notifyQueueDeleted(q)

	if q.onDisk {
		batch = b.disk.storeDefinition(record.QueueGone{Number: q.number})
	}

	return max(batch, b.storeExchangeDeletions(gone))
}

// waitForBatchOrClose waits until a batch is on disk or the broker is closed.
func (b *Broker) waitForBatchOrClose(batch uint64) error {
	return b.waitForBatch(context.Background(), batch)
}
