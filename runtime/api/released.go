package api

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"regexp"
	"time"
)

// Versions up to 8edc737 exchange lines of JSON instead of HTTP: a question {"do": ..., "with": ...}, then parts of the
// answer, then {"end": true}. A deployment may still be managed by such a program after roboconf was updated.

// releasedNames are the questions of these versions whose parameters are the same.
var releasedNames = map[string]string{"GET /v1/status": "status", "GET /v1/logs": "logs", "GET /v1/history": "history", "POST /v1/down": "down"}

// ofOne matches the beginning of a path that names an application. These versions have one each.
var ofOne = regexp.MustCompile(`/v1/applications/[^/]+/`)

type releasedLine struct {
	Part  json.RawMessage `json:"part,omitempty"`
	End   bool            `json:"end,omitempty"`
	Error string          `json:"error,omitempty"`
}

// callReleased asks a program of such a version.
func callReleased(ctx context.Context, socket, route string, parameters any, take func(json.RawMessage) error) error {
	do, known := releasedNames[ofOne.ReplaceAllString(route, "/v1/")]
	if !known {
		return fmt.Errorf("the program that manages the deployment is an older version of roboconf: %w", ErrVersion)
	}
	conn, err := (&net.Dialer{Timeout: ioTimeout}).DialContext(ctx, "unix", socket)
	if err != nil {
		return fmt.Errorf("call the program at %s: %w", socket, errors.Join(ErrNoManager, err))
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) })()
	if err := json.NewEncoder(conn).Encode(map[string]any{"do": do, "with": parameters}); err != nil {
		return fmt.Errorf("ask for %s: %w", do, err)
	}
	in := bufio.NewScanner(conn)
	in.Buffer(make([]byte, 0, 64<<10), longestLine)
	for in.Scan() {
		var l releasedLine
		switch err := json.Unmarshal(in.Bytes(), &l); {
		case err != nil:
			return fmt.Errorf("read the answer: %w", err)
		case l.Error != "":
			return errors.New(l.Error)
		case l.End:
			return nil
		case take == nil:
			continue
		}
		if err := take(l.Part); err != nil {
			return err
		}
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	return errors.New("the program ended before its answer did")
}

// released is a listener that tells programs of such a version that they cannot use this server.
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
		_ = json.NewEncoder(c.UnixConn).Encode(releasedLine{End: true, Error: "a newer version of roboconf manages the deployment; use that one"})
		return 0, io.EOF
	}
	c.read = c.read || n > 0
	return n, err
}
