package broker

import (
	"slices"

	"github.com/roboconf/workbench/runtime/broker/wire"
)

// channel is a channel of a connection. The connection's goroutine owns it, except the fields under the broker's
// lock.
type channel struct {
	conn      *conn
	number    uint16
	closing   bool   // the server has closed it; everything until the client's answer is ignored
	lastQueue string // the last declared queue, which an empty name refers to

	// These fields describe the message that is being received.
	method    *wire.BasicPublish // nil when there is none
	publish   wire.BasicPublish
	hasHeader bool
	bodySize  uint64
	props     []byte
	body      []byte
	prefetch  uint16 // the limit for the whole channel; 0 for none

	// These fields are guarded by the broker's lock.
	consumers map[string]*consumer
	lastTag   uint64
	unacked   unackedList
	inFlight  int // the number of unacknowledged messages of consumers
	// consumerPrefetch is the prefetch limit for each new consumer.
	consumerPrefetch uint16
	flowPaused       bool // the client has paused deliveries with channel.flow
	ended            bool

	confirmMode     bool
	published       uint64 // messages published in confirm mode
	pendingConfirms []pendingConfirm
	// inConfirmList means that the channel is in conn.channelsToConfirm.
	inConfirmList bool
	// awaitedBatch is the last batch of the journal for which the channel has registered with confirmLater.
	awaitedBatch uint64
}

// pendingConfirm describes the published messages up to a sequence number, which are confirmed when a batch is on disk.
type pendingConfirm struct {
	upTo, batch uint64
	refused     bool
}

// consumer receives the messages of a queue on a channel.
type consumer struct {
	channel  *channel
	tag      string
	queue    *mailbox
	noAck    bool
	priority int
	prefetch int // 0 for no limit
	inFlight int
}

// CanTake reports whether the consumer can receive another message now. It cannot while its connection or channel is
// paused, or when a prefetch limit is reached.
func (c *consumer) CanTake() bool {
	ch := c.channel
	if ch.conn.paused || ch.flowPaused || ch.ended {
		return false
	}
	return c.noAck ||
		((c.prefetch == 0 || c.inFlight < c.prefetch) && (ch.prefetch == 0 || ch.inFlight < int(ch.prefetch)))
}

// Priority returns the argument x-priority.
func (c *consumer) Priority() int { return c.priority }

// delivery is a message that was delivered and is not acknowledged yet.
type delivery struct {
	tag      uint64
	queue    *mailbox
	entry    *entry
	consumer *consumer // nil for basic.get
}

// unackedList contains the unacknowledged messages of a channel, sorted by tag. Removed ones leave an empty entry.
type unackedList struct {
	list []delivery
	head int
	n    int
}

func (l *unackedList) push(d delivery) {
	if l.head > 64 && l.head > len(l.list)/2 {
		n := copy(l.list, l.list[l.head:])
		clear(l.list[n:])
		l.list = l.list[:n]
		l.head = 0
	}

	l.list = append(l.list, d)
	l.n++
}

// take removes and returns the message with a tag. ok is false if there is none.
func (l *unackedList) take(tag uint64) (d delivery, ok bool) {
	i, found := slices.BinarySearchFunc(l.list[l.head:], tag, func(d delivery, tag uint64) int {
		switch {
		case d.tag < tag:
			return -1
		case d.tag > tag:
			return 1
		}
		return 0
	})

	at := &l.list
	if !found || (*at)[l.head+i].entry == nil {
		return delivery{}, false
	}

	d = (*at)[l.head+i]
	(*at)[l.head+i].entry = nil
	l.n--
	l.trim()

	return d, true
}

// trim skips the empty entries at the head of the list, and resets a list that has become empty.
func (l *unackedList) trim() {
	for l.head < len(l.list) && l.list[l.head].entry == nil {
		l.list[l.head] = delivery{}
		l.head++
	}

	if l.head == len(l.list) {
		l.list = l.list[:0]
		l.head = 0
		if cap(l.list) > 1024 {
			l.list = nil
		}
	}
}

// takeUpTo removes all messages up to a tag, and returns them in order. The tag 0 stands for all messages.
func (l *unackedList) takeUpTo(tag uint64) []delivery {
	var out []delivery
	for i := l.head; i < len(l.list) && (tag == 0 || l.list[i].tag <= tag); i++ {
		if l.list[i].entry != nil {
			out = append(out, l.list[i])
			l.list[i].entry = nil
			l.n--
		}
	}

	l.trim()
	return out
}

// markConsumerQueues marks the queues of all consumers to be checked for deliveries.
func (ch *channel) markConsumerQueues() {
	for _, c := range ch.consumers {
		ch.conn.broker.markDirty(c.queue)
	}
}

// removeConsumers removes the consumers of the channel, so that requeued messages do not return to it.
func (ch *channel) removeConsumers() {
	ch.ended = true
	for _, c := range ch.consumers {
		ch.removeConsumer(c)
	}
}

// release removes the consumers of the channel, and requeues its unacknowledged messages. It requeues the newest first,
// so that each returns to the front of its queue.
func (ch *channel) release(now int64) {
	ch.removeConsumers()
	for _, d := range slices.Backward(ch.unacked.takeUpTo(0)) {
		ch.conn.broker.requeue(ch, d, now)
	}
	ch.pendingConfirms = nil
}

// removeConsumer removes a consumer. An auto-delete queue is deleted with its last consumer.
func (ch *channel) removeConsumer(c *consumer) {
	b := ch.conn.broker
	q := c.queue
	delete(ch.consumers, c.tag)
	q.ready.Leave(c)

	if q.exclusiveConsumer == c {
		q.exclusiveConsumer = nil
	}

	if len(q.ready.Consumers()) == 0 {
		b.markUsed(q)
		if q.decl.autoDelete && q.hadConsumer {
			b.deleteQueue(q)
		}
	}

	b.markDirty(q)
}

// handleChannelFrame handles a frame of a channel.
func (c *conn) handleChannelFrame(f wire.Frame) error {
	c.broker.mu.Lock()
	ch := c.channels[f.Channel]
	c.broker.mu.Unlock()

	if f.Type != wire.FrameMethod {
		return ch.handleContentFrame(c, f)
	}

	m, err := c.decoder.Method(f.Payload)
	if err != nil {
		return err
	}

	if ch == nil {
		return c.openChannel(f.Channel, m)
	}
	if ch.closing {
		return ch.handleWhileClosing(m)
	}

	if ch.method != nil {
		return wire.Errorf(wire.UnexpectedFrame, "expected content for class 60, got method %d of class %d",
			m.ID().Number(), m.ID().Class())
	}

	return ch.closeOnError(m.ID(), ch.handleMethod(m))
}

// closeOnError closes the channel if err is a channel error, and tells the client. It returns any other error, which
// must close the connection.
func (ch *channel) closeOnError(id wire.ID, err error) error {
	e, ok := err.(*wire.Error)
	if !ok {
		return err
	}

	if e.Method == 0 {
		e.Method = id
	}

	if e.Hard() {
		return e
	}

	c := ch.conn
	c.log.Info("a channel is closed", "user", c.userName, "channel", ch.number, "err", e)
	ch.method = nil
	ch.body = nil
	ch.closing = true

	c.broker.update(func(now int64) {
		ch.sendConfirms()
		ch.release(now)
	})

	c.send(ch.number, &wire.ChannelClose{
		ReplyCode: e.Code,
		ReplyText: truncateShortstr(e.Text),
		ClassID:   e.Method.Class(),
		MethodID:  e.Method.Number(),
	})

	return nil
}

// openChannel handles the first method on a channel number.
func (c *conn) openChannel(number uint16, m wire.Method) error {
	if _, ok := m.(*wire.ChannelOpen); !ok {
		if _, late := m.(*wire.ChannelCloseOk); late {
			return nil
		}
		violation := wire.Errorf(wire.ChannelError, "expected 'channel.open'")
		violation.Method = m.ID()
		return violation
	}

	if number > c.maxChannel {
		violation := wire.Errorf(wire.NotAllowed, "channel %d is above the agreed %d", number, c.maxChannel)
		violation.Method = m.ID()
		return violation
	}

	ch := &channel{conn: c, number: number, consumers: map[string]*consumer{}}

	c.broker.mu.Lock()
	c.channels[number] = ch
	c.broker.mu.Unlock()

	c.send(number, &wire.ChannelOpenOk{})
	return nil
}

// handleWhileClosing handles a method after the server has closed the channel. It ignores everything but the client's
// close-ok or close.
func (ch *channel) handleWhileClosing(m wire.Method) error {
	switch m.(type) {
	case *wire.ChannelCloseOk:
	case *wire.ChannelClose:
		ch.conn.send(ch.number, &wire.ChannelCloseOk{})
	default:
		return nil
	}

	ch.unregister()
	return nil
}

// unregister removes the channel from its connection.
func (ch *channel) unregister() {
	ch.conn.broker.mu.Lock()
	defer ch.conn.broker.mu.Unlock()
	delete(ch.conn.channels, ch.number)
}

// handleMethod executes a method. An *wire.Error closes the channel, or the connection if it is Hard.
func (ch *channel) handleMethod(m wire.Method) error {
	switch m := m.(type) {
	case *wire.BasicPublish:
		return ch.beginPublish(m)
	case *wire.BasicAck:
		return ch.settleTags(m.DeliveryTag, m.Multiple, outcomeAck)
	case *wire.BasicNack:
		return ch.settleTags(m.DeliveryTag, m.Multiple, nackOutcome(m.Requeue))
	case *wire.BasicReject:
		return ch.settleTags(m.DeliveryTag, false, nackOutcome(m.Requeue))
	case *wire.BasicGet:
		return ch.handleGet(m)
	case *wire.BasicConsume:
		return ch.handleConsume(m)
	case *wire.BasicCancel:
		return ch.handleCancel(m)
	case *wire.BasicCancelOk:
		return nil
	case *wire.BasicQos:
		return ch.handleQos(m)
	case *wire.BasicRecover:
		return ch.recoverAll(m.Requeue, true)
	case *wire.BasicRecoverAsync:
		return ch.recoverAll(m.Requeue, false)
	case *wire.ConfirmSelect:
		return ch.handleConfirmSelect(m)
	}

	return ch.handleTopology(m)
}

// handleTopology executes the methods that handleMethod does not, which mostly concern exchanges, queues and bindings.
func (ch *channel) handleTopology(m wire.Method) error {
	switch m := m.(type) {
	case *wire.ExchangeDeclare:
		return ch.handleExchangeDeclare(m)
	case *wire.ExchangeDelete:
		return ch.handleExchangeDelete(m)
	case *wire.ExchangeBind:
		to := binding{m.Source, m.Destination, true, m.RoutingKey, m.Arguments}
		return ch.handleBind(to, m.NoWait, &wire.ExchangeBindOk{})
	case *wire.ExchangeUnbind:
		to := binding{m.Source, m.Destination, true, m.RoutingKey, m.Arguments}
		return ch.handleUnbind(to, m.NoWait, &wire.ExchangeUnbindOk{})
	case *wire.QueueDeclare:
		return ch.handleQueueDeclare(m)
	case *wire.QueueBind:
		to := binding{m.Exchange, m.Queue, false, m.RoutingKey, m.Arguments}
		return ch.handleBind(to, m.NoWait, &wire.QueueBindOk{})
	case *wire.QueueUnbind:
		to := binding{m.Exchange, m.Queue, false, m.RoutingKey, m.Arguments}
		return ch.handleUnbind(to, false, &wire.QueueUnbindOk{})
	case *wire.QueuePurge:
		return ch.handleQueuePurge(m)
	case *wire.QueueDelete:
		return ch.handleQueueDelete(m)
	case *wire.ChannelFlow:
		return ch.handleFlow(m)
	case *wire.ChannelFlowOk:
		return nil
	case *wire.ChannelClose:
		return ch.handleClose()
	case *wire.ChannelOpen:
		return wire.Errorf(wire.ChannelError, "second 'channel.open' seen")
	case *wire.TxSelect, *wire.TxCommit, *wire.TxRollback:
		return wire.Errorf(wire.NotImplemented, "transactions; confirms do what most need of them")
	}

	return wire.Errorf(wire.CommandInvalid, "method %d of class %d does not belong on a channel",
		m.ID().Number(), m.ID().Class())
}

func (ch *channel) handleClose() error {
	ch.conn.broker.update(func(now int64) {
		ch.sendConfirms()
		ch.release(now)
		delete(ch.conn.channels, ch.number)
	})
	ch.conn.send(ch.number, &wire.ChannelCloseOk{})
	return nil
}

func (ch *channel) handleFlow(m *wire.ChannelFlow) error {
	ch.conn.broker.update(func(int64) {
		ch.flowPaused = !m.Active
		ch.markConsumerQueues()
	})
	ch.conn.send(ch.number, &wire.ChannelFlowOk{Active: m.Active})
	return nil
}
