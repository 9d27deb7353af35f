package stage

import (
	"cmp"
	"context"
	"errors"
	"io"
	"strings"
	"sync"
	"time"

	"github.com/roboconf/workbench/internal/execwire"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

// resumeTimeout is how long a helper may take to confirm that its machine runs again.
const resumeTimeout = 30 * time.Second

// whilePaused pauses machines, calls do, and resumes them. Their connections stay open, and their requests wait. The
// context of do is canceled as soon as one of them runs again.
func (s *stage) whilePaused(
	ctx context.Context, writers []writer, o target.CollectOptions, do func(context.Context) error,
) error {
	var paths []string
	for _, w := range writers {
		paths = append(paths, w.Key.Scope)
	}
	defer o.Pausing(paths)()

	ctx, end := context.WithCancelCause(ctx)
	defer end(nil)

	var pausing, holding sync.WaitGroup
	results := make([]error, len(writers))
	for i, w := range writers {
		pausing.Add(1)
		holding.Go(func() {
			isPaused := sync.OnceFunc(pausing.Done)
			defer isPaused()

			results[i] = s.holdPause(ctx, w, isPaused)
			end(results[i])
		})
	}

	pausing.Wait()
	if ctx.Err() == nil {
		end(cmp.Or(do(ctx), errCopied))
	}
	holding.Wait()

	if err := context.Cause(ctx); !errors.Is(err, errCopied) {
		return err
	}

	return cmp.Or(results...)
}

// errCopied ends a pause after a successful copy.
var errCopied = errors.New("copied")

// holdPause pauses a machine, calls isPaused, and resumes the machine when ctx is canceled. It returns an error unless
// the machine was paused for all that time.
func (s *stage) holdPause(ctx context.Context, w writer, isPaused func()) error {
	// The connection outlasts ctx, because the helper must confirm the pause at its end.
	connection, disconnect := context.WithCancel(context.WithoutCancel(ctx))
	defer disconnect()

	input, endInput := io.Pipe()
	defer endInput.Close()
	defer context.AfterFunc(ctx, func() {
		_ = endInput.Close() // Closing a pipe does not fail.
		time.AfterFunc(resumeTimeout, disconnect)
	})()

	request := execwire.Request{Mode: execwire.Pause, Path: w.Key.Scope, Args: w.sharedFolders}
	session, err := execwire.Open(connection, s.transportTo(w.machine), request)
	if err != nil {
		return s.explainFailedPause(ctx, w, i18n.Errorf("pause %s: %w", w.Key.Scope, err))
	}

	isPaused()

	_, err = session.Run(input, io.Discard, io.Discard)
	if err == nil && ctx.Err() == nil {
		err = io.ErrUnexpectedEOF
	}
	if err != nil {
		return s.explainFailedPause(ctx, w, i18n.Errorf(
			"%s did not stay paused for the copy, which may take two minutes at most: %w", w.Key.Scope, err))
	}

	return nil
}

// explainFailedPause returns the error for a pause that has failed. Unless the helper itself has reported the failure,
// it may have been killed, so another helper continues the processes.
func (s *stage) explainFailedPause(ctx context.Context, w writer, err error) error {
	failure, isReported := errors.AsType[*execwire.Failure](err)
	if isReported && failure.Code != execwire.PauseFailed {
		return i18n.Errorf("%s has the agent of an earlier release, which cannot pause it for a backup; "+
			"replace the machine with roboconf drift --replace %[1]s", w.Key.Scope)
	}
	if isReported {
		return err
	}

	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), resumeTimeout)
	defer cancel()

	// If this fails too, the machine is gone or cannot be reached, and a helper that still runs resumes it by itself.
	request := execwire.Request{Mode: execwire.Resume, Path: w.Key.Scope}
	if session, openErr := execwire.Open(ctx, s.transportTo(w.machine), request); openErr == nil {
		_, _ = session.Run(strings.NewReader(""), io.Discard, io.Discard)
	}

	return err
}
