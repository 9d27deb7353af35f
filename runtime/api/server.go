// Package api carries requests to the program that manages a deployment: HTTP over a unix socket of one user.
//
// A response is a stream of JSON values, one per line. A request that fails ends with a line {"error": "..."}; if that is
// the only line, the status is 4xx.
package api

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"
)

const (
	longestRequest = 1 << 20
	ioTimeout      = 10 * time.Second // for a request to arrive, for a line about a change to be read
)

// failure is the last line of a response when the request failed.
type failure struct {
	Error string `json:"error"`
}

// Routes are the requests that a server answers. The zero value has none.
type Routes struct {
	mux   http.ServeMux
	names []string
}

// Names returns the registered routes.
func (r *Routes) Names() []string { return r.names }

// Handle registers a route, such as "GET /v1/status". Parameters come in the query of a GET, otherwise as JSON in the
// body. If Q has a method Validate() error, it can refuse them. answer calls send for each value of the response. ctx
// ends when the client is gone or the server closes.
func Handle[Q any](r *Routes, route string, answer func(ctx context.Context, q Q, send func(any) error) error) {
	r.names = append(r.names, route)
	r.mux.HandleFunc(route, func(w http.ResponseWriter, req *http.Request) {
		out := newStream(w, req)
		var q Q
		if err := readParameters(w, req, &q); err != nil {
			out.fail(http.StatusBadRequest, err)
			return
		}
		if v, ok := any(q).(interface{ Validate() error }); ok {
			if err := v.Validate(); err != nil {
				out.fail(http.StatusBadRequest, err)
				return
			}
		}
		if abandoned(req) {
			return
		}
		ctx := context.WithValue(req.Context(), byKey{}, req.Header.Get(byHeader))
		if err := answer(ctx, q, out.send); err != nil {
			out.fail(http.StatusConflict, err)
		}
	})
}

// Nest answers the paths below a prefix, which ends with "/", as other routes do that find returns at each request. There,
// the paths begin with /v1/. A prefix that ends with "{name}/" has the name that find gets.
func (r *Routes) Nest(prefix string, find func(name string) (*Routes, error)) {
	r.mux.HandleFunc(prefix+"{rest...}", func(w http.ResponseWriter, req *http.Request) {
		inner, err := find(req.PathValue("name"))
		if err != nil {
			newStream(w, req).fail(http.StatusConflict, err)
			return
		}
		again := req.Clone(req.Context())
		again.URL.Path, again.URL.RawPath = "/v1/"+req.PathValue("rest"), ""
		inner.ServeHTTP(w, again)
	})
}

// ServeHTTP answers a request. One without a route gets an error line, like every other refusal.
func (r *Routes) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	refuse, pattern := r.mux.Handler(req)
	if pattern != "" {
		r.mux.ServeHTTP(w, req)
		return
	}
	refusal := statusOnly{ResponseWriter: w}
	refuse.ServeHTTP(&refusal, req)
	newStream(w, req).fail(refusal.status, fmt.Errorf("there is no request %s %s", req.Method, req.URL.Path))
}

// statusOnly records the status of a response and drops its body.
type statusOnly struct {
	http.ResponseWriter
	status int
}

func (s *statusOnly) WriteHeader(status int)      { s.status = status }
func (s *statusOnly) Write(p []byte) (int, error) { return len(p), nil }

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

func readParameters(w http.ResponseWriter, req *http.Request, into any) error {
	if req.Method == http.MethodGet {
		return fromQuery(req.URL.Query(), into)
	}
	if req.URL.RawQuery != "" {
		return fmt.Errorf("read the parameters of %s: put them in the body, as a JSON object", req.URL.Path)
	}
	if req.ContentLength == 0 {
		return nil
	}
	in := json.NewDecoder(http.MaxBytesReader(w, req.Body, longestRequest))
	in.DisallowUnknownFields() // a parameter of a newer client must not be ignored
	if err := in.Decode(into); err != nil {
		return fmt.Errorf("read the parameters of %s: %w", req.URL.Path, err)
	}
	return nil
}

// stream writes a response.
type stream struct {
	w       http.ResponseWriter
	control *http.ResponseController
	begun   bool
	// limited is set for requests that change something, because a client that does not read must not block the change.
	// Other clients may pause for any time.
	limited bool
}

func newStream(w http.ResponseWriter, req *http.Request) *stream {
	return &stream{w: w, control: http.NewResponseController(w), limited: req.Method != http.MethodGet}
}

func (s *stream) send(value any) error {
	if !s.begun {
		s.begun = true
		s.w.Header().Set("Content-Type", "application/x-ndjson")
	}
	text, err := json.Marshal(value)
	if err != nil {
		return fmt.Errorf("write the response: %w", err)
	}
	if s.limited {
		_ = s.control.SetWriteDeadline(time.Now().Add(ioTimeout)) // the write reports a closed connection
		// The deadline would also apply to the end of the response, which net/http writes after the handler.
		defer func() { _ = s.control.SetWriteDeadline(time.Time{}) }()
	}
	if _, err := s.w.Write(append(text, '\n')); err != nil {
		return err
	}
	return s.control.Flush()
}

// fail ends the response with an error. The status can only be set before the first value.
func (s *stream) fail(status int, err error) {
	if !s.begun {
		s.begun = true
		s.w.Header().Set("Content-Type", "application/x-ndjson")
		s.w.WriteHeader(status)
	}
	_ = s.send(failure{err.Error()}) // the client may be gone
}

// Server listens on a socket.
type Server struct {
	http *http.Server
	stop context.CancelFunc
	work sync.WaitGroup
	open atomic.Int64 // connections

	listener *net.UnixListener
	socket   fs.FileInfo // of the listener
}

// Connected reports whether a client is connected.
func (s *Server) Connected() bool { return s.open.Load() > 0 }

func (s *Server) count(_ net.Conn, state http.ConnState) {
	switch state {
	case http.StateNew: // net/http calls it before Serve can return
		s.open.Add(1)
		s.work.Add(1)
	case http.StateClosed: // after the last response
		s.open.Add(-1)
		s.work.Done()
	}
}

// Listen opens a socket that only this user can use. A socket that a dead program left is replaced; if a program
// answers there, it returns an error.
func Listen(path string, routes *Routes) (*Server, error) {
	ctx, stop := context.WithCancel(context.Background()) // for the lifetime of the server, which Close ends
	s := &Server{stop: stop, http: &http.Server{
		Handler: routes, ReadHeaderTimeout: ioTimeout, IdleTimeout: ioTimeout,
		BaseContext: func(net.Listener) context.Context { return ctx },
		ConnContext: func(ctx context.Context, c net.Conn) context.Context { return context.WithValue(ctx, connKey{}, c) },
	}}
	s.http.ConnState = s.count
	if err := s.Move(path); err != nil {
		stop()
		return nil, err
	}
	return s, nil
}

// ListensAt reports whether a path is the socket of the server. It is not after the file was deleted or replaced.
func (s *Server) ListensAt(path string) bool {
	now, err := os.Stat(path)
	return err == nil && os.SameFile(now, s.socket)
}

// Move listens on a new socket, like Listen, instead of the previous one. Responses in progress continue. It must not
// be called at the same time as ListensAt or Close.
func (s *Server) Move(path string) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return fmt.Errorf("make the folder of the socket: %w", err)
	}
	if conn, err := net.DialTimeout("unix", path, ioTimeout); err == nil {
		_ = conn.Close()
		return fmt.Errorf("listen on %s: another program listens there", path)
	}
	if err := os.Remove(path); err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("remove the socket of a dead program: %w", err)
	}
	listener, err := net.ListenUnix("unix", &net.UnixAddr{Name: path, Net: "unix"})
	if err != nil {
		return fmt.Errorf("listen on %s: %w", path, err)
	}
	socket, err := os.Stat(path)
	if err = errors.Join(err, os.Chmod(path, 0o600)); err != nil {
		_ = listener.Close()
		return fmt.Errorf("restrict %s to this user: %w", path, err)
	}
	if s.listener != nil {
		s.listener.SetUnlinkOnClose(false) // its path may be that of the new socket
		_ = s.listener.Close()
	}
	s.listener, s.socket = listener, socket
	s.work.Go(func() { _ = s.http.Serve(released{listener}) }) // until the listener is closed
	return nil
}

// closeTimeout is how long a client may take to read the end of its response when the server closes.
const closeTimeout = time.Second

// Close ends every response, waits for that, and removes the socket.
func (s *Server) Close() {
	s.stop()
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	if s.http.Shutdown(ctx) != nil {
		_ = s.http.Close() // of the clients that do not read
	}
	s.work.Wait()
}
