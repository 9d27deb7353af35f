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

// listener serves requests on a socket.
type listener struct {
	http *http.Server
	stop context.CancelFunc
	work sync.WaitGroup
	open atomic.Int64 // connections

	unix   *net.UnixListener
	socket fs.FileInfo // of the listener
}

// Connected reports whether a client is connected.
func (s *listener) Connected() bool { return s.open.Load() > 0 }

func (s *listener) count(_ net.Conn, state http.ConnState) {
	switch state {
	case http.StateNew: // net/http calls it before Serve can return
		s.open.Add(1)
		s.work.Add(1)
	case http.StateClosed: // after the last response
		s.open.Add(-1)
		s.work.Done()
	}
}

// listen opens a socket that only this user can use. A socket that a dead program left is replaced; if a program
// answers there, it returns an error.
func listen(path string, routes http.Handler) (*listener, error) {
	ctx, stop := context.WithCancel(context.Background()) // for the lifetime of the server, which Close ends
	s := &listener{stop: stop, http: &http.Server{
		Handler:           routes,
		ReadHeaderTimeout: ioTimeout,
		IdleTimeout:       ioTimeout,
		BaseContext:       func(net.Listener) context.Context { return ctx },
		ConnContext: func(ctx context.Context, c net.Conn) context.Context {
			return context.WithValue(ctx, connKey{}, c)
		},
	}}

	s.http.ConnState = s.count

	if err := s.Move(path); err != nil {
		stop()
		return nil, err
	}

	return s, nil
}

// ListensAt reports whether a path is the socket of the server. It is not after the file was deleted or replaced.
func (s *listener) ListensAt(path string) bool {
	now, err := os.Stat(path)
	return err == nil && os.SameFile(now, s.socket)
}

// Move listens on a new socket, like listen, instead of the previous one. Responses in progress continue. It must not
// be called at the same time as ListensAt or Close.
func (s *listener) Move(path string) error {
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
		s.unix.SetUnlinkOnClose(false) // its path may be that of the new socket
		_ = s.unix.Close()
	}

	s.unix = unix
	s.socket = socket
	s.work.Go(func() { _ = s.http.Serve(released{unix}) }) // until the listener is closed

	return nil
}

// closeTimeout is how long a client may take to read the end of its response when the server closes.
const closeTimeout = time.Second

// Close ends every response, waits for that, and removes the socket.
func (s *listener) Close() {
	s.stop()
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()

	if s.http.Shutdown(ctx) != nil {
		_ = s.http.Close() // of the clients that do not read
	}

	s.work.Wait()
}

type connKey struct{}

// abandoned reports whether the client closed its connection before the request was read, as it does when the server
// was suspended. The context of the request only ends later. A write to a unix socket without a peer fails with EPIPE,
// see unix(7), even if it is empty.
func abandoned(req *http.Request) bool {
	conn, ok := req.Context().Value(connKey{}).(net.Conn)
	if !ok {
		return false
	}

	_, err := conn.Write(nil)
	return err != nil
}

// serveOne answers the requests of a connection with HTTP/2, until the connection is closed and its handlers have
// ended.
func serveOne(conn net.Conn, handler http.Handler) {
	var handlers sync.RWMutex // held for reading by each of them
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

// serveConn lets a server answer one connection, until that is closed or taken over by a handler.
func serveConn(s *http.Server, conn net.Conn) {
	l := &oneListener{conn: make(chan net.Conn, 1), address: conn.LocalAddr()}
	l.conn <- conn

	ended := sync.OnceFunc(func() { close(l.conn) })
	s.ConnState = func(_ net.Conn, state http.ConnState) {
		if state == http.StateClosed || state == http.StateHijacked {
			ended()
		}
	}

	_ = s.Serve(l) // until the connection is closed
}

// oneListener accepts what a channel has.
type oneListener struct {
	conn    chan net.Conn
	address net.Addr
}

func (l *oneListener) Accept() (net.Conn, error) {
	if conn, open := <-l.conn; open {
		return conn, nil
	}
	return nil, net.ErrClosed
}

func (l *oneListener) Close() error   { return nil }
func (l *oneListener) Addr() net.Addr { return l.address }
