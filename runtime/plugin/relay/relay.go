// Package relay passes TCP connections on to another address.
package relay

import (
	"context"
	"errors"
	"io"
	"net"
	"net/netip"
	"slices"
	"sync"
	"syscall"
	"time"
)

const (
	bufferSize  = 16 << 10              // for each direction of a connection
	acceptPause = 50 * time.Millisecond // after an error, such as a lack of descriptors
)

// Relay is a set of listening sockets with their connections. The zero value has none.
type Relay struct {
	mu        sync.Mutex
	handle    handler
	listeners map[netip.AddrPort]*net.TCPListener
	links     map[*link]bool
	accepting sync.WaitGroup
	copying   sync.WaitGroup
}

// handler serves a client. It closes answered as a link does.
type handler func(ctx context.Context, client *net.TCPConn, answered chan struct{})

// connector opens the connection for a client that has called an address.
type connector func(ctx context.Context, called netip.Addr) (*net.TCPConn, error)

// link is the connection of one client.
type link struct {
	cancel   context.CancelFunc
	answered chan struct{} // closed when the client has been sent all that the target wrote
}

// Listen makes exactly these addresses lead to one of the same machine. It returns an error unless those of IPv4 could
// be opened; one of IPv6 may be tentative, or belong to a target that accepts only IPv6 (ipv6(7), IPV6_V6ONLY).
func (r *Relay) Listen(addresses []netip.AddrPort, target netip.AddrPort) error {
	return r.listen(addresses, connector(func(ctx context.Context, called netip.Addr) (*net.TCPConn, error) {
		// Programs trust clients with a loopback address, so the connection comes from the address that the client
		// called.
		var from netip.AddrPort
		if called.Is4() == target.Addr().Is4() {
			from = netip.AddrPortFrom(called, 0)
		}

		server, err := dial(ctx, from, target.String())
		if errors.Is(err, syscall.ECONNREFUSED) {
			r.Pause() // balancers try another server after a refusal, but not after a reset
		}

		return server, err
	}).serve)
}

// Forward makes a port of the loopback addresses lead to the HOST:PORT of another machine. The name is resolved for
// each connection, because that machine may be replaced.
func (r *Relay) Forward(port uint16, to string) error {
	addresses := []netip.AddrPort{
		netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 0, 0, 1}), port),
		netip.AddrPortFrom(netip.IPv6Loopback(), port),
	}
	return r.listen(addresses, connector(func(ctx context.Context, _ netip.Addr) (*net.TCPConn, error) {
		return dial(ctx, netip.AddrPort{}, to)
	}).serve)
}

func (r *Relay) listen(addresses []netip.AddrPort, handle handler) (err error) {
	r.mu.Lock()
	defer r.mu.Unlock()

	r.handle = handle

	if r.listeners == nil {
		r.listeners = map[netip.AddrPort]*net.TCPListener{}
		r.links = map[*link]bool{}
	}

	for at, l := range r.listeners {
		if !slices.Contains(addresses, at) {
			_ = l.Close() // nothing is lost but the connections that wait
			delete(r.listeners, at)
		}
	}

	for _, at := range addresses {
		if r.listeners[at] != nil {
			continue
		}

		if l, failed := net.ListenTCP("tcp", net.TCPAddrFromAddrPort(at)); failed == nil {
			r.listeners[at] = l
			r.accepting.Go(func() { r.accept(l) })
		} else if at.Addr().Is4() && err == nil {
			err = failed
		}
	}

	return err
}

// Pause frees the addresses until the next Listen. Open connections go on.
func (r *Relay) Pause() {
	r.mu.Lock()
	defer r.mu.Unlock()

	for _, l := range r.listeners {
		_ = l.Close() // as in Listen
	}

	clear(r.listeners)
}

// Close frees the addresses, and ends each connection when its client has got the rest of the answer, or when the
// context ends. It must not run beside Listen.
func (r *Relay) Close(ctx context.Context) {
	r.Pause()
	r.accepting.Wait()

	r.mu.Lock()
	var links []*link
	for l := range r.links {
		links = append(links, l)
	}
	r.mu.Unlock()

	for _, l := range links {
		select {
		case <-l.answered:
		case <-ctx.Done():
		}
		l.cancel()
	}

	r.copying.Wait()
}

func (r *Relay) accept(listener *net.TCPListener) {
	for {
		client, err := listener.AcceptTCP()
		if errors.Is(err, net.ErrClosed) {
			return
		} else if err != nil {
			time.Sleep(acceptPause)
			continue
		}

		ctx, cancel := context.WithCancel(context.Background())
		l := &link{cancel, make(chan struct{})}

		r.mu.Lock()
		handle := r.handle
		r.links[l] = true
		r.mu.Unlock()

		r.copying.Go(func() {
			handle(ctx, client, l.answered)
			cancel()
			r.mu.Lock()
			defer r.mu.Unlock()
			delete(r.links, l)
		})
	}
}

// serve copies both directions of a connection until both have ended.
func (connect connector) serve(ctx context.Context, client *net.TCPConn, answered chan struct{}) {
	defer client.Close()

	server, err := connect(ctx, calledBy(client))
	if err != nil {
		reset(client)
		close(answered)
		return
	}
	defer server.Close()

	defer context.AfterFunc(ctx, func() {
		select {
		case <-answered:
			_ = client.Close() // the kernel sends the rest
		default:
			reset(client)
		}
		_ = server.Close()
	})()

	var request sync.WaitGroup
	request.Go(func() { pass(server, client) })
	pass(client, server)
	close(answered)
	request.Wait()
}

func calledBy(client *net.TCPConn) netip.Addr {
	return client.LocalAddr().(*net.TCPAddr).AddrPort().Addr().Unmap()
}

// dial connects from an address, or from any if that one is not valid.
func dial(ctx context.Context, from netip.AddrPort, to string) (*net.TCPConn, error) {
	d := net.Dialer{Control: lateSourcePort}
	if from.IsValid() {
		d.LocalAddr = net.TCPAddrFromAddrPort(from)
	}

	c, err := d.DialContext(ctx, "tcp", to)
	if err != nil {
		return nil, err
	}

	return c.(*net.TCPConn), nil
}

// pass copies one direction with its end.
func pass(to, from *net.TCPConn) {
	buffer := make([]byte, bufferSize) // io.Copy would hold a pipe for each direction
	for {
		n, err := from.Read(buffer)
		if n > 0 {
			if _, err := to.Write(buffer[:n]); err != nil {
				return // the other direction still has to read what that side sent before
			}
		}

		if err != nil {
			passEnd(to, err)
			return
		}
	}
}

// passEnd passes a close on as a close of that direction, and an error as a reset.
func passEnd(to *net.TCPConn, err error) {
	if err == io.EOF {
		_ = to.CloseWrite() // it may have ended
	} else {
		reset(to)
	}
}

// reset ends a connection so that its peer sees an error, and does not take a part of an answer for all of it.
func reset(c *net.TCPConn) {
	_ = c.SetLinger(0)
	_ = c.Close()
} // it may be closed already
