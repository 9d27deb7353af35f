package server

import (
	"context"
	"encoding/json"
	"io"
	"sync"
	"sync/atomic"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/platform"
)

// runShell runs a program on a machine, with the request body as its input. It sends the program's output, and finally
// its exit code.
func runShell(ctx context.Context, f deployment.Handle, q api.ShellRequest, send func(api.ShellOutput) error) error {
	endSession, err := f.OpenSession(q.Command)
	if err != nil {
		return err
	}
	defer endSession()

	// mu guards send, which stdout and stderr share, and which must not be called after this function has returned.
	var mu sync.Mutex
	defer func() {
		mu.Lock()
		defer mu.Unlock()
		send = func(api.ShellOutput) error { return io.ErrClosedPipe }
	}()

	output := func(part api.ShellOutput) error {
		mu.Lock()
		defer mu.Unlock()
		return send(part)
	}

	t, closeInput := terminalOf(q)
	defer closeInput()

	t.Out = writerFunc(func(p []byte) error { return output(api.ShellOutput{Stdout: p}) })
	t.Err = writerFunc(func(p []byte) error { return output(api.ShellOutput{Stderr: p}) })

	var exit int
	if q.OneOff { // The exit code of the command is part of the output.
		err = deployment.RunOneOff(ctx, f, t, q)
	} else {
		exit, err = deployment.Shell(ctx, f, q.Path, t, q.Command...)
	}

	if err != nil {
		return err
	}

	return output(api.ShellOutput{Exit: &exit})
}

// terminalOf returns a terminal whose input and size come from the body of a request. The body is decoded in the
// background until closeInput is called.
func terminalOf(q api.ShellRequest) (t platform.Terminal, closeInput func() error) {
	var size atomic.Pointer[api.TerminalSize]
	size.Store(&q.TerminalSize)

	resized := make(chan struct{}, 1)
	if q.Width > 0 {
		t.Resized = resized
		t.Size = func() (int, int) {
			now := size.Load()
			return now.Width, now.Height
		}
	}

	in, w := io.Pipe()
	t.In = in
	go func() {
		defer w.Close()

		for body := json.NewDecoder(q.Content); ; {
			var part api.ShellInput
			if body.Decode(&part) != nil {
				return
			}

			if part.Size != nil {
				size.Store(part.Size)
				select {
				case resized <- struct{}{}:
				default: // a resize is already pending
				}
			} else if _, err := w.Write(part.Stdin); err != nil {
				return
			}
		}
	}()

	return t, in.Close
}

// writerFunc adapts a function to io.Writer.
type writerFunc func([]byte) error

func (w writerFunc) Write(p []byte) (int, error) { return len(p), w(p) }
