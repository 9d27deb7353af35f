package reconnect

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/roboconf/workbench/runtime/message"
)

// session is the client's state for one connection. It handles the events of the connection. Its goroutine, the pump,
// sends the entries of the outbox.
type session struct {
	c        *Client
	conn     Conn
	broken   chan error    // receives the first error
	lost     atomic.Bool   // the connection is lost
	closed   chan struct{} // closed when the supervisor closes the connection
	wake     chan struct{}
	pumpDone chan struct{} // closed when the pump has exited; nil if it never ran

	// Guarded by the client's mu.
	inFlight []*entry // the sent entries, indexed by tag minus base; nil once answered
	base     uint64
	sent     uint64
}

func newSession(c *Client) *session {
	return &session{
		c:      c,
		broken: make(chan error, 1),
		closed: make(chan struct{}),
		wake:   make(chan struct{}, 1),
		base:   1,
	}
}

func (s *session) wakePump() {
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// pump sends the entries of the outbox in order until the connection is closed. Only the pump publishes on the
// connection.
func (s *session) pump() {
	defer close(s.pumpDone)

	timer := time.NewTimer(time.Hour)
	defer timer.Stop()

	for {
		e, pause := s.takeNext()
		if e != nil {
			if err := s.send(e); err != nil {
				s.Lost(err)
				return
			}
			continue
		}

		timer.Reset(pause)

		select {
		case <-s.closed:
			return
		case <-s.wake:
		case <-timer.C:
		}
	}
}

// takeNext marks the next entry as sent and returns it. If nothing can be sent, it returns nil and how long to wait. It
// drops expired messages on the way.
func (s *session) takeNext() (*entry, time.Duration) {
	s.c.mu.Lock()
	defer s.c.mu.Unlock()

	now := time.Now()
	pause := time.Hour
	if len(s.c.outbox.paused) > 0 {
		if next := s.c.outbox.expirePauses(now); !next.IsZero() {
			pause = next.Sub(now)
		}
	}

	if s.isClosed() || s.c.blockedReason != "" || s.c.notifier.checkCongested() {
		return nil, pause
	}

	for {
		e := s.c.outbox.next(now)
		if e == nil {
			return nil, pause
		}

		if e.kind == publication && e.msg.Expired(now) {
			s.c.completeEntry(e)
			continue
		}

		s.c.outbox.markSent(e)

		if e.kind == publication || e.kind == deadLetter {
			s.inFlight = append(s.inFlight, e)
			s.sent++
		}

		return e, 0
	}
}

func (s *session) isClosed() bool {
	select {
	case <-s.closed:
		return true
	default:
		return false
	}
}

// send sends one entry. An error means that the connection failed.
func (s *session) send(e *entry) error {
	switch e.kind {
	case publication:
		p := Publication{To: e.to, Msg: e.msg, Body: e.body}
		if !e.msg.Expires.IsZero() {
			p.Expires = max(time.Until(e.msg.Expires), time.Millisecond)
		}
		return s.conn.Publish(p)
	case deadLetter:
		return s.conn.Publish(Publication{Body: e.body, Dead: e.dead})
	case removal:
		return s.runDeletion(e)
	case unbinding:
		err := s.conn.Unbind(e.to)
		if err == nil {
			s.removeEntries(e)
		}
		return err
	}

	return s.sendBindings(e)
}

// sendBindings sends consecutive bindings together, so that it waits for only one answer from the broker.
func (s *session) sendBindings(e *entry) error {
	run := []*entry{e}
	targets := []message.Target{e.to}

	s.c.mu.Lock()
	for next := e.next; next != nil && next.kind == binding && next.state == entryWaiting; next = next.next {
		s.c.outbox.markSent(next)
		run = append(run, next)
		targets = append(targets, next.to)
	}
	s.c.mu.Unlock()

	err := s.conn.Bind(targets)
	if err == nil {
		s.removeEntries(run...)
	}

	return err
}

func (s *session) removeEntries(entries ...*entry) {
	s.c.mu.Lock()
	defer s.c.mu.Unlock()
	for _, e := range entries {
		s.c.outbox.remove(e)
	}
}

// runDeletion executes a deletion and passes the result to its waiting caller. It only returns an error if the
// connection has broken.
func (s *session) runDeletion(e *entry) error {
	if e.deletion.ctx.Err() != nil {
		s.removeEntries(e)
		return nil
	}

	ctx, cancel := context.WithCancel(e.deletion.ctx)
	defer cancel()

	err := e.deletion.do(ctx, s.conn)
	if err != nil && (s.lost.Load() || s.isClosed()) {
		return err
	}

	s.removeEntries(e)
	e.deletion.done <- err
	return nil
}

// Confirmed handles the broker's confirmation or refusal of the message with the given tag.
func (s *session) Confirmed(tag uint64, taken bool) {
	s.c.mu.Lock()
	defer s.c.mu.Unlock()

	if tag < s.base || tag >= s.base+uint64(len(s.inFlight)) || s.isClosed() {
		return
	}

	e := s.inFlight[tag-s.base]
	if e == nil {
		return
	}

	s.inFlight[tag-s.base] = nil
	for len(s.inFlight) > 0 && s.inFlight[0] == nil {
		s.inFlight = s.inFlight[1:]
		s.base++
	}

	s.handleAnswer(e, taken)
	s.wakePump()
}

// handleAnswer completes, retries or returns an entry according to the broker's answer. The caller must hold the
// client's mu.
func (s *session) handleAnswer(e *entry, taken bool) {
	c := s.c
	switch {
	case e.kind == deadLetter && taken:
		c.outbox.remove(e)
		e.dead.In.Ack()
	case e.kind == deadLetter:
		c.outbox.remove(e) // not acknowledged, so the message is delivered again
		s.Lost(&PermanentError{errDeadRefused})
	case !taken:
		c.outbox.retryLater(e, time.Now(), time.Second, c.cfg.Retry)
	case e.returned && c.id.Manager():
		c.outbox.remove(e)
		c.notifier.enqueue(event{kind: returnedEvent, to: e.to, msg: e.msg})
		c.signalIfFlushed()
	case e.returned:
		c.outbox.retryLater(e, time.Now(), c.cfg.Retry, c.cfg.Retry)
		if !e.returnReported {
			e.returnReported = true
			c.notifier.enqueue(event{kind: returnedEvent, to: e.to, msg: e.msg})
		}
		c.signalIfFlushed()
	default:
		c.outbox.resumeIfProbe(e)
		c.completeEntry(e)
	}
}

// completeEntry removes an entry, and reports its message and the older messages that it replaced as confirmed. The
// caller must hold mu.
func (c *Client) completeEntry(e *entry) {
	c.outbox.remove(e)

	for _, older := range e.superseded {
		c.notifier.enqueue(event{kind: confirmedEvent, msg: older})
	}

	c.notifier.enqueue(event{kind: confirmedEvent, msg: e.msg})
	c.signalIfFlushed()
}

// dropRejected drops the message for which the broker closed the connection, if err is a RejectedError and the message
// can be identified. Otherwise that message would also break the next connection, and block all later messages. It
// returns the error to report to the supervisor.
func (c *Client) dropRejected(err error) error {
	if reason := (*RejectedError)(nil); !errors.As(err, &reason) {
		return err
	}

	c.mu.Lock()
	defer c.mu.Unlock()

	e := c.outbox.identifyRejected()
	switch {
	case e == nil:
		return err
	case e.kind == deadLetter: // the message would be delivered again
		return &PermanentError{fmt.Errorf("%w: %w", errDeadRefused, err)}
	}

	err = fmt.Errorf("dropped a message of the type %s with %d bytes: %w", e.msg.Body.Type(), len(e.body), err)
	c.cfg.Log.Error("the broker rejects a message", "id", e.msg.ID, "to", e.to, "error", err)
	c.notifier.enqueue(event{kind: failedEvent, err: err})
	c.completeEntry(e)

	return err
}

// Returned marks a sent message as having found no queue. A return arrives before its confirmation, so it belongs to
// the first unanswered message with that id.
func (s *session) Returned(id string) {
	s.c.mu.Lock()
	defer s.c.mu.Unlock()

	for _, e := range s.inFlight {
		if e != nil && e.kind == publication && !e.returned && e.msg.ID == id && e.to.Direct() {
			e.returned = true
			return
		}
	}
}

// Blocked pauses the pump, or resumes it if reason is empty, and tells the listener.
func (s *session) Blocked(reason string) {
	s.c.mu.Lock()
	defer s.c.mu.Unlock()

	if s.isClosed() || s.c.blockedReason == reason {
		return
	}

	s.c.blockedReason = reason
	s.c.notifier.enqueue(event{kind: blockedEvent, reason: reason})
	s.wakePump()
}

// Lost tells the supervisor that the connection has failed. Only the first error is kept.
func (s *session) Lost(err error) {
	s.lost.Store(true)
	select {
	case s.broken <- err:
	default:
	}
}
