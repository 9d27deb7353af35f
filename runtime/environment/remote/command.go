package remote

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"net"
	"os/exec"
	"strings"
	"sync"

	"github.com/roboconf/workbench/runtime/api"
)

// outputMark is printed by the script before anything else. What comes earlier is from the start-up files of the
// account: bash reads ~/.bashrc when sshd runs it (bash(1), INVOCATION).
const outputMark = "\x1eroboconf\x1e"

// Command is a call on the host. Its streams are those of [exec.Cmd].
type Command struct {
	Stdin          io.Reader
	Stdout, Stderr io.Writer
	ssh            *exec.Cmd
}

// Run runs the call to its end. Its errors are those of [exec.Cmd.Run].
func (c *Command) Run() error {
	out := &afterMark{to: c.Stdout}
	if c.Stdout == nil {
		out.to = io.Discard
	}
	if c.Stdin != nil {
		c.ssh.Stdin = c.Stdin
	}
	c.ssh.Stdout, c.ssh.Stderr = out, c.Stderr
	err := c.ssh.Run()
	if !out.begun && c.Stderr != nil { // the script did not run, and its output may have the reason
		_, _ = c.Stderr.Write(out.before)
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

// Dial runs an installed program on the host, and returns a connection to its input and output. Closing it ends the program.
// wait returns what the program or ssh complained of, after their end.
func (c *Connection) Dial(program string, arguments ...string) (conn net.Conn, wait func() error, err error) {
	near, far := net.Pipe()
	var complaints bytes.Buffer
	cmd := Command{ssh: c.ssh(context.Background(), "-T", "-o", "LogLevel=ERROR")} // it ends with its input
	cmd.ssh.Args = append(cmd.ssh.Args, words(append([]string{"run", program, api.User()}, arguments...)...))
	cmd.Stdout, cmd.Stderr = untilClosed{far}, &complaints
	in, err := cmd.ssh.StdinPipe() // Run would wait for the end of any other input
	if err != nil {
		return nil, nil, err
	}
	go func() {
		_, _ = io.Copy(in, far)
		_ = in.Close()
	}()
	wait = sync.OnceValue(func() error {
		defer far.Close()
		if err := cmd.Run(); err != nil && !errors.Is(err, exec.ErrWaitDelay) {
			return errors.New(cmp.Or(strings.TrimSpace(complaints.String()), err.Error()))
		}
		return nil
	})
	go func() { _ = wait() }()
	return near, wait, nil
}
