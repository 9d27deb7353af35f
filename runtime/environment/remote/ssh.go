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
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/internal/sshargs"
	"github.com/roboconf/workbench/internal/sys/noprompt"
	"github.com/roboconf/workbench/runtime/environment"
)

// sshRunner runs commands with the program ssh of this system, so the keys, jump hosts and known hosts of the user
// apply. One connection serves all calls.
type sshRunner struct {
	quiet bool // ssh asks nothing, because the terminal shows something else
	host  environment.Host
	dir   string // has the socket that all processes of ssh share; "" if they do not

	// uncompressed is set if most of what is sent is compressed already.
	uncompressed bool
}

// Connect returns a connection over SSH, which is made by the first command. Close must be called.
func Connect(h environment.Host, quiet bool) (*Connection, error) {
	c := &sshRunner{host: h, quiet: quiet}

	if runtime.GOOS == "windows" { // its ssh cannot share connections
		return &Connection{c}, nil
	}

	var err error
	c.dir, err = os.MkdirTemp("", "rbc-")
	if err != nil { // the path of a socket is short, see unix(7)
		return nil, i18n.Errorf("connect to %s: %w", h, err)
	}

	return &Connection{c}, nil
}

func (c *sshRunner) String() string { return c.host.String() }

func (c *sshRunner) Run(ctx context.Context, command []string, in io.Reader, out, complaints io.Writer) error {
	options := []string{"-T"}
	if _, tunnel := in.(net.Conn); tunnel { // all its complaints are shown, so a banner must not be among them
		options = append(options, sshargs.Options("LogLevel=ERROR")...)
	}

	cmd := c.ssh(ctx, options...)
	cmd.Args = append(cmd.Args, shellword.Remote(command...))
	cmd.Stdout = out
	cmd.Stderr = complaints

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
	c.disconnect()
	_ = os.RemoveAll(c.dir)
}

// ssh returns a call of ssh with more options. What follows the host comes from the caller.
func (c *sshRunner) ssh(ctx context.Context, options ...string) *exec.Cmd {
	// ConnectTimeout includes the first exchange with the server, see ssh_config(5).
	network := []string{"ServerAliveInterval=10", "ConnectTimeout=20"}
	if !c.uncompressed {
		network = append(network, "Compression=yes")
	}

	var session []string
	if c.quiet {
		session = append(session, "BatchMode=yes")
	}
	if c.dir != "" { // a killed client leaves a connection that ends by itself
		session = append(session, "ControlMaster=auto", "ControlPersist=30", "ControlPath="+filepath.Join(c.dir, "s"))
	}

	args := slices.Concat(
		sshargs.Options(network...),
		loginOptions(c.host.Login),
		sshargs.Options(session...),
		sshargs.Flag("-p", c.host.Port()),
		options,
		[]string{"--", c.host.String()},
	)

	cmd := exec.CommandContext(ctx, "ssh", args...)
	cmd.WaitDelay = time.Second // before version 8.5, the process that keeps the connection keeps the output open too

	if c.quiet {
		noprompt.Set(cmd)
	}

	return cmd
}

// reconnect makes the next command log in to a host. No command may run.
func (c *sshRunner) reconnect(h environment.Host) {
	c.disconnect()
	c.host = h
}

func (c *sshRunner) disconnect() {
	if _, err := os.Stat(filepath.Join(c.dir, "s")); err == nil && c.dir != "" {
		_ = c.ssh(context.Background(), "-O", "exit").Run() // it may have ended
		_ = os.Remove(filepath.Join(c.dir, "s"))
	}
}

// address returns the name or address that ssh connects to, which differs for an alias.
func (c *sshRunner) address(ctx context.Context) string {
	settings, _ := c.ssh(ctx, "-G").Output() // the connection reports what is wrong with them
	for line := range strings.Lines(string(settings)) {
		if name, ok := strings.CutPrefix(line, "hostname "); ok {
			return strings.TrimSpace(name)
		}
	}
	return c.host.Name()
}

// forwardEngine returns a socket of this host that leads to the engine there, while the connection is open.
func (c *sshRunner) forwardEngine(ctx context.Context) (address string, err error) {
	socket := filepath.Join(c.dir, "engine")
	if said, err := c.ssh(ctx, "-O", "forward", "-L", socket+":/var/run/docker.sock").CombinedOutput(); err != nil {
		return "", i18n.Errorf("reach the engine of %s: %w: %s", c.host, err, strings.TrimSpace(string(said)))
	}
	return "unix://" + socket, nil
}
