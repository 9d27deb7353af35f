// Package memory implements a message broker as a plain value.
//
// It works like a real broker but without goroutines: durable queues, bindings, acknowledgements and redelivery. The
// caller decides when a message is delivered; the broker decides to which queues it goes.
package memory

import (
	"iter"

	"github.com/roboconf/workbench/runtime/message"
)

// Queue identifies a queue of one broker. The zero value is no queue.
type Queue int

// Delivery is a delivered message that is not acknowledged yet.
type Delivery struct {
	Msg *message.Envelope
	// Again is set if the message was delivered before, so the receiver may already have handled it.
	Again bool
}

// Broker holds queues and bindings. The zero value is ready to use. One goroutine owns it.
type Broker struct {
	queues []queueState // indexed by Queue-1
	bound  map[message.Target][]Queue
}

// queueState is the content of one queue. messages[head:taken] are delivered but not acknowledged, and messages[taken:]
// have not been delivered.
type queueState struct {
	messages    []Delivery
	head, taken int
	bound       []message.Target
	open        bool
}

// Declare creates a durable queue (MS-70).
func (b *Broker) Declare() Queue {
	b.queues = append(b.queues, queueState{open: true})
	return Queue(len(b.queues))
}

// Delete deletes a queue with its bindings and messages. Deleting it twice has no effect.
func (b *Broker) Delete(q Queue) {
	w := b.findQueue(q)
	if w == nil {
		return
	}

	for _, to := range w.bound {
		b.bound[to] = withoutQueue(b.bound[to], q)
	}

	*w = queueState{}
}

// Bind subscribes a queue to a target. A second call has no effect, because clients count bindings (MS-11).
func (b *Broker) Bind(q Queue, to message.Target) {
	w := b.findQueue(q)
	if w == nil || indexOfTarget(w.bound, to) >= 0 {
		return
	}

	if b.bound == nil {
		b.bound = map[message.Target][]Queue{}
	}

	w.bound = append(w.bound, to)
	b.bound[to] = append(b.bound[to], q)
}

// Unbind removes a binding, if it exists.
func (b *Broker) Unbind(q Queue, to message.Target) {
	w := b.findQueue(q)
	if w == nil {
		return
	}

	i := indexOfTarget(w.bound, to)
	if i < 0 {
		return
	}

	w.bound = append(w.bound[:i], w.bound[i+1:]...)
	b.bound[to] = withoutQueue(b.bound[to], q)
}

// Bound returns the targets of a queue, in order of binding. The caller must not change the slice.
func (b *Broker) Bound(q Queue) []message.Target {
	if w := b.findQueue(q); w != nil {
		return w.bound
	}
	return nil
}

// Publish appends a message to every queue that is bound to its target, in the order of binding. It returns these
// queues, so an empty result means that the message was unroutable. The slice is valid until the bindings change.
func (b *Broker) Publish(to message.Target, msg *message.Envelope) []Queue {
	routed := b.bound[to]
	for _, q := range routed {
		w := &b.queues[q-1]
		w.messages = append(w.messages, Delivery{Msg: msg})
	}
	return routed
}

// PublishIf is like Publish, but leaves out the queues for which wants returns false.
func (b *Broker) PublishIf(to message.Target, msg *message.Envelope, wants func(Queue) bool) (routed []Queue) {
	for _, q := range b.bound[to] {
		if wants(q) {
			w := &b.queues[q-1]
			w.messages = append(w.messages, Delivery{Msg: msg})
			routed = append(routed, q)
		}
	}

	return routed
}

// Take delivers the next message of a queue. It stays in the queue until Ack.
func (b *Broker) Take(q Queue) (Delivery, bool) {
	w := b.findQueue(q)
	if w == nil || w.taken == len(w.messages) {
		return Delivery{}, false
	}

	d := w.messages[w.taken]
	w.taken++
	return d, true
}

// Ack removes the oldest delivered message.
func (b *Broker) Ack(q Queue) {
	w := b.findQueue(q)
	if w == nil || w.head == w.taken {
		return
	}

	w.messages[w.head] = Delivery{}
	w.head++
	w.compact()
}

// Requeue marks all unacknowledged messages for redelivery, because their consumer is gone.
func (b *Broker) Requeue(q Queue) {
	w := b.findQueue(q)
	if w == nil {
		return
	}

	for i := w.head; i < w.taken; i++ {
		w.messages[i].Again = true
	}

	w.taken = w.head
}

// Return restores the messages that were acknowledged last, in order, because the acknowledgements were lost. All
// other unacknowledged messages are requeued too.
func (b *Broker) Return(q Queue, list []*message.Envelope) {
	w := b.findQueue(q)
	if w == nil {
		return
	}

	b.Requeue(q)
	back := make([]Delivery, len(list), len(list)+len(w.messages)-w.head)
	for i, m := range list {
		back[i] = Delivery{Msg: m, Again: true}
	}

	w.messages = append(back, w.messages[w.head:]...)
	w.head = 0
	w.taken = 0
}

// Repeat appends a message that the queue received before, because its publisher missed the confirmation and sent it
// again (MS-72).
func (b *Broker) Repeat(q Queue, msg *message.Envelope) {
	if w := b.findQueue(q); w != nil {
		w.messages = append(w.messages, Delivery{Msg: msg, Again: true})
	}
}

// Ready returns the number of messages that were not delivered.
func (b *Broker) Ready(q Queue) int {
	if w := b.findQueue(q); w != nil {
		return len(w.messages) - w.taken
	}
	return 0
}

// Waiting returns the messages that were not delivered, in order.
func (b *Broker) Waiting(q Queue) iter.Seq[*message.Envelope] {
	return func(yield func(*message.Envelope) bool) {
		w := b.findQueue(q)
		if w == nil {
			return
		}

		for _, d := range w.messages[w.taken:] {
			if !yield(d.Msg) {
				return
			}
		}
	}
}

// findQueue returns the state of a queue, or nil if it does not exist.
func (b *Broker) findQueue(q Queue) *queueState {
	if q < 1 || int(q) > len(b.queues) || !b.queues[q-1].open {
		return nil
	}
	return &b.queues[q-1]
}

// compact frees the memory of acknowledged messages. It runs only after half of the slice is free, so that the total
// cost stays linear.
func (w *queueState) compact() {
	if w.head == len(w.messages) {
		w.messages = w.messages[:0]
		w.head = 0
		w.taken = 0
		return
	}

	if w.head < 64 || w.head*2 < len(w.messages) {
		return
	}

	n := copy(w.messages, w.messages[w.head:])
	clear(w.messages[n:])
	w.messages = w.messages[:n]
	w.taken -= w.head
	w.head = 0
}

func indexOfTarget(list []message.Target, to message.Target) int {
	for i := range list {
		if list[i] == to {
			return i
		}
	}
	return -1
}

// withoutQueue returns list without q. It allocates a new slice, because the old one may still be in use.
func withoutQueue(list []Queue, q Queue) []Queue {
	kept := make([]Queue, 0, len(list))
	for _, other := range list {
		if other != q {
			kept = append(kept, other)
		}
	}
	return kept
}
