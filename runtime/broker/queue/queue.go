// Package queue manages the messages of one queue: order, limits, expiry, choice of the next consumer.
//
// It uses no connection, disk or clock. Times are arguments, in nanoseconds since 1970. The methods must not be
// called concurrently.
package queue

// Settings contains the limits of a queue. Negative values mean no limit.
type Settings struct {
	TTL          int64 // nanoseconds until a message expires
	MaxLength    int64 // the number of waiting messages
	MaxBytes     int64 // the total size of their bodies
	MaxReturns   int   // how often a message may be requeued before it is removed (x-delivery-limit)
	Reject       bool  // reject new messages above a limit, instead of removing the oldest
	SingleActive bool  // only the oldest consumer gets messages
}

// Unlimited returns the settings of a queue without arguments.
func Unlimited() Settings {
	return Settings{TTL: -1, MaxLength: -1, MaxBytes: -1, MaxReturns: -1}
}

// Entry is a message in a queue.
type Entry[M any] struct {
	Msg     M
	Pos     uint64 // position; older messages have smaller ones
	Size    int64  // the size of the body in bytes
	Expires int64  // 0 for never
	Returns int    // how often it was requeued
	// Delivered says that a consumer has received it before.
	Delivered bool
}

// Consumer receives the messages of a queue.
type Consumer interface {
	comparable
	// CanTake reports whether the consumer can receive another message now.
	CanTake() bool
	// Priority returns the priority of the consumer. Consumers with a higher priority come first.
	Priority() int
}

// Queue holds the waiting messages in order. Unacknowledged messages are not in it; Requeue puts them back.
type Queue[M any, C Consumer] struct {
	Settings Settings

	ready     ring[M]
	bytes     int64
	nextPos   uint64
	consumers []C
}

// New returns an empty queue.
func New[M any, C Consumer](s Settings) *Queue[M, C] { return &Queue[M, C]{Settings: s, nextPos: 1} }

// Len returns the number of waiting messages.
func (q *Queue[M, C]) Len() int { return q.ready.len() }

// Bytes returns the size of the waiting bodies.
func (q *Queue[M, C]) Bytes() int64 { return q.bytes }

// Full reports whether a queue with Reject rejects the next message. Like in RabbitMQ, the size of that message does
// not matter.
func (q *Queue[M, C]) Full() bool {
	s := q.Settings
	return s.Reject &&
		((s.MaxLength >= 0 && int64(q.Len()) >= s.MaxLength) || (s.MaxBytes >= 0 && q.bytes >= s.MaxBytes))
}

// Push adds a message at the end. expires is the message's own expiry time, 0 for none; the TTL of the queue may be
// earlier.
func (q *Queue[M, C]) Push(now int64, msg M, size, expires int64) *Entry[M] {
	e := &Entry[M]{Msg: msg, Pos: q.nextPos, Size: size, Expires: expires}
	q.nextPos++

	if ttl := q.Settings.TTL; ttl >= 0 && (expires == 0 || now+ttl < expires) {
		e.Expires = now + ttl
	}

	q.ready.pushBack(e)
	q.bytes += size
	return e
}

// Restore inserts a message from disk at its previous position.
func (q *Queue[M, C]) Restore(e *Entry[M]) {
	q.nextPos = max(q.nextPos, e.Pos+1)
	q.insert(e)
}

// Reserve makes later messages get positions after pos.
func (q *Queue[M, C]) Reserve(pos uint64) { q.nextPos = max(q.nextPos, pos+1) }

func (q *Queue[M, C]) insert(e *Entry[M]) {
	q.ready.insert(e)
	q.bytes += e.Size
}

// Requeue puts a message back at its position, and increments its Returns. ok is false when MaxReturns is exceeded, and
// the message is then not in the queue.
func (q *Queue[M, C]) Requeue(e *Entry[M]) (ok bool) {
	e.Delivered = true

	e.Returns++
	if limit := q.Settings.MaxReturns; limit >= 0 && e.Returns > limit {
		return false
	}

	q.insert(e)
	return true
}

// Overflow removes and returns the oldest message if the queue exceeds its limits. Otherwise it returns nil.
func (q *Queue[M, C]) Overflow() *Entry[M] {
	s := q.Settings
	over := (s.MaxLength >= 0 && int64(q.Len()) > s.MaxLength) || (s.MaxBytes >= 0 && q.bytes > s.MaxBytes)
	if s.Reject || !over {
		return nil
	}

	return q.Pop()
}

// Pop removes and returns the oldest message, or nil if there is none.
func (q *Queue[M, C]) Pop() *Entry[M] {
	e := q.ready.popFront()
	if e != nil {
		q.bytes -= e.Size
	}
	return e
}

// Expired removes and returns the oldest message if it has expired. Otherwise it returns nil. Only the oldest message
// can expire.
func (q *Queue[M, C]) Expired(now int64) *Entry[M] {
	if at := q.Deadline(); at == 0 || at > now {
		return nil
	}
	return q.Pop()
}

// Deadline returns when the oldest message expires, or 0 for never.
func (q *Queue[M, C]) Deadline() int64 {
	if e := q.ready.front(); e != nil {
		return e.Expires
	}
	return 0
}

// Each calls do for the waiting messages, oldest first.
func (q *Queue[M, C]) Each(do func(*Entry[M])) {
	for i := range q.ready.len() {
		do(q.ready.at(i))
	}
}
