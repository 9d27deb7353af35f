package reconnect

import (
	"context"
	"sync"

	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/message"
)

// notifier calls the listener from a single goroutine. The method enqueue never blocks.
type notifier struct {
	listener  bus.Listener
	onDrained func() // called when the queue is no longer congested
	wake      chan struct{}
	stop      chan struct{}
	exited    chan struct{}

	mu         sync.Mutex
	queue      []event
	inProgress int  // events taken from the queue and not delivered yet
	muted      bool // deliveries are dropped, but other events are still passed on
	congested  bool // the pump is waiting for the queue to become shorter
	once       sync.Once
	stopped    bool // no event is passed on any more
}

type event struct {
	kind     eventKind
	to       message.Target
	msg      *message.Envelope
	delivery bus.Delivery
	err      error
	reason   string
}

type eventKind uint8

const (
	connectedEvent eventKind = iota
	lostEvent
	deliveredEvent
	confirmedEvent
	returnedEvent
	blockedEvent
	failedEvent
)

// maxQueuedEvents limits how many events may wait for the listener. Above this number the pump pauses, so that a slow
// listener slows down its own outgoing messages.
const maxQueuedEvents = 4096

func newNotifier(l bus.Listener) *notifier {
	return &notifier{listener: l, wake: make(chan struct{}, 1), stop: make(chan struct{}), exited: make(chan struct{})}
}

func (n *notifier) enqueue(e event) {
	n.mu.Lock()
	n.queue = append(n.queue, e)
	n.mu.Unlock()

	select {
	case n.wake <- struct{}{}:
	default:
	}
}

// checkCongested returns true if too many events are waiting for the listener. It remembers the result, so that
// onDrained is called when the congestion is over.
func (n *notifier) checkCongested() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.congested = len(n.queue)+n.inProgress > maxQueuedEvents
	return n.congested
}

// dropDeliveries makes the notifier drop all waiting and future deliveries. Other events are still passed on.
func (n *notifier) dropDeliveries() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.muted = true
}

// shutdown passes the remaining events to the listener, and stops the notifier. If ctx is cancelled first, the listener
// gets no more events.
func (n *notifier) shutdown(ctx context.Context) {
	n.once.Do(func() { close(n.stop) })

	select {
	case <-n.exited:
	case <-ctx.Done():
	}

	n.mu.Lock()
	defer n.mu.Unlock()

	n.stopped = true
}

// run passes the queued events to the listener in order, until shutdown is called.
func (n *notifier) run() {
	defer close(n.exited)

	var batch []event
	for {
		batch = n.takeBatch(batch)
		for i := range batch {
			n.dispatch(&batch[i])
			batch[i] = event{}
		}

		if n.clearCongestion() {
			n.onDrained()
		}

		if len(batch) > 0 {
			continue
		}

		select {
		case <-n.wake:

		case <-n.stop:
			batch = n.takeBatch(batch)
			if len(batch) == 0 {
				return
			}

			for i := range batch {
				n.dispatch(&batch[i])
			}
		}
	}
}

// clearCongestion resets the congested flag if the queue has become short enough, and returns true if it did so.
func (n *notifier) clearCongestion() bool {
	n.mu.Lock()
	defer n.mu.Unlock()

	if !n.congested || len(n.queue) > maxQueuedEvents {
		return false
	}

	n.congested = false
	return true
}

// takeBatch returns the queued events, and reuses old as the new queue.
func (n *notifier) takeBatch(old []event) []event {
	n.mu.Lock()
	defer n.mu.Unlock()

	batch := n.queue
	n.queue = old[:0]
	n.inProgress = len(batch)

	return batch
}

// dispatch calls the listener method that corresponds to an event, unless such events are being dropped.
func (n *notifier) dispatch(e *event) {
	n.mu.Lock()
	n.inProgress--
	skip := n.stopped || (n.muted && e.kind == deliveredEvent)
	n.mu.Unlock()

	if skip {
		return
	}

	switch e.kind {
	case connectedEvent:
		n.listener.Connected()
	case lostEvent:
		n.listener.Lost(e.err)
	case deliveredEvent:
		n.listener.Delivered(e.delivery)
	case confirmedEvent:
		n.listener.Confirmed(e.msg)
	case returnedEvent:
		n.listener.Returned(e.to, e.msg)
	case blockedEvent:
		n.listener.Blocked(e.reason)
	case failedEvent:
		n.listener.Failed(e.err)
	}
}
