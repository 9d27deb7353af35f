package session

import (
	"cmp"
	"context"
	"errors"
	"io"

	"github.com/roboconf/workbench/internal/execwire"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/agentd/pause"
)

// pauseContainer serves the mode execwire.Pause.
func (h *helper) pauseContainer(ctx context.Context, sharedFolders []string) (code int, err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, execwire.MaxPause, i18n.Errorf("two minutes have passed"))
	defer cancel()

	paused, err := pause.Container(ctx)
	if err != nil {
		return execwire.PauseFailed, err
	}

	// The wait runs apart, because a file system or a client that hangs must not prolong the pause.
	ended := make(chan error, 1)
	go func() { ended <- h.holdPause(ctx, sharedFolders) }()

	select {
	case err = <-ended:
	case <-ctx.Done():
	}

	if err := errors.Join(cmp.Or(context.Cause(ctx), err), paused.Resume()); err != nil {
		return execwire.PauseFailed, err
	}

	return 0, nil
}

// holdPause tells the client that the files can be copied, and waits for the end of its input.
func (h *helper) holdPause(ctx context.Context, sharedFolders []string) error {
	for _, folder := range sharedFolders {
		if err := pause.Sync(folder); err != nil {
			return err
		}
	}

	if err := h.Send(execwire.Ready, nil); err != nil {
		return err
	}

	return h.copyInput(ctx, io.Discard)
}

// resumeContainer serves the mode execwire.Resume.
func (h *helper) resumeContainer() error {
	if err := pause.ResumeContainer(); err != nil {
		return err
	}

	return h.Send(execwire.Ready, nil)
}
