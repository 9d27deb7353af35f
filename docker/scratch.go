package docker

import (
	"bytes"
	"context"
	"errors"

	"github.com/moby/moby/client"
)

// Scratch is a container in which scripts run, with the folder and the variables of its image. It ends with this process.
type Scratch struct{ container *buildContainer }

// OpenScratch starts a container of an image that has a shell.
func (e *Engine) OpenScratch(ctx context.Context, image string) (*Scratch, error) {
	c, err := e.openContainer(ctx, "", image, nil, "none")
	return &Scratch{c}, err
}

// ScriptError is the standard error of a script that has failed.
type ScriptError struct{ Output string }

func (e *ScriptError) Error() string { return e.Output }

// Run runs a script that reads all its input before it writes, and returns its standard output.
func (s *Scratch) Run(ctx context.Context, script string, input []byte) ([]byte, error) {
	var out, complaints bytes.Buffer
	o := client.ExecCreateOptions{Cmd: []string{"sh", "-c", script}}
	err := s.container.engine.execTo(ctx, s.container.id, o, string(input), &out, &complaints)
	if _, failed := errors.AsType[exitError](err); failed {
		err = &ScriptError{complaints.String()}
	}
	return out.Bytes(), err
}

// Close removes the container.
func (s *Scratch) Close(ctx context.Context) error { return s.container.close(ctx) }
