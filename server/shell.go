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

// shell runs a program on a machine, with the body of the request as its input.
func shell(ctx context.Context, f deployment.Handle, q api.ShellRequest, send func(api.ShellOutput) error) error {
	var mu sync.Mutex // for send, which two streams share and which ends with this function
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

	exit, err := deployment.Shell(ctx, f, q.Path, t, q.Command...)
	if err != nil {
		return err
	}

	return output(api.ShellOutput{Exit: &exit})
}

// terminalOf returns the input and the size that a request sends, until closeInput is called.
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
				default: // a change is pending
				}
			} else if _, err := w.Write(part.Stdin); err != nil {
				return
			}
		}
	}()

	return t, in.Close
}

type writerFunc func([]byte) error

func (w writerFunc) Write(p []byte) (int, error) { return len(p), w(p) }
