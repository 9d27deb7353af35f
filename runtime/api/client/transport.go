package client

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
)

// Request is a request that has not been encoded yet.
type Request struct {
	api.Endpoint
	Application string // "" for the manager's first application, or for the gateway's application
	Parameters  any    // points to a value of the type that the endpoint names
}

// Take receives one value of a response. If it returns an error, the request is canceled.
type Take func(json.RawMessage) error

// Transport sends a request, passes the values of the response to take, and returns at the end of the response.
type Transport func(ctx context.Context, r Request, take Take) error

const (
	maxLineSize = 64 << 20 // limits the size of one value of a response
	dialTimeout = 10 * time.Second
)

// Socket returns a transport to the manager at a unix socket. A response may pause for any length of time, as long as
// the manager responds to pings. Otherwise the request fails with api.ErrUnresponsive; see api.Caller.
func Socket(path string) Transport {
	transport := &http.Transport{
		DisableKeepAlives: true,
		DialContext:       func(ctx context.Context, _, _ string) (net.Conn, error) { return dialSocket(ctx, path) },
	}

	return func(ctx context.Context, r Request, take Take) error {
		err := runWithPings(ctx, func(ctx context.Context) { pingSocket(ctx, path) },
			func(ctx context.Context) error { return sendHTTP(ctx, transport, r, take) })
		// net/http has no error type for a response that is not HTTP.
		if errors.Is(err, api.ErrEnded) && strings.Contains(err.Error(), "malformed HTTP") {
			return sendLegacy(ctx, path, r, take)
		}
		return err
	}
}

// runWithPings calls request, and cancels it with api.ErrUnresponsive if ping does not return within the timeout.
func runWithPings(ctx context.Context, ping func(context.Context), request func(context.Context) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	var watching sync.WaitGroup
	defer watching.Wait()
	defer cancel(nil)

	if limit := api.Timeout(ctx); limit != api.Never {
		watching.Go(func() { cancel(pingUntilUnresponsive(ctx, limit, ping)) })
	}

	err := request(ctx)
	if errors.Is(err, context.Canceled) && errors.Is(context.Cause(ctx), api.ErrUnresponsive) {
		return api.ErrUnresponsive
	}

	return err
}

// dialSocket connects to a unix socket. Its error wraps api.ErrNoManager.
func dialSocket(ctx context.Context, socket string) (net.Conn, error) {
	conn, err := (&net.Dialer{Timeout: dialTimeout}).DialContext(ctx, "unix", socket)
	if err != nil {
		return nil, i18n.Errorf("call the program at %s: %w: %w", socket, api.ErrNoManager, err)
	}
	return conn, nil
}

// Over returns a transport to the gateway at the other end of conn. It uses HTTP/2, so that all requests share the
// connection. The caller must close conn.
func Over(conn net.Conn) Transport {
	var used atomic.Bool
	transport := &http.Transport{Protocols: new(http.Protocols), MaxConnsPerHost: 1}
	transport.Protocols.SetUnencryptedHTTP2(true)
	transport.DialContext = func(context.Context, string, string) (net.Conn, error) {
		if used.Swap(true) {
			return nil, net.ErrClosed
		}
		return conn, nil
	}

	return func(ctx context.Context, r Request, take Take) error { return sendHTTP(ctx, transport, r, take) }
}

// sendHTTP sends a request, and passes the values or the document of the response to take. An unknown route results in
// api.ErrOldManager.
func sendHTTP(ctx context.Context, transport http.RoundTripper, r Request, take Take) error {
	req, err := r.toHTTP(ctx)
	if err != nil {
		return i18n.Errorf("call %s: %w", r.Path, err)
	}

	res, err := transport.RoundTrip(req)
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case errors.Is(err, api.ErrNoManager), errors.Is(err, ErrConnection):
		return err
	case err != nil:
		return i18n.Errorf("call %s: %w before it answered: %w", r.Path, api.ErrEnded, err)
	}

	defer res.Body.Close()

	if r.Media != "" && res.StatusCode == http.StatusOK {
		err = readDocument(res.Body, take)
		return cmp.Or(ctx.Err(), err)
	}

	err = readValues(res.Body, take)
	e, coded := errors.AsType[*api.Error](err)
	missing := res.StatusCode == http.StatusNotFound || res.StatusCode == http.StatusMethodNotAllowed
	if missing && (!coded || e.Is(api.ErrRefused) || e.Is(api.ErrNoRoute) || e.Is(api.ErrMethod)) {
		const text = "the program that manages the deployment does not know %q; it is another version of roboconf: %w"
		return i18n.Errorf(text, r.String(), api.ErrOldManager)
	}

	return cmp.Or(ctx.Err(), err)
}

// toHTTP encodes the request. The parameters go into the URL query for a GET and for a request with a stream as its
// body, and otherwise into the body.
func (r Request) toHTTP(ctx context.Context) (*http.Request, error) {
	text, err := json.Marshal(r.Parameters)
	if err != nil {
		return nil, err
	}

	path := r.Path
	body := io.Reader(nil)

	if r.Application != "" {
		path = api.ApplicationPrefix + url.PathEscape(r.Application) + "/" + strings.TrimPrefix(path, api.Prefix)
	}

	if s, streams := r.Parameters.(api.Streamer); streams {
		path = path + "?" + toQuery(text)
		body = *s.Stream()
	} else if r.Method == http.MethodGet {
		path += "?" + toQuery(text)
	} else {
		body = bytes.NewReader(text)
	}

	req, err := http.NewRequestWithContext(ctx, r.Method, "http://roboconf"+path, body)
	if err == nil {
		req.Header = api.CallerOf(ctx).Header()
		req.Header.Set("User-Agent", fmt.Sprint("roboconf/", api.Version))
	}

	return req, err
}

// readValues passes each line of a response to take. If a line is an error, it returns that error.
func readValues(body io.Reader, take Take) error {
	in := bufio.NewScanner(body)
	in.Buffer(make([]byte, 0, 64<<10), maxLineSize)
	in.Split(func(data []byte, _ bool) (int, []byte, error) { return bufio.ScanLines(data, false) }) // whole lines only

	for in.Scan() {
		line := in.Bytes()
		if bytes.HasPrefix(line, []byte(`{"error":`)) { // no other value starts with this field
			e := api.Error{Code: api.ErrRefused.Code} // older managers send no code
			if err := i18n.Unmarshal(line, &e); err != nil {
				return i18n.Errorf("read the response: %w", err)
			}
			return &e
		}

		if err := take(bytes.Clone(line)); err != nil {
			return err
		}
	}

	if err := in.Err(); errors.Is(err, bufio.ErrTooLong) {
		return i18n.Errorf("read the response: %w", err)
	} else if err != nil {
		return i18n.Errorf("read the response: %w before it was complete: %w", api.ErrEnded, err)
	}

	return nil
}

// readDocument passes a document to take, in parts as they arrive.
func readDocument(body io.Reader, take Take) error {
	for buffer := make([]byte, 64<<10); ; {
		n, err := body.Read(buffer)
		if n > 0 {
			if err := take(bytes.Clone(buffer[:n])); err != nil {
				return err
			}
		}

		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return i18n.Errorf("read the response: %w before it was complete: %w", api.ErrEnded, err)
		}
	}
}
