package service

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/roboconf/workbench/runtime/plugin/program"
)

const (
	pageTimeout = 30 * time.Second // development servers compile a page at its first request
	bodyTimeout = time.Second      // a page may be an endless stream
	maxBody     = 256 << 10
)

// responseKind says what a socket did with a request. notHTTP and the kinds after it mean that the socket has answered.
type responseKind uint8

const (
	notRequested    responseKind = iota
	connRefused                  // the connection was refused
	connClosed                   // the connection was closed without a byte
	timedOut                     // nothing arrived within pageTimeout
	notHTTP                      // the response was not HTTP
	httpResponse                 // an HTTP response with any status
	metricsResponse              // metrics in the format of Prometheus
	hostRefused                  // an error page about the host name
)

// response is the result of one request.
type response struct {
	kind         responseKind
	status       int
	outputOffset int64 // the size of the output of the program before the request
	onlyV6       bool  // a socket for all addresses was reached with IPv6 alone
}

// refusedHostPattern matches the error pages for an unknown host name. It knows the pages of Django with and without
// DEBUG (views/defaults.py), Starlette, Werkzeug, Rails, Vite, Symfony and ASP.NET.
var refusedHostPattern = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?i)DisallowedHost|<title>Bad Request \(400\)</title>|Invalid host ?(header|name)|` +
		`Host \S+ is not trusted|Blocked hosts?:|This host \S+ is not allowed|Untrusted Host`)
})

// dialAddress returns the address at which this machine reaches a listening socket.
func dialAddress(socket netip.AddrPort, onlyV6 bool) netip.AddrPort {
	switch {
	case !socket.Addr().IsUnspecified():
		return socket
	case onlyV6:
		return netip.AddrPortFrom(netip.IPv6Loopback(), socket.Port())
	}
	return netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 0, 0, 1}), socket.Port())
}

// requestPage sends a GET request for web.Path to a socket of a program, and classifies the response. It follows no
// redirect.
func requestPage(ctx context.Context, socket netip.AddrPort, web program.Web, headers ...string) response {
	d := net.Dialer{Timeout: pageTimeout}
	onlyV6 := false
	c, err := d.DialContext(ctx, "tcp", dialAddress(socket, false).String())
	if err != nil && socket.Addr() == netip.IPv6Unspecified() {
		c, err = d.DialContext(ctx, "tcp", dialAddress(socket, true).String())
		onlyV6 = err == nil
	}

	if err != nil {
		return response{kind: connRefused}
	}

	defer c.Close()
	defer context.AfterFunc(ctx, func() { _ = c.Close() })()

	_ = c.SetDeadline(time.Now().Add(pageTimeout)) // errors of the connection show when it is read
	headers = append([]string{
		"Host: " + web.Host, "User-Agent: roboconf", "Accept: */*", "Connection: close",
	}, headers...)
	_, _ = fmt.Fprintf(c, "GET %s HTTP/1.1\r\n%s\r\n\r\n", web.Path, strings.Join(headers, "\r\n"))

	resp := readResponse(c, func() { _ = c.SetDeadline(time.Now().Add(bodyTimeout)) })
	resp.onlyV6 = onlyV6

	return resp
}

// readResponse classifies what a server sends. It calls shortenDeadline after the headers, because the body is not
// worth a long wait.
func readResponse(from io.Reader, shortenDeadline func()) response {
	in := bufio.NewReader(io.LimitReader(from, maxBody))
	first, err := in.Peek(1)
	switch {
	case errors.Is(err, os.ErrDeadlineExceeded):
		return response{kind: timedOut}
	case err != nil:
		return response{kind: connClosed}
	case first[0] != 'H':
		return response{kind: notHTTP}
	}

	got, err := http.ReadResponse(in, nil)
	for err == nil && got.StatusCode < http.StatusOK && got.StatusCode != http.StatusSwitchingProtocols { // early hints
		got, err = http.ReadResponse(in, nil)
	}

	if err != nil {
		return response{kind: notHTTP}
	}

	shortenDeadline()

	body, _ := io.ReadAll(got.Body) // servers log a client that leaves early; a part is enough here
	resp := response{kind: httpResponse, status: got.StatusCode}
	format := got.Header.Get("Content-Type")
	switch {
	case (resp.status == http.StatusBadRequest || resp.status == http.StatusForbidden) &&
		refusedHostPattern().Match(body):
		resp.kind = hostRefused
	case strings.HasPrefix(format, "text/plain; version=") ||
		strings.HasPrefix(format, "application/openmetrics-text") ||
		strings.HasPrefix(string(body), "# HELP "):
		resp.kind = metricsResponse
	}

	return resp
}
