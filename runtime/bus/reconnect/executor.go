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

// do executes actions and returns the next event: the result of the last action, or whatever happens next.
func (s *executor) do(ctx context.Context, actions []action) (happening, error) {
	var timer <-chan time.Time
	for _, d := range actions {
		switch d.do {
		case dial:
			return s.dial(ctx, d.address)
		case configure:
			return s.configure(ctx)
		case serve:
			s.serve()
		case hangUp:
			s.closeConnection(ctx)
		case reportLoss:
			s.c.notifier.enqueue(event{kind: lostEvent, err: d.err})
		case reportFailure:
			s.c.cfg.Log.Warn("the broker cannot be used with these settings", "from", s.c.id.Own(), "error", d.err)
			s.c.notifier.enqueue(event{kind: failedEvent, err: d.err})
		case wait:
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
		return ended, nil
	case <-timer:
		return due, nil
	case err := <-broken:
		return broke, s.c.refused(err)
	}
}

func (s *executor) dial(ctx context.Context, address string) (happening, error) {
	session := newSession(s.c)
	line, err := s.c.dial(ctx, address, session)
	switch {
	case ctx.Err() != nil:
		if line != nil {
			line.Abort()
			line.Close(ctx)
		}
		return ended, nil
	case err != nil:
		return broke, err
	}

	session.line = line
	s.session = session
	return opened, nil
}

// configure configures the connection. It stops if the connection breaks meanwhile.
func (s *executor) configure(ctx context.Context) (happening, error) {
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
		session.line.Abort()
	}()

	err := session.line.Configure(within, s.c.wanted(), func(err error) {
		for _, d := range s.c.step(passive, err) {
			s.c.notifier.enqueue(event{kind: failedEvent, err: d.err})
		}
	})

	close(stop)
	<-watched

	permanent := (*PermanentError)(nil)
	switch {
	case ctx.Err() != nil:
		return ended, nil
	case errors.As(err, &permanent), first == nil && err != nil:
		return broke, err
	case first != nil:
		return broke, first
	}

	return configured, nil
}

// wanted returns the bindings that a new connection needs.
func (c *Client) wanted() []message.Target {
	c.mu.Lock()
	defer c.mu.Unlock()

	list := make([]message.Target, 0, len(c.out.bound))
	for to := range c.out.bound {
		list = append(list, to)
	}

	return list
}

// serve reports that the connection is ready and starts both directions.
func (s *executor) serve() {
	s.c.notifier.enqueue(event{kind: connectedEvent})

	s.c.mu.Lock()
	s.c.session = s.session
	s.c.mu.Unlock()

	s.session.pumping = make(chan struct{})
	go s.session.pump()
	s.session.line.Serve()
}

// closeConnection closes the connection: in an orderly way when the client is closed, immediately when it broke.
func (s *executor) closeConnection(ctx context.Context) {
	if s.session == nil {
		return
	}

	close(s.session.over)

	// When the client closes, its context has ended already, so this needs its own timeout.
	bye, cancel := context.WithTimeout(context.WithoutCancel(ctx), closeTimeout)
	defer cancel()

	if ctx.Err() == nil {
		s.session.line.Abort()
	}

	s.session.line.Close(bye)

	if s.session.pumping != nil {
		<-s.session.pumping
	}

	s.c.mu.Lock()
	s.c.session = nil
	s.c.blocked = ""
	s.c.out.lost()
	s.c.mu.Unlock()

	s.session = nil
}
