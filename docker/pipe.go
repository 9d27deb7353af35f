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
type pipe struct {
	net.Conn
	session client.HijackedResponse
	left    int    // the unread bytes of the current chunk
	problem string // what the program has written to standard error
}

// dialExec starts a program in a container, and returns a connection to it. The program exits when its input is closed,
// which Close does at the latest.
func (e *Engine) pipe(ctx context.Context, id string, command ...string) (net.Conn, error) {
	made, err := e.api.ExecCreate(ctx, id, client.ExecCreateOptions{
		Cmd:          command,
		AttachStdin:  true,
		AttachStdout: true,
		AttachStderr: true,
		// the program inherits the container's variables, but is not its first process
		Env: []string{pid1.Variable + "=0"},
	})
	if err != nil {
		return nil, err
	}

	session, err := e.api.ExecAttach(ctx, made.ID, client.ExecAttachOptions{})
	if err != nil {
		return nil, err
	}

	return &pipe{Conn: session.Conn, session: session.HijackedResponse}, nil
}

// Read reads the output of the program. At the end of the output, the error contains the program's standard error.
func (p *pipe) Read(b []byte) (int, error) {
	for p.left == 0 {
		// The header holds the stream, three zeros and the length. Peek loses nothing if a deadline expires.
		head, err := p.session.Reader.Peek(8)
		if err != nil {
			return 0, p.end(err)
		}

		size := int(binary.BigEndian.Uint32(head[4:]))
		of := stdcopy.StdType(head[0])
		_, _ = p.session.Reader.Discard(len(head)) // cannot fail after Peek
		if of == stdcopy.Stdout {
			p.left = size
			continue
		}

		text, err := io.ReadAll(io.LimitReader(p.session.Reader, int64(size)))
		p.problem += string(text)
		if err != nil {
			return 0, p.end(err)
		}
	}

	n, err := p.session.Reader.Read(b[:min(len(b), p.left)])
	p.left -= n
	return n, err
}

// withStderr adds the program's standard error, if there is any, to err.
func (p *pipe) end(err error) error {
	if words := strings.TrimSpace(p.problem); words != "" {
		return i18n.Errorf("%s: %w", words, err)
	}
	return err
}
