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
	refusedTime  = 15 * time.Second
	refusedPause = 20 * time.Millisecond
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
	asked map[*visitor]time.Time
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

	for _, at := range g.asked {
		if time.Since(at) < within {
			return false
		}
	}

	return true
}

// enter waits until the gate is open or the context ends. From then on, the client counts as unanswered.
func (g *Gate) enter(ctx context.Context, v *visitor) {
	g.mu.Lock()
	defer g.mu.Unlock()

	for g.holders > 0 && ctx.Err() == nil {
		opened := g.opened
		delete(g.asked, v)
		g.mu.Unlock()

		select {
		case <-opened:
		case <-ctx.Done():
		}

		g.mu.Lock()
	}

	if g.asked == nil {
		g.asked = map[*visitor]time.Time{}
	}

	g.asked[v] = time.Now()
}

// leave stops counting a client as unanswered.
func (g *Gate) leave(v *visitor) {
	g.mu.Lock()
	defer g.mu.Unlock()
	delete(g.asked, v)
}

// waitUntilOpen waits until the current hold, if there is one, is released or the context ends.
func (g *Gate) await(ctx context.Context) {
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
func (r *Relay) ListenBehind(g *Gate, at netip.AddrPort, port uint16) error {
	return r.listen([]netip.AddrPort{at}, func(ctx context.Context, client *net.TCPConn, answered chan struct{}) {
		v := &visitor{gate: g, client: client, target: netip.AddrPortFrom(calledBy(client), port)}
		v.serve(ctx, sync.OnceFunc(func() { close(answered) }))
	})
}

// gatedClient is a client whose requests pass through a gate. If the program exits while a request of the client is
// held, the client gets a new connection to the program.
type visitor struct {
	gate   *Gate
	client *net.TCPConn
	target netip.AddrPort

	mu sync.Mutex
	// isHTTP means that the client has sent an HTTP request.
	inHTTP bool
	// hasHeldRequest means that the client has sent a request that no program has received yet.
	waiting bool
	// closedServer is the connection to the program, once the program has closed it.
	lost *net.TCPConn
	// endSent means that the end of the connection has been forwarded to the client.
	over bool
}

// serve connects to the program and forwards what the client sends. It calls answered when the client has been sent
// everything.
func (v *visitor) serve(ctx context.Context, answered func()) {
	defer answered()
	defer v.gate.leave(v)
	defer v.client.Close()
	defer context.AfterFunc(ctx, func() {
		v.end(ctx.Err())
		_ = v.client.Close()
	})()

	var (
		server  *net.TCPConn
		answers sync.WaitGroup
	)

	connect := func() (err error) {
		if server, err = v.dial(ctx); err != nil {
			v.end(err)
			return err
		}

		own := server
		context.AfterFunc(ctx, func() { _ = own.Close() }) // the context ends when the client is done
		answers.Go(func() { v.answer(ctx, own, answered) })

		return nil
	}

	defer answers.Wait()

	if connect() != nil {
		return
	}

	for buffer := make([]byte, bufferSize); ; {
		n, err := v.client.Read(buffer)
		if requestLine.Match(buffer[:n]) && v.admit(ctx) && connect() != nil {
			return
		}

		if n > 0 {
			if _, err := server.Write(buffer[:n]); err != nil {
				return // see copyStream
			}
		}

		if err != nil {
			passEnd(server, err)
			return
		}
	}
}

// admitRequest waits until a request may pass the gate. It returns true if the request needs a new connection to the
// program.
func (v *visitor) admit(ctx context.Context) (lost bool) {
	v.mu.Lock()
	v.waiting = true
	v.inHTTP = true
	v.mu.Unlock()

	v.gate.enter(ctx, v)

	v.mu.Lock()
	defer v.mu.Unlock()

	lost = v.lost != nil && !v.over
	v.waiting = false
	v.lost = nil

	return lost
}

// forwardResponses forwards what one connection to the program sends. When that connection ends during a hold, it waits
// for the release before it tells an HTTP client, because the client may still send a request.
func (v *visitor) answer(ctx context.Context, server *net.TCPConn, answered func()) {
	var err error
	for buffer := make([]byte, bufferSize); err == nil; {
		var n int
		n, err = server.Read(buffer)
		v.gate.leave(v)
		if n > 0 {
			_, err = v.client.Write(buffer[:n])
		}
	}

	v.mu.Lock()
	v.lost = server

	if v.inHTTP {
		v.mu.Unlock()
		v.gate.await(ctx)
		v.mu.Lock()
	}

	replaced := v.waiting || v.lost != server
	v.over = v.over || !replaced
	v.mu.Unlock()

	if replaced || err != io.EOF {
		_ = server.Close() // nobody reads it
	}

	if !replaced {
		passEnd(v.client, err)
		answered()
	}
}

// abort forwards an error to the client, unless the client has already received its whole response.
func (v *visitor) end(err error) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if !v.over {
		v.over = true
		passEnd(v.client, err)
	}
}

// dial waits at the gate, then connects to the program. It retries a refused connection while the program is expected
// to listen, because a program that reloads itself closes its port without a hold.
func (v *visitor) dial(ctx context.Context) (*net.TCPConn, error) {
	for left := refusedTime; ; left -= refusedPause {
		v.gate.enter(ctx, v)
		server, err := dial(ctx, netip.AddrPort{}, v.target.String())
		if !errors.Is(err, syscall.ECONNREFUSED) || left <= 0 || !v.gate.Expected() {
			return server, err
		}
		time.Sleep(refusedPause)
	}
}
