package bus

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/roboconf/workbench/runtime/message"
)

// Switch is a Bus whose connection to the broker can be replaced while it is used (MS-40, MS-90).
//
// To opens the new transport beside the old one, tests it, then publishes through it. Messages are received from both
// until Settle closes the old one, or Back returns to it.
//
// Everything that a sender published on the old transport is delivered before anything that it publishes on the new
// one. To ensure this, a delivery of the new transport is held back until a marker has made the round trip through the
// old transport. A marker is a message that the client sends to itself, in this case after the delivery arrived.
// Messages that the old transport has not confirmed are published again, and receivers recognise them by their ids
// (MS-60).
type Switch struct {
	id       Identity
	listener Listener

	listenerMu sync.Mutex // held while the listener is called; locked before mu

	mu            sync.Mutex
	transports    []*transport // one transport, or the old one followed by the new one
	current       *transport   // the transport that publishes
	bindCounts    map[message.Target]int
	closed        bool
	switching     bool       // a switch is in progress
	held          []Delivery // the deliveries of the newer transport that are held back, in order
	heldForMarker int        // how many held deliveries the pending marker releases; 0 if there is none
	markerID      string     // the id of the pending marker
	epoch         string
	ids           message.IDs
	seq           uint64
}

// Errors of a Switch.
var (
	// ErrSwitched is the reason for a Listener.Lost that is immediately followed by Connected, because messages now use
	// another transport.
	ErrSwitched = errors.New("messages now use another broker")
	ErrBusy     = errors.New("another switch of the broker is in progress")
)

// transport is one connection of a Switch to a broker. It is also the Listener of that connection.
type transport struct {
	s         *Switch
	bus       Bus
	connected chan struct{} // closed at the first Connected
	failed    chan error    // receives the error of the first Failed
	once      sync.Once

	// Guarded by the Switch's mu.
	ready   bool
	order   uint64
	pending map[*message.Envelope][]pendingMessage // published and not confirmed
	drained chan struct{}                          // closed when pending becomes empty; nil when no call waits
	// by marker id, the channels that are closed when the marker comes back
	markerWaiters map[string]chan struct{}
}

type pendingMessage struct {
	order uint64
	to    message.Target
	msg   *message.Envelope
}

// NewSwitch opens the first transport. An error means that the settings are invalid.
func NewSwitch(open Opener, id Identity, l Listener) (*Switch, error) {
	s := &Switch{id: id, listener: l, bindCounts: map[message.Target]int{}, epoch: rand.Text()}
	s.ids = message.NewIDs(s.epoch, 0)
	if s.id.Domain == "" {
		s.id.Domain = "default"
	}

	first, err := s.addTransport(open)
	if err != nil {
		return nil, err
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	s.current = first
	return s, nil
}

// addTransport opens a transport with the current bindings, and appends it to the list. Its events are blocked until it
// is in the list.
func (s *Switch) addTransport(open Opener) (*transport, error) {
	g := &transport{
		s:             s,
		connected:     make(chan struct{}),
		failed:        make(chan error, 1),
		pending:       map[*message.Envelope][]pendingMessage{},
		markerWaiters: map[string]chan struct{}{},
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	b, err := open(s.id, g)
	if err != nil {
		return nil, err
	}

	g.bus = b

	for to := range s.bindCounts {
		b.Bind(to)
	}

	s.transports = append(s.transports, g)
	return g, nil
}

// To switches to another transport. It fails, and changes nothing, if the new transport cannot be opened, or if a test
// message does not come back through it before ctx is cancelled. Call Settle later to close the old transport. The
// listener may only call Publish, Bind, Unbind and State.
func (s *Switch) To(ctx context.Context, open Opener) error {
	s.mu.Lock()

	switch {
	case s.closed:
		s.mu.Unlock()
		return ErrClosed
	case s.switching || len(s.transports) > 1:
		s.mu.Unlock()
		return ErrBusy
	}

	s.switching = true
	prev := s.current
	s.mu.Unlock()
	defer func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.switching = false
	}()

	next, err := s.addTransport(open)
	if err != nil {
		return fmt.Errorf("switch the messaging: %w", err)
	}

	if err = next.verify(ctx); err == nil {
		prev.awaitConfirmations(ctx)
		err = s.makeCurrent(next)
	}

	if err != nil {
		s.discardTransport(ctx, next)
		return fmt.Errorf("switch the messaging: %w; nothing has changed", err)
	}

	return nil
}

// verify waits until the transport is connected and has delivered a test message.
func (g *transport) verify(ctx context.Context) error {
	select {
	case <-g.connected:
	case err := <-g.failed:
		return err
	case <-ctx.Done():
		return fmt.Errorf("connect to the new broker: %w: %s", ctx.Err(), g.bus.State().Reason)
	}

	select {
	case <-g.roundTrip():
		return nil
	case err := <-g.failed:
		return err
	case <-ctx.Done():
		return fmt.Errorf("send a test message through the new broker: %w", ctx.Err())
	}
}

// roundTrip sends a marker through the transport. The returned channel is closed when the marker comes back.
func (g *transport) roundTrip() <-chan struct{} {
	g.s.mu.Lock()
	defer g.s.mu.Unlock()

	back := make(chan struct{})
	if id, ok := g.publishMarker(); ok {
		g.markerWaiters[id] = back
	}

	return back
}

// publishMarker publishes a marker to this client, and returns its id. The caller must hold mu.
func (g *transport) publishMarker() (id string, ok bool) {
	s := g.s
	s.seq++
	from := message.From{Kind: message.FromAgent, App: s.id.App, Scope: s.id.Scope, Epoch: s.epoch, Seq: s.seq}
	if s.id.Manager() {
		from = message.From{Kind: message.FromManager, Epoch: s.epoch, Seq: s.seq}
	}

	body := &message.Ping{Text: "marker", Nonce: s.epoch}
	now := time.Now()
	msg := &message.Envelope{
		ID:      s.ids.Next(),
		Type:    body.Type(),
		Time:    now,
		Domain:  s.id.Domain,
		From:    from,
		Expires: now.Add(10 * time.Minute),
		Body:    body,
	}

	return msg.ID, g.bus.Publish(s.id.Own(), msg) == nil
}

// confirmTimeout limits how long To waits for the old transport to confirm its messages, so that few are published
// twice.
const confirmTimeout = 2 * time.Second

// awaitConfirmations waits up to confirmTimeout until the transport has confirmed all of its messages.
func (g *transport) awaitConfirmations(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, confirmTimeout)
	defer cancel()

	g.s.mu.Lock()
	if len(g.pending) == 0 || !g.ready {
		g.s.mu.Unlock()
		return
	}

	drained := make(chan struct{})
	g.drained = drained
	g.s.mu.Unlock()

	select {
	case <-drained:
	case <-ctx.Done():
	}
}

// makeCurrent makes next the publishing transport, and tells the listener with Lost and Connected. It first publishes
// again, in order, the messages that the previous transport has not confirmed.
func (s *Switch) makeCurrent(next *transport) error {
	s.listenerMu.Lock()
	defer s.listenerMu.Unlock()

	s.mu.Lock()
	if s.closed {
		s.mu.Unlock()
		return ErrClosed
	}

	prev := s.current
	for _, p := range prev.unconfirmed() {
		if err := next.publish(p.to, p.msg); err != nil {
			clear(next.pending)
			s.mu.Unlock()
			return err
		}
	}

	clear(prev.pending)
	s.current = next
	s.mu.Unlock()

	s.listener.Lost(ErrSwitched)
	s.listener.Connected()
	return nil
}

// unconfirmed returns the unconfirmed messages in the order of publication. The caller must hold mu.
func (g *transport) unconfirmed() []pendingMessage {
	byOrder := map[uint64]pendingMessage{}
	var orders []uint64
	for _, list := range g.pending {
		for _, p := range list {
			byOrder[p.order] = p
			orders = append(orders, p.order)
		}
	}

	slices.Sort(orders)
	list := make([]pendingMessage, 0, len(orders))
	for _, n := range orders {
		list = append(list, byOrder[n])
	}

	return list
}

// publish publishes a message, and records it until it is confirmed. The caller must hold mu.
func (g *transport) publish(to message.Target, msg *message.Envelope) error {
	if err := g.bus.Publish(to, msg); err != nil {
		return err
	}

	g.order++
	g.pending[msg] = append(g.pending[msg], pendingMessage{g.order, to, msg})
	return nil
}

// discardTransport removes and closes a transport that is not needed. Its held deliveries stay in the broker's queue.
func (s *Switch) discardTransport(ctx context.Context, g *transport) {
	s.listenerMu.Lock()
	s.mu.Lock()
	if len(s.transports) > 1 && s.transports[1] == g {
		s.held = nil
		s.heldForMarker = 0
		s.markerID = ""
	}

	s.removeTransport(g)
	s.mu.Unlock()
	s.listenerMu.Unlock()

	_ = g.bus.Close(ctx) // the transport has no messages worth keeping
}

// removeTransport removes a transport from the list. The caller must hold mu.
func (s *Switch) removeTransport(g *transport) {
	for i := range s.transports {
		if s.transports[i] == g {
			s.transports = append(s.transports[:i:i], s.transports[i+1:]...)
			return
		}
	}
}

// Settle closes the transport that is no longer used. For as long as ctx allows, it first delivers the messages that
// this transport has received.
func (s *Switch) Settle(ctx context.Context) error {
	s.mu.Lock()
	if len(s.transports) < 2 || s.switching {
		s.mu.Unlock()
		return nil
	}

	old := s.transports[0]
	ready := s.transports[0].ready
	s.mu.Unlock()

	if ready {
		select {
		case <-old.roundTrip():
		case <-ctx.Done():
		}
	}

	err := old.bus.Close(ctx)

	s.listenerMu.Lock()
	defer s.listenerMu.Unlock()

	s.mu.Lock()
	s.removeTransport(old)
	s.mu.Unlock()

	s.releaseHeld(-1)
	return err
}

// Back returns to the old transport if Settle was not called yet. Settle then closes the new one.
func (s *Switch) Back() error {
	s.mu.Lock()
	if len(s.transports) < 2 || s.current != s.transports[1] {
		s.mu.Unlock()
		return nil
	}

	old := s.transports[0]
	s.mu.Unlock()
	if err := s.makeCurrent(old); err != nil {
		return fmt.Errorf("switch the messaging back: %w", err)
	}

	s.listenerMu.Lock()
	defer s.listenerMu.Unlock()

	s.releaseHeld(-1)

	s.mu.Lock()
	defer s.mu.Unlock()

	s.transports[0], s.transports[1] = s.transports[1], s.transports[0]
	return nil
}
