package docker

import (
	"bytes"
	"context"
	"errors"
	"strings"

	"github.com/moby/moby/client"
)

// Scratch is a container in which scripts run, with the working directory and the environment of its image. It is
// removed when this process exits.
type Scratch struct {
	container *buildContainer
	// next is the shell for the next script, or nil. It is started in advance, because that takes a tenth of a second.
	next *execSession
	out  bytes.Buffer
}

// OpenScratch starts a container of an image that has a shell.
func (e *Engine) OpenScratch(ctx context.Context, image string) (*Scratch, error) {
	c, err := e.openContainer(ctx, "", image, nil, "none")
	return &Scratch{container: c}, err
}

// ScriptError is the standard error of a script that has failed.
type ScriptError struct{ Output string }

func (e *ScriptError) Error() string { return e.Output }

// Run runs a script, which must read all its input before it writes. The returned standard output is valid until the
// next call.
func (s *Scratch) Run(ctx context.Context, script string, input []byte) ([]byte, error) {
	if s.next == nil {
		if err := s.startShell(ctx); err != nil {
			return nil, err
		}
	}

	var stderr bytes.Buffer
	s.out.Reset()

	line := strings.NewReplacer(`\`, `\\`, "\n", `\n`).Replace(script) + "\n"
	err := s.container.engine.finishExec(ctx, s.next, line+string(input), &s.out, &stderr)
	alive := s.startShell(ctx) == nil // otherwise the shell may have been killed with its container
	if _, failed := errors.AsType[exitError](err); failed && alive {
		err = &ScriptError{stderr.String()}
	}

	return s.out.Bytes(), err
}

// startShell starts a shell that runs the first line of its input as a script. The engine answers before the process
// exists.
func (s *Scratch) startShell(ctx context.Context) (err error) {
	o := client.ExecCreateOptions{Cmd: []string{"sh", "-c", `IFS= read -r line && eval "$(printf %b "$line")"`}}
	s.next, err = s.container.engine.startExec(ctx, s.container.id, o)
	return err
}

// Close removes the container.
func (s *Scratch) Close(ctx context.Context) error {
	if s.next != nil {
		s.next.Close()
	}
	return s.container.close(ctx)
}
