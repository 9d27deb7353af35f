package server

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"log"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
)

// socketServer serves HTTP requests on a unix socket.
type socketServer struct {
	http      *http.Server
	stop      context.CancelFunc
	work      sync.WaitGroup
	openConns atomic.Int64 // the number of open connections

	unix       *net.UnixListener
	socketFile fs.FileInfo // identifies the listener's socket file
}

// Connected reports whether a client is connected.
func (s *socketServer) Connected() bool { return s.openConns.Load() > 0 }

// trackConnection counts the open connections. It is the server's ConnState hook.
func (s *socketServer) trackConnection(_ net.Conn, state http.ConnState) {
	switch state {
	case http.StateNew: // net/http reports this state before Serve can return
		s.openConns.Add(1)
		s.work.Add(1)
	case http.StateClosed: // after the last response
		s.openConns.Add(-1)
		s.work.Done()
	}
}

// listenUnix serves routes on a socket that only the current user can use. It replaces a socket that a dead process
// left behind, but returns an error if a process still answers there.
func listenUnix(path string, routes http.Handler) (*socketServer, error) {
	ctx, stop := context.WithCancel(context.Background()) // lasts until Close is called
	s := &socketServer{stop: stop, http: &http.Server{
		Handler:           routes,
		ReadHeaderTimeout: ioTimeout,
		IdleTimeout:       ioTimeout,
		BaseContext:       func(net.Listener) context.Context { return ctx },
		ConnContext: func(ctx context.Context, c net.Conn) context.Context {
			return context.WithValue(ctx, connKey{}, c)
		},
	}}

	s.http.ConnState = s.trackConnection

	if err := s.Move(path); err != nil {
		stop()
		return nil, err
	}

	return s, nil
}

// ListensAt reports whether path is the server's socket. It is false once the file has been deleted or replaced.
func (s *socketServer) ListensAt(path string) bool {
	now, err := os.Stat(path)
	return err == nil && os.SameFile(now, s.socketFile)
}

// Move listens on a new socket, as listenUnix does, and closes the previous one. Responses in progress continue. Move
// must not be called concurrently with ListensAt or Close.
func (s *socketServer) Move(path string) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return i18n.Errorf("make the folder of the socket: %w", err)
	}

	if conn, err := net.DialTimeout("unix", path, ioTimeout); err == nil {
		_ = conn.Close()
		return i18n.Errorf("listen on %s: another program listens there", path)
	}

	if err := os.Remove(path); err != nil && !errors.Is(err, os.ErrNotExist) {
		return i18n.Errorf("remove the socket of a dead program: %w", err)
	}

	unix, err := net.ListenUnix("unix", &net.UnixAddr{Name: path, Net: "unix"})
	if err != nil {
		return i18n.Errorf("listen on %s: %w", path, err)
	}

	socket, err := os.Stat(path)
	if err = errors.Join(err, os.Chmod(path, 0o600)); err != nil {
		_ = unix.Close()
		return i18n.Errorf("restrict %s to this user: %w", path, err)
	}

	if s.unix != nil {
		s.unix.SetUnlinkOnClose(false) // the new socket may have the same path
		_ = s.unix.Close()
	}

	s.unix = unix
	s.socketFile = socket
	// Serve returns when the listener is closed.
	s.work.Go(func() { _ = s.http.Serve(legacyRejectingListener{unix}) })

	return nil
}

// closeTimeout is how long a client may take to read the end of its response when the server closes.
const closeTimeout = time.Second

// Close cancels all requests, waits for their handlers to return, and removes the socket.
func (s *socketServer) Close() {
	s.stop()
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()

	if s.http.Shutdown(ctx) != nil {
		_ = s.http.Close() // disconnects the clients that do not read
	}

	s.work.Wait()
}

// connKey is the context key for the net.Conn of a request.
type connKey struct{}

// isAbandoned reports whether the client closed its connection before the request was read, which happens when the
// server was suspended. The request's context is only canceled later, so an empty write is used as the test: a write to
// a unix socket without a peer fails with EPIPE even if it is empty, see unix(7).
func isAbandoned(req *http.Request) bool {
	conn, ok := req.Context().Value(connKey{}).(net.Conn)
	if !ok {
		return false
	}

	_, err := conn.Write(nil)
	return err != nil
}

// serveHTTP2 answers the requests on one connection with HTTP/2. It returns when the connection is closed and all
// handlers have returned.
func serveHTTP2(conn net.Conn, handler http.Handler) {
	var handlers sync.RWMutex // each running handler holds a read lock
	s := &http.Server{Protocols: new(http.Protocols), ErrorLog: log.New(io.Discard, "", 0)}
	s.Protocols.SetUnencryptedHTTP2(true)
	s.Handler = http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		if handlers.TryRLock() {
			defer handlers.RUnlock()
			handler.ServeHTTP(w, req)
		}
	})

	serveConn(s, conn)

	handlers.Lock()
}

// serveConn makes s serve a single connection. It returns when the connection is closed or hijacked by a handler.
func serveConn(s *http.Server, conn net.Conn) {
	l := &singleConnListener{conn: make(chan net.Conn, 1), address: conn.LocalAddr()}
	l.conn <- conn

	ended := sync.OnceFunc(func() { close(l.conn) })
	s.ConnState = func(_ net.Conn, state http.ConnState) {
		if state == http.StateClosed || state == http.StateHijacked {
			ended()
		}
	}

	_ = s.Serve(l) // returns when the connection is closed
}

// singleConnListener is a net.Listener that accepts the one connection in its channel.
type singleConnListener struct {
	conn    chan net.Conn
	address net.Addr
}

// Accept returns the connection on the first call. The next call blocks until the channel is closed, and then fails.
func (l *singleConnListener) Accept() (net.Conn, error) {
	if conn, open := <-l.conn; open {
		return conn, nil
	}
	return nil, net.ErrClosed
}

func (l *singleConnListener) Close() error   { return nil }
func (l *singleConnListener) Addr() net.Addr { return l.address }
