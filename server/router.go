// Package server answers the requests of package api.
//
// It has two handlers for one table of routes. That of a manager listens on the socket of its deployment. A Gateway
// serves the commands and the terminal, on this host or through a tunnel: it passes requests to the manager, reads the
// stored files if none runs, and starts managers. Both hold the rules of safety.
package server

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/deployment/removal"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/server/console"
)

// ioTimeout is how long a request may take to arrive, and a line about a change to be read.
const ioTimeout = 10 * time.Second

// router has the handlers for one application, by api.Endpoint.String.
type router map[string]http.HandlerFunc

// stream adds a route whose handler calls send for each value of the response, from any goroutine. Its context has the
// api.Caller, and ends when the client is gone or the server closes.
func stream[Q, V any](
	r router, route api.Route[Q, V], answer func(ctx context.Context, q Q, send func(V) error) error,
) {
	r[route.String()] = func(w http.ResponseWriter, req *http.Request) {
		out := newResponse(w, req)
		out.media = route.Media
		out.lines = route.Traits&api.Stream != 0
		defer out.end()

		var q Q
		if err := readParameters(w, req, &q); err != nil {
			out.fail(api.ErrBadRequest.Errorf("%w", err))
			return
		}

		if _, streams := any(&q).(api.Streamer); streams {
			out.enableDuplex()
		}

		if abandoned(req) {
			return
		}

		ctx := api.WithCaller(req.Context(), api.ReadCaller(req.Header))
		err := answer(ctx, q, func(v V) error { return out.send(v) })
		cutShort := errors.Is(err, context.Canceled) || route.Method == http.MethodGet
		if revoked, ok := errors.AsType[*api.Error](context.Cause(ctx)); ok && cutShort { // see web.Guard
			err = revoked
		}

		if err != nil {
			out.fail(err)
		}
	}
}

// reply adds a route whose response has one value.
func reply[Q, V any](r router, route api.Route[Q, V], answer func(context.Context, Q) (V, error)) {
	stream(r, route, func(ctx context.Context, q Q, send func(V) error) error {
		value, err := answer(ctx, q)
		if err != nil {
			return err
		}
		return send(value)
	})
}

// accept adds a route whose response has no values.
func accept[Q any](r router, route api.Route[Q, api.None], do func(context.Context, Q) error) {
	stream(r, route, func(ctx context.Context, q Q, _ func(api.None) error) error { return do(ctx, q) })
}

func (r router) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	if handler := r[req.Method+" "+req.URL.Path]; handler != nil {
		handler(w, req)
		return
	}

	refusal := api.ErrNoRoute
	for _, method := range []string{http.MethodGet, http.MethodPost} {
		if r[method+" "+req.URL.Path] != nil {
			refusal = api.ErrMethod
			w.Header().Add("Allow", method)
		}
	}

	newResponse(w, req).fail(refusal.Errorf("there is no request %s %s", req.Method, req.URL.Path))
}

func failWith(err error) http.HandlerFunc {
	return func(w http.ResponseWriter, req *http.Request) { newResponse(w, req).fail(err) }
}

// errorOf returns an error with its code. One without a code is a refusal.
func errorOf(err error) *api.Error {
	kind, coded := errors.AsType[*api.Error](err)
	needed, untrusted := errors.AsType[*trust.Needed](err)
	missing, noInstance := errors.AsType[*manager.NoInstanceError](err)
	away, hostsAway := errors.AsType[*removal.HostsAwayError](err)
	switch {
	case hostsAway:
		kind = api.ErrHostsAway.With("hosts", strings.Join(away.Hosts, ","))
	case coded:
	case noInstance:
		kind = api.ErrNoInstance.With("path", missing.Path)
	case untrusted:
		kind = api.ErrUntrusted.With("folder", needed.Folder)
	case errors.As(err, new(*template.Refused)):
		kind = api.ErrFiles
	case errors.Is(err, feed.ErrMissed):
		kind = api.ErrMissed
	default:
		kind = api.ErrRefused
	}

	return kind.Errorf("%w", err)
}

// response writes a response.
type response struct {
	w       http.ResponseWriter
	req     *http.Request
	control *http.ResponseController
	// limited is set for requests that change something, because a client that does not read must not block the change.
	// Other clients may pause for any time.
	limited bool
	media   string // of api.Bytes
	lines   bool   // it may have several values

	mu           sync.Mutex
	begun, ended bool
}

func newResponse(w http.ResponseWriter, req *http.Request) *response {
	return &response{w: w, req: req, control: http.NewResponseController(w), limited: req.Method != http.MethodGet}
}

// enableDuplex lets the handler write while it reads the body. With HTTP/1 the connection cannot be used again: if the
// body ends after the handler, response.finishRequest of net/http starts a background read, and conn.serve then panics
// with "invalid concurrent Body.Read call" and drops the next request.
func (s *response) enableDuplex() {
	s.limited = false // the output of a program waits for its reader
	if s.req.ProtoMajor == 1 {
		_ = s.control.EnableFullDuplex() // only a writer without a connection lacks it
		s.w.Header().Set("Connection", "close")
	}
}

func (s *response) send(value any) error { return s.write(http.StatusOK, value) }

// write writes a value. The status counts only with the first one.
func (s *response) write(status int, value any) error {
	if part, raw := value.(api.Bytes); raw {
		return s.writeBytes(status, s.media, part)
	}

	marshal := json.Marshal
	if api.ReadCaller(s.req.Header).Texts {
		marshal = i18n.Marshal
	} else if report, ok := value.(api.Report); ok {
		value = report.Text
	}

	text, err := marshal(value)
	if err != nil {
		return i18n.Errorf("write the response: %w", err)
	}

	media := "application/x-ndjson" // scripts on the socket know no other one
	if _, onTCP := api.GrantOf(s.req.Context()); onTCP && (!s.lines || status != http.StatusOK) {
		media = "application/json" // generated clients only decode this one
	}

	return s.writeBytes(status, media, append(text, '\n'))
}

func (s *response) writeBytes(status int, media string, text []byte) error {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.ended {
		return io.ErrClosedPipe
	}

	if !s.begun {
		s.begun = true
		s.w.Header().Set("Content-Type", media)
		s.w.WriteHeader(status)
	}

	if s.limited {
		_ = s.control.SetWriteDeadline(time.Now().Add(ioTimeout)) // the write reports a closed connection
		// The deadline would also apply to the end of the response, which net/http writes after the handler.
		defer func() { _ = s.control.SetWriteDeadline(time.Time{}) }()
	}

	if _, err := s.w.Write(text); err != nil {
		return err
	}

	return s.control.Flush()
}

// fail writes an error as the last value.
func (s *response) fail(err error) {
	s.mu.Lock()
	partial := s.begun && s.media != ""
	s.mu.Unlock()

	if partial {
		panic(http.ErrAbortHandler) // net/http breaks the response off, so that it cannot be taken for the document
	}

	e := errorOf(err)
	e.SetHeaders(s.w.Header())
	_ = s.write(statusFor(s.req, e), console.Translate(s.req, e)) // the client may be gone
}

// end refuses further values: an http.ResponseWriter must not be used after its handler has returned, but work that
// continues without its client may still report progress.
func (s *response) end() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.ended = true
}
