package reconnect

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/message"
)

// Client is a bus.Bus that survives the loss of its connection.
type Client struct {
	cfg            Config
	id             bus.Identity
	dial           Dial
	notifier       *notifier
	quit           context.CancelFunc
	supervisorDone chan struct{} // closed when the supervisor's goroutine has exited

	mu                 sync.Mutex
	outbox             outbox
	supervisor         supervisor
	blockedReason      string
	closing            bool
	flushed            chan struct{} // closed when there is nothing left to send after Close was called
	session            *session      // the current connection; nil when there is none
	counts             Counts
	loggedUnknownTypes map[string]bool // the unknown message types that have been logged
}

// Counts contains the numbers of received messages that were not passed to the listener.
type Counts struct {
	Unknown int // messages of a type that this version does not know
	Foreign int // messages of another domain
	Expired int
	Dead    int // sent to the dead letters
}

// Open starts a client. It returns immediately, with or without a reachable broker (MS-76).
func Open(cfg Config, id bus.Identity, l bus.Listener, dial Dial) (*Client, error) {
	if len(cfg.Addresses) == 0 {
		return nil, errors.New("open a bus: the address of the broker is missing")
	}

	if id.Domain == "" {
		id.Domain = "default"
	}

	cfg = cfg.withDefaults()
	ctx, quit := context.WithCancel(context.Background())
	c := &Client{
		cfg:                cfg,
		id:                 id,
		dial:               dial,
		notifier:           newNotifier(l),
		quit:               quit,
		supervisorDone:     make(chan struct{}),
		flushed:            make(chan struct{}),
		outbox:             newOutbox(cfg.Outbox, cfg.OutboxBytes),
		loggedUnknownTypes: map[string]bool{},
	}

	chance := cfg.Chance
	if chance == nil {
		chance = rand.Float64
	}

	c.supervisor = supervisor{backoff: cfg.Backoff, addresses: slices.Clone(cfg.Addresses), random: chance}
	c.notifier.onDrained = c.wakePump
	go c.notifier.run()
	go c.supervise(ctx)

	return c, nil
}

// Publish encodes a message and appends it to the outbox, without waiting for the broker. It fails if the message is
// invalid, the outbox is full, or the client is closed.
func (c *Client) Publish(to message.Target, msg *message.Envelope) error {
	body, err := c.cfg.Codec.Encode(msg)
	if err != nil {
		return err
	}

	c.mu.Lock()
	defer c.mu.Unlock()

	if c.closing {
		return bus.ErrClosed
	}

	if err := c.outbox.publish(to, msg, body, c.supervisor.status != bus.Ready); err != nil {
		return err
	}

	c.wakePumpLocked()
	return nil
}

// Bind counts a subscription to a target, and queues a binding if it is the first one.
func (c *Client) Bind(to message.Target) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.outbox.bind(to)
	c.wakePumpLocked()
}

// Unbind undoes one Bind, and queues the removal of the binding if it was the last one.
func (c *Client) Unbind(to message.Target) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.outbox.unbind(to)
	c.wakePumpLocked()
}

// DeleteAgent deletes the queue of an agent, after all earlier messages have been confirmed.
func (c *Client) DeleteAgent(ctx context.Context, app, scope string) error {
	return c.runDeletion(ctx, func(ctx context.Context, l Conn) error { return l.DeleteAgent(ctx, app, scope) })
}

// DeleteApplication deletes the exchange of an application, after all earlier messages have been confirmed.
func (c *Client) DeleteApplication(ctx context.Context, app string) error {
	return c.runDeletion(ctx, func(ctx context.Context, l Conn) error { return l.DeleteApplication(ctx, app) })
}

// deletion is a request to delete a queue or an exchange, whose caller waits for the result.
type deletion struct {
	ctx  context.Context // the context of the caller, who waits for as long as the deletion exists
	do   func(context.Context, Conn) error
	done chan error
}

// runDeletion queues do in the outbox and waits for its result. If ctx is cancelled first, it withdraws the request
// unless that has already been sent.
func (c *Client) runDeletion(ctx context.Context, do func(context.Context, Conn) error) error {
	a := &deletion{ctx: ctx, do: do, done: make(chan error, 1)}
	e := &entry{kind: removal, deletion: a}

	c.mu.Lock()
	if c.closing {
		c.mu.Unlock()
		return bus.ErrClosed
	}

	c.outbox.push(e)
	c.wakePumpLocked()
	c.mu.Unlock()

	select {
	case err := <-a.done:
		return err
	case <-c.supervisorDone:
		return bus.ErrClosed
	case <-ctx.Done():
	}

	c.mu.Lock()
	defer c.mu.Unlock()

	if e.state == entryWaiting && (e.prev != nil || e.next != nil || c.outbox.head == e) {
		c.outbox.remove(e)
	}

	return ctx.Err()
}

// State returns the state of the connection and the size of the outbox.
func (c *Client) State() bus.State {
	c.mu.Lock()
	defer c.mu.Unlock()

	s := bus.State{
		Status:  c.supervisor.status,
		Reason:  c.supervisor.reason,
		Address: c.supervisor.address,
		Outbox:  c.outbox.count,
		Bytes:   c.outbox.bytes,
		Blocked: c.blockedReason,
	}

	if s.Reason == "" {
		s.Reason = c.cfg.Warning
	}

	return s
}

// Counts returns how many messages were not passed to the listener, by reason.
func (c *Client) Counts() Counts {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.counts
}

// Close waits until the outbox is flushed or ctx is cancelled, and then closes the connection. Deliveries that the
// listener has not received stay in the broker's queue. The listener must not call Close.
func (c *Client) Close(ctx context.Context) error {
	c.mu.Lock()
	first := !c.closing
	c.closing = true
	if first {
		c.notifier.dropDeliveries()
		c.signalIfFlushed()
	}
	c.mu.Unlock()

	var err error
	select {
	case <-c.flushed:
	case <-c.supervisorDone:
	case <-ctx.Done():
		err = ctx.Err()
	}

	c.quit()
	<-c.supervisorDone
	c.notifier.shutdown(ctx)

	return err
}

// signalIfFlushed closes the channel flushed if the client is closing and nothing is left to send. The caller must hold
// mu.
func (c *Client) signalIfFlushed() {
	if !c.closing || !c.outbox.isIdle() {
		return
	}

	select {
	case <-c.flushed:
	default:
		close(c.flushed)
	}
}

// wakePump wakes the pump of the session.
func (c *Client) wakePump() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.wakePumpLocked()
}

func (c *Client) wakePumpLocked() {
	if c.session != nil {
		c.session.wakePump()
	}
}

// supervise executes the actions of the supervisor until the client is closed. It owns the sessions.
func (c *Client) supervise(ctx context.Context) {
	defer close(c.supervisorDone)

	s := &executor{c: c}
	ev := eventCreated
	err := error(nil)
	for {
		if ctx.Err() != nil {
			ev = eventClosed
			err = nil
		}

		actions := c.stepSupervisor(ev, err)
		if ev, err = s.execute(ctx, actions); ev == eventClosed {
			s.execute(ctx, c.stepSupervisor(eventClosed, nil))
			return
		}
	}
}

// stepSupervisor applies an event to the supervisor, and returns the actions that it requests.
func (c *Client) stepSupervisor(ev supervisorEvent, err error) []action {
	c.mu.Lock()
	defer c.mu.Unlock()

	actions := c.supervisor.step(time.Now(), ev, err)

	if err != nil {
		c.cfg.Log.Debug("bus", "from", c.id.Own(), "status", c.supervisor.status.String(), "error", err)
	}

	return actions
}
