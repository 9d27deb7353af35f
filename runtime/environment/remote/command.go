package remote

import (
	"bytes"
	"io"
	"os/exec"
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
	if !out.begun && c.Stderr != nil { // the script did not run, and a terminal has the reason in its output
		_, _ = c.Stderr.Write(out.before)
	}
	return err
}

// Output runs the call and returns its output.
func (c *Command) Output() ([]byte, error) {
	var out bytes.Buffer
	c.Stdout = &out
	err := c.Run()
	return out.Bytes(), err
}

// CombinedOutput runs the call and returns its output, followed by its error output.
func (c *Command) CombinedOutput() ([]byte, error) {
	var complaints bytes.Buffer
	c.Stderr = &complaints
	out, err := c.Output()
	return append(out, complaints.Bytes()...), err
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
