package client

import (
	"context"
	"encoding/json"
	"io"

	"github.com/roboconf/workbench/runtime/api"
)

// Streams are those of a program on a machine.
type Streams struct {
	In       io.Reader
	Out, Err io.Writer
	Sizes    <-chan api.TerminalSize // the changes of a terminal; may be nil
}

// Shell runs a program on a machine, and returns its exit code. A read of the input may be pending then.
func (c *Client) Shell(ctx context.Context, q api.ShellRequest, s Streams) (exit int, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	body, w := io.Pipe()
	defer body.Close()

	q.Content = body
	input := shellInput{w}
	go func() {
		_, _ = io.Copy(input, s.In) // an input that fails has ended
		_ = w.Close()
	}()

	go func() {
		for {
			select {
			case size := <-s.Sizes:
				_ = input.send(api.ShellInput{Size: &size}) // the input may have ended
			case <-ctx.Done():
				return
			}
		}
	}()

	err = Follow(ctx, c, api.PostShell, q, func(part api.ShellOutput) (err error) {
		switch {
		case part.Exit != nil:
			exit = *part.Exit
			return errEnough
		case part.Stderr != nil:
			_, err = s.Err.Write(part.Stderr)
		default:
			_, err = s.Out.Write(part.Stdout)
		}

		return err
	})

	switch err {
	case errEnough:
		return exit, nil
	case nil:
		return 0, api.ErrEnded
	}

	return 0, err
}

// shellInput writes the body of an api.ShellRequest. A pipe keeps the lines of concurrent calls apart.
type shellInput struct{ pipe *io.PipeWriter }

func (w shellInput) send(part api.ShellInput) error { return json.NewEncoder(w.pipe).Encode(part) }

func (w shellInput) Write(p []byte) (int, error) { return len(p), w.send(api.ShellInput{Stdin: p}) }
