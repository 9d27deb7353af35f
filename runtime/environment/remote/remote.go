// Package remote runs this program on the host of a manager.
//
// It uses the program ssh of this system, so the keys, jump hosts and known hosts of the user apply. One connection serves
// all calls.
package remote

import (
	"archive/tar"
	"bytes"
	"cmp"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/sshurl"
)

//go:embed host.sh
var script string

// Host is where a manager runs.
type Host struct{ user, name, port string }

// Parse reads an address such as ssh://ops@10.0.0.5:2222.
func Parse(address string) (Host, error) {
	user, name, port, err := sshurl.Parse(address)
	return Host{user, name, port}, err
}

// Name returns the name or address of the host.
func (h Host) Name() string { return h.name }

// String returns the host for users: ops@10.0.0.5.
func (h Host) String() string {
	if h.user == "" {
		return h.name
	}
	return h.user + "@" + h.name
}

// Connection runs commands on a host. It may be used by several goroutines.
type Connection struct {
	By    string // the user, for the log of the manager
	Quiet bool   // ssh asks nothing: the terminal shows something else
	// Folder is the application as the user named it, for the commands that the program there advises.
	Folder string
	// Confirmed is the environment whose name the user gave, so that the program there does not ask again.
	Confirmed string
	// Program is the name of the installed programs that Run calls; "" for the linked ones.
	Program string
	// Looks asks the program there to leave a manager as it is, whatever its version and its targets.
	Looks bool

	host Host
	dir  string // has the socket that all processes of ssh share; "" if they do not
}

// Connect returns a connection, which is made by the first command. Close must be called.
func Connect(h Host) (*Connection, error) {
	c := &Connection{host: h}
	if runtime.GOOS == "windows" { // its ssh cannot share connections
		return c, nil
	}
	var err error
	if c.dir, err = os.MkdirTemp("", "rbc-"); err != nil { // the path of a socket is short, see unix(7)
		return nil, fmt.Errorf("connect to %s: %w", h, err)
	}
	return c, nil
}

// Close ends the connection. Programs on the host go on.
func (c *Connection) Close() {
	if c.dir == "" {
		return
	}
	_ = c.ssh(context.Background(), "-O", "exit").Run() // there may be none
	_ = os.RemoveAll(c.dir)
}

// ssh returns a call of ssh with more options. What follows the host comes from the caller.
func (c *Connection) ssh(ctx context.Context, options ...string) *exec.Cmd {
	args := []string{"-o", "ServerAliveInterval=10", "-o", "Compression=yes"}
	if c.Quiet {
		args = append(args, "-o", "BatchMode=yes")
	}
	if c.dir != "" { // a killed client leaves a connection that ends by itself
		args = append(args, "-o", "ControlMaster=auto", "-o", "ControlPersist=30", "-o", "ControlPath="+filepath.Join(c.dir, "s"))
	}
	if c.host.port != "" {
		args = append(args, "-p", c.host.port)
	}
	cmd := exec.CommandContext(ctx, "ssh", append(append(args, options...), "--", c.host.String())...)
	cmd.WaitDelay = time.Second // before version 8.5, the process that keeps the connection keeps the output open too
	return cmd
}

// call runs a command of the script and returns what it says.
func (c *Connection) call(ctx context.Context, in io.Reader, command string, arguments ...string) (map[string]string, error) {
	var out, complaints bytes.Buffer
	cmd := Command{Stdin: in, Stdout: &out, Stderr: &complaints, ssh: c.ssh(ctx, "-T")}
	cmd.ssh.Args = append(cmd.ssh.Args, words(append([]string{command}, arguments...)...))
	if err := cmd.Run(); err != nil && !errors.Is(err, exec.ErrWaitDelay) {
		if text := strings.TrimSpace(complaints.String()); text != "" {
			err = errors.New(text[strings.LastIndexByte(text, '\n')+1:])
		}
		return nil, fmt.Errorf("%s on %s: %w", command, c.host, cmp.Or(ctx.Err(), err))
	}
	said := map[string]string{}
	for line := range strings.Lines(out.String()) {
		name, value, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "=")
		said[name] = value
	}
	return said, nil
}

// words is a call of the script for the shell of the account.
func words(arguments ...string) string {
	quoted := make([]string, len(arguments))
	for i, a := range arguments {
		quoted[i] = quote(a)
	}
	return "sh -c " + quote(script) + " sh " + strings.Join(quoted, " ")
}

func quote(word string) string { return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'" }

// The variables that pass Connection.Folder, Confirmed and Looks. They are no flags, because an older program on the
// host would refuse those.
const (
	FolderVariable    = "ROBOCONF_CLIENT_FOLDER"
	ConfirmedVariable = "ROBOCONF_CLIENT_CONFIRMED"
	LooksVariable     = "ROBOCONF_CLIENT_LOOKS"
)

// Draft is the suffix of a second folder with the files of an application, which its manager does not read. No escaped
// name ends like that.
const Draft = "%draft"

// Input is what a program on the host reads.
type Input int

// The kinds of input.
const (
	Nothing  Input = iota // the program ends with the connection
	Stream                // it reads what the caller sets as Stdin
	Terminal              // the same, and it gets a terminal
)

// Run returns the call of this program on the host. The exit code is that of the program; 255 if the connection failed
// (ssh(1), EXIT STATUS).
func (c *Connection) Run(ctx context.Context, reads Input, arguments ...string) *Command {
	kind, command := "-T", "run"
	switch reads {
	case Terminal:
		kind = "-tt" // also when the output is no terminal
	case Nothing:
		command = "watch"
	}
	cmd := c.ssh(ctx, kind, "-o", "LogLevel=ERROR")
	settings := "env " + quote(FolderVariable+"="+c.Folder) + " " + quote(ConfirmedVariable+"="+c.Confirmed) + " "
	settings += quote("ROBOCONF_PROGRAM="+c.Program) + " " + LooksVariable + "=" + strconv.FormatBool(c.Looks) + " "
	cmd.Args = append(cmd.Args, settings+words(append([]string{command, c.By}, arguments...)...))
	if reads == Nothing {
		_, _ = cmd.StdinPipe() // it stays open until the call or this process ends
	}
	return &Command{ssh: cmd}
}

// State is what a host has.
type State struct {
	System  string // of uname: "Linux x86_64"
	Root    string // folder of everything below
	Key     string // public key of the manager for the application
	Hosts   string // where that key was admitted, separated by commas
	Program string // the name of the linked programs, see Link; "" for none
	// Programs are the names of all installed programs.
	Programs []string
}

// Inspect returns what the host has. It makes the key of the manager.
func (c *Connection) Inspect(ctx context.Context, application string) (State, error) {
	said, err := c.call(ctx, nil, "look", application)
	return State{
		System: said["system"], Root: said["root"], Key: said["key"], Hosts: said["hosts"],
		Program: said["program"], Programs: strings.Fields(said["programs"]),
	}, err
}

// SetKnownHosts tells the manager of an application the keys of hosts, as lines of a known_hosts file.
func (c *Connection) SetKnownHosts(ctx context.Context, application, hosts string) error {
	_, err := c.call(ctx, strings.NewReader(hosts), "know", application)
	return err
}

// Install copies programs to the host under a name. It links them if the host has no others.
func (c *Connection) Install(ctx context.Context, name string, programs ...string) error {
	return c.send(ctx, func(w *tar.Writer) error {
		for _, p := range programs {
			if err := add(w, p); err != nil {
				return err
			}
		}
		return nil
	}, "install", name)
}

// Link makes installed programs those that commands use, and that start the managers with the host.
func (c *Connection) Link(ctx context.Context, name string) error {
	_, err := c.call(ctx, nil, "link", name)
	return err
}

// Files copies the files of an application to the host.
func (c *Connection) Files(ctx context.Context, application, dir string) error {
	return c.send(ctx, func(w *tar.Writer) error { return w.AddFS(os.DirFS(dir)) }, "files", application)
}

// Uninstall removes everything of an application; with the last one everything of this package.
func (c *Connection) Uninstall(ctx context.Context, application string) error {
	_, err := c.call(ctx, nil, "forget", application)
	return err
}

// send runs a command that reads an archive.
func (c *Connection) send(ctx context.Context, write func(*tar.Writer) error, command, argument string) error {
	in, out := io.Pipe()
	go func() {
		w := tar.NewWriter(out)
		err := write(w)
		if err == nil { // the script requires this last entry: GNU tar accepts an archive that ends after any entry
			err = w.WriteHeader(&tar.Header{Name: ".roboconf-complete", Mode: 0o600})
		}
		if err == nil {
			err = w.Close()
		}
		out.CloseWithError(err)
	}()
	defer in.Close()
	_, err := c.call(ctx, in, command, argument)
	return err
}

// add writes one file with its time, by which versions are told apart.
func add(w *tar.Writer, file string) error {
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
	head.Mode, head.Uname, head.Gname, head.Uid, head.Gid = 0o700, "", "", 0, 0
	if err := w.WriteHeader(head); err != nil {
		return err
	}
	_, err = io.Copy(w, f)
	return err
}
