package server

import (
	"encoding/json"
	"io"
	"net"
	"net/http"
	"strings"

	"github.com/roboconf/workbench/runtime/api"
)

// legacyRejectingListener is a listener that tells clients of version 8edc737, which do not speak HTTP, that they
// cannot use this server.
type legacyRejectingListener struct{ *net.UnixListener }

// Accept returns the next connection, wrapped so that it detects such a client.
func (l legacyRejectingListener) Accept() (net.Conn, error) {
	conn, err := l.AcceptUnix()
	if err != nil {
		return nil, err
	}
	return &legacyRejectingConn{UnixConn: conn}, nil
}

// legacyRejectingConn recognizes a client of the protocol before HTTP by its first byte, which is "{".
type legacyRejectingConn struct {
	*net.UnixConn
	hasRead bool
}

// Read reads from the connection. If the first byte shows an old client, Read sends it an error and returns io.EOF.
func (c *legacyRejectingConn) Read(p []byte) (int, error) {
	n, err := c.UnixConn.Read(p)
	if n > 0 && !c.hasRead && p[0] == '{' {
		const refusal = "a newer version of roboconf manages the deployment; use that one"
		_ = json.NewEncoder(c.UnixConn).Encode(map[string]any{"end": true, "error": refusal})
		return 0, io.EOF
	}

	c.hasRead = c.hasRead || n > 0
	return n, err
}

// statusFor returns the HTTP status with which an error is sent to a client. Clients with version 1 of the API get 409
// instead of most 404s, because they take any 404 for a missing route and drop its message. They are recognized because
// they name their application, send Go's default user agent, and close each connection.
func statusFor(req *http.Request, e *api.Error) int {
	older := strings.HasPrefix(req.RequestURI, api.ApplicationPrefix) && req.Close &&
		strings.HasPrefix(req.UserAgent(), "Go-http-client/")
	if older && e.Status() == http.StatusNotFound && !e.Is(api.ErrNoRoute) && !e.Is(api.ErrNoApplication) {
		return http.StatusConflict
	}
	return e.Status()
}
