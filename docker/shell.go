package docker

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/moby/moby/api/pkg/stdcopy"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/internal/execwire"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/agentd/pid1"
	"github.com/roboconf/workbench/runtime/plugin/program"
	"github.com/roboconf/workbench/runtime/target"
)

// Terminal is the terminal or the streams of a user.
type Terminal struct {
	In       io.Reader
	Out, Err io.Writer
	// Size returns the size of the terminal in cells; nil when In, Out and Err are plain streams.
	Size func() (width, height int)
	// Resized receives a value when Size changes; nil for never.
	Resized <-chan struct{}
}

// shellRun stores the process id of the shell, so that it can be ended when the user disconnects. Engines would leave
// it running.
const shellRun = `echo $$ >"$1"; shift; exec "$@"`

// shellEnd sends SIGHUP to the shell.
const shellEnd = `kill -HUP "$(cat "$1")" 2>/dev/null; rm -f "$1"`

// Shell runs a program in a machine for a user until it ends or ctx is cancelled, which also ends the program. It
// returns the exit code.
func (h *Handler) Shell(ctx context.Context, s target.Spec, t Terminal, command ...string) (exit int, err error) {
	with, _ := h.read(s.Properties) // only the endpoint is needed
	e, err := h.engine(ctx, with.endpoint)
	if err == nil {
		exit, err = e.Shell(ctx, s.ID, t, command)
	}

	if absent(err) || conflicts(err) { // 404 and 409 of the Engine API, "Create an exec instance"
		stopped := Classify("open a shell on", s, err)
		stopped.Err = i18n.Errorf("its machine is stopped or being replaced")
		stopped.Fix = "try again when roboconf status shows it as started"
		return exit, stopped
	}

	return exit, failure("open a shell on", s, err)
}

// Shell is Handler.Shell for any container.
func (e *Engine) Shell(ctx context.Context, id string, t Terminal, command []string) (int, error) {
	if execwire.IsHelper(command) { // it needs nothing of the image, and ends with its input
		return e.runAttached(ctx, id, t, client.ExecCreateOptions{Cmd: command, WorkingDir: "/"})
	}

	dir, env, err := e.shellStart(ctx, id)
	if err != nil {
		return 0, err
	}

	note := fmt.Sprintf("/dev/shm/.roboconf-shell-%d", time.Now().UnixNano()) // every container can write there
	o := client.ExecCreateOptions{
		WorkingDir: dir,
		Env:        append(env, "TERM=xterm-256color"),
		Cmd:        append([]string{"sh", "-c", shellRun, "sh", note}, command...),
	}

	defer func() { // it has usually ended already
		last, cancel := context.WithTimeout(context.WithoutCancel(ctx), connectTimeout)
		defer cancel()
		_, _ = e.exec(last, id, "", "sh", "-c", shellEnd, "sh", note)
	}()

	return e.runAttached(ctx, id, t, o)
}

// runAttached runs a program with the streams of a user, and returns its exit code.
func (e *Engine) runAttached(ctx context.Context, id string, t Terminal, o client.ExecCreateOptions) (int, error) {
	tty := t.Size != nil
	o.AttachStdin = true
	o.AttachStdout = true
	o.AttachStderr = true
	o.TTY = tty

	made, err := e.api.ExecCreate(ctx, id, o)
	if err != nil {
		return 0, err
	}

	session, err := e.api.ExecAttach(ctx, made.ID, client.ExecAttachOptions{TTY: tty})
	if err != nil {
		return 0, err
	}
	defer session.Close()

	stop := context.AfterFunc(ctx, session.Close)
	defer stop()

	go func() { // ends with the input or the session, because a read from a terminal cannot be cancelled
		_, _ = io.Copy(session.Conn, t.In)
		_ = session.CloseWrite()
	}()

	ended := make(chan struct{})
	defer close(ended)

	if tty {
		go e.follow(ctx, made.ID, t, ended)
		_, err = io.Copy(t.Out, session.Reader)
	} else {
		_, err = stdcopy.StdCopy(t.Out, t.Err, session.Reader)
	}

	if ctx.Err() != nil {
		return 0, ctx.Err()
	}
	if err != nil && !errors.Is(err, io.EOF) {
		return 0, err
	}

	got, err := e.api.ExecInspect(ctx, made.ID, client.ExecInspectOptions{})
	return got.ExitCode, err
}

// shellStart returns the folder in which a shell begins, and its further variables. In an image that runs as it is,
// they are those of the program.
func (e *Engine) shellStart(ctx context.Context, id string) (dir string, env []string, err error) {
	got, err := e.api.ContainerInspect(ctx, id, client.ContainerInspectOptions{})
	if err != nil || !slices.Contains(got.Container.Config.Env, pid1.Variable+"=1") {
		return "/root", nil, err
	}

	if _, err = e.api.ContainerStatPath(ctx, id, client.ContainerStatPathOptions{Path: "/bin/sh"}); absent(err) {
		err = i18n.Errorf("its image has no /bin/sh")
		return "", nil, &target.Error{Op: i18n.Key("open a shell"), Target: Name, Class: target.Invalid, Err: err}
	}

	return "", program.EnvOf(got.Container.Config.Env), err
}

// follow sends the size of the terminal to the engine at the start, because the engine ignores the initial size, and
// after each change.
func (e *Engine) follow(ctx context.Context, id string, t Terminal, ended <-chan struct{}) {
	for {
		width, height := t.Size()

		// a wrong size is not worth an error
		_, _ = e.api.ExecResize(ctx, id, client.ExecResizeOptions{Width: uint(width), Height: uint(height)})

		select {
		case <-t.Resized:
		case <-ended:
			return
		}
	}
}
