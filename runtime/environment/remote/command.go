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

// outputMark is the first thing that host.sh prints. Any earlier output comes from the account's start-up files,
// because bash reads ~/.bashrc when sshd runs it (see INVOCATION in bash(1)).
const outputMark = "\x1eroboconf\x1e"

// runScript runs a command of host.sh, and passes on the output that follows outputMark.
func (c *Connection) runScript(ctx context.Context, arguments []string, in io.Reader, out, stderr io.Writer) error {
	marked := &afterMarkWriter{to: out}
	err := c.Run(ctx, append([]string{"sh", "-c", hostScript, "sh"}, arguments...), in, marked, stderr)
	if !marked.sawMark { // the script did not run, and the output may say why
		_, _ = stderr.Write(marked.before)
	}

	return err
}

// afterMarkWriter forwards only what is written after the first outputMark, and keeps what came before it.
type afterMarkWriter struct {
	to      io.Writer
	before  []byte
	sawMark bool
}

func (w *afterMarkWriter) Write(p []byte) (int, error) {
	rest := p
	if !w.sawMark {
		w.before, rest, w.sawMark = bytes.Cut(append(w.before, p...), []byte(outputMark))
	}

	if len(rest) == 0 {
		return len(p), nil
	}

	_, err := w.to.Write(rest)
	return len(p), err
}

// closedPipeIgnorer discards what a program writes after the other end of its pipe was closed, because that is not a
// failure.
type closedPipeIgnorer struct{ pipe io.Writer }

func (w closedPipeIgnorer) Write(p []byte) (int, error) {
	n, err := w.pipe.Write(p)
	if errors.Is(err, io.ErrClosedPipe) {
		return len(p), nil
	}
	return n, err
}

// Dial runs an installed program on the host, and returns a connection to its standard input and output. Closing the
// connection makes the program exit. wait blocks until then, and returns what the program or ssh wrote to stderr if it
// failed.
func (c *Connection) Dial(program string, arguments ...string) (conn net.Conn, wait func() error, err error) {
	near, far := net.Pipe()
	var stderr bytes.Buffer
	arguments = append([]string{"run", program, api.User()}, arguments...)
	wait = sync.OnceValue(func() error {
		defer far.Close()
		// No context is needed, because the program exits when its input is closed.
		if err := c.runScript(context.Background(), arguments, far, closedPipeIgnorer{far}, &stderr); err != nil {
			return errors.New(cmp.Or(strings.TrimSpace(stderr.String()), err.Error()))
		}
		return nil
	})

	go func() { _ = wait() }()
	return near, wait, nil
}
