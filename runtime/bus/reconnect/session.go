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
	c       *Client
	line    Conn
	broken  chan error    // receives the first error
	gone    atomic.Bool   // the connection is lost
	over    chan struct{} // closed when the supervisor closes the connection
	wake    chan struct{}
	pumping chan struct{} // closed when the pump has exited; nil if it never ran

	// Guarded by the client's mu.
	flight []*entry // the sent entries, indexed by tag minus base; nil once answered
	base   uint64
	sent   uint64
}

func newSession(c *Client) *session {
	return &session{c: c, broken: make(chan error, 1), over: make(chan struct{}), wake: make(chan struct{}, 1), base: 1}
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
	defer close(s.pumping)

	timer := time.NewTimer(time.Hour)
	defer timer.Stop()

	for {
		e, pause := s.take()
		if e != nil {
			if err := s.send(e); err != nil {
				s.Lost(err)
				return
			}
			continue
		}

		timer.Reset(pause)

		select {
		case <-s.over:
			return
		case <-s.wake:
		case <-timer.C:
		}
	}
}

// takeNext marks the next entry as sent and returns it. If nothing can be sent, it returns nil and how long to wait. It
// drops expired messages on the way.
func (s *session) take() (*entry, time.Duration) {
	s.c.mu.Lock()
	defer s.c.mu.Unlock()

	now := time.Now()
	pause := time.Hour
	if len(s.c.out.parked) > 0 {
		if next := s.c.out.ripe(now); !next.IsZero() {
			pause = next.Sub(now)
		}
	}

	if s.isOver() || s.c.blocked != "" || s.c.notifier.crowded() {
		return nil, pause
	}

	for {
		e := s.c.out.next(now)
		if e == nil {
			return nil, pause
		}

		if e.kind == publication && e.msg.Expired(now) {
			s.c.taken(e)
			continue
		}

		s.c.out.sent(e)

		if e.kind == publication || e.kind == deadLetter {
			s.flight = append(s.flight, e)
			s.sent++
		}

		return e, 0
	}
}

func (s *session) isOver() bool {
	select {
	case <-s.over:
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
		return s.line.Publish(p)
	case deadLetter:
		return s.line.Publish(Publication{Body: e.body, Dead: e.dead})
	case removal:
		return s.removal(e)
	case unbinding:
		err := s.line.Unbind(e.to)
		if err == nil {
			s.done(e)
		}
		return err
	}

	return s.binds(e)
}

// sendBindings sends consecutive bindings together, so that it waits for only one answer from the broker.
func (s *session) binds(e *entry) error {
	run := []*entry{e}
	targets := []message.Target{e.to}

	s.c.mu.Lock()
	for next := e.next; next != nil && next.kind == binding && next.state == waiting; next = next.next {
		s.c.out.sent(next)
		run = append(run, next)
		targets = append(targets, next.to)
	}
	s.c.mu.Unlock()

	err := s.line.Bind(targets)
	if err == nil {
		s.done(run...)
	}

	return err
}

func (s *session) done(entries ...*entry) {
	s.c.mu.Lock()
	defer s.c.mu.Unlock()
	for _, e := range entries {
		s.c.out.remove(e)
	}
}

// runDeletion executes a deletion and passes the result to its waiting caller. It only returns an error if the
// connection has broken.
func (s *session) removal(e *entry) error {
	if e.act.ctx.Err() != nil {
		s.done(e)
		return nil
	}

	ctx, cancel := context.WithCancel(e.act.ctx)
	defer cancel()

	err := e.act.do(ctx, s.line)
	if err != nil && (s.gone.Load() || s.isOver()) {
		return err
	}

	s.done(e)
	e.act.done <- err
	return nil
}

// Confirmed handles the broker's confirmation or refusal of the message with the given tag.
func (s *session) Confirmed(tag uint64, taken bool) {
	s.c.mu.Lock()
	defer s.c.mu.Unlock()

	if tag < s.base || tag >= s.base+uint64(len(s.flight)) || s.isOver() {
		return
	}

	e := s.flight[tag-s.base]
	if e == nil {
		return
	}

	s.flight[tag-s.base] = nil
	for len(s.flight) > 0 && s.flight[0] == nil {
		s.flight = s.flight[1:]
		s.base++
	}

	s.answered(e, taken)
	s.wakePump()
}

// handleAnswer completes, retries or returns an entry according to the broker's answer. The caller must hold the
// client's mu.
func (s *session) answered(e *entry, taken bool) {
	c := s.c
	switch {
	case e.kind == deadLetter && taken:
		c.out.remove(e)
		e.dead.In.Ack()
	case e.kind == deadLetter:
		c.out.remove(e) // not acknowledged, so the message is delivered again
		s.Lost(&PermanentError{errDeadRefused})
	case !taken:
		c.out.again(e, time.Now(), time.Second, c.cfg.Retry)
	case e.returned && c.id.Manager():
		c.out.remove(e)
		c.notifier.enqueue(event{kind: returnedEvent, to: e.to, msg: e.msg})
		c.settle()
	case e.returned:
		c.out.again(e, time.Now(), c.cfg.Retry, c.cfg.Retry)
		if !e.told {
			e.told = true
			c.notifier.enqueue(event{kind: returnedEvent, to: e.to, msg: e.msg})
		}
		c.settle()
	default:
		c.out.arrived(e)
		c.taken(e)
	}
}

// completeEntry removes an entry, and reports its message and the older messages that it replaced as confirmed. The
// caller must hold mu.
func (c *Client) taken(e *entry) {
	c.out.remove(e)

	for _, older := range e.instead {
		c.notifier.enqueue(event{kind: confirmedEvent, msg: older})
	}

	c.notifier.enqueue(event{kind: confirmedEvent, msg: e.msg})
	c.settle()
}

// dropRejected drops the message for which the broker closed the connection, if err is a RejectedError and the message
// can be identified. Otherwise that message would also break the next connection, and block all later messages. It
// returns the error to report to the supervisor.
func (c *Client) refused(err error) error {
	if reason := (*RejectedError)(nil); !errors.As(err, &reason) {
		return err
	}

	c.mu.Lock()
	defer c.mu.Unlock()

	e := c.out.refused()
	switch {
	case e == nil:
		return err
	case e.kind == deadLetter: // the message would be delivered again
		return &PermanentError{fmt.Errorf("%w: %w", errDeadRefused, err)}
	}

	err = fmt.Errorf("dropped a message of the type %s with %d bytes: %w", e.msg.Body.Type(), len(e.body), err)
	c.cfg.Log.Error("the broker rejects a message", "id", e.msg.ID, "to", e.to, "error", err)
	c.notifier.enqueue(event{kind: failedEvent, err: err})
	c.taken(e)

	return err
}

// Returned marks a sent message as having found no queue. A return arrives before its confirmation, so it belongs to
// the first unanswered message with that id.
func (s *session) Returned(id string) {
	s.c.mu.Lock()
	defer s.c.mu.Unlock()

	for _, e := range s.flight {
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

	if s.isOver() || s.c.blocked == reason {
		return
	}

	s.c.blocked = reason
	s.c.notifier.enqueue(event{kind: blockedEvent, reason: reason})
	s.wakePump()
}

// Lost tells the supervisor that the connection has failed. Only the first error is kept.
func (s *session) Lost(err error) {
	s.gone.Store(true)
	select {
	case s.broken <- err:
	default:
	}
}
