package docker

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"net/url"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sshargs"
	"github.com/roboconf/workbench/internal/sys/noprompt"
)

// sshCommand returns the command that connects to the engine at ssh://[USER@]HOST[:PORT][/SOCKET], like the docker
// command (docker/cli, connhelper). The command never asks questions, because there may be no terminal, or the
// workbench may be using it.
func sshCommand(address string) ([]string, error) {
	u, err := url.Parse(address)
	if err != nil {
		return nil, err
	}

	_, hasPassword := u.User.Password()
	hasExtraParts := u.RawQuery != "" || u.Fragment != ""
	if hasPassword || u.Hostname() == "" || hasExtraParts {
		return nil, i18n.Errorf("the address of an engine over SSH must be ssh://[USER@]HOST[:PORT], without a password")
	}

	command := append([]string{"ssh", "-T"}, sshargs.Options("BatchMode=yes", "ConnectTimeout=10")...)
	if u.User != nil {
		command = append(command, "-l", u.User.Username())
	}

	command = append(command, sshargs.Flag("-p", u.Port())...)
	command = append(command, "--", u.Hostname(), "docker")
	if socket := strings.TrimSuffix(u.Path, "/"); socket != "" {
		// The path is quoted, because the remote shell parses it.
		command = append(command, "--host", "'unix://"+strings.ReplaceAll(socket, "'", `'\''`)+"'")
	}

	return append(command, "system", "dial-stdio"), nil
}

// commandConn is a connection over the input and output of a program.
type commandConn struct {
	in, out   *os.File // our ends of the pipes for writing and reading
	program   *exec.Cmd
	stderr    bytes.Buffer // must only be read after exited is closed
	exited    chan struct{}
	closeOnce sync.Once
}

// startCommandConn starts a program and returns a connection to its input and output. The program is stopped when the
// connection is closed, not when the context is cancelled.
func startCommandConn(_ context.Context, command []string) (net.Conn, error) {
	theirIn, in, err := os.Pipe()
	if err != nil {
		return nil, err
	}

	out, theirOut, err := os.Pipe()
	if err != nil {
		return nil, errors.Join(err, in.Close(), theirIn.Close())
	}

	c := &commandConn{in: in, out: out, program: exec.Command(command[0], command[1:]...), exited: make(chan struct{})}
	c.program.Stdin = theirIn
	c.program.Stdout = theirOut
	c.program.Stderr = &c.stderr
	c.program.WaitDelay = time.Second
	noprompt.Set(c.program)
	err = c.program.Start()
	_ = theirIn.Close() // the program has its own copies
	_ = theirOut.Close()

	if err != nil {
		return nil, errors.Join(err, in.Close(), out.Close())
	}

	go func() {
		defer close(c.exited)
		_ = c.program.Wait() // its standard error is more useful
	}()

	return c, nil
}

// Read returns the output of the program. If the program failed, the error contains its standard error.
func (c *commandConn) Read(b []byte) (int, error) {
	n, err := c.out.Read(b)
	if errors.Is(err, io.EOF) {
		<-c.exited
		err = c.explainFailure(err)
	}
	return n, err
}

// Write writes to the input of the program. If the program failed before it read the data, the error contains its
// standard error.
func (c *commandConn) Write(b []byte) (int, error) {
	n, err := c.in.Write(b)
	if errors.Is(err, syscall.EPIPE) {
		select {
		case <-c.exited:
			err = c.explainFailure(err)
		case <-time.After(time.Second): // it closed its input but still runs
		}
	}

	return n, err
}

// explainFailure returns the standard error of a program that failed, or err if there is none. The program must have
// exited.
func (c *commandConn) explainFailure(err error) error {
	if words := strings.TrimSpace(c.stderr.String()); words != "" && !c.program.ProcessState.Success() {
		return i18n.Errorf("%s: %s", c.program.Args[0], words)
	}
	return err
}

// CloseWrite closes the input of the program; its output can still be read.
func (c *commandConn) CloseWrite() error { return c.in.Close() }

// Close stops the program and waits until it has exited.
func (c *commandConn) Close() error {
	c.closeOnce.Do(func() {
		_ = c.in.Close()
		_ = c.out.Close()
		_ = c.program.Process.Kill() // it has exited already, or lost its connection
		<-c.exited
	})
	return nil
}

func (c *commandConn) SetDeadline(t time.Time) error {
	return errors.Join(c.in.SetDeadline(t), c.out.SetDeadline(t))
}
func (c *commandConn) SetReadDeadline(t time.Time) error  { return c.out.SetReadDeadline(t) }
func (c *commandConn) SetWriteDeadline(t time.Time) error { return c.in.SetWriteDeadline(t) }
func (c *commandConn) LocalAddr() net.Addr                { return &net.UnixAddr{Name: "here", Net: "ssh"} }

func (c *commandConn) RemoteAddr() net.Addr {
	return &net.UnixAddr{Name: c.program.Args[0], Net: "ssh"}
}
