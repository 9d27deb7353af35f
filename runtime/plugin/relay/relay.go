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
	conns     map[*clientConn]bool
	accepting sync.WaitGroup
	copying   sync.WaitGroup
}

// handler serves a client. It closes answered when the client has been sent everything that the target wrote.
type handler func(ctx context.Context, client *net.TCPConn, answered chan struct{})

// connector opens the connection to the target for a client that has connected to the local address called.
type connector func(ctx context.Context, called netip.Addr) (*net.TCPConn, error)

// clientConn tracks the connection of one client.
type clientConn struct {
	cancel   context.CancelFunc
	answered chan struct{} // closed when the client has been sent all that the target wrote
}

// Listen relays exactly these addresses to a target on the same machine, and stops listening on all others. It returns
// an error only if an IPv4 address cannot be opened, because an IPv6 address may be tentative, or belong to a target
// that accepts only IPv6 (ipv6(7), IPV6_V6ONLY).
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

// Forward relays a port of the loopback addresses to the HOST:PORT of another machine. The name is resolved for each
// connection, because that machine may be replaced.
func (r *Relay) Forward(port uint16, to string) error {
	addresses := []netip.AddrPort{
		netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 0, 0, 1}), port),
		netip.AddrPortFrom(netip.IPv6Loopback(), port),
	}
	return r.listen(addresses, connector(func(ctx context.Context, _ netip.Addr) (*net.TCPConn, error) {
		return dial(ctx, netip.AddrPort{}, to)
	}).serve)
}

// listen opens the addresses that are not open yet, closes all others, and serves new clients with handle. It ignores
// errors of IPv6 addresses.
func (r *Relay) listen(addresses []netip.AddrPort, handle handler) (err error) {
	r.mu.Lock()
	defer r.mu.Unlock()

	r.handle = handle

	if r.listeners == nil {
		r.listeners = map[netip.AddrPort]*net.TCPListener{}
		r.conns = map[*clientConn]bool{}
	}

	for address, l := range r.listeners {
		if !slices.Contains(addresses, address) {
			_ = l.Close() // only connections that are not accepted yet are lost
			delete(r.listeners, address)
		}
	}

	for _, address := range addresses {
		if r.listeners[address] != nil {
			continue
		}

		if l, failed := net.ListenTCP("tcp", net.TCPAddrFromAddrPort(address)); failed == nil {
			r.listeners[address] = l
			r.accepting.Go(func() { r.acceptLoop(l) })
		} else if address.Addr().Is4() && err == nil {
			err = failed
		}
	}

	return err
}

// Pause frees the addresses until the next Listen. Open connections continue.
func (r *Relay) Pause() {
	r.mu.Lock()
	defer r.mu.Unlock()

	for _, l := range r.listeners {
		_ = l.Close() // see listen
	}

	clear(r.listeners)
}

// Close frees the addresses, and closes each connection when its client has received the rest of the response, or when
// the context ends. It must not run concurrently with Listen.
func (r *Relay) Close(ctx context.Context) {
	r.Pause()
	r.accepting.Wait()

	r.mu.Lock()
	var conns []*clientConn
	for l := range r.conns {
		conns = append(conns, l)
	}
	r.mu.Unlock()

	for _, l := range conns {
		select {
		case <-l.answered:
		case <-ctx.Done():
		}
		l.cancel()
	}

	r.copying.Wait()
}

// acceptLoop serves each client of a listener in a new goroutine, until the listener is closed.
func (r *Relay) acceptLoop(listener *net.TCPListener) {
	for {
		client, err := listener.AcceptTCP()
		if errors.Is(err, net.ErrClosed) {
			return
		} else if err != nil {
			time.Sleep(acceptPause)
			continue
		}

		ctx, cancel := context.WithCancel(context.Background())
		l := &clientConn{cancel, make(chan struct{})}

		r.mu.Lock()
		handle := r.handle
		r.conns[l] = true
		r.mu.Unlock()

		r.copying.Go(func() {
			handle(ctx, client, l.answered)
			cancel()
			r.mu.Lock()
			defer r.mu.Unlock()
			delete(r.conns, l)
		})
	}
}

// serve connects a client to the target, and copies both directions until both have ended.
func (connect connector) serve(ctx context.Context, client *net.TCPConn, answered chan struct{}) {
	defer client.Close()

	server, err := connect(ctx, localAddr(client))
	if err != nil {
		resetConn(client)
		close(answered)
		return
	}
	defer server.Close()

	defer context.AfterFunc(ctx, func() {
		select {
		case <-answered:
			_ = client.Close() // the kernel sends the rest
		default:
			resetConn(client)
		}
		_ = server.Close()
	})()

	var request sync.WaitGroup
	request.Go(func() { copyStream(server, client) })
	copyStream(client, server)
	close(answered)
	request.Wait()
}

// localAddr returns the address of this machine to which a client has connected.
func localAddr(client *net.TCPConn) netip.Addr {
	return client.LocalAddr().(*net.TCPAddr).AddrPort().Addr().Unmap()
}

// dial connects to the address to. It uses from as the source address if from is valid.
func dial(ctx context.Context, from netip.AddrPort, to string) (*net.TCPConn, error) {
	d := net.Dialer{Control: deferSourcePort}
	if from.IsValid() {
		d.LocalAddr = net.TCPAddrFromAddrPort(from)
	}

	c, err := d.DialContext(ctx, "tcp", to)
	if err != nil {
		return nil, err
	}

	return c.(*net.TCPConn), nil
}

// copyStream copies one direction of a connection, and then forwards its end.
func copyStream(to, from *net.TCPConn) {
	buffer := make([]byte, bufferSize) // io.Copy would hold a pipe for each direction
	for {
		n, err := from.Read(buffer)
		if n > 0 {
			if _, err := to.Write(buffer[:n]); err != nil {
				return // the other direction still has to read what that side sent before
			}
		}

		if err != nil {
			forwardEnd(to, err)
			return
		}
	}
}

// forwardEnd closes the writing side of a connection if err is io.EOF, and resets the connection for any other error.
func forwardEnd(to *net.TCPConn, err error) {
	if err == io.EOF {
		_ = to.CloseWrite() // the connection may be closed already
	} else {
		resetConn(to)
	}
}

// resetConn closes a connection so that its peer sees an error, and does not mistake a partial response for a complete
// one. It ignores errors, because the connection may be closed already.
func resetConn(c *net.TCPConn) {
	_ = c.SetLinger(0)
	_ = c.Close()
}
