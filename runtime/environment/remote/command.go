package remote

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"net"
	"strings"
	"sync"

	"github.com/roboconf/workbench/runtime/api"
)

// outputMark is printed by the script before anything else. What comes earlier is from the start-up files of the
// account: bash reads ~/.bashrc when sshd runs it (bash(1), INVOCATION).
const outputMark = "\x1eroboconf\x1e"

// script runs a command of host.sh.
func (c *Connection) script(ctx context.Context, arguments []string, in io.Reader, out, complaints io.Writer) error {
	marked := &afterMark{to: out}
	err := c.Run(ctx, append([]string{"sh", "-c", script, "sh"}, arguments...), in, marked, complaints)
	if !marked.begun { // the script did not run, and its output may have the reason
		_, _ = complaints.Write(marked.before)
	}

	return err
}

// afterMark passes on what is written after the first outputMark.
type afterMark struct {
	to     io.Writer
	before []byte
	begun  bool
}

func (w *afterMark) Write(p []byte) (int, error) {
	rest := p
	if !w.begun {
		w.before, rest, w.begun = bytes.Cut(append(w.before, p...), []byte(outputMark))
	}

	if len(rest) == 0 {
		return len(p), nil
	}

	_, err := w.to.Write(rest)
	return len(p), err
}

// untilClosed drops what a program writes after the other end of its pipe was closed, because that is no failure.
type untilClosed struct{ pipe io.Writer }

func (w untilClosed) Write(p []byte) (int, error) {
	n, err := w.pipe.Write(p)
	if errors.Is(err, io.ErrClosedPipe) {
		return len(p), nil
	}
	return n, err
}

// Dial runs an installed program on the host, and returns a connection to its input and output. Closing it ends the
// program. wait returns what the program or ssh complained of, after their end.
func (c *Connection) Dial(program string, arguments ...string) (conn net.Conn, wait func() error, err error) {
	near, far := net.Pipe()
	var complaints bytes.Buffer
	arguments = append([]string{"run", program, api.User()}, arguments...)
	wait = sync.OnceValue(func() error {
		defer far.Close()
		// It ends with its input.
		if err := c.script(context.Background(), arguments, far, untilClosed{far}, &complaints); err != nil {
			return errors.New(cmp.Or(strings.TrimSpace(complaints.String()), err.Error()))
		}
		return nil
	})

	go func() { _ = wait() }()
	return near, wait, nil
}
