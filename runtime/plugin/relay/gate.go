package relay

import (
	"context"
	"errors"
	"io"
	"net"
	"net/netip"
	"regexp"
	"sync"
	"syscall"
	"time"
)

const (
	// redialTimeout is how long a client waits for a program that is expected to listen.
	redialTimeout  = 15 * time.Second
	redialInterval = 20 * time.Millisecond
)

// requestLine matches the beginning of a request of HTTP/1 (RFC 9112, 3).
var requestLine = regexp.MustCompile(`^[A-Z]{3,10} /\S* HTTP/1\.[01]\r\n`)

// Gate makes new connections and new HTTP requests wait while a program restarts. It serves several relays, or a
// balancer that waits at a socket.
type Gate struct {
	// Expected reports whether a program whose port is closed may open it soon.
	Expected func() bool

	mu      sync.Mutex
	holders int
	opened  chan struct{} // closed when the last holder releases the gate
	socket  net.Listener  // set by HoldAtSocket; closed when the last holder releases the gate
	// unanswered holds the time since which each client has been waiting for a response of the program.
	unanswered map[*gatedClient]time.Time
}

// Hold closes the gate, so that new requests wait until Release is called.
func (g *Gate) Hold() {
	g.mu.Lock()
	defer g.mu.Unlock()

	g.addHolder()
}

// HoldAtSocket is like Hold, for requests that wait in another program for as long as a socket listens. The first
// holder opens the socket with listen. After an error, nothing is held.
func (g *Gate) HoldAtSocket(listen func() (net.Listener, error)) error {
	g.mu.Lock()
	defer g.mu.Unlock()

	if g.socket == nil {
		socket, err := listen()
		if err != nil {
			return err
		}
		g.socket = socket
	}

	g.addHolder()
	return nil
}

// addHolder counts one more holder. The caller must hold g.mu.
func (g *Gate) addHolder() {
	g.holders++
	if g.holders == 1 {
		g.opened = make(chan struct{})
	}
}

// Release undoes one Hold or HoldAtSocket. The gate opens when no holder is left.
func (g *Gate) Release() {
	g.mu.Lock()
	defer g.mu.Unlock()

	g.holders--
	if g.holders > 0 {
		return
	}

	close(g.opened)
	if g.socket != nil {
		_ = g.socket.Close() // the socket is closed even after an error
		g.socket = nil
	}
}

// Answered reports whether the program has begun to answer all requests that passed the gate within the given time.
func (g *Gate) Answered(within time.Duration) bool {
	g.mu.Lock()
	defer g.mu.Unlock()

	for _, address := range g.unanswered {
		if time.Since(address) < within {
			return false
		}
	}

	return true
}

// enter waits until the gate is open or the context ends. From then on, the client counts as unanswered.
func (g *Gate) enter(ctx context.Context, c *gatedClient) {
	g.mu.Lock()
	defer g.mu.Unlock()

	for g.holders > 0 && ctx.Err() == nil {
		opened := g.opened
		delete(g.unanswered, c)
		g.mu.Unlock()

		select {
		case <-opened:
		case <-ctx.Done():
		}

		g.mu.Lock()
	}

	if g.unanswered == nil {
		g.unanswered = map[*gatedClient]time.Time{}
	}

	g.unanswered[c] = time.Now()
}

// leave stops counting a client as unanswered.
func (g *Gate) leave(c *gatedClient) {
	g.mu.Lock()
	defer g.mu.Unlock()
	delete(g.unanswered, c)
}

// waitUntilOpen waits until the current hold, if there is one, is released or the context ends.
func (g *Gate) waitUntilOpen(ctx context.Context) {
	g.mu.Lock()
	opened := g.opened
	g.mu.Unlock()

	if opened != nil {
		select {
		case <-opened:
		case <-ctx.Done():
		}
	}
}

// ListenBehind listens on an address, and relays its connections through a gate to another port of this machine.
func (r *Relay) ListenBehind(g *Gate, address netip.AddrPort, port uint16) error {
	return r.listen([]netip.AddrPort{address}, func(ctx context.Context, client *net.TCPConn, answered chan struct{}) {
		c := &gatedClient{gate: g, client: client, target: netip.AddrPortFrom(localAddr(client), port)}
		c.serve(ctx, sync.OnceFunc(func() { close(answered) }))
	})
}

// gatedClient is a client whose requests pass through a gate. If the program exits while a request of the client is
// held, the client gets a new connection to the program.
type gatedClient struct {
	gate   *Gate
	client *net.TCPConn
	target netip.AddrPort

	mu sync.Mutex
	// isHTTP means that the client has sent an HTTP request.
	isHTTP bool
	// hasHeldRequest means that the client has sent a request that no program has received yet.
	hasHeldRequest bool
	// closedServer is the connection to the program, once the program has closed it.
	closedServer *net.TCPConn
	// endSent means that the end of the connection has been forwarded to the client.
	endSent bool
}

// serve connects to the program and forwards what the client sends. It calls answered when the client has been sent
// everything.
func (c *gatedClient) serve(ctx context.Context, answered func()) {
	defer answered()
	defer c.gate.leave(c)
	defer c.client.Close()
	defer context.AfterFunc(ctx, func() {
		c.abort(ctx.Err())
		_ = c.client.Close()
	})()

	var (
		server  *net.TCPConn
		answers sync.WaitGroup
	)

	connect := func() (err error) {
		if server, err = c.dial(ctx); err != nil {
			c.abort(err)
			return err
		}

		own := server
		context.AfterFunc(ctx, func() { _ = own.Close() }) // the context ends when the client is done
		answers.Go(func() { c.forwardResponses(ctx, own, answered) })

		return nil
	}

	defer answers.Wait()

	if connect() != nil {
		return
	}

	for buffer := make([]byte, bufferSize); ; {
		n, err := c.client.Read(buffer)
		if requestLine.Match(buffer[:n]) && c.admitRequest(ctx) && connect() != nil {
			return
		}

		if n > 0 {
			if _, err := server.Write(buffer[:n]); err != nil {
				return // see copyStream
			}
		}

		if err != nil {
			forwardEnd(server, err)
			return
		}
	}
}

// admitRequest waits until a request may pass the gate. It returns true if the request needs a new connection to the
// program.
func (c *gatedClient) admitRequest(ctx context.Context) (needsNewConn bool) {
	c.mu.Lock()
	c.hasHeldRequest = true
	c.isHTTP = true
	c.mu.Unlock()

	c.gate.enter(ctx, c)

	c.mu.Lock()
	defer c.mu.Unlock()

	needsNewConn = c.closedServer != nil && !c.endSent
	c.hasHeldRequest = false
	c.closedServer = nil

	return needsNewConn
}

// forwardResponses forwards what one connection to the program sends. When that connection ends during a hold, it waits
// for the release before it tells an HTTP client, because the client may still send a request.
func (c *gatedClient) forwardResponses(ctx context.Context, server *net.TCPConn, answered func()) {
	var err error
	for buffer := make([]byte, bufferSize); err == nil; {
		var n int
		n, err = server.Read(buffer)
		c.gate.leave(c)
		if n > 0 {
			_, err = c.client.Write(buffer[:n])
		}
	}

	c.mu.Lock()
	c.closedServer = server

	if c.isHTTP {
		c.mu.Unlock()
		c.gate.waitUntilOpen(ctx)
		c.mu.Lock()
	}

	replaced := c.hasHeldRequest || c.closedServer != server
	c.endSent = c.endSent || !replaced
	c.mu.Unlock()

	if replaced || err != io.EOF {
		_ = server.Close() // nobody reads it
	}

	if !replaced {
		forwardEnd(c.client, err)
		answered()
	}
}

// abort forwards an error to the client, unless the client has already received its whole response.
func (c *gatedClient) abort(err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.endSent {
		c.endSent = true
		forwardEnd(c.client, err)
	}
}

// dial waits at the gate, then connects to the program. It retries a refused connection while the program is expected
// to listen, because a program that reloads itself closes its port without a hold.
func (c *gatedClient) dial(ctx context.Context) (*net.TCPConn, error) {
	for left := redialTimeout; ; left -= redialInterval {
		c.gate.enter(ctx, c)
		server, err := dial(ctx, netip.AddrPort{}, c.target.String())
		if !errors.Is(err, syscall.ECONNREFUSED) || left <= 0 || !c.gate.Expected() {
			return server, err
		}
		time.Sleep(redialInterval)
	}
}
