// Package server answers the requests of package api.
//
// It has two handlers for one table of routes. The manager's handler listens on the socket of its deployment. A Gateway
// serves the commands and the terminal, on this host or through a tunnel: it forwards requests to the manager, reads
// the stored files if no manager is running, and starts managers. Both handlers enforce the safety rules.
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

// ioTimeout is how long a client may take to send a request, and to read one line of the response to a request that
// changes something.
const ioTimeout = 10 * time.Second

// router maps each route, in the form of api.Endpoint.String, to its handler for one application.
type router map[string]http.HandlerFunc

// addStream adds a route whose response may have several values. answer calls send for each value, from any goroutine.
// Its context carries the api.Caller, and is canceled when the client disconnects or the server closes.
func addStream[Q, V any](
	r router, route api.Route[Q, V], answer func(ctx context.Context, q Q, send func(V) error) error,
) {
	r[route.String()] = func(w http.ResponseWriter, req *http.Request) {
		out := newResponseWriter(w, req)
		out.mediaType = route.Media
		out.isStream = route.Traits&api.Stream != 0
		defer out.finish()

		var q Q
		if err := readParameters(w, req, &q); err != nil {
			out.writeError(api.ErrBadRequest.Errorf("%w", err))
			return
		}

		if _, streams := any(&q).(api.Streamer); streams {
			out.enableDuplex()
		}

		if isAbandoned(req) {
			return
		}

		ctx := api.WithCaller(req.Context(), api.ReadCaller(req.Header))
		err := answer(ctx, q, func(v V) error { return out.send(v) })
		cutShort := errors.Is(err, context.Canceled) || route.Method == http.MethodGet
		if revoked, ok := errors.AsType[*api.Error](context.Cause(ctx)); ok && cutShort { // see web.Guard
			err = revoked
		}

		if err != nil {
			out.writeError(err)
		}
	}
}

// addReply adds a route whose response has exactly one value.
func addReply[Q, V any](r router, route api.Route[Q, V], answer func(context.Context, Q) (V, error)) {
	addStream(r, route, func(ctx context.Context, q Q, send func(V) error) error {
		value, err := answer(ctx, q)
		if err != nil {
			return err
		}
		return send(value)
	})
}

// addAction adds a route whose response has no values.
func addAction[Q any](r router, route api.Route[Q, api.None], do func(context.Context, Q) error) {
	addStream(r, route, func(ctx context.Context, q Q, _ func(api.None) error) error { return do(ctx, q) })
}

// ServeHTTP calls the handler for the request's method and path, or responds with an error if there is none.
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

	newResponseWriter(w, req).writeError(refusal.Errorf("there is no request %s %s", req.Method, req.URL.Path))
}

// failWith returns a handler that always responds with err.
func failWith(err error) http.HandlerFunc {
	return func(w http.ResponseWriter, req *http.Request) { newResponseWriter(w, req).writeError(err) }
}

// toAPIError converts an error to an api.Error with the matching code. An error that has no specific code becomes
// api.ErrRefused.
func toAPIError(err error) *api.Error {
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

// responseWriter writes the values of one response. It is safe for concurrent use.
type responseWriter struct {
	w       http.ResponseWriter
	req     *http.Request
	control *http.ResponseController
	// hasWriteTimeout is set for requests that change something, because a client that does not read must not block the
	// change. Other clients may pause for any length of time.
	hasWriteTimeout bool
	mediaType       string // the content type of api.Bytes values
	isStream        bool   // the response may have several values

	mu                      sync.Mutex
	headerWritten, finished bool
}

func newResponseWriter(w http.ResponseWriter, req *http.Request) *responseWriter {
	return &responseWriter{
		w:               w,
		req:             req,
		control:         http.NewResponseController(w),
		hasWriteTimeout: req.Method != http.MethodGet,
	}
}

// enableDuplex lets the handler write the response while it reads the request body. With HTTP/1 the connection cannot
// be reused afterwards: if the body ends after the handler returns, net/http's response.finishRequest starts a
// background read, and conn.serve then panics with "invalid concurrent Body.Read call" and drops the next request.
func (s *responseWriter) enableDuplex() {
	s.hasWriteTimeout = false // the output of a program waits for its reader
	if s.req.ProtoMajor == 1 {
		_ = s.control.EnableFullDuplex() // only a writer without a connection does not support this
		s.w.Header().Set("Connection", "close")
	}
}

func (s *responseWriter) send(value any) error { return s.writeValue(http.StatusOK, value) }

// writeValue writes a value as one line of JSON, or unchanged if it is api.Bytes. status is only used for the first
// value of the response.
func (s *responseWriter) writeValue(status int, value any) error {
	if part, raw := value.(api.Bytes); raw {
		return s.writeBytes(status, s.mediaType, part)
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

	media := "application/x-ndjson" // scripts that use the socket expect this type
	if _, onTCP := api.GrantOf(s.req.Context()); onTCP && (!s.isStream || status != http.StatusOK) {
		media = "application/json" // generated clients only decode this type
	}

	return s.writeBytes(status, media, append(text, '\n'))
}

// writeBytes writes and flushes one part of the response. The first call also writes the status and the content type.
func (s *responseWriter) writeBytes(status int, media string, text []byte) error {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.finished {
		return io.ErrClosedPipe
	}

	if !s.headerWritten {
		s.headerWritten = true
		s.w.Header().Set("Content-Type", media)
		s.w.WriteHeader(status)
	}

	if s.hasWriteTimeout {
		_ = s.control.SetWriteDeadline(time.Now().Add(ioTimeout)) // the write reports a closed connection
		// The deadline would also apply to the end of the response, which net/http writes after the handler.
		defer func() { _ = s.control.SetWriteDeadline(time.Time{}) }()
	}

	if _, err := s.w.Write(text); err != nil {
		return err
	}

	return s.control.Flush()
}

// writeError writes an error as the last value of the response. If part of a document has already been sent, it aborts
// the response instead.
func (s *responseWriter) writeError(err error) {
	s.mu.Lock()
	partial := s.headerWritten && s.mediaType != ""
	s.mu.Unlock()

	if partial {
		// net/http then aborts the response, so that the client cannot mistake it for a complete document.
		panic(http.ErrAbortHandler)
	}

	e := toAPIError(err)
	e.SetHeaders(s.w.Header())
	_ = s.writeValue(statusFor(s.req, e), console.Translate(s.req, e)) // the client may have disconnected
}

// finish makes all later writes fail. An http.ResponseWriter must not be used after its handler has returned, but work
// that continues without its client may still report progress.
func (s *responseWriter) finish() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.finished = true
}
