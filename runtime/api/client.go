package api

import (
	"bufio"
	"bytes"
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
)

// longestLine limits one value of a response.
const longestLine = 64 << 20

// ErrNoManager reports that no program listens on a socket.
var ErrNoManager = errors.New("nobody listens")

// ErrEnded reports that the connection was closed before the end of the response.
var ErrEnded = errors.New("the program ended")

// Call sends a request to the program that listens on a socket, and passes each value of the response to take. An error
// of take ends the call. The route is that of Handle.
//
// A response may be silent for any time, as long as the program reacts to other requests. Otherwise Call returns
// ErrUnresponsive, see WithTimeout.
func Call(ctx context.Context, socket, route string, parameters any, take func(json.RawMessage) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	var watching sync.WaitGroup
	defer watching.Wait()
	defer cancel(nil)
	if limit := Timeout(ctx); limit != Never {
		watching.Go(func() { cancel(watch(ctx, limit, func(ctx context.Context) { ping(ctx, socket) })) })
	}
	err := call(ctx, socket, route, parameters, take)
	if errors.Is(err, context.Canceled) && errors.Is(context.Cause(ctx), ErrUnresponsive) {
		return ErrUnresponsive
	}
	return err
}

func call(ctx context.Context, socket, route string, parameters any, take func(json.RawMessage) error) error {
	method, path, _ := strings.Cut(route, " ")
	var body io.Reader
	if parameters != nil {
		text, err := json.Marshal(parameters)
		if err != nil {
			return fmt.Errorf("call %s: %w", path, err)
		}
		if method == http.MethodGet {
			path += "?" + toQuery(text)
		} else {
			body = bytes.NewReader(text)
		}
	}
	req, err := http.NewRequestWithContext(ctx, method, "http://roboconf"+path, body)
	if err != nil {
		return fmt.Errorf("call %s: %w", path, err)
	}
	if method != http.MethodGet {
		req.Header.Set(byHeader, url.QueryEscape(Caller()))
	}
	transport := &http.Transport{DisableKeepAlives: true, DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		conn, err := (&net.Dialer{Timeout: ioTimeout}).DialContext(ctx, "unix", socket)
		if err != nil {
			return nil, errors.Join(ErrNoManager, err)
		}
		return conn, nil
	}}
	res, err := transport.RoundTrip(req)
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case errors.Is(err, ErrNoManager):
		return fmt.Errorf("call the program at %s: %w", socket, err)
	case err != nil && strings.Contains(err.Error(), "malformed HTTP"): // net/http exports no type for it
		return callReleased(ctx, socket, route, parameters, take)
	case err != nil:
		return fmt.Errorf("call %s: %w before it answered: %w", path, ErrEnded, err)
	}
	defer res.Body.Close()
	if res.StatusCode == http.StatusNotFound || res.StatusCode == http.StatusMethodNotAllowed {
		return fmt.Errorf("the program that manages the deployment does not know %q; it is another version of roboconf: %w", route, ErrVersion)
	}
	if err := values(res.Body, take); ctx.Err() == nil {
		return err
	}
	return ctx.Err()
}

// ErrVersion reports that the other program is a version that cannot answer.
var ErrVersion = errors.New("end it, then run roboconf up again")

// values passes the lines of a response to take.
func values(body io.Reader, take func(json.RawMessage) error) error {
	in := bufio.NewScanner(body)
	in.Buffer(make([]byte, 0, 64<<10), longestLine)
	in.Split(func(data []byte, _ bool) (int, []byte, error) { return bufio.ScanLines(data, false) }) // whole lines only
	for in.Scan() {
		line := in.Bytes()
		if bytes.HasPrefix(line, []byte(`{"error":`)) { // no value begins with this field
			var f failure
			if err := json.Unmarshal(line, &f); err != nil {
				return fmt.Errorf("read the response: %w", err)
			}
			return errors.New(f.Error)
		}
		if take == nil {
			continue
		}
		if err := take(bytes.Clone(line)); err != nil {
			return err
		}
	}
	if err := in.Err(); errors.Is(err, bufio.ErrTooLong) {
		return fmt.Errorf("read the response: %w", err)
	} else if err != nil {
		return fmt.Errorf("read the response: %w before it was complete: %w", ErrEnded, err)
	}
	return nil
}
