package client

import (
	"context"
	"encoding/json"
	"io"

	"github.com/roboconf/workbench/runtime/api"
)

// Streams are the standard streams of a program that runs on a machine.
type Streams struct {
	In       io.Reader
	Out, Err io.Writer
	Sizes    <-chan api.TerminalSize // the size changes of the terminal; may be nil
}

// Shell runs a program on a machine, and returns its exit code. A read of s.In may still be pending when Shell returns.
func (c *Client) Shell(ctx context.Context, q api.ShellRequest, s Streams) (exit int, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	body, w := io.Pipe()
	defer body.Close()

	q.Content = body
	input := shellInput{w}
	go func() {
		_, _ = io.Copy(input, s.In) // a read error ends the input
		_ = w.Close()
	}()

	go func() {
		for {
			select {
			case size := <-s.Sizes:
				_ = input.send(api.ShellInput{Size: &size}) // the input may already be closed
			case <-ctx.Done():
				return
			}
		}
	}()

	err = Follow(ctx, c, api.PostShell, q, func(part api.ShellOutput) (err error) {
		switch {
		case part.Exit != nil:
			exit = *part.Exit
			return errStopReading
		case part.Stderr != nil:
			_, err = s.Err.Write(part.Stderr)
		default:
			_, err = s.Out.Write(part.Stdout)
		}

		return err
	})

	switch err {
	case errStopReading:
		return exit, nil
	case nil:
		return 0, api.ErrEnded
	}

	return 0, err
}

// shellInput writes the body of an api.ShellRequest. The pipe keeps the lines of concurrent calls from being mixed.
type shellInput struct{ pipe *io.PipeWriter }

func (w shellInput) send(part api.ShellInput) error { return json.NewEncoder(w.pipe).Encode(part) }

// Write sends p as standard input of the program.
func (w shellInput) Write(p []byte) (int, error) { return len(p), w.send(api.ShellInput{Stdin: p}) }
