// Package lsp implements a language server for the files of an application.
//
// One goroutine reads messages, one writes them, and one owns all state and applies changes in order. Requests are
// answered on goroutines of their own, from an immutable snapshot; their results return to the goroutine that owns the
// state.
package lsp

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"os"
	"runtime"
	"time"

	"github.com/roboconf/workbench/editor/lsp/rpc"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
)

// Options configures a server. The zero value is valid.
type Options struct {
	// Version is sent to the client.
	Version string
	// Language is the language of messages until the client sets another language.
	Language diag.Language
	// Log receives messages for developers. It may be nil.
	Log *slog.Logger
	// Simulate runs a simulation. It is nil if simulations are not available.
	Simulate Simulation
	// Parent is the ID of the process whose exit stops the server, until the client sends its own process ID. 0 means
	// none.
	Parent int
	// Alive reports whether a process is running. If it is nil, the operating system is asked. The server stops when
	// the process that started it exits.
	Alive func(pid int) bool
	// Temp is the folder for texts that the client displays. It defaults to the temporary folder of the system.
	Temp string
}

// Simulation simulates an application and returns the events as text. dir is the folder of the application, r is its
// content including unsaved text, and problems are its findings.
type Simulation func(ctx context.Context, dir string, r *load.Result, problems []diag.Problem) (string, error)

func (o Options) orDefaults() Options {
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	if o.Alive == nil {
		o.Alive = isProcessRunning
	}
	if o.Temp == "" {
		o.Temp = os.TempDir()
	}

	return o
}

// parentCheckInterval is how often the server checks that the parent process is still running.
const parentCheckInterval = 10 * time.Second

// maxBatchSize is the maximum number of messages that are processed before findings are published, if messages arrive
// without a pause.
const maxBatchSize = 256

// Serve communicates with a client until the client sends exit, its stream closes, its process exits, or ctx is done.
// The exit code is 0 if the client sent shutdown before, or if its stream closed, and 1 otherwise. Reading continues in
// the background until the stream is closed.
func Serve(ctx context.Context, in io.Reader, out io.Writer, o Options) (code int, err error) {
	ctx, cancel := context.WithCancel(ctx)
	s := newServer(ctx, rpc.NewOutbox(out), o.orDefaults())
	incoming := make(chan incomingMessage, maxBatchSize)
	go readMessages(ctx, in, incoming)
	code = s.loop(ctx, incoming)
	cancel()
	s.work.Wait()
	s.undoUnsavedMoves()
	s.removeTempDir()

	if err := s.out.Close(); err != nil && !errors.Is(err, io.ErrClosedPipe) {
		return 1, err
	}

	return code, nil
}

// incomingMessage is a message from the reader, or the reason why the bytes were not a valid message.
type incomingMessage struct {
	message rpc.Message
	err     *rpc.Error
	skipped string
}

// readMessages sends the messages of a stream to a channel, in order, until the stream is closed.
func readMessages(ctx context.Context, in io.Reader, to chan<- incomingMessage) {
	defer close(to)

	for r := rpc.NewReader(in); ; {
		content, err := r.Read()
		var a incomingMessage
		if skipped := (*rpc.BadFrame)(nil); errors.As(err, &skipped) {
			a.skipped = skipped.Reason
		} else if err != nil {
			return
		} else {
			a.message, a.err = rpc.Decode(content)
		}

		select {
		case to <- a:
		case <-ctx.Done():
			return
		}
	}
}

// loop is the main goroutine, which owns the state. It returns the exit code.
func (s *server) loop(ctx context.Context, incoming <-chan incomingMessage) int {
	parent := time.NewTicker(parentCheckInterval)
	defer parent.Stop()

	for {
		select {
		case a, open := <-incoming:
			if !open {
				return 0
			}
			s.handleMessage(a)
			s.handleQueuedMessages(incoming)
		case do := <-s.events:
			s.runRecovering("event", do)
			s.handleQueuedMessages(incoming)
		case <-parent.C:
			if s.parentPID > 0 && !s.Alive(s.parentPID) {
				s.Log.Info("the process that started the server is gone", "pid", s.parentPID)
				return 1
			}
		case <-ctx.Done():
			return 1
		}

		if s.phase == phaseExited {
			return s.exitCode
		}

		s.runRecovering("findings", s.syncAndPublish)
	}
}

// handleQueuedMessages processes the waiting messages, so that findings are computed once for several changes.
func (s *server) handleQueuedMessages(incoming <-chan incomingMessage) {
	for range maxBatchSize {
		select {
		case a, open := <-incoming:
			if !open || s.phase == phaseExited {
				return
			}
			s.handleMessage(a)
		case do := <-s.events:
			s.runRecovering("event", do)
		default:
			return
		}
	}
}

// maxParallelRequests returns the number of requests that are answered in parallel.
func maxParallelRequests() int { return max(2, runtime.GOMAXPROCS(0)) }
