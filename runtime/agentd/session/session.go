// Package session serves roboconf exec or forward on a machine.
//
// A helper process asks the agent for the context of an instance, so that no secret is on a command line or leaves the
// machine unasked. After that it no longer needs the agent. Package execwire defines its protocol with the client.
package session

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/roboconf/workbench/internal/execwire"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/plugin/service"
)

// These are the exit codes of a shell (POSIX, Shell Command Language, 2.8.2).
const (
	exitCannotRun  = 126
	exitNotFound   = 127
	exitSignalBase = 128
)

// hangUpTime is how long a program may continue after its client has disconnected.
const hangUpTime = 5 * time.Second

// deliveryTime is how long a slow client may take to read the rest of the output after the program has exited.
const deliveryTime = time.Hour

// Main runs this process as a helper. It must have been started through execwire.Link.
func Main(ctx context.Context, q execwire.Request) {
	detach()
	Serve(ctx, filepath.Dir(os.Args[0]), q, os.Stdin, os.Stdout)

	if q.Mode == execwire.Pipes || q.Mode == execwire.Plain {
		awaitDisconnection(ctx, os.Stdin)
	}
}

// awaitDisconnection waits until the client has closed the input, which it does after the Exit frame. Kubernetes can
// drop the output that is still on its way when a process exits.
func awaitDisconnection(ctx context.Context, in io.Reader) {
	ctx, cancel := context.WithTimeout(ctx, deliveryTime)
	defer cancel()

	go func() {
		_, _ = io.Copy(io.Discard, in) // An error is a disconnection too.
		cancel()
	}()

	<-ctx.Done()
}

// helper is the machine's side of a session.
type helper struct {
	execwire.Sender
	input      chan []byte // closed at the end of the input
	sizes      chan string // holds the latest size of the terminal
	interrupts chan struct{}
	terminates chan struct{}
	info       []byte // the payload of the Ready frame of a command

	pools        chan string // holds the latest line of the Pools frames
	partialPools []byte      // the beginning of the next line
}

// Serve answers a request, with the socket of the agent in dir.
func Serve(ctx context.Context, dir string, q execwire.Request, in io.Reader, out io.Writer) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	switch q.Mode {
	case execwire.Multiplex:
		execwire.ServeMux(ctx, in, out, func(q execwire.Request, c io.ReadWriter) { Serve(ctx, dir, q, c, c) })
	case execwire.OneOff:
		serveOneOff(ctx, q.Args, in, out)
	default:
		serve(ctx, in, out, func(ctx context.Context, h *helper) (int, error) { return h.serveRequest(ctx, dir, q) })
	}
}

// serve exchanges frames with a client while work runs, and finally sends the result of work.
func serve(ctx context.Context, in io.Reader, out io.Writer, work func(context.Context, *helper) (int, error)) {
	ctx, disconnect := context.WithCancel(ctx)
	defer disconnect()

	h := &helper{
		Sender:     execwire.Sender{To: out},
		input:      make(chan []byte, execwire.Window),
		sizes:      make(chan string, 1),
		interrupts: make(chan struct{}, 1),
		terminates: make(chan struct{}, 1),
		pools:      make(chan string, 1),
	}

	go func() {
		h.receiveFrames(in)
		disconnect()
	}()

	done := make(chan struct{})
	go func() {
		defer close(done)
		_, _ = io.WriteString(out, execwire.Greeting) // receiveFrames notices a client that is gone
		code, err := work(ctx, h)
		_ = h.Send(execwire.Exit, append([]byte{byte(code)}, i18n.FromError(err).Pack()...))
	}()

	select {
	case <-done:
	case <-ctx.Done():
	}

	select {
	case <-done:
	case <-time.After(2 * hangUpTime): // nothing reads the output
	}
}

// serveRequest serves a request according to its mode, and returns the exit code.
func (h *helper) serveRequest(ctx context.Context, dir string, q execwire.Request) (code int, err error) {
	switch q.Mode {
	case execwire.Flush:
		return 0, h.flushRedis(ctx, dir, q.Args)
	case execwire.Pause:
		return h.pauseContainer(ctx, q.Args)
	case execwire.Resume:
		return 0, h.resumeContainer()
	case execwire.Export:
		return h.exportContext(dir, q.Path)
	case execwire.FollowPools:
		return 0, h.sendPools(ctx, dir)
	case execwire.Plain:
		return h.runCommand(ctx, service.ExecContext{Env: os.Environ()}, "", q.Args)
	}

	instance, err := queryAgent(dir, q.Path)
	if err != nil {
		return 0, err
	}

	instance, err = applyOptions(instance, q.Options)
	switch {
	case err != nil:
		return exitCannotRun, err
	case q.Mode == execwire.Describe:
		info, err := json.Marshal(execwire.Info{Port: instance.Port, URL: instance.URL, Network: execwire.Network()})
		return 0, errors.Join(err, h.Send(execwire.Ready, info))
	case q.Mode == execwire.Connect && len(q.Args) == 1:
		return 0, h.relayPort(ctx, instance, q.Args[0])
	case q.Mode == execwire.Terminal && len(q.Args) > 0:
		return h.runCommand(ctx, instance, q.Args[0], q.Args[1:])
	case q.Mode == execwire.Pipes:
		return h.runCommand(ctx, instance, "", q.Args)
	}

	return 0, errors.ErrUnsupported
}

// receiveFrames reads the frames of the client until it disconnects.
func (h *helper) receiveFrames(in io.Reader) {
	for open := true; ; {
		switch kind, payload, err := execwire.ReadFrame(in); {
		case err != nil:
			return
		case kind == execwire.Input && open:
			h.input <- payload
		case kind == execwire.InputEnd && open:
			open = false
			close(h.input)
		case kind == execwire.Resize:
			sendLatest(h.sizes, string(payload))
		case kind == execwire.Interrupt:
			sendLatest(h.interrupts, struct{}{})
		case kind == execwire.Terminate:
			sendLatest(h.terminates, struct{}{})
		case kind == execwire.Pools:
			h.receivePools(payload)
		}
	}
}

// sendLatest puts a value into a channel, replacing a value that was not received yet. The channel must have the
// capacity 1 and a single sender.
func sendLatest[T any](latest chan T, value T) {
	select {
	case <-latest:
	default:
	}
	latest <- value
}

// copyInput writes the input of the client to a writer until its end. After a disconnection it returns an error,
// because the program must not mistake half of its input for the whole.
func (h *helper) copyInput(ctx context.Context, to io.Writer) error {
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()

		case part, more := <-h.input:
			if !more {
				return nil
			}

			if _, err := to.Write(part); err != nil {
				return err
			}

			_ = h.Send(execwire.Consumed, nil) // receiveFrames notices a client that is gone
		}
	}
}
