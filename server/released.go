package server

import (
	"encoding/json"
	"io"
	"net"
	"net/http"
	"strings"

	"github.com/roboconf/workbench/runtime/api"
)

// released is a listener that tells programs of 8edc737, which do not speak HTTP, that they cannot use this server.
type released struct{ *net.UnixListener }

func (l released) Accept() (net.Conn, error) {
	conn, err := l.AcceptUnix()
	if err != nil {
		return nil, err
	}
	return &firstByte{UnixConn: conn}, nil
}

type firstByte struct {
	*net.UnixConn
	read bool
}

func (c *firstByte) Read(p []byte) (int, error) {
	n, err := c.UnixConn.Read(p)
	if n > 0 && !c.read && p[0] == '{' {
		const refusal = "a newer version of roboconf manages the deployment; use that one"
		_ = json.NewEncoder(c.UnixConn).Encode(map[string]any{"end": true, "error": refusal})
		return 0, io.EOF
	}

	c.read = c.read || n > 0
	return n, err
}

// statusFor returns the status of an error for a client. Programs with version 1 of the API take any 404 for a route
// that the manager lacks, and drop its text. They name their application, have the default agent of Go, and close
// each connection.
func statusFor(req *http.Request, e *api.Error) int {
	older := strings.HasPrefix(req.RequestURI, api.ApplicationPrefix) && req.Close &&
		strings.HasPrefix(req.UserAgent(), "Go-http-client/")
	if older && e.Status() == http.StatusNotFound && !e.Is(api.ErrNoRoute) && !e.Is(api.ErrNoApplication) {
		return http.StatusConflict
	}
	return e.Status()
}
