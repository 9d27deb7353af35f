package remote

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/runtime/environment"
)

// sshRunner runs commands with the program ssh of this system, so the keys, jump hosts and known hosts of the user
// apply. One connection serves all calls.
type sshRunner struct {
	quiet bool // ssh asks nothing, because the terminal shows something else
	host  environment.Host
	dir   string // has the socket that all processes of ssh share; "" if they do not
}

// Connect returns a connection over SSH, which is made by the first command. Close must be called.
func Connect(h environment.Host, quiet bool) (*Connection, error) {
	c := &sshRunner{host: h, quiet: quiet}
	if runtime.GOOS == "windows" { // its ssh cannot share connections
		return &Connection{c}, nil
	}
	var err error
	if c.dir, err = os.MkdirTemp("", "rbc-"); err != nil { // the path of a socket is short, see unix(7)
		return nil, i18n.Errorf("connect to %s: %w", h, err)
	}
	return &Connection{c}, nil
}

func (c *sshRunner) String() string { return c.host.String() }

func (c *sshRunner) Run(ctx context.Context, command []string, in io.Reader, out, complaints io.Writer) error {
	options := []string{"-T"}
	if _, tunnel := in.(net.Conn); tunnel { // all its complaints are shown, so a banner must not be among them
		options = append(options, "-o", "LogLevel=ERROR")
	}
	cmd := c.ssh(ctx, options...)
	cmd.Args = append(cmd.Args, shellword.Remote(command...))
	cmd.Stdout, cmd.Stderr = out, complaints
	if in != nil {
		pipe, err := cmd.StdinPipe() // Run would wait for the end of any other input
		if err != nil {
			return err
		}
		go func() {
			_, _ = io.Copy(pipe, in) // the command notices an input that ends early
			_ = pipe.Close()
		}()
	}
	if err := cmd.Run(); !errors.Is(err, exec.ErrWaitDelay) {
		return err
	}
	return nil
}

func (c *sshRunner) Close() {
	if c.dir == "" {
		return
	}
	_ = c.ssh(context.Background(), "-O", "exit").Run() // there may be none
	_ = os.RemoveAll(c.dir)
}

// ssh returns a call of ssh with more options. What follows the host comes from the caller.
func (c *sshRunner) ssh(ctx context.Context, options ...string) *exec.Cmd {
	// ConnectTimeout includes the first exchange with the server, see ssh_config(5).
	args := []string{"-o", "ServerAliveInterval=10", "-o", "ConnectTimeout=20", "-o", "Compression=yes"}
	if c.quiet {
		args = append(args, "-o", "BatchMode=yes")
	}
	if c.dir != "" { // a killed client leaves a connection that ends by itself
		args = append(args, "-o", "ControlMaster=auto", "-o", "ControlPersist=30", "-o", "ControlPath="+filepath.Join(c.dir, "s"))
	}
	if c.host.Port() != "" {
		args = append(args, "-p", c.host.Port())
	}
	cmd := exec.CommandContext(ctx, "ssh", append(append(args, options...), "--", c.host.String())...)
	cmd.WaitDelay = time.Second // before version 8.5, the process that keeps the connection keeps the output open too
	return cmd
}
