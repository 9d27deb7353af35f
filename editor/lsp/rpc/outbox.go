package rpc

import (
	"io"
	"sync"
)

// Outbox sends frames in order from one goroutine, so that senders never wait until the other side reads.
type Outbox struct {
	mu     sync.Mutex
	ready  sync.Cond // signals that a frame is queued, or that the outbox is closed
	queue  []queuedFrame
	closed bool
	err    error
	done   chan struct{}
}

// queuedFrame is a frame that waits for the writer. A newer frame with the same key replaces it.
type queuedFrame struct {
	key   string
	frame []byte
}

// NewOutbox returns an outbox for a stream. Its goroutine exits after Close, or when writing fails.
func NewOutbox(w io.Writer) *Outbox {
	o := &Outbox{done: make(chan struct{})}
	o.ready.L = &o.mu
	go o.run(w)
	return o
}

func (o *Outbox) run(w io.Writer) {
	defer close(o.done)

	for {
		l, more := o.next()
		if !more {
			return
		}

		if _, err := w.Write(l.frame); err != nil {
			o.fail(err)
			return
		}
	}
}

// next waits for a frame and removes it from the queue. It returns false when the outbox is closed and empty.
func (o *Outbox) next() (queuedFrame, bool) {
	o.mu.Lock()
	defer o.mu.Unlock()

	for len(o.queue) == 0 && !o.closed {
		o.ready.Wait()
	}

	if len(o.queue) == 0 {
		return queuedFrame{}, false
	}

	l := o.queue[0]
	o.queue[0] = queuedFrame{}
	o.queue = o.queue[1:]

	return l, true
}

// fail closes the outbox after a write error, and drops the queued frames.
func (o *Outbox) fail(err error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.err = err
	o.closed = true
	o.queue = nil
}

// Send adds a message to the queue. If a message with the same key is still waiting, it is replaced, because it is
// outdated.
func (o *Outbox) Send(key string, content []byte) {
	o.mu.Lock()
	defer o.mu.Unlock()

	if o.closed {
		return
	}

	if key != "" {
		for i, l := range o.queue {
			if l.key == key {
				o.queue = append(o.queue[:i], o.queue[i+1:]...)
				break
			}
		}
	}

	o.queue = append(o.queue, queuedFrame{key, Frame(content)})
	o.ready.Signal()
}

// Close sends the queued messages, then stops. It returns the write error, if there was one.
func (o *Outbox) Close() error {
	o.mu.Lock()
	o.closed = true
	o.ready.Signal()
	o.mu.Unlock()

	<-o.done

	o.mu.Lock()
	defer o.mu.Unlock()

	return o.err
}
