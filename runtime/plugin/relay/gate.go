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
	// refusedTime is how long a client waits for a program that is expected to listen.
	refusedTime  = 15 * time.Second
	refusedPause = 20 * time.Millisecond
)

// requestLine matches the beginning of a request of HTTP/1 (RFC 9112, 3).
var requestLine = regexp.MustCompile(`^[A-Z]{3,10} /\S* HTTP/1\.[01]\r\n`)

// Gate holds the new connections and the new HTTP requests of some relays, or of a balancer that waits at a socket.
type Gate struct {
	// Expected reports whether a program whose port is closed may open it soon.
	Expected func() bool

	mu      sync.Mutex
	holders int
	opened  chan struct{}          // is closed when the last holder leaves
	socket  net.Listener           // from HoldAtSocket; is closed when the last holder leaves
	asked   map[*visitor]time.Time // since when they wait for an answer of the program
}

// Hold closes the gate until Release.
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

// Release ends one Hold or HoldAtSocket.
func (g *Gate) Release() {
	g.mu.Lock()
	defer g.mu.Unlock()

	g.holders--
	if g.holders > 0 {
		return
	}

	close(g.opened)
	if g.socket != nil {
		_ = g.socket.Close() // it is closed also after an error
		g.socket = nil
	}
}

// Answered reports whether the program has begun to answer all that passed within some time.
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

// enter waits until the gate is open, or the context ends. From then on, the visitor counts as unanswered.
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

func (g *Gate) leave(v *visitor) {
	g.mu.Lock()
	defer g.mu.Unlock()
	delete(g.asked, v)
}

// await waits for the end of the present hold.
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

// ListenBehind makes an address lead to another port of this machine, through a gate.
func (r *Relay) ListenBehind(g *Gate, at netip.AddrPort, port uint16) error {
	return r.listen([]netip.AddrPort{at}, func(ctx context.Context, client *net.TCPConn, answered chan struct{}) {
		v := &visitor{gate: g, client: client, target: netip.AddrPortFrom(calledBy(client), port)}
		v.serve(ctx, sync.OnceFunc(func() { close(answered) }))
	})
}

// visitor is a client behind a gate. If its request was held while the program ended, it gets a new connection.
type visitor struct {
	gate   *Gate
	client *net.TCPConn
	target netip.AddrPort

	mu      sync.Mutex
	inHTTP  bool
	waiting bool         // it has a request that no program has got
	lost    *net.TCPConn // its connection, if the program has closed that
	over    bool         // the client has been told of the end
}

// serve passes on what the client sends.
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
		context.AfterFunc(ctx, func() { _ = own.Close() }) // the context ends with the visitor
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
				return // as in pass
			}
		}

		if err != nil {
			passEnd(server, err)
			return
		}
	}
}

// admit waits until a request may pass, and reports whether it needs a new connection.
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

// answer passes on what one process sends. Its end waits for that of a hold, because the client may send a request.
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

// end tells the client of an error, unless it has got its whole answer.
func (v *visitor) end(err error) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if !v.over {
		v.over = true
		passEnd(v.client, err)
	}
}

// dial connects to the program. One that reloads itself closes its port without a hold.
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
