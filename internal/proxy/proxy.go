// Package proxy is a TCP proxy that can delay, limit, lose or block traffic, for fault injection.
//
// A Link forwards connections from clients to a server. Without faults it only adds two copies in memory. Its Trouble
// can be changed at any time and then applies to existing and new connections. It needs no privileges.
package proxy

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/roboconf/workbench/internal/retry"
)

// Trouble contains the faults of a link; the zero value has none. The order of the data never changes.
type Trouble struct {
	// Delay is the additional latency in each direction. Jitter is the maximum of a random time added to it.
	Delay, Jitter time.Duration
	// Rate is the maximum number of bytes per second in each direction; 0 for no limit.
	Rate int
	// Loss is the probability that a piece of data is lost, from 0 to 1. As in TCP, it is then sent again after
	// ResendDelay.
	Loss float64
	// Silent blocks everything, including the closing of a connection. The data waits, and neither side gets an error.
	Silent bool
}

// ResendDelay is the time after which a lost piece is sent again.
const ResendDelay = time.Second

// blocksAll reports whether all traffic is blocked. A loss of 1 counts, because a piece that is always lost never
// arrives.
func (t Trouble) blocksAll() bool { return t.Silent || t.Loss >= 1 }

// Dial opens a connection to the server.
type Dial func(ctx context.Context) (net.Conn, error)

// TCP returns a Dial for the address of a server.
func TCP(address string) Dial {
	return func(ctx context.Context) (net.Conn, error) {
		return (&net.Dialer{Timeout: 10 * time.Second}).DialContext(ctx, "tcp", address)
	}
}

// Link forwards connections to one server.
type Link struct {
	listener net.Listener
	dial     Dial
	ctx      context.Context // canceled by Close
	stop     context.CancelFunc
	work     sync.WaitGroup

	current atomic.Pointer[faultState] // replaced under mu

	mu     sync.Mutex
	conns  map[net.Conn]struct{} // both connections of each client
	closed bool
}

// faultState contains the faults that are in effect for one period of time.
type faultState struct {
	Trouble
	changed chan struct{} // closed when the faults change
}

// New creates a link without faults, and starts to accept clients on l. The link takes over the listener.
func New(l net.Listener, dial Dial) *Link {
	ctx, stop := context.WithCancel(context.Background())
	k := &Link{listener: l, dial: dial, ctx: ctx, stop: stop, conns: map[net.Conn]struct{}{}}
	k.current.Store(&faultState{changed: make(chan struct{})})
	k.work.Go(k.acceptLoop)
	return k
}

// Addr returns the address for clients.
func (k *Link) Addr() string { return k.listener.Addr().String() }

// Trouble returns the current faults.
func (k *Link) Trouble() Trouble { return k.current.Load().Trouble }

// Set replaces the faults immediately. Data that is already delayed keeps its delivery time, unless t is the zero
// value, in which case it is delivered immediately.
func (k *Link) Set(t Trouble) {
	k.mu.Lock()
	defer k.mu.Unlock()

	k.replaceFaults(t)

	for c := range k.conns { // Interrupt reads, so that the new faults apply.
		// An error means that the connection is closed.
		_ = c.SetReadDeadline(pastDeadline)
	}
}

// replaceFaults sets new faults, and wakes the goroutines that wait for a change. The caller must hold mu.
func (k *Link) replaceFaults(t Trouble) {
	before := k.current.Swap(&faultState{Trouble: t, changed: make(chan struct{})})
	close(before.changed)
}

// pastDeadline is a read deadline that interrupts a read.
var pastDeadline = time.Unix(1, 0)

// Reset breaks the existing connections with a TCP reset. Clients can reconnect immediately.
func (k *Link) Reset() {
	k.mu.Lock()
	defer k.mu.Unlock()

	for c := range k.conns {
		if tcp, ok := c.(*net.TCPConn); ok {
			// The peer gets a reset instead of a normal close.
			_ = tcp.SetLinger(0)
		}
	}

	// This is a second loop, because closing one connection makes its pump close the other one.
	for c := range k.conns {
		_ = c.Close() // an error changes nothing
	}
}

// Close closes the link and all its connections.
func (k *Link) Close() error {
	k.stop()
	err := k.listener.Close()

	k.mu.Lock()
	k.closed = true
	// Waiting goroutines continue, and see that the link is closed.
	k.replaceFaults(Trouble{})

	for c := range k.conns {
		_ = c.Close() // an error changes nothing
	}
	k.mu.Unlock()

	k.work.Wait()

	if errors.Is(err, net.ErrClosed) {
		return nil
	}

	return err
}

// acceptLoop accepts clients until the link is closed.
func (k *Link) acceptLoop() {
	for {
		client, err := k.listener.Accept()
		switch {
		case err == nil:
			k.work.Go(func() { k.serve(client) })
		case k.ctx.Err() != nil || errors.Is(err, net.ErrClosed):
			return
		default: // a temporary error, such as too many open files
			if retry.Sleep(k.ctx, 50*time.Millisecond) != nil {
				return
			}
		}
	}
}

// serve forwards one client connection until both directions are closed.
func (k *Link) serve(client net.Conn) {
	if !k.trackConn(client) {
		return
	}

	defer k.closeConn(client)

	server, err := k.dialServer()
	if err != nil || !k.trackConn(server) {
		// The client sees its connection close, as it would without a link.
		return
	}
	defer k.closeConn(server)

	var other sync.WaitGroup
	other.Go(func() { k.runPump(server, client) })
	k.runPump(client, server)
	other.Wait()
}

// dialServer connects to the server. It first waits while all traffic is blocked.
func (k *Link) dialServer() (net.Conn, error) {
	for s := k.current.Load(); s.blocksAll(); s = k.current.Load() {
		<-s.changed
	}

	server, err := k.dial(k.ctx)
	if err != nil {
		return nil, fmt.Errorf("reach the server behind %s: %w", k.Addr(), err)
	}

	return server, nil
}

// trackConn registers a connection for Set, Reset and Close. If the link is closed, it closes the connection and
// returns false.
func (k *Link) trackConn(c net.Conn) bool {
	k.mu.Lock()
	defer k.mu.Unlock()

	if k.closed {
		_ = c.Close()
		return false
	}

	k.conns[c] = struct{}{}
	return true
}

// closeConn unregisters and closes a connection.
func (k *Link) closeConn(c net.Conn) {
	k.mu.Lock()
	defer k.mu.Unlock()
	delete(k.conns, c)
	_ = c.Close() // Both directions are done.
}
