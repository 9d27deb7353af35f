package balancer

import (
	"context"
	"errors"
	"io"
	"net"
	"sync"
	"time"

	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/model"
)

const (
	bufferSize  = 16 << 10              // for each direction of a connection
	acceptPause = 50 * time.Millisecond // after an error, such as a lack of descriptors
)

// accept serves each client of a listener in a new goroutine, until the listener is closed.
func (p *pool) accept(listener net.Listener) {
	serve := p.relay
	if p.config.Balancing == model.BalanceHTTP {
		serve = p.serveHTTP
	}

	for {
		client, err := listener.Accept()
		if err == nil {
			p.tasks.Go(func() { serve(client) })
			continue
		}

		if errors.Is(err, net.ErrClosed) || retry.Sleep(p.lifetime, acceptPause) != nil {
			return
		}
	}
}

// relay connects a client to a member, and copies both directions until both have ended.
func (p *pool) relay(client net.Conn) {
	defer client.Close()

	server, sessions, err := p.connectToAny()
	if err != nil {
		reset(client)
		return
	}
	defer server.Close()

	defer context.AfterFunc(sessions, func() {
		reset(client)
		reset(server)
	})()

	var request sync.WaitGroup
	request.Go(func() { copyStream(server, client) })
	copyStream(client, server)
	request.Wait()
}

// connectToAny opens a connection to the first member that accepts one. The connection must be closed when sessions
// ends.
func (p *pool) connectToAny() (server net.Conn, sessions context.Context, err error) {
	deadline := p.holdDeadline()
	for {
		chosen, err := p.await(p.lifetime, deadline, nil)
		if err != nil {
			return nil, nil, err
		}

		server, err := p.connect(chosen.sessions, chosen.address)
		if err == nil {
			return server, chosen.sessions, nil
		}

		if p.lifetime.Err() != nil {
			return nil, nil, err
		}

		if chosen.sessions.Err() == nil {
			p.leaveOut(chosen.member, err)
		}
	}
}

// buffers holds the buffers with which connections and responses are copied.
var buffers = sync.Pool{New: func() any { return new([bufferSize]byte) }}

// copyStream copies one direction of a connection, and then forwards its end.
func copyStream(to, from net.Conn) {
	buffer := buffers.Get().(*[bufferSize]byte) // io.Copy would hold a pipe for each direction.
	defer buffers.Put(buffer)

	for {
		n, err := from.Read(buffer[:])
		if n > 0 {
			if _, err := to.Write(buffer[:n]); err != nil {
				return // The other direction still has to read what that side has sent before.
			}
		}

		if errors.Is(err, io.EOF) {
			closeWrite(to)
			return
		}

		if err != nil {
			reset(to)
			return
		}
	}
}

// closeWrite tells the peer of a connection that nothing more follows. The connection may be closed already.
func closeWrite(conn net.Conn) {
	if tcp, ok := conn.(interface{ CloseWrite() error }); ok {
		_ = tcp.CloseWrite()
		return
	}

	_ = conn.Close()
}

// reset closes a connection so that its peer sees an error, and does not mistake a partial answer for a complete one.
// The connection may be closed already.
func reset(conn net.Conn) {
	if tcp, ok := conn.(interface{ SetLinger(int) error }); ok {
		_ = tcp.SetLinger(0)
	}

	_ = conn.Close()
}
