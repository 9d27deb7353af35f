package local

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/bus/reconnect"
	"github.com/roboconf/workbench/runtime/message"
)

var errUnreachable = errors.New("the broker does not answer")

// Config configures a client. Zero values are the defaults.
type Config struct {
	MaxBytes            int // maximum size of a message; 1 MiB (MS-50)
	Outbox, OutboxBytes int // 10,000 messages, 64 MiB (MS-72)
	Prefetch            int // 32, 256 for the manager (MS-74)
	Retry               time.Duration
	Conflict            time.Duration // time until another consumer of the same queue is reported; 3 s
	Pace                reconnect.Backoff
	Chance              func() float64
	Log                 *slog.Logger
}

// Client is a bus.Bus inside the process.
type Client = reconnect.Client

// Open starts a client of the broker.
func (b *Broker) Open(cfg Config, id bus.Identity, l bus.Listener) (*Client, error) {
	if id.Domain == "" {
		id.Domain = "default"
	}

	if cfg.Prefetch <= 0 {
		cfg.Prefetch = 32
		if id.Manager() {
			cfg.Prefetch = 256
		}
	}

	if cfg.Conflict <= 0 {
		cfg.Conflict = 3 * time.Second
	}

	return reconnect.Open(reconnect.Config{
		Addresses:   []string{"this process"},
		Codec:       message.Codec{MaxBytes: cfg.MaxBytes},
		Outbox:      cfg.Outbox,
		OutboxBytes: cfg.OutboxBytes,
		Retry:       cfg.Retry,
		Backoff:     cfg.Pace,
		Chance:      cfg.Chance,
		Log:         cfg.Log,
	}, id, l, func(_ context.Context, _ string, handler reconnect.ConnHandler) (reconnect.Conn, error) {
		return b.dial(cfg, id, handler)
	})
}

// Opener returns a bus.Opener that calls Open with cfg.
func (b *Broker) Opener(cfg Config) bus.Opener {
	return func(id bus.Identity, l bus.Listener) (bus.Bus, error) { return b.Open(cfg, id, l) }
}

// connection is the connection of one client. Deliveries, confirmations and returns are always forwarded on the
// connection's own goroutine, never on the goroutine of a publisher.
type connection struct {
	b          *Broker
	cfg        Config
	id         bus.Identity
	handler    reconnect.ConnHandler
	gone       chan struct{} // closed when the connection is broken
	wake       chan struct{}
	goroutines sync.WaitGroup

	// Guarded by the broker's lock.
	queue         *queue
	closed        bool
	tag           uint64
	confirmations []confirmation
}

// confirmation is the broker's response to a published message.
type confirmation struct {
	tag      uint64
	accepted bool
	returned string // id of a direct message that found no queue
}

func (b *Broker) dial(cfg Config, id bus.Identity, handler reconnect.ConnHandler) (reconnect.Conn, error) {
	b.mu.Lock()
	defer b.mu.Unlock()

	if b.unreachable || (b.faults.Cut != nil && b.faults.Cut(id)) {
		return nil, errUnreachable
	}

	l := &connection{b: b, cfg: cfg, id: id, handler: handler, gone: make(chan struct{}), wake: make(chan struct{}, 1)}
	b.connections[l] = true
	return l, nil
}

// breakWith breaks the connection from the broker's side. The caller must hold the broker's lock.
func (l *connection) breakWith(err error) {
	if l.closed {
		return
	}

	l.closed = true
	l.b.removeConsumer(l)
	close(l.gone)
	l.handler.Lost(err)
}

func (l *connection) wakeUp() {
	select {
	case l.wake <- struct{}{}:
	default:
	}
}

func (l *connection) addressOf(to message.Target) address { return address{l.id.Domain, to} }

// Configure creates the client's queue and its bindings, and waits until this connection is the active consumer.
func (l *connection) Configure(ctx context.Context, bound []message.Target, passive func(error)) error {
	l.b.mu.Lock()
	if l.closed {
		l.b.mu.Unlock()
		return errUnreachable
	}

	own := l.addressOf(l.id.Own())
	q := l.b.queues[own]
	if q == nil {
		q = &queue{own: own, unacked: map[uint64]queuedMessage{}}
		l.b.queues[own] = q
	}

	l.b.bind(q, own)

	for _, to := range bound {
		l.b.bind(q, l.addressOf(to))
	}

	l.queue = q
	q.consumers = append(q.consumers, l)
	l.b.mu.Unlock()

	return l.waitUntilActive(ctx, passive)
}

// waitUntilActive waits until this connection is the active consumer. It reports a lasting conflict through passive.
func (l *connection) waitUntilActive(ctx context.Context, passive func(error)) error {
	timer := time.NewTimer(l.cfg.Conflict)
	defer timer.Stop()

	for {
		l.b.mu.Lock()
		active := l.queue.consumers != nil && l.queue.consumers[0] == l
		l.b.mu.Unlock()

		if active {
			return nil
		}

		select {
		case <-l.wake:
		case <-l.gone:
			return errUnreachable
		case <-ctx.Done():
			return ctx.Err()
		case <-timer.C:
			passive(fmt.Errorf("%w: %s:%s: it gets the messages, so this client gets none until the other one ends: stop one of them",
				bus.ErrConflict, l.id.App, l.id.Scope))
		}
	}
}

// Serve starts the goroutine that forwards events to the handler.
func (l *connection) Serve() {
	l.wakeUp()

	l.goroutines.Go(func() {
		for {
			select {
			case <-l.gone:
				return
			case <-l.wake:
				l.forwardEvents()
			}
		}
	})
}

// forwardEvents forwards all waiting events. It runs on the connection's goroutine, and calls the handler without the
// lock.
func (l *connection) forwardEvents() {
	for {
		l.b.mu.Lock()
		answers := l.confirmations
		l.confirmations = nil
		in, ok := l.nextDelivery()
		l.b.mu.Unlock()

		for _, a := range answers {
			if a.returned != "" {
				l.handler.Returned(a.returned)
			}
			l.handler.Confirmed(a.tag, a.accepted)
		}

		if ok {
			l.handler.Delivered(in)
		}

		if !ok && len(answers) == 0 {
			return
		}
	}
}

// nextDelivery removes and returns the next message of the queue. The caller must hold the lock.
func (l *connection) nextDelivery() (reconnect.Incoming, bool) {
	q := l.queue
	if l.closed || q == nil || len(q.consumers) == 0 || q.consumers[0] != l || len(q.unacked) >= l.cfg.Prefetch {
		return reconnect.Incoming{}, false
	}

	for len(q.items) > 0 {
		m := q.items[0]
		q.items[0] = queuedMessage{}
		q.items = q.items[1:]

		if !m.expires.IsZero() && time.Now().After(m.expires) {
			continue
		}

		q.last++
		n := q.last
		q.unacked[n] = m
		q.numbers = append(q.numbers, n)
		return reconnect.Incoming{Body: m.body, Again: m.redelivered, Ack: func() { l.ack(n) }}, true
	}

	return reconnect.Incoming{}, false
}

// ack acknowledges a delivery. It has no effect after the connection has been closed.
func (l *connection) ack(n uint64) {
	l.b.mu.Lock()
	defer l.b.mu.Unlock()

	if l.closed {
		return
	}

	q := l.queue
	delete(q.unacked, n)
	for len(q.numbers) > 0 {
		if _, out := q.unacked[q.numbers[0]]; out {
			break
		}
		q.numbers = q.numbers[1:]
	}

	l.wakeUp()
}

// Publish routes a message or stores a dead letter, applies any injected fault, and queues the confirmation.
func (l *connection) Publish(p reconnect.Publication) error {
	l.b.mu.Lock()
	defer l.b.mu.Unlock()

	if l.closed {
		return errUnreachable
	}

	l.tag++

	if p.Dead != nil {
		l.b.dead[l.id.Domain] = append(l.b.dead[l.id.Domain], Letter{p.Dead.Reason, p.Dead.Detail, p.Body})
		l.queueConfirmation(confirmation{tag: l.tag, accepted: true})
		return nil
	}

	var f Fault
	if l.b.faults.Of != nil {
		f = l.b.faults.Of(l.id, p.To, p.Msg.Body.Type())
	}

	routed := true
	if !f.Drop && !f.Refuse {
		routed = l.deliver(p, f)
	}

	if f.LoseConfirm {
		l.breakWith(errUnreachable)
		return errUnreachable
	}

	a := confirmation{tag: l.tag, accepted: !f.Refuse}
	if !routed && p.To.Direct() {
		a.returned = p.Msg.ID
	}

	l.queueConfirmation(a)
	return nil
}

// deliver routes a message and applies its fault. The caller must hold the lock.
func (l *connection) deliver(p reconnect.Publication, f Fault) bool {
	m := queuedMessage{body: p.Body}
	if p.Expires > 0 {
		m.expires = time.Now().Add(p.Expires)
	}

	to := l.addressOf(p.To)

	if f.Delay > 0 {
		time.AfterFunc(f.Delay, func() {
			l.b.mu.Lock()
			defer l.b.mu.Unlock()
			l.b.route(to, m)
		})
		return true
	}

	if f.Twice {
		l.b.route(to, m)
	}

	return l.b.route(to, m)
}

func (l *connection) queueConfirmation(a confirmation) {
	l.confirmations = append(l.confirmations, a)
	l.wakeUp()
}

// Bind binds the client's queue to the given targets.
func (l *connection) Bind(to []message.Target) error {
	return l.ifOpen(func() {
		for _, target := range to {
			l.b.bind(l.queue, l.addressOf(target))
		}
	})
}

// Unbind removes the binding of the client's queue to a target.
func (l *connection) Unbind(to message.Target) error {
	return l.ifOpen(func() { l.b.unbind(l.queue, l.addressOf(to)) })
}

// ifOpen runs f under the broker's lock, or returns an error if the connection is closed.
func (l *connection) ifOpen(f func()) error {
	l.b.mu.Lock()
	defer l.b.mu.Unlock()

	if l.closed {
		return errUnreachable
	}

	f()
	return nil
}

// DeleteAgent deletes the queue of an agent, and breaks the connections of its consumers.
func (l *connection) DeleteAgent(_ context.Context, app, scope string) error {
	return l.ifOpen(func() {
		own := l.addressOf(message.Agent(app, scope))
		q := l.b.queues[own]
		if q == nil {
			return
		}

		delete(l.b.queues, own)

		for _, to := range q.bound {
			l.b.unbind(q, to)
		}

		for _, c := range q.consumers {
			c.breakWith(errors.New("the queue was deleted"))
		}
	})
}

// DeleteApplication deletes all bindings to the targets of an application.
func (l *connection) DeleteApplication(_ context.Context, app string) error {
	return l.ifOpen(func() {
		for to, queues := range l.b.bindings {
			if to.domain != l.id.Domain || to.to.App != app || to.to.Kind == message.ToManager {
				continue
			}

			for _, q := range queues {
				q.bound = without(q.bound, to)
			}

			delete(l.b.bindings, to)
		}
	})
}

// Close aborts the connection, and waits for its goroutine to exit.
func (l *connection) Close(context.Context) {
	l.Abort()
	l.goroutines.Wait()
}

// Abort closes the connection, and returns its unacknowledged messages to the queue.
func (l *connection) Abort() {
	l.b.mu.Lock()
	defer l.b.mu.Unlock()
	if !l.closed {
		l.closed = true
		l.b.removeConsumer(l)
		close(l.gone)
	}
}
