package bus

import (
	"context"
	"errors"
	"slices"

	"github.com/roboconf/workbench/runtime/message"
)

// Publish implements Bus.
func (s *Switch) Publish(to message.Target, msg *message.Envelope) error {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.closed {
		return ErrClosed
	}

	return s.cur.publish(to, msg)
}

// Bind implements Bus.
func (s *Switch) Bind(to message.Target) {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.counts[to]++
	if s.counts[to] > 1 {
		return
	}

	for _, g := range s.transports {
		g.bus.Bind(to)
	}
}

// Unbind implements Bus.
func (s *Switch) Unbind(to message.Target) {
	s.mu.Lock()
	defer s.mu.Unlock()

	switch n := s.counts[to]; {
	case n > 1:
		s.counts[to] = n - 1
	case n == 1:
		delete(s.counts, to)
		for _, g := range s.transports {
			g.bus.Unbind(to)
		}
	}
}

// DeleteAgent implements Bus, on both transports while there are two.
func (s *Switch) DeleteAgent(ctx context.Context, app, scope string) error {
	return s.each(func(b Bus) error { return b.DeleteAgent(ctx, app, scope) })
}

// DeleteApplication implements Bus, on both transports while there are two.
func (s *Switch) DeleteApplication(ctx context.Context, app string) error {
	return s.each(func(b Bus) error { return b.DeleteApplication(ctx, app) })
}

// each calls do for the current transport, and for the other one if it is connected.
func (s *Switch) each(do func(Bus) error) error {
	s.mu.Lock()
	cur := s.cur.bus

	var other Bus
	for _, g := range s.transports {
		if g != s.cur && g.ready {
			other = g.bus
		}
	}
	s.mu.Unlock()

	err := do(cur)
	if other != nil {
		err = errors.Join(err, do(other))
	}

	return err
}

// State implements Bus. It returns the state of the current transport.
func (s *Switch) State() State {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.cur.bus.State()
}

// Close implements Bus.
func (s *Switch) Close(ctx context.Context) error {
	s.mu.Lock()
	s.closed = true
	legs := slices.Clone(s.transports)
	cur := s.cur
	s.mu.Unlock()

	var err error
	for _, g := range legs {
		if bad := g.bus.Close(ctx); g == cur {
			err = bad
		}
	}

	return err
}

// notify calls the listener for a transport if when returns true.
func (g *transport) notify(when func() bool, call func(Listener)) {
	s := g.s

	s.telling.Lock()
	defer s.telling.Unlock()

	s.mu.Lock()
	yes := when()
	s.mu.Unlock()

	if yes {
		call(s.listener)
	}
}

func (g *transport) current() bool { return g.s.cur == g }

// Connected implements Listener.
func (g *transport) Connected() {
	g.notify(func() bool {
		g.ready = true
		return g.current() || g.s.cur == nil
	}, Listener.Connected)
	g.once.Do(func() { close(g.up) })
}

// Lost implements Listener. Waiting deliveries are released, because a lost transport cannot return a marker.
func (g *transport) Lost(reason error) {
	g.notify(func() bool {
		g.ready = false
		return g.current()
	}, func(l Listener) { l.Lost(reason) })

	g.s.telling.Lock()
	defer g.s.telling.Unlock()

	if g.s.older(g) {
		g.s.release(-1)
	}
}

// older reports whether a transport is the first of two.
func (s *Switch) older(g *transport) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.transports) > 1 && s.transports[0] == g
}

// Confirmed implements Listener. If a message was moved to another transport, only the confirmation of that one
// counts.
func (g *transport) Confirmed(msg *message.Envelope) {
	g.notify(func() bool { return g.answered(msg) }, func(l Listener) { l.Confirmed(msg) })
}

// answered removes a message from pending. mu is held.
func (g *transport) answered(msg *message.Envelope) bool {
	list := g.pending[msg]
	switch len(list) {
	case 0:
		return false
	case 1:
		delete(g.pending, msg)
	default:
		g.pending[msg] = list[1:]
	}

	if len(g.pending) == 0 && g.drained != nil {
		close(g.drained)
		g.drained = nil
	}

	return true
}

// Returned implements Listener. A message of the manager is no longer pending.
func (g *transport) Returned(to message.Target, msg *message.Envelope) {
	g.notify(func() bool {
		if g.s.id.Manager() {
			return g.answered(msg)
		}
		return g.pending[msg] != nil
	}, func(l Listener) { l.Returned(to, msg) })
}

// Blocked implements Listener.
func (g *transport) Blocked(reason string) {
	g.notify(g.current, func(l Listener) { l.Blocked(reason) })
}

// Failed implements Listener.
func (g *transport) Failed(err error) {
	select {
	case g.bad <- err:
	default:
	}
	g.notify(func() bool { return g.current() || g.s.cur == nil }, func(l Listener) { l.Failed(err) })
}

// Delivered implements Listener. It consumes markers. Deliveries of the newer transport wait for the older one.
func (g *transport) Delivered(d Delivery) {
	s := g.s

	s.telling.Lock()
	defer s.telling.Unlock()

	s.mu.Lock()

	if g.isMarker(d) {
		back := g.proof[d.Msg.ID]
		upTo := 0
		delete(g.proof, d.Msg.ID)

		if d.Msg.ID == s.marker {
			upTo = s.marked
			s.marker = ""
			s.marked = 0
		}
		s.mu.Unlock()

		d.Ack()

		if back != nil {
			close(back)
		}

		s.release(upTo)
		return
	}

	younger := len(s.transports) > 1 && s.transports[1] == g
	if younger {
		s.held = append(s.held, d)
	}
	s.mu.Unlock()

	if younger {
		s.release(0)
	} else {
		s.listener.Delivered(d)
	}
}

// isMarker reports whether a delivery is a marker of this process.
func (g *transport) isMarker(d Delivery) bool {
	ping, ok := d.Msg.Body.(*message.Ping)
	return ok && d.Msg.From.Epoch == g.s.epoch && ping.Nonce == g.s.epoch
}

// wait sends a marker through the older transport for the waiting deliveries, unless one is on its way. It returns
// how many deliveries need not wait, which are all if no marker can be sent. mu is held.
func (s *Switch) wait() (free int) {
	if s.marked > 0 || len(s.held) == 0 {
		return 0
	}

	if len(s.transports) > 1 && s.transports[0].ready {
		if id, ok := s.transports[0].mark(); ok {
			s.marker = id
			s.marked = len(s.held)
			return 0
		}
	}

	return len(s.held)
}

// release delivers the first n waiting deliveries, or all when n is negative. telling is held.
func (s *Switch) release(n int) {
	s.mu.Lock()
	if n < 0 || n > len(s.held) {
		n = len(s.held)
		s.marker = ""
		s.marked = 0
	}

	ripe := s.held[:n:n]
	s.held = s.held[n:]
	if free := s.wait(); free > 0 {
		ripe = append(ripe, s.held...)
		s.held = nil
	}
	s.mu.Unlock()

	for _, d := range ripe {
		s.listener.Delivered(d)
	}
}
