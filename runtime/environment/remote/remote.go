// Package remote reaches an application whose manager runs on another host.
//
// It starts a gateway on that host, and tunnels the requests of a client to it, through SSH or, for a pod, through
// exec. With a login, Manager instead sends the requests directly to the manager's TCP port.
package remote

import (
	"archive/tar"
	"bufio"
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"

	_ "embed"
)

//go:embed host.sh
var hostScript string

// Runner runs commands on the host of a manager. It is safe for concurrent use.
type Runner interface {
	// String names the host for users.
	String() string
	// Run runs a program and waits for it to exit, even if its input has not ended. in may be nil.
	Run(ctx context.Context, command []string, in io.Reader, out, stderr io.Writer) error
	// Close closes the connection. Programs on the host keep running.
	Close()
}

// Connection runs the commands of host.sh on a host.
type Connection struct{ Runner }

// sshErrorExitCode is the exit status of ssh for its own errors (ssh(1)).
const sshErrorExitCode = 255

// callScript runs a command of host.sh, and returns the NAME=VALUE lines of its output as a map.
func (c *Connection) callScript(
	ctx context.Context, in io.Reader, command string, arguments ...string,
) (map[string]string, error) {
	var out, stderr bytes.Buffer
	if err := c.runScript(ctx, append([]string{command}, arguments...), in, &out, &stderr); err != nil {
		ended, _ := errors.AsType[*exec.ExitError](err)

		if text := strings.TrimSpace(stderr.String()); text != "" {
			err = errors.New(text[strings.LastIndexByte(text, '\n')+1:])
		}

		if c, ok := c.Runner.(*sshRunner); ok && c.quiet && ended != nil && ended.ExitCode() == sshErrorExitCode {
			err = i18n.Errorf("%w (try ssh in a terminal, where it can ask about a new host key)", err)
		}

		return nil, i18n.Errorf("%s on %s: %w", command, c, cmp.Or(ctx.Err(), err))
	}

	output := map[string]string{}
	for line := range strings.Lines(out.String()) {
		name, value, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "=")
		output[name] = value
	}

	return output, nil
}

// State describes what is installed on a host.
type State struct {
	System  string // the output of uname, such as "Linux x86_64"
	Root    string // the folder that holds all of roboconf's files
	Hosts   string // the hosts that accept the manager's key, separated by commas
	Program string // the name of the linked version, see Link; "" for none
	// Programs are the names of all installed versions.
	Programs []string
	Unit     bool   // systemd starts the host's managers
	Address  string // the address at which users reach a one-server host
	Deployed bool   // the host has a deployment of the application
	Boots    bool   // managers start at boot, or Link can arrange that without a password

	OneServer bool   // that deployment is a one-server deployment
	Identity  string // identifies the host and the account, whatever the address
}

// Inspect returns the state of the host. It changes nothing.
func (c *Connection) Inspect(ctx context.Context, application string) (State, error) {
	output, err := c.callScript(ctx, nil, "inspect", application)
	return State{
		System:    output["system"],
		Root:      output["root"],
		Hosts:     output["hosts"],
		Unit:      output["unit"] != "",
		Program:   output["program"],
		Programs:  strings.Fields(output["programs"]),
		Address:   output["address"],
		Deployed:  output["deployed"] != "",
		Boots:     output["boots"] != "",
		OneServer: output["server"] != "",
		Identity:  output["identity"],
	}, err
}

// Key returns the public key of an application's manager. It generates the key on first use.
func (c *Connection) Key(ctx context.Context, application string) (string, error) {
	output, err := c.callScript(ctx, nil, "key", application)
	return output["key"], err
}

// SetKnownHosts stores host keys for an application's manager. hosts has the lines of a known_hosts file.
func (c *Connection) SetKnownHosts(ctx context.Context, application, hosts string) error {
	_, err := c.callScript(ctx, strings.NewReader(hosts), "know", application)
	return err
}

// Install copies executables to the host, as the version with the given name. It also links them if the host has no
// other version.
func (c *Connection) Install(ctx context.Context, name string, programs map[string]string) error {
	return c.sendArchive(ctx, func(w *tar.Writer) error {
		for name, file := range programs {
			if err := addExecutable(w, name, file); err != nil {
				return err
			}
		}
		return nil
	}, "install", name)
}

// Link selects the installed version that starts the managers when the host boots. password is the password for sudo,
// or nil.
func (c *Connection) Link(ctx context.Context, name string, password io.Reader) error {
	_, err := c.callScript(ctx, password, "link", name)
	return err
}

// Uninstall removes everything of an application from the host. With the last application, it removes everything that
// this package has installed.
func (c *Connection) Uninstall(ctx context.Context, application string, password io.Reader) error {
	_, err := c.callScript(ctx, password, "forget", application)
	return err
}

// sendArchive runs a command of host.sh, and streams to it the tar archive whose entries write adds.
func (c *Connection) sendArchive(ctx context.Context, write func(*tar.Writer) error, command, argument string) error {
	in, out := io.Pipe()

	buffer := bufio.NewWriterSize(out, 64<<10) // gzip writes 240 bytes at a time
	to := io.Writer(buffer)
	finish := buffer.Flush
	arguments := []string{argument}
	if ssh, ok := c.Runner.(*sshRunner); ok && ssh.uncompressed {
		small, _ := gzip.NewWriterLevel(buffer, gzip.BestSpeed) // the level is valid
		to = small
		finish = small.Close
		arguments = append(arguments, "-z")
	}

	go func() {
		w := tar.NewWriter(to)
		err := write(w)
		// The script requires this last entry, because GNU tar accepts an archive that is cut off after any entry.
		if err == nil {
			err = w.WriteHeader(&tar.Header{Name: ".roboconf-complete", Mode: 0o600})
		}
		if err == nil {
			err = cmp.Or(w.Close(), finish(), buffer.Flush())
		}

		out.CloseWithError(err)
	}()

	defer in.Close()

	_, err := c.callScript(ctx, in, command, arguments...)
	return err
}

// addExecutable adds a local file to an archive, as an executable without an owner.
func addExecutable(w *tar.Writer, name, file string) error {
	f, err := os.Open(file)
	if err != nil {
		return err
	}
	defer f.Close()

	info, err := f.Stat()
	if err != nil {
		return err
	}

	head, err := tar.FileInfoHeader(info, "")
	if err != nil {
		return err
	}

	head.Name = name
	head.Mode = 0o755
	head.Uname = ""
	head.Gname = ""
	head.Uid = 0
	head.Gid = 0

	if err := w.WriteHeader(head); err != nil {
		return err
	}

	_, err = io.Copy(w, f)
	return err
}
