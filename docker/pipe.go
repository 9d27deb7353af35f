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

// pipe is a connection to the input and output of a program in a container. It works wherever the engine's API can be
// reached.
type pipe struct {
	net.Conn
	session client.HijackedResponse
	left    int    // remaining bytes of the current chunk
	problem string // standard error of the program
}

// pipe starts a program in a container. The program ends when its input ends, at the latest with Close.
func (e *Engine) pipe(ctx context.Context, id string, command ...string) (net.Conn, error) {
	made, err := e.api.ExecCreate(ctx, id, client.ExecCreateOptions{
		Cmd:          command,
		AttachStdin:  true,
		AttachStdout: true,
		AttachStderr: true,
		Env:          []string{pid1.Variable + "=0"}, // it gets the variables of the first process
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

// Read returns the output of the program. At the end, the error contains its standard error.
func (p *pipe) Read(b []byte) (int, error) {
	for p.left == 0 {
		head, err := p.session.Reader.Peek(8) // stream, three zeros, length; Peek loses nothing if a deadline expires
		if err != nil {
			return 0, p.end(err)
		}

		size := int(binary.BigEndian.Uint32(head[4:]))
		of := stdcopy.StdType(head[0])
		_, _ = p.session.Reader.Discard(len(head)) // it was seen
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

func (p *pipe) end(err error) error {
	if words := strings.TrimSpace(p.problem); words != "" {
		return i18n.Errorf("%s: %w", words, err)
	}
	return err
}
