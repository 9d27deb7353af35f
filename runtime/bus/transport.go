package bus

import (
	"context"
	"errors"
	"slices"

	"github.com/roboconf/workbench/runtime/message"
)

// Publish publishes a message through the current transport.
func (s *Switch) Publish(to message.Target, msg *message.Envelope) error {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.closed {
		return ErrClosed
	}

	return s.current.publish(to, msg)
}

// Bind counts a subscription to a target. The first one binds the target on all transports.
func (s *Switch) Bind(to message.Target) {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.bindCounts[to]++
	if s.bindCounts[to] > 1 {
		return
	}

	for _, g := range s.transports {
		g.bus.Bind(to)
	}
}

// Unbind undoes one Bind. The last one unbinds the target on all transports.
func (s *Switch) Unbind(to message.Target) {
	s.mu.Lock()
	defer s.mu.Unlock()

	switch n := s.bindCounts[to]; {
	case n > 1:
		s.bindCounts[to] = n - 1
	case n == 1:
		delete(s.bindCounts, to)
		for _, g := range s.transports {
			g.bus.Unbind(to)
		}
	}
}

// DeleteAgent deletes the queue of an agent, on both transports during a switch.
func (s *Switch) DeleteAgent(ctx context.Context, app, scope string) error {
	return s.forEachBus(func(b Bus) error { return b.DeleteAgent(ctx, app, scope) })
}

// DeleteApplication deletes the exchange of an application, on both transports during a switch.
func (s *Switch) DeleteApplication(ctx context.Context, app string) error {
	return s.forEachBus(func(b Bus) error { return b.DeleteApplication(ctx, app) })
}

// forEachBus calls do for the current transport, and for the other one if it is connected.
func (s *Switch) forEachBus(do func(Bus) error) error {
	s.mu.Lock()
	cur := s.current.bus

	var other Bus
	for _, g := range s.transports {
		if g != s.current && g.ready {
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

// State returns the state of the current transport.
func (s *Switch) State() State {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.current.bus.State()
}

// Close closes all transports, and returns the error of the current one.
func (s *Switch) Close(ctx context.Context) error {
	s.mu.Lock()
	s.closed = true
	transports := slices.Clone(s.transports)
	cur := s.current
	s.mu.Unlock()

	var err error
	for _, g := range transports {
		if closeErr := g.bus.Close(ctx); g == cur {
			err = closeErr
		}
	}

	return err
}

// notify runs when under mu, and then passes the Switch's listener to call if when returned true.
func (g *transport) notify(when func() bool, call func(Listener)) {
	s := g.s

	s.listenerMu.Lock()
	defer s.listenerMu.Unlock()

	s.mu.Lock()
	yes := when()
	s.mu.Unlock()

	if yes {
		call(s.listener)
	}
}

func (g *transport) isCurrent() bool { return g.s.current == g }

// Connected marks the transport as ready. The listener is only told if this is the current transport.
func (g *transport) Connected() {
	g.notify(func() bool {
		g.ready = true
		return g.isCurrent() || g.s.current == nil
	}, Listener.Connected)
	g.once.Do(func() { close(g.connected) })
}

// Lost marks the transport as not ready, and tells the listener if it is the current one. If it is the older transport,
// the held deliveries are released, because it can no longer return a marker.
func (g *transport) Lost(reason error) {
	g.notify(func() bool {
		g.ready = false
		return g.isCurrent()
	}, func(l Listener) { l.Lost(reason) })

	g.s.listenerMu.Lock()
	defer g.s.listenerMu.Unlock()

	if g.s.isOlder(g) {
		g.s.releaseHeld(-1)
	}
}

// isOlder reports whether g is the first of two transports.
func (s *Switch) isOlder(g *transport) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.transports) > 1 && s.transports[0] == g
}

// Confirmed passes a confirmation on to the listener. If the message was moved to another transport, only the
// confirmation of that transport counts.
func (g *transport) Confirmed(msg *message.Envelope) {
	g.notify(func() bool { return g.removePending(msg) }, func(l Listener) { l.Confirmed(msg) })
}

// removePending removes a message from pending, and returns true if it was there. The caller must hold mu.
func (g *transport) removePending(msg *message.Envelope) bool {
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

// Returned tells the listener that a pending message found no queue. A message of the manager then stops being pending,
// whereas an agent sends it again.
func (g *transport) Returned(to message.Target, msg *message.Envelope) {
	g.notify(func() bool {
		if g.s.id.Manager() {
			return g.removePending(msg)
		}
		return g.pending[msg] != nil
	}, func(l Listener) { l.Returned(to, msg) })
}

// Blocked tells the listener about a block if this is the current transport.
func (g *transport) Blocked(reason string) {
	g.notify(g.isCurrent, func(l Listener) { l.Blocked(reason) })
}

// Failed records the error for a switch that is in progress, and tells the listener if this is the current transport.
func (g *transport) Failed(err error) {
	select {
	case g.failed <- err:
	default:
	}
	g.notify(func() bool { return g.isCurrent() || g.s.current == nil }, func(l Listener) { l.Failed(err) })
}

// Delivered passes a message to the listener. It consumes markers itself, and holds back the deliveries of the newer
// transport until the older one has caught up.
func (g *transport) Delivered(d Delivery) {
	s := g.s

	s.listenerMu.Lock()
	defer s.listenerMu.Unlock()

	s.mu.Lock()

	if g.isMarker(d) {
		back := g.markerWaiters[d.Msg.ID]
		upTo := 0
		delete(g.markerWaiters, d.Msg.ID)

		if d.Msg.ID == s.markerID {
			upTo = s.heldForMarker
			s.markerID = ""
			s.heldForMarker = 0
		}
		s.mu.Unlock()

		d.Ack()

		if back != nil {
			close(back)
		}

		s.releaseHeld(upTo)
		return
	}

	younger := len(s.transports) > 1 && s.transports[1] == g
	if younger {
		s.held = append(s.held, d)
	}
	s.mu.Unlock()

	if younger {
		s.releaseHeld(0)
	} else {
		s.listener.Delivered(d)
	}
}

// isMarker reports whether a delivery is a marker of this process.
func (g *transport) isMarker(d Delivery) bool {
	ping, ok := d.Msg.Body.(*message.Ping)
	return ok && d.Msg.From.Epoch == g.s.epoch && ping.Nonce == g.s.epoch
}

// ensureMarker sends a marker through the older transport for the held deliveries, unless one is already on its way. It
// returns the number of deliveries that need not wait, which is all of them if no marker can be sent, and 0 otherwise.
// The caller must hold mu.
func (s *Switch) ensureMarker() (free int) {
	if s.heldForMarker > 0 || len(s.held) == 0 {
		return 0
	}

	if len(s.transports) > 1 && s.transports[0].ready {
		if id, ok := s.transports[0].publishMarker(); ok {
			s.markerID = id
			s.heldForMarker = len(s.held)
			return 0
		}
	}

	return len(s.held)
}

// releaseHeld delivers the first n held deliveries, or all of them if n is negative, and sends a marker for the rest.
// The caller must hold listenerMu.
func (s *Switch) releaseHeld(n int) {
	s.mu.Lock()
	if n < 0 || n > len(s.held) {
		n = len(s.held)
		s.markerID = ""
		s.heldForMarker = 0
	}

	released := s.held[:n:n]
	s.held = s.held[n:]
	if free := s.ensureMarker(); free > 0 {
		released = append(released, s.held...)
		s.held = nil
	}
	s.mu.Unlock()

	for _, d := range released {
		s.listener.Delivered(d)
	}
}
