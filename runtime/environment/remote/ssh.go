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

// sshRunner runs commands with the system's ssh program, so that the user's keys, jump hosts and known hosts apply. All
// commands share one connection.
type sshRunner struct {
	quiet bool // ssh must not prompt, because the terminal shows something else
	host  environment.Host
	dir   string // holds the control socket that the ssh processes share; "" if they do not

	// uncompressed turns off the compression of ssh, because most of what is sent is already compressed.
	uncompressed bool
}

// Connect returns an SSH connection, which is established by the first command. The caller must call Close.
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

// Run runs a command on the host through ssh, and waits for it to exit.
func (c *sshRunner) Run(ctx context.Context, command []string, in io.Reader, out, stderr io.Writer) error {
	options := []string{"-T"}
	if _, tunnel := in.(net.Conn); tunnel { // a tunnel's whole stderr is shown, so it must not have a banner
		options = append(options, sshargs.Options("LogLevel=ERROR")...)
	}

	cmd := c.sshCommand(ctx, options...)
	cmd.Args = append(cmd.Args, shellword.Remote(command...))
	cmd.Stdout = out
	cmd.Stderr = stderr

	if in != nil {
		pipe, err := cmd.StdinPipe() // cmd.Run would wait for the end of any other kind of input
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

// Close closes the shared connection and removes its control socket.
func (c *sshRunner) Close() {
	if c.dir == "" {
		return
	}
	c.disconnect()
	_ = os.RemoveAll(c.dir)
}

// sshCommand returns an ssh command for the host, with additional options. The caller appends the remote command.
func (c *sshRunner) sshCommand(ctx context.Context, options ...string) *exec.Cmd {
	// ConnectTimeout includes the first exchange with the server, see ssh_config(5).
	network := []string{"ServerAliveInterval=10", "ConnectTimeout=20"}
	if !c.uncompressed {
		network = append(network, "Compression=yes")
	}

	var session []string
	if c.quiet {
		session = append(session, "BatchMode=yes")
	}
	if c.dir != "" { // if the client is killed, the connection closes automatically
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
	// Before OpenSSH 8.5, the process that keeps the connection also keeps the output open.
	cmd.WaitDelay = time.Second

	if c.quiet {
		noprompt.Set(cmd)
	}

	return cmd
}

// reconnect closes the shared connection, so that the next command logs in to h. No command may be running.
func (c *sshRunner) reconnect(h environment.Host) {
	c.disconnect()
	c.host = h
}

func (c *sshRunner) disconnect() {
	if _, err := os.Stat(filepath.Join(c.dir, "s")); err == nil && c.dir != "" {
		_ = c.sshCommand(context.Background(), "-O", "exit").Run() // the connection may already be closed
		_ = os.Remove(filepath.Join(c.dir, "s"))
	}
}

// resolvedAddress returns the name or address that ssh really connects to, which differs from the host's name for an
// alias.
func (c *sshRunner) resolvedAddress(ctx context.Context) string {
	settings, _ := c.sshCommand(ctx, "-G").Output() // the connection reports any mistake in the configuration
	for line := range strings.Lines(string(settings)) {
		if name, ok := strings.CutPrefix(line, "hostname "); ok {
			return strings.TrimSpace(name)
		}
	}
	return c.host.Name()
}

// forwardEngine forwards a local socket to the container engine on the host, and returns its address. It works for as
// long as the connection is open.
func (c *sshRunner) forwardEngine(ctx context.Context) (address string, err error) {
	socket := filepath.Join(c.dir, "engine")
	if output, err := c.sshCommand(ctx, "-O", "forward", "-L",
		socket+":/var/run/docker.sock").CombinedOutput(); err != nil {
		return "", i18n.Errorf("reach the engine of %s: %w: %s", c.host, err, strings.TrimSpace(string(output)))
	}
	return "unix://" + socket, nil
}
