package reconnect

import (
	"context"
	"sync"

	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/message"
)

// notifier calls the listener from a single goroutine. The method enqueue never blocks.
type notifier struct {
	listener bus.Listener
	drained  func() // called when the queue is no longer congested
	wake     chan struct{}
	stop     chan struct{}
	over     chan struct{}

	mu    sync.Mutex
	queue []event
	busy  int  // events taken from the queue and not delivered yet
	muted bool // deliveries are dropped, but other events are still passed on
	full  bool // the pump is waiting for the queue to become shorter
	once  sync.Once
	dead  bool // no event is passed on any more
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
const crowd = 4096

func newNotifier(l bus.Listener) *notifier {
	return &notifier{listener: l, wake: make(chan struct{}, 1), stop: make(chan struct{}), over: make(chan struct{})}
}

func (t *notifier) enqueue(e event) {
	t.mu.Lock()
	t.queue = append(t.queue, e)
	t.mu.Unlock()

	select {
	case t.wake <- struct{}{}:
	default:
	}
}

// checkCongested returns true if too many events are waiting for the listener. It remembers the result, so that
// onDrained is called when the congestion is over.
func (t *notifier) crowded() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.full = len(t.queue)+t.busy > crowd
	return t.full
}

// dropDeliveries makes the notifier drop all waiting and future deliveries. Other events are still passed on.
func (t *notifier) discard() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.muted = true
}

// shutdown passes the remaining events to the listener, and stops the notifier. If ctx is cancelled first, the listener
// gets no more events.
func (t *notifier) end(ctx context.Context) {
	t.once.Do(func() { close(t.stop) })

	select {
	case <-t.over:
	case <-ctx.Done():
	}

	t.mu.Lock()
	defer t.mu.Unlock()

	t.dead = true
}

// run passes the queued events to the listener in order, until shutdown is called.
func (t *notifier) run() {
	defer close(t.over)

	var batch []event
	for {
		batch = t.take(batch)
		for i := range batch {
			t.one(&batch[i])
			batch[i] = event{}
		}

		if t.eased() {
			t.drained()
		}

		if len(batch) > 0 {
			continue
		}

		select {
		case <-t.wake:

		case <-t.stop:
			batch = t.take(batch)
			if len(batch) == 0 {
				return
			}

			for i := range batch {
				t.one(&batch[i])
			}
		}
	}
}

// clearCongestion resets the congested flag if the queue has become short enough, and returns true if it did so.
func (t *notifier) eased() bool {
	t.mu.Lock()
	defer t.mu.Unlock()

	if !t.full || len(t.queue) > crowd {
		return false
	}

	t.full = false
	return true
}

// takeBatch returns the queued events, and reuses old as the new queue.
func (t *notifier) take(old []event) []event {
	t.mu.Lock()
	defer t.mu.Unlock()

	batch := t.queue
	t.queue = old[:0]
	t.busy = len(batch)

	return batch
}

// dispatch calls the listener method that corresponds to an event, unless such events are being dropped.
func (t *notifier) one(e *event) {
	t.mu.Lock()
	t.busy--
	skip := t.dead || (t.muted && e.kind == deliveredEvent)
	t.mu.Unlock()

	if skip {
		return
	}

	switch e.kind {
	case connectedEvent:
		t.listener.Connected()
	case lostEvent:
		t.listener.Lost(e.err)
	case deliveredEvent:
		t.listener.Delivered(e.delivery)
	case confirmedEvent:
		t.listener.Confirmed(e.msg)
	case returnedEvent:
		t.listener.Returned(e.to, e.msg)
	case blockedEvent:
		t.listener.Blocked(e.reason)
	case failedEvent:
		t.listener.Failed(e.err)
	}
}
