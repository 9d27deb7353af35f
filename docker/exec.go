package docker

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/moby/moby/api/pkg/stdcopy"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/internal/i18n"
)

// exec runs a program in a container, sends it input, and returns its output. If the program fails, the error contains
// the output.
func (e *Engine) exec(ctx context.Context, id, input string, command ...string) (string, error) {
	var out bytes.Buffer
	err := e.execTo(ctx, id, client.ExecCreateOptions{Cmd: command}, input, &out, &out)
	if _, failed := errors.AsType[exitError](err); failed {
		err = i18n.Errorf("%w: %s", err, strings.TrimSpace(out.String()))
	}

	return out.String(), err
}

// exitError is the exit code of a failed program.
type exitError int

func (e exitError) Error() string { return fmt.Sprintf("exit code %d", int(e)) }

// execTo is like exec, but writes to stdout and stderr while the program runs.
func (e *Engine) execTo(
	ctx context.Context, id string, o client.ExecCreateOptions, input string, stdout, stderr io.Writer,
) error {
	session, err := e.startExec(ctx, id, o)
	if err != nil {
		return err
	}
	return e.finishExec(ctx, session, input, stdout, stderr)
}

// execSession is a process in a container that is waiting for its input.
type execSession struct {
	client.ExecAttachResult
	id string
}

// startExec starts a program in a container and attaches to its streams.
func (e *Engine) startExec(ctx context.Context, id string, o client.ExecCreateOptions) (*execSession, error) {
	o.AttachStdin = true
	o.AttachStdout = true
	o.AttachStderr = true

	created, err := e.api.ExecCreate(ctx, id, o)
	if err != nil {
		return nil, err
	}

	attached, err := e.api.ExecAttach(ctx, created.ID, client.ExecAttachOptions{})
	if err != nil {
		return nil, err
	}

	return &execSession{attached, created.ID}, nil
}

// finishExec sends input to a started program, copies its output until it exits, and closes the session. It returns an
// exitError if the program failed.
func (e *Engine) finishExec(ctx context.Context, session *execSession, input string, stdout, stderr io.Writer) error {
	defer session.Close()

	stop := context.AfterFunc(ctx, session.Close) // a blocked read ignores the context
	defer stop()

	if _, err := io.WriteString(session.Conn, input); err != nil {
		return err
	}

	if err := session.CloseWrite(); err != nil {
		return err
	}

	if _, err := stdcopy.StdCopy(stdout, stderr, session.Reader); err != nil {
		return errors.Join(ctx.Err(), err)
	}

	result, err := e.api.ExecInspect(ctx, session.id, client.ExecInspectOptions{})
	if err != nil {
		return err
	}
	if result.ExitCode != 0 {
		return exitError(result.ExitCode)
	}

	return nil
}
