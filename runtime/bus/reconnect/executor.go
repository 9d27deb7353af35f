package reconnect

import (
	"context"
	"errors"
	"time"

	"github.com/roboconf/workbench/runtime/message"
)

// executor executes the actions of a supervisor, on the goroutine of supervise.
type executor struct {
	c       *Client
	session *session
}

// closeTimeout limits the time for closing a connection in an orderly way.
const closeTimeout = 2 * time.Second

// execute executes actions and returns the next event for the supervisor. That is the result of a dial or configure
// action, or else the next timeout, connection loss or shutdown, for which it waits.
func (s *executor) execute(ctx context.Context, actions []action) (supervisorEvent, error) {
	var timer <-chan time.Time
	for _, d := range actions {
		switch d.kind {
		case actionDial:
			return s.dial(ctx, d.address)
		case actionConfigure:
			return s.configure(ctx)
		case actionServe:
			s.serve()
		case actionDisconnect:
			s.closeConnection(ctx)
		case actionReportLoss:
			s.c.notifier.enqueue(event{kind: lostEvent, err: d.err})
		case actionReportFailure:
			s.c.cfg.Log.Warn("the broker cannot be used with these settings", "from", s.c.id.Own(), "error", d.err)
			s.c.notifier.enqueue(event{kind: failedEvent, err: d.err})
		case actionWait:
			t := time.NewTimer(d.after)
			defer t.Stop()
			timer = t.C
		}
	}

	var broken <-chan error
	if s.session != nil {
		broken = s.session.broken
	}

	select {
	case <-ctx.Done():
		return eventClosed, nil
	case <-timer:
		return eventTimer, nil
	case err := <-broken:
		return eventBroken, s.c.dropRejected(err)
	}
}

// dial opens a connection with a new session, and returns the resulting event.
func (s *executor) dial(ctx context.Context, address string) (supervisorEvent, error) {
	session := newSession(s.c)
	conn, err := s.c.dial(ctx, address, session)
	switch {
	case ctx.Err() != nil:
		if conn != nil {
			conn.Abort()
			conn.Close(ctx)
		}
		return eventClosed, nil
	case err != nil:
		return eventBroken, err
	}

	session.conn = conn
	s.session = session
	return eventOpened, nil
}

// configure declares the queue and the bindings of the connection, and returns the resulting event. It stops early if
// the connection breaks.
func (s *executor) configure(ctx context.Context) (supervisorEvent, error) {
	session := s.session
	within, cancel := context.WithCancel(ctx)
	defer cancel()

	watched := make(chan struct{})
	stop := make(chan struct{})
	var first error
	go func() {
		defer close(watched)

		select {
		case first = <-session.broken:
		case <-ctx.Done():
		case <-stop:
			return
		}

		cancel()
		session.conn.Abort()
	}()

	err := session.conn.Configure(within, s.c.currentBindings(), func(err error) {
		for _, d := range s.c.stepSupervisor(eventPassive, err) {
			s.c.notifier.enqueue(event{kind: failedEvent, err: d.err})
		}
	})

	close(stop)
	<-watched

	permanent := (*PermanentError)(nil)
	switch {
	case ctx.Err() != nil:
		return eventClosed, nil
	case errors.As(err, &permanent), first == nil && err != nil:
		return eventBroken, err
	case first != nil:
		return eventBroken, first
	}

	return eventConfigured, nil
}

// currentBindings returns the bindings that a new connection needs.
func (c *Client) currentBindings() []message.Target {
	c.mu.Lock()
	defer c.mu.Unlock()

	list := make([]message.Target, 0, len(c.outbox.bound))
	for to := range c.outbox.bound {
		list = append(list, to)
	}

	return list
}

// serve tells the listener that the connection is ready, and starts sending and receiving.
func (s *executor) serve() {
	s.c.notifier.enqueue(event{kind: connectedEvent})

	s.c.mu.Lock()
	s.c.session = s.session
	s.c.mu.Unlock()

	s.session.pumpDone = make(chan struct{})
	go s.session.pump()
	s.session.conn.Serve()
}

// closeConnection closes the connection, and resets the unanswered entries of the outbox. It closes gracefully if the
// client is being closed, and immediately if the connection broke.
func (s *executor) closeConnection(ctx context.Context) {
	if s.session == nil {
		return
	}

	close(s.session.closed)

	// When the client is closing, its context is already cancelled, so this needs its own timeout.
	bye, cancel := context.WithTimeout(context.WithoutCancel(ctx), closeTimeout)
	defer cancel()

	if ctx.Err() == nil {
		s.session.conn.Abort()
	}

	s.session.conn.Close(bye)

	if s.session.pumpDone != nil {
		<-s.session.pumpDone
	}

	s.c.mu.Lock()
	s.c.session = nil
	s.c.blockedReason = ""
	s.c.outbox.resetAfterLoss()
	s.c.mu.Unlock()

	s.session = nil
}
