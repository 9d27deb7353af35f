// Package remote reaches an application whose manager runs on another host.
//
// It starts a gateway there, and tunnels the requests of a client to it. The way there is SSH, or exec for a
// pod. With a login, Manager sends the requests to the port of the manager instead.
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
var script string

// Runner runs commands on the host of a manager. It may be used by several goroutines.
type Runner interface {
	// String names the host for users.
	String() string
	// Run runs a program to its end, whether its input has ended or not. in may be nil.
	Run(ctx context.Context, command []string, in io.Reader, out, complaints io.Writer) error
	// Close ends the connection. Programs on the host go on.
	Close()
}

// Connection runs the commands of host.sh on a host.
type Connection struct{ Runner }

// sshFailed is the exit status of ssh for its own errors (ssh(1)).
const sshFailed = 255

// call runs a command of the script and returns what it says.
func (c *Connection) call(
	ctx context.Context, in io.Reader, command string, arguments ...string,
) (map[string]string, error) {
	var out, complaints bytes.Buffer
	if err := c.script(ctx, append([]string{command}, arguments...), in, &out, &complaints); err != nil {
		ended, _ := errors.AsType[*exec.ExitError](err)

		if text := strings.TrimSpace(complaints.String()); text != "" {
			err = errors.New(text[strings.LastIndexByte(text, '\n')+1:])
		}

		if c, ok := c.Runner.(*sshRunner); ok && c.quiet && ended != nil && ended.ExitCode() == sshFailed {
			err = i18n.Errorf("%w (try ssh in a terminal, where it can ask about a new host key)", err)
		}

		return nil, i18n.Errorf("%s on %s: %w", command, c, cmp.Or(ctx.Err(), err))
	}

	said := map[string]string{}
	for line := range strings.Lines(out.String()) {
		name, value, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "=")
		said[name] = value
	}

	return said, nil
}

// State is what a host has.
type State struct {
	System  string // of uname: "Linux x86_64"
	Root    string // folder of everything below
	Hosts   string // where the key of the manager was admitted, separated by commas
	Program string // the name of the linked programs, see Link; "" for none
	// Programs are the names of all installed programs.
	Programs []string
	Unit     bool   // systemd starts its managers
	Address  string // by which users reach it, if it is the one server of an environment
	Deployed bool   // it has a deployment of the application
	Boots    bool   // managers start with it, or Link can see to that without a password

	OneServer bool   // that deployment has it as its one server
	Identity  string // tells the host and the account from others, at any address
}

// Inspect returns what the host has. It changes nothing.
func (c *Connection) Inspect(ctx context.Context, application string) (State, error) {
	said, err := c.call(ctx, nil, "inspect", application)
	return State{
		System:    said["system"],
		Root:      said["root"],
		Hosts:     said["hosts"],
		Unit:      said["unit"] != "",
		Program:   said["program"],
		Programs:  strings.Fields(said["programs"]),
		Address:   said["address"],
		Deployed:  said["deployed"] != "",
		Boots:     said["boots"] != "",
		OneServer: said["server"] != "",
		Identity:  said["identity"],
	}, err
}

// Key returns the public key of the manager of an application. It makes one the first time.
func (c *Connection) Key(ctx context.Context, application string) (string, error) {
	said, err := c.call(ctx, nil, "key", application)
	return said["key"], err
}

// SetKnownHosts tells the manager of an application the keys of hosts, as lines of a known_hosts file.
func (c *Connection) SetKnownHosts(ctx context.Context, application, hosts string) error {
	_, err := c.call(ctx, strings.NewReader(hosts), "know", application)
	return err
}

// Install copies programs to the host under a name. It links them if the host has no others.
func (c *Connection) Install(ctx context.Context, name string, programs map[string]string) error {
	return c.send(ctx, func(w *tar.Writer) error {
		for name, file := range programs {
			if err := add(w, name, file); err != nil {
				return err
			}
		}
		return nil
	}, "install", name)
}

// Link makes installed programs those that start the managers with the host. password is that of sudo, or nil.
func (c *Connection) Link(ctx context.Context, name string, password io.Reader) error {
	_, err := c.call(ctx, password, "link", name)
	return err
}

// Uninstall removes everything of an application; with the last one everything of this package.
func (c *Connection) Uninstall(ctx context.Context, application string, password io.Reader) error {
	_, err := c.call(ctx, password, "forget", application)
	return err
}

// send runs a command that reads an archive.
func (c *Connection) send(ctx context.Context, write func(*tar.Writer) error, command, argument string) error {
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
		if err == nil { // the script requires this last entry: GNU tar accepts an archive that ends after any entry
			err = w.WriteHeader(&tar.Header{Name: ".roboconf-complete", Mode: 0o600})
		}
		if err == nil {
			err = cmp.Or(w.Close(), finish(), buffer.Flush())
		}

		out.CloseWithError(err)
	}()

	defer in.Close()

	_, err := c.call(ctx, in, command, arguments...)
	return err
}

// add writes one file.
func add(w *tar.Writer, name, file string) error {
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
