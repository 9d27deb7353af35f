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
	// Size returns the size of the terminal in cells. It is nil if In, Out and Err are plain streams.
	Size func() (width, height int)
	// Resized receives a value when Size changes. It may be nil.
	Resized <-chan struct{}
}

// shellRunScript stores the process ID of the shell, so that the shell can be stopped when the user disconnects.
// Engines would leave it running.
const shellRunScript = `echo $$ >"$1"; shift; exec "$@"`

// shellHangUpScript sends SIGHUP to the shell.
const shellHangUpScript = `kill -HUP "$(cat "$1")" 2>/dev/null; rm -f "$1"`

// Shell runs a program in a machine for a user, and returns its exit code. Cancelling ctx stops the program.
func (h *Handler) Shell(ctx context.Context, spec target.Spec, t Terminal, command ...string) (exit int, err error) {
	cfg, _ := h.parseSettings(spec.Properties) // only the endpoint is needed
	e, err := h.engineAt(ctx, cfg.endpoint)
	if err == nil {
		exit, err = e.Shell(ctx, spec.ID, t, command)
	}

	if isNotFound(err) || isConflict(err) { // 404 and 409 of the Engine API, "Create an exec instance"
		stopped := Classify("open a shell on", spec, err)
		stopped.Err = i18n.Errorf("its machine is stopped or being replaced")
		stopped.Fix = "try again when roboconf status shows it as started"
		return exit, stopped
	}

	return exit, toTargetError("open a shell on", spec, err)
}

// Shell is like Handler.Shell for any container.
func (e *Engine) Shell(ctx context.Context, id string, t Terminal, command []string) (int, error) {
	if execwire.IsHelper(command) { // a helper needs nothing from the image, and exits when its input is closed
		return e.runAttached(ctx, id, t, client.ExecCreateOptions{Cmd: command, WorkingDir: "/"})
	}

	dir, env, err := e.shellEnvironment(ctx, id)
	if err != nil {
		return 0, err
	}

	pidFile := fmt.Sprintf("/dev/shm/.roboconf-shell-%d", time.Now().UnixNano()) // every container can write there
	o := client.ExecCreateOptions{
		WorkingDir: dir,
		Env:        append(env, "TERM=xterm-256color"),
		Cmd:        append([]string{"sh", "-c", shellRunScript, "sh", pidFile}, command...),
	}

	defer func() { // the shell has usually exited already
		cleanupCtx, cancel := context.WithTimeout(context.WithoutCancel(ctx), connectTimeout)
		defer cancel()
		_, _ = e.exec(cleanupCtx, id, "", "sh", "-c", shellHangUpScript, "sh", pidFile)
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

	created, err := e.api.ExecCreate(ctx, id, o)
	if err != nil {
		return 0, err
	}

	session, err := e.api.ExecAttach(ctx, created.ID, client.ExecAttachOptions{TTY: tty})
	if err != nil {
		return 0, err
	}
	defer session.Close()

	stop := context.AfterFunc(ctx, session.Close)
	defer stop()

	// This goroutine stops with the input or the session, because a read from a terminal cannot be cancelled.
	go func() {
		_, _ = io.Copy(session.Conn, t.In)
		_ = session.CloseWrite()
	}()

	ended := make(chan struct{})
	defer close(ended)

	if tty {
		go e.forwardResizes(ctx, created.ID, t, ended)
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

	got, err := e.api.ExecInspect(ctx, created.ID, client.ExecInspectOptions{})
	return got.ExitCode, err
}

// shellEnvironment returns the folder in which a shell starts, and its additional environment variables. In a machine
// that runs an unmodified image, the shell gets the folder and the variables of the program.
func (e *Engine) shellEnvironment(ctx context.Context, id string) (dir string, env []string, err error) {
	got, err := e.api.ContainerInspect(ctx, id, client.ContainerInspectOptions{})
	if err != nil || !slices.Contains(got.Container.Config.Env, pid1.Variable+"=1") {
		return "/root", nil, err
	}

	if _, err = e.api.ContainerStatPath(ctx, id, client.ContainerStatPathOptions{Path: "/bin/sh"}); isNotFound(err) {
		err = i18n.Errorf("its image has no /bin/sh")
		return "", nil, &target.Error{Op: i18n.Key("open a shell"), Target: Name, Class: target.Invalid, Err: err}
	}

	return "", program.EnvOf(got.Container.Config.Env), err
}

// forwardResizes sends the size of the terminal to the engine after each change. It also sends it at the start, because
// the engine ignores the initial size.
func (e *Engine) forwardResizes(ctx context.Context, id string, t Terminal, ended <-chan struct{}) {
	for {
		width, height := t.Size()

		// A wrong size is not worth an error.
		_, _ = e.api.ExecResize(ctx, id, client.ExecResizeOptions{Width: uint(width), Height: uint(height)})

		select {
		case <-t.Resized:
		case <-ended:
			return
		}
	}
}
