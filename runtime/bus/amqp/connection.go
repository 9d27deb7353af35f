package amqp

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"sync"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/roboconf/workbench/runtime/bus/reconnect"
	"github.com/roboconf/workbench/runtime/message"
)

// connection is a connection with one channel for publishing and binding, which keeps their order, and one for
// consuming (MS-72, MS-74).
//
// Each channel has its own AMQP connection. A broker that is short of memory or disk stops reading from publishing
// connections (RabbitMQ, Alarms: "use separate connections for publishing and consuming"). With a single connection
// it would get no acknowledgements either, so its queues would never become shorter.
type connection struct {
	dialer    *dialer
	handler   reconnect.ConnHandler
	conn      *amqp.Connection // the connection of publishCh
	consuming *amqp.Connection // the connection of consumeCh
	raw       [2]net.Conn      // the TCP connections below them

	publishCh            *amqp.Channel
	consumeCh            *amqp.Channel
	closed               chan struct{} // closed once the reason for the loss of a channel or connection is known
	deliveries           <-chan amqp.Delivery
	earlyDelivery        *amqp.Delivery // a delivery that arrived during Configure
	acks                 *acker
	quit                 chan struct{} // closed when the connection ends
	quitOnce, closedOnce sync.Once
	running              sync.WaitGroup

	declaredExchanges map[string]bool          // the application exchanges that are already declared
	routes            map[route]exchangeAndKey // the cache of route
}

type route = message.Target

type exchangeAndKey struct{ exchange, key string }

// openChannels opens the channels and starts to watch them.
func (l *connection) openChannels() error {
	var err error
	l.publishCh, err = l.conn.Channel()
	if err != nil {
		return err
	}

	l.consumeCh, err = l.consuming.Channel()
	if err != nil {
		return err
	}

	l.acks = newAcker(l.consumeCh)
	l.watch()

	if err := l.publishCh.Confirm(false); err != nil {
		return err
	}

	return l.consumeCh.Qos(l.dialer.cfg.Prefetch, 0, false)
}

// watch forwards the notifications of the channels to the handler until they are closed. The broker sends a return
// before the corresponding confirmation. The Go channel for returns is unbuffered, so that they are also forwarded in
// this order.
func (l *connection) watch() {
	confirms := l.publishCh.NotifyPublish(make(chan amqp.Confirmation, 256))
	returns := l.publishCh.NotifyReturn(make(chan amqp.Return))
	blocked := l.conn.NotifyBlocked(make(chan amqp.Blocking, 1))
	closed := l.conn.NotifyClose(make(chan *amqp.Error, 1))

	consumingClosed := l.consuming.NotifyClose(make(chan *amqp.Error, 1))
	outClosed := l.publishCh.NotifyClose(make(chan *amqp.Error, 1))
	inClosed := l.consumeCh.NotifyClose(make(chan *amqp.Error, 1))
	cancelled := l.consumeCh.NotifyCancel(make(chan string, 1))
	l.running.Go(func() {
		for confirms != nil || returns != nil || closed != nil ||
			consumingClosed != nil || outClosed != nil || inClosed != nil {
			select {
			case c, ok := <-confirms:
				if !ok {
					confirms = nil
					continue
				}
				l.handler.Confirmed(c.DeliveryTag, c.Ack)

			case r, ok := <-returns:
				if !ok {
					returns = nil
					continue
				}
				l.handler.Returned(r.MessageId)

			case b, ok := <-blocked:
				if !ok {
					blocked = nil
					continue
				}
				l.handler.Blocked(blockingReason(b))

			case err, ok := <-outClosed:
				outClosed = l.handleClose(outClosed, "publish", err, ok)

			case err, ok := <-inClosed:
				inClosed = l.handleClose(inClosed, opConsume, err, ok)

			case err, ok := <-closed:
				closed = l.handleClose(closed, opStayConnected, err, ok)

			case err, ok := <-consumingClosed:
				consumingClosed = l.handleClose(consumingClosed, opStayConnected, err, ok)

			case _, ok := <-cancelled:
				if !ok {
					cancelled = nil
					continue
				}
				l.handler.Lost(errors.New("the broker ended the delivery: the queue was deleted or moved"))
			}
		}
	})
}

// These describe, in error messages, the operation that a lost connection has interrupted.
const (
	opConsume       = "consume"
	opStayConnected = "stay connected to the broker"
)

// handleClose tells the handler that a channel or connection has been closed. It returns the notification channel to
// read from next, which is nil if ch itself was closed.
func (l *connection) handleClose(ch chan *amqp.Error, what string, err *amqp.Error, ok bool) chan *amqp.Error {
	defer l.closedOnce.Do(func() { close(l.closed) })

	switch {
	case !ok:
		l.handler.Lost(errors.New("the connection to the broker is closed"))
		return nil
	case err != nil && what == opConsume: // this channel does not publish, so no message was rejected
		l.handler.Lost(fmt.Errorf("%s: %w", what, err))
	case err != nil:
		l.handler.Lost(l.dialer.classifyError(what, err))
	}

	return ch
}

// publishError wraps and classifies an error of the publishing channel. If the channel is closed, it first waits until
// the reason has been reported.
func (l *connection) publishError(what string, err error) error {
	if errors.Is(err, amqp.ErrClosed) {
		<-l.closed
	}
	return l.dialer.classifyError(what, err)
}

// blockingReason returns why the broker has blocked publishers, or "" if it has unblocked them.
func blockingReason(b amqp.Blocking) string {
	switch {
	case !b.Active:
		return ""
	case b.Reason == "":
		return "the broker is short of memory or disk"
	}
	return b.Reason
}

// Serve starts passing deliveries to the handler, and starts sending acknowledgements.
func (l *connection) Serve() {
	l.dialer.connected = true

	l.running.Go(func() {
		if l.earlyDelivery != nil {
			l.deliver(l.earlyDelivery)
			l.earlyDelivery = nil
		}

		for d := range l.deliveries {
			l.deliver(&d)
		}
	})

	l.running.Go(func() { l.acks.run(l.quit) })
}

func (l *connection) deliver(d *amqp.Delivery) {
	l.handler.Delivered(reconnect.Incoming{
		Body:     d.Body,
		Again:    d.Redelivered,
		Exchange: d.Exchange,
		Key:      d.RoutingKey,
		ID:       d.MessageId,
		Type:     d.Type,
		User:     d.UserId,
		Ack:      l.acks.track(d.DeliveryTag),
	})
}

// Publish sends a message or a dead letter without waiting for its confirmation. Direct messages are mandatory, so that
// the broker returns them if they find no queue.
func (l *connection) Publish(p reconnect.Publication) error {
	if p.Dead != nil {
		return l.publishDeadLetter(p)
	}

	n, err := l.route(p.To)
	if err != nil {
		return err
	}

	m := p.Msg
	msg := amqp.Publishing{
		DeliveryMode:  amqp.Persistent,
		ContentType:   "application/json",
		MessageId:     truncateProperty(m.ID),
		CorrelationId: truncateProperty(m.Corr),
		Timestamp:     m.Time,
		Type:          truncateProperty(m.Body.Type()),
		AppId:         truncateProperty(formatSender(m.From)),
		Body:          p.Body,
	}

	if message.Transient(m.Body) {
		msg.DeliveryMode = amqp.Transient
	}
	if p.Expires > 0 {
		msg.Expiration = strconv.FormatInt(max(p.Expires.Milliseconds(), 1), 10)
	}

	msg.UserId = l.dialer.userName()
	key := n.key
	if _, beat := m.Body.(*message.AgentHeartbeat); beat && p.To.Kind == message.ToManager {
		key = message.BeatKey(p.To.App)
	}

	if _, err := l.publishCh.PublishWithDeferredConfirm(n.exchange, key, p.To.Direct(), false, msg); err != nil {
		return l.publishError("publish to "+n.exchange, err)
	}

	return nil
}

// formatSender describes the sender of a message, for users who inspect a queue.
func formatSender(f message.From) string {
	if f.Kind == message.FromManager {
		return f.Kind
	}
	return f.App + ":" + f.Scope
}

// truncateProperty truncates a text to 255 bytes, the limit for AMQP properties.
func truncateProperty(s string) string { return s[:min(len(s), 255)] }

// route returns the exchange and routing key of a target. It declares the exchange of an application before the first
// use, because publishing to a missing exchange would close the channel.
func (l *connection) route(to message.Target) (exchangeAndKey, error) {
	n, known := l.routes[to]
	if !known {
		n = exchangeAndKey{to.Exchange(l.dialer.id.Domain), to.Key()}
		if len(l.routes) > 10_000 {
			clear(l.routes)
		}
		l.routes[to] = n
	}

	if to.Kind == message.ToManager || to.External || l.declaredExchanges[n.exchange] {
		return n, nil
	}

	if err := declareApp(l.publishCh, l.dialer.id.Domain, n.exchange); err != nil {
		return n, l.publishError("declare exchange "+n.exchange, err)
	}

	l.declaredExchanges[n.exchange] = true
	return n, nil
}

// Bind binds the client's queue to the given targets. The broker processes the requests of a channel in order, so only
// the last binding waits for an answer.
func (l *connection) Bind(to []message.Target) error {
	queue := l.dialer.id.Own().Queue(l.dialer.id.Domain)
	for i, target := range to {
		n, err := l.route(target)
		if err != nil {
			return err
		}

		if target.Kind == message.ToManager {
			err = l.publishCh.QueueBind(queue, message.BeatKey(target.App), n.exchange, true, nil)
		}
		if err == nil {
			err = l.publishCh.QueueBind(queue, n.key, n.exchange, i < len(to)-1, nil)
		}

		if err != nil {
			return l.publishError(fmt.Sprintf("bind queue %s to %s %s", queue, n.exchange, n.key), err)
		}
	}

	return nil
}

// Unbind removes the binding of the client's queue to a target.
func (l *connection) Unbind(to message.Target) error {
	queue := l.dialer.id.Own().Queue(l.dialer.id.Domain)

	n, err := l.route(to)
	if err != nil {
		return err
	}

	if to.Kind == message.ToManager {
		err = l.publishCh.QueueUnbind(queue, message.BeatKey(to.App), n.exchange, nil)
	}
	if err == nil {
		err = l.publishCh.QueueUnbind(queue, n.key, n.exchange, nil)
	}

	if err != nil {
		return l.publishError(fmt.Sprintf("unbind queue %s from %s %s", queue, n.exchange, n.key), err)
	}

	return nil
}

// DeleteAgent deletes the queue of an agent.
func (l *connection) DeleteAgent(_ context.Context, app, scope string) error {
	name := message.Agent(app, scope).Queue(l.dialer.id.Domain)
	return l.onOwnChannel("delete queue "+name, func(ch *amqp.Channel) error {
		_, err := ch.QueueDelete(name, false, false, false)
		return err
	})
}

// DeleteApplication deletes the exchange of an application.
func (l *connection) DeleteApplication(_ context.Context, app string) error {
	name := message.Agent(app, "/").Exchange(l.dialer.id.Domain)
	delete(l.declaredExchanges, name)
	return l.onOwnChannel("delete exchange "+name, func(ch *amqp.Channel) error {
		return ch.ExchangeDelete(name, false, false)
	})
}

// onOwnChannel runs an operation on a separate channel, because an error closes the channel. It also succeeds if the
// object does not exist.
func (l *connection) onOwnChannel(what string, do func(*amqp.Channel) error) error {
	ch, err := l.conn.Channel()
	if err != nil {
		return fmt.Errorf("%s: %w", what, err)
	}

	err = do(ch)
	if said := (*amqp.Error)(nil); errors.As(err, &said) && said.Code == amqp.NotFound {
		return nil
	}

	if err != nil {
		return l.dialer.classifyError(what, err)
	}

	return ch.Close()
}

// Close sends the pending acknowledgements, closes both connections gracefully, and waits for the goroutines to exit.
func (l *connection) Close(ctx context.Context) {
	l.quitOnce.Do(func() { close(l.quit) })

	if l.acks != nil {
		l.acks.flush()
	}

	until, ok := ctx.Deadline()
	if !ok || ctx.Err() != nil {
		until = time.Now().Add(time.Second)
	}

	for _, conn := range []*amqp.Connection{l.consuming, l.conn} {
		if conn != nil {
			conn.CloseDeadline(until) // errors are ignored because the TCP connection is closed below
		}
	}

	l.Abort()
	l.running.Wait()
}

// Abort closes the TCP connections immediately.
func (l *connection) Abort() {
	for _, raw := range l.raw {
		if raw != nil {
			raw.Close()
		}
	}
}
