// Package local implements a bus inside one process.
//
// Its broker works like a real one, in real time: durable queues, confirmations, returns, acknowledgements,
// redelivery, dead letters and expiry (MS-80, immediate). Clients exchange only encoded messages. Tests can inject
// faults.
package local

import (
	"sync"
	"time"

	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/bus/reconnect"
	"github.com/roboconf/workbench/runtime/message"
)

// Broker connects the clients of one process. Create it with New. Queues outlive their clients, but not the broker.
type Broker struct {
	mu          sync.Mutex
	queues      map[address]*queue
	bindings    map[address][]*queue // in order of binding
	dead        map[string][]Letter
	connections map[*connection]bool
	unreachable bool
	faults      Faults
}

// New returns a broker without clients.
func New() *Broker {
	return &Broker{
		queues:      map[address]*queue{},
		bindings:    map[address][]*queue{},
		dead:        map[string][]Letter{},
		connections: map[*connection]bool{},
	}
}

// address is a target within a domain. The queue of an agent is identified by the agent's target, and the queue of the
// manager by message.Manager("").
type address struct {
	domain string
	to     message.Target
}

// Letter is a dead letter.
type Letter struct {
	Reason, Detail string
	Body           []byte
}

// Faults defines faults for tests; nil functions cause none. They are called under the broker's lock and must not
// call the broker.
type Faults struct {
	// Of returns the fault for a published message.
	Of func(from bus.Identity, to message.Target, kind string) Fault
	// Cut reports whether a client cannot reach the broker. Its connections then fail.
	Cut func(id bus.Identity) bool
}

// Fault is a fault for one message. The zero value means none.
type Fault struct {
	Drop bool // confirmed, never delivered
	// LoseConfirm accepts the message, then breaks the connection before the confirmation.
	LoseConfirm bool
	Twice       bool
	Refuse      bool          // send a negative confirmation
	Delay       time.Duration // until the delivery; later messages of the same sender may overtake it
}

// SetFaults replaces the faults.
func (b *Broker) SetFaults(f Faults) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.faults = f
}

// Dead returns the dead letters of a domain, in order.
func (b *Broker) Dead(domain string) []Letter {
	b.mu.Lock()
	defer b.mu.Unlock()
	return append([]Letter(nil), b.dead[domain]...)
}

// Restart breaks all connections, like a quick restart of a broker. Queues stay.
func (b *Broker) Restart() {
	b.SetAway(true)
	b.SetAway(false)
}

// SetAway makes the broker unreachable or reachable.
func (b *Broker) SetAway(away bool) {
	b.mu.Lock()
	defer b.mu.Unlock()

	b.unreachable = away

	if !away {
		return
	}

	for l := range b.connections {
		l.breakWith(errUnreachable)
	}
}

// CutOff breaks the connections of one client. It may reconnect immediately, unless Faults.Cut prevents that.
func (b *Broker) CutOff(id bus.Identity) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for l := range b.connections {
		if l.id == id {
			l.breakWith(errUnreachable)
		}
	}
}

// Block tells all clients that the broker accepts no messages, for the given reason. An empty reason tells them that it
// accepts messages again.
func (b *Broker) Block(reason string) {
	b.mu.Lock()
	var handlers []reconnect.ConnHandler // called without the lock, because the handlers have their own
	for l := range b.connections {
		handlers = append(handlers, l.handler)
	}
	b.mu.Unlock()

	for _, handler := range handlers {
		handler.Blocked(reason)
	}
}

// Inject publishes raw bytes to a target of a domain. It returns true if a queue has received them.
func (b *Broker) Inject(domain string, to message.Target, body []byte) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.route(address{domain, to}, queuedMessage{body: body})
}

// queuedMessage is a message in a queue.
type queuedMessage struct {
	body        []byte
	redelivered bool
	expires     time.Time // zero for never
}

// queue is a durable queue with a single active consumer.
type queue struct {
	own       address
	items     []queuedMessage
	unacked   map[uint64]queuedMessage // delivered and not acknowledged, by number
	numbers   []uint64                 // the keys of unacked, in order
	last      uint64
	consumers []*connection // the first one is active
	bound     []address
}

// route appends a message to every queue that is bound to a target, and returns true if there is one. The caller must
// hold the lock.
func (b *Broker) route(to address, m queuedMessage) bool {
	queues := b.bindings[to]
	for _, q := range queues {
		q.items = append(q.items, m)
		b.wakeConsumer(q)
	}
	return len(queues) > 0
}

// wakeConsumer wakes the active consumer of a queue.
func (b *Broker) wakeConsumer(q *queue) {
	if len(q.consumers) > 0 {
		q.consumers[0].wakeUp()
	}
}

func (b *Broker) bind(q *queue, to address) {
	for _, other := range q.bound {
		if other == to {
			return
		}
	}
	q.bound = append(q.bound, to)
	b.bindings[to] = append(b.bindings[to], q)
}

func (b *Broker) unbind(q *queue, to address) {
	q.bound = without(q.bound, to)
	b.bindings[to] = without(b.bindings[to], q)
	if len(b.bindings[to]) == 0 {
		delete(b.bindings, to)
	}
}

func without[T comparable](list []T, gone T) []T {
	var kept []T
	for _, x := range list {
		if x != gone {
			kept = append(kept, x)
		}
	}
	return kept
}

// removeConsumer removes a consumer from its queue. Its unacknowledged messages return to their previous position.
func (b *Broker) removeConsumer(l *connection) {
	delete(b.connections, l)

	q := l.queue
	if q == nil {
		return
	}

	active := len(q.consumers) > 0 && q.consumers[0] == l
	q.consumers = without(q.consumers, l)
	if active {
		back := make([]queuedMessage, 0, len(q.numbers)+len(q.items))
		for _, n := range q.numbers {
			if m, ok := q.unacked[n]; ok {
				m.redelivered = true
				back = append(back, m)
			}
		}

		q.items = append(back, q.items...)
		clear(q.unacked)
		q.numbers = nil
	}

	b.wakeConsumer(q)
}
