package docker

import (
	"context"
	"encoding/binary"
	"io"
	"net"
	"strings"

	"github.com/moby/moby/api/pkg/stdcopy"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/agentd/pid1"
)

// execConn is a connection to the input and output of a program in a container. It works wherever the engine's API can
// be reached.
type execConn struct {
	net.Conn
	session   client.HijackedResponse
	remaining int    // the unread bytes of the current chunk
	stderr    string // what the program has written to standard error
}

// dialExec starts a program in a container, and returns a connection to it. The program exits when its input is closed,
// which Close does at the latest.
func (e *Engine) dialExec(ctx context.Context, id string, command ...string) (net.Conn, error) {
	created, err := e.api.ExecCreate(ctx, id, client.ExecCreateOptions{
		Cmd:          command,
		AttachStdin:  true,
		AttachStdout: true,
		AttachStderr: true,
		// The program inherits the variables of the container, but is not its first process.
		Env: []string{pid1.Variable + "=0"},
	})
	if err != nil {
		return nil, err
	}

	session, err := e.api.ExecAttach(ctx, created.ID, client.ExecAttachOptions{})
	if err != nil {
		return nil, err
	}

	return &execConn{Conn: session.Conn, session: session.HijackedResponse}, nil
}

// Read reads the output of the program. At the end of the output, the error contains the program's standard error.
func (c *execConn) Read(b []byte) (int, error) {
	for c.remaining == 0 {
		// The header holds the stream, three zeros and the length. Peek loses nothing if a deadline expires.
		head, err := c.session.Reader.Peek(8)
		if err != nil {
			return 0, c.withStderr(err)
		}

		size := int(binary.BigEndian.Uint32(head[4:]))
		stream := stdcopy.StdType(head[0])
		_, _ = c.session.Reader.Discard(len(head)) // cannot fail after Peek
		if stream == stdcopy.Stdout {
			c.remaining = size
			continue
		}

		text, err := io.ReadAll(io.LimitReader(c.session.Reader, int64(size)))
		c.stderr += string(text)
		if err != nil {
			return 0, c.withStderr(err)
		}
	}

	n, err := c.session.Reader.Read(b[:min(len(b), c.remaining)])
	c.remaining -= n
	return n, err
}

// withStderr adds the program's standard error, if there is any, to err.
func (c *execConn) withStderr(err error) error {
	if words := strings.TrimSpace(c.stderr); words != "" {
		return i18n.Errorf("%s: %w", words, err)
	}
	return err
}
