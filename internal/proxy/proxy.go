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
	// Silent blocks everything, including the end of a connection. The data waits, and neither side gets an error.
	Silent bool
}

// ResendDelay is the time after which a lost piece is sent again.
const ResendDelay = time.Second

// blocked reports whether all traffic is blocked, because a piece that is always lost never arrives.
func (t Trouble) blocked() bool { return t.Silent || t.Loss >= 1 }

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
	ctx      context.Context // ends with Close
	stop     context.CancelFunc
	work     sync.WaitGroup

	now atomic.Pointer[state] // replaced under mu

	mu    sync.Mutex
	ends  map[net.Conn]struct{} // both connections of each client
	ended bool
}

// state contains the current faults.
type state struct {
	Trouble
	over chan struct{} // closed when the faults change
}

// New creates a link without faults for the clients of l. The link takes over the listener.
func New(l net.Listener, dial Dial) *Link {
	ctx, stop := context.WithCancel(context.Background())
	k := &Link{listener: l, dial: dial, ctx: ctx, stop: stop, ends: map[net.Conn]struct{}{}}
	k.now.Store(&state{over: make(chan struct{})})
	k.work.Go(k.accept)
	return k
}

// Addr returns the address for clients.
func (k *Link) Addr() string { return k.listener.Addr().String() }

// Trouble returns the current faults.
func (k *Link) Trouble() Trouble { return k.now.Load().Trouble }

// Set replaces the faults immediately. Data that is already delayed keeps its time, unless t is the zero value: then
// it arrives immediately.
func (k *Link) Set(t Trouble) {
	k.mu.Lock()
	defer k.mu.Unlock()

	k.replace(t)

	for c := range k.ends { // interrupt reads, so that the new faults apply
		_ = c.SetReadDeadline(past) // an error means that the connection has ended
	}
}

// replace sets new faults. The caller holds mu.
func (k *Link) replace(t Trouble) {
	before := k.now.Swap(&state{Trouble: t, over: make(chan struct{})})
	close(before.over)
}

// past is a read deadline that interrupts a read.
var past = time.Unix(1, 0)

// Reset breaks the existing connections with a TCP reset. Clients can reconnect immediately.
func (k *Link) Reset() {
	k.mu.Lock()
	defer k.mu.Unlock()

	for c := range k.ends {
		if tcp, ok := c.(*net.TCPConn); ok {
			_ = tcp.SetLinger(0) // the other side gets a reset instead of a normal end
		}
	}

	for c := range k.ends { // in a second loop, because closing one connection makes pump close the other one
		_ = c.Close() // an error changes nothing
	}
}

// Close closes the link and all its connections.
func (k *Link) Close() error {
	k.stop()
	err := k.listener.Close()

	k.mu.Lock()
	k.ended = true
	k.replace(Trouble{}) // waiting goroutines continue and see the end

	for c := range k.ends {
		_ = c.Close() // an error changes nothing
	}
	k.mu.Unlock()

	k.work.Wait()

	if errors.Is(err, net.ErrClosed) {
		return nil
	}

	return err
}

// accept accepts clients until the link is closed.
func (k *Link) accept() {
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

// serve forwards one connection until both sides have ended.
func (k *Link) serve(client net.Conn) {
	if !k.keep(client) {
		return
	}

	defer k.drop(client)

	server, err := k.reach()
	if err != nil || !k.keep(server) {
		return // the client sees the end of its connection, as without a link
	}
	defer k.drop(server)

	var other sync.WaitGroup
	other.Go(func() { k.pump(server, client) })
	k.pump(client, server)
	other.Wait()
}

// reach connects to the server. While all traffic is blocked, it waits.
func (k *Link) reach() (net.Conn, error) {
	for s := k.now.Load(); s.blocked(); s = k.now.Load() {
		<-s.over
	}

	server, err := k.dial(k.ctx)
	if err != nil {
		return nil, fmt.Errorf("reach the server behind %s: %w", k.Addr(), err)
	}

	return server, nil
}

// keep registers a connection for Set, Reset and Close. It returns false and closes the connection if the link is
// closed.
func (k *Link) keep(c net.Conn) bool {
	k.mu.Lock()
	defer k.mu.Unlock()

	if k.ended {
		_ = c.Close() // it is not used
		return false
	}

	k.ends[c] = struct{}{}
	return true
}

func (k *Link) drop(c net.Conn) {
	k.mu.Lock()
	defer k.mu.Unlock()
	delete(k.ends, c)
	_ = c.Close() // both directions have ended
}
