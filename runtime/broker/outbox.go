package broker

import (
	"net"
	"sync"
	"time"

	"github.com/roboconf/workbench/runtime/broker/wire"
)

// These constants limit the data that waits for a slow client, in bytes.
const (
	pauseThreshold  = 256 << 10 // pause deliveries above this size
	resumeThreshold = 64 << 10  // resume deliveries below this size
	maxOutboxSize   = 4 << 20   // stop reading requests above this size
	writeSize       = 64 << 10
)

// sendTimeout limits how long a client may not read before its connection is closed.
const sendTimeout = 30 * time.Second

// itemKind is the kind of an outbox item.
type itemKind uint8

const (
	itemFrame itemKind = iota // encoded frame
	itemDeliver
	itemGet
	itemReturn
	itemAck
	itemNack
)

// item is something to send. Frequent methods are stored as values and encoded by the writer.
type item struct {
	kind     itemKind
	flag     bool // the redelivered flag of a delivery, or the multiple flag of a confirmation
	channel  uint16
	count    uint32 // remaining messages, for basic.get
	tag      uint64
	consumer string
	msg      *message
	props    []byte // replaces the properties of msg when not nil
	frame    []byte
}

func (i *item) size() int {
	if i.msg == nil {
		return len(i.frame) + 32
	}
	return len(i.msg.body) + len(i.msg.props) + len(i.props) + 128
}

// outbox holds the data for one client. The writer of the connection sends it.
type outbox struct {
	mu     sync.Mutex
	items  []item
	size   int           // bytes, including those being sent
	paused bool          // deliveries are paused until the outbox has shrunk
	closed bool          // accepts no more items
	wake   chan struct{} // wakes the writer; capacity 1
	room   chan struct{} // signals that the size is below maxOutboxSize again; capacity 1
}

func newOutbox() *outbox {
	return &outbox{wake: make(chan struct{}, 1), room: make(chan struct{}, 1)}
}

// push adds an item. It returns true if deliveries must pause. In that case, the writer later calls resumeDeliveries.
func (o *outbox) push(i item) (full bool) {
	o.mu.Lock()
	first := len(o.items) == 0

	if !o.closed {
		o.items = append(o.items, i)
		o.size += i.size()
	}

	full = o.size > pauseThreshold
	o.paused = o.paused || full
	o.mu.Unlock()

	if first {
		o.wakeWriter()
	}

	return full
}

func (o *outbox) wakeWriter() {
	select {
	case o.wake <- struct{}{}:
	default:
	}
}

// close makes the writer stop after everything is sent.
func (o *outbox) close() {
	o.mu.Lock()
	o.closed = true
	o.mu.Unlock()
	o.wakeWriter()
}

func (o *outbox) isFull() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.size > maxOutboxSize && !o.closed
}

// takeItems returns the waiting items, and reuses the slice spare for the next ones. done means that no more will
// follow.
func (o *outbox) takeItems(spare []item) (items []item, done bool) {
	o.mu.Lock()
	defer o.mu.Unlock()

	clear(spare)

	if cap(spare) > 1024 {
		spare = nil
	}

	items = o.items
	o.items = spare[:0]
	return items, o.closed && len(items) == 0
}

// markSent subtracts sent bytes from the size. It returns true if paused deliveries can resume.
func (o *outbox) markSent(bytes int) (canResume bool) {
	o.mu.Lock()
	defer o.mu.Unlock()

	before := o.size
	o.size -= bytes
	if before > maxOutboxSize && o.size <= maxOutboxSize {
		select {
		case o.room <- struct{}{}:
		default:
		}
	}

	canResume = o.paused && o.size < resumeThreshold
	if canResume {
		o.paused = false
	}

	return canResume
}

// writer sends the items of an outbox.
type writer struct {
	out               *outbox
	nc                net.Conn
	maxFrame          int
	resumeDeliveries  func()
	heartbeatInterval time.Duration // maximum interval between two frames; 0 for no limit

	buf      []byte
	deliver  wire.BasicDeliver
	get      wire.BasicGetOk
	returned wire.BasicReturn
	ack      wire.BasicAck
	nack     wire.BasicNack
}

// heartbeatFrame is an encoded heartbeat frame.
var heartbeatFrame = wire.AppendFrame(nil, wire.FrameHeartbeat, 0, nil)

// run sends until the outbox is closed and empty, or the connection fails.
func (w *writer) run() error {
	var tick <-chan time.Time
	if w.heartbeatInterval > 0 {
		ticker := time.NewTicker(w.heartbeatInterval)
		defer ticker.Stop()
		tick = ticker.C
	}

	var items []item
	var done bool
	idle := true
	for {
		items, done = w.out.takeItems(items)
		if done {
			return nil
		}

		if len(items) > 0 {
			if err := w.send(items); err != nil {
				return err
			}
			idle = false
			continue
		}

		select {
		case <-w.out.wake:
		case <-tick:
			if idle {
				if err := w.writeToSocket(heartbeatFrame); err != nil {
					return err
				}
			}
			idle = true
		}
	}
}

var bufferPool = sync.Pool{New: func() any { return new([]byte) }}

// send encodes items and writes them in large pieces.
func (w *writer) send(items []item) error {
	// Buffers come from a pool, so that idle connections need no memory for them.
	lent := bufferPool.Get().(*[]byte)
	w.buf = (*lent)[:0]
	defer func() {
		if cap(w.buf) <= 4*writeSize {
			*lent = w.buf
		}
		w.buf = nil
		bufferPool.Put(lent)
	}()

	gone := 0
	for i := range items {
		it := &items[i]
		if err := w.appendItem(it); err != nil {
			return err
		}

		gone += it.size()
		if len(w.buf) >= writeSize {
			if err := w.flushBuffer(gone); err != nil {
				return err
			}
			gone = 0
		}
	}

	return w.flushBuffer(gone)
}

// flushBuffer writes the buffer, subtracts sentBytes from the outbox, and resumes the deliveries if that is possible.
func (w *writer) flushBuffer(sentBytes int) error {
	err := w.writeToSocket(w.buf)
	w.buf = w.buf[:0]

	if w.out.markSent(sentBytes) {
		w.resumeDeliveries()
	}

	return err
}

func (w *writer) writeToSocket(b []byte) error {
	if len(b) == 0 {
		return nil
	}

	if err := w.nc.SetWriteDeadline(time.Now().Add(sendTimeout)); err != nil {
		return err
	}

	_, err := w.nc.Write(b)
	return err
}

// appendItem encodes an item of the outbox as frames, and appends them to the buffer of the writer. For an item with a
// message, the content follows the method.
func (w *writer) appendItem(it *item) error {
	switch it.kind {
	case itemFrame:
		w.buf = append(w.buf, it.frame...)
		return nil
	case itemAck:
		w.ack = wire.BasicAck{DeliveryTag: it.tag, Multiple: it.flag}
		return w.appendMethod(it.channel, &w.ack)
	case itemNack:
		w.nack = wire.BasicNack{DeliveryTag: it.tag, Multiple: it.flag}
		return w.appendMethod(it.channel, &w.nack)
	}

	var err error
	switch m := it.msg; it.kind {
	case itemDeliver:
		w.deliver = wire.BasicDeliver{
			ConsumerTag: it.consumer,
			DeliveryTag: it.tag,
			Redelivered: it.flag,
			Exchange:    m.exchange,
			RoutingKey:  m.key,
		}
		err = w.appendMethod(it.channel, &w.deliver)

	case itemGet:
		w.get = wire.BasicGetOk{
			DeliveryTag:  it.tag,
			Redelivered:  it.flag,
			Exchange:     m.exchange,
			RoutingKey:   m.key,
			MessageCount: it.count,
		}
		err = w.appendMethod(it.channel, &w.get)

	case itemReturn:
		w.returned = wire.BasicReturn{
			ReplyCode:  wire.NoRoute,
			ReplyText:  "NO_ROUTE",
			Exchange:   m.exchange,
			RoutingKey: m.key,
		}
		err = w.appendMethod(it.channel, &w.returned)
	}

	if err != nil {
		return err
	}

	return w.appendContent(it)
}

func (w *writer) appendMethod(channel uint16, m wire.Method) (err error) {
	w.buf, err = wire.AppendMethod(w.buf, channel, m)
	return err
}

// appendContent appends the header and the body in frames of the negotiated size. Large bodies are written without
// copying them.
func (w *writer) appendContent(it *item) error {
	props := it.props
	if props == nil {
		props = it.msg.props
	}

	body := it.msg.body
	w.buf = wire.AppendHeader(w.buf, it.channel, uint64(len(body)), props)
	for len(body) > 0 {
		part := body[:min(len(body), w.maxFrame-wire.Overhead)]
		body = body[len(part):]

		w.buf = wire.AppendFrameHead(w.buf, wire.FrameBody, it.channel, len(part))
		if len(part) >= writeSize/2 {
			if err := w.writeToSocket(w.buf); err != nil {
				return err
			}

			if err := w.writeToSocket(part); err != nil {
				return err
			}

			w.buf = w.buf[:0]
		} else {
			w.buf = append(w.buf, part...)
		}

		w.buf = wire.AppendFrameEnd(w.buf)
	}

	return nil
}
