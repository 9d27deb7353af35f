package cli

import (
	"context"
	"os"
	"time"
)

// RepeatedSignalWindow is how long a repeated signal counts as the same one, because timeout(1) signals the program and
// its process group, and npm forwards signals that the terminal already sent.
const RepeatedSignalWindow = 300 * time.Millisecond

// UntilSignal returns a context that is cancelled by the next signal, and not by ctx. If ctx is already cancelled,
// signals are ignored for the duration RepeatedSignalWindow, because they repeat the signal that cancelled it.
func UntilSignal(ctx context.Context, signals <-chan os.Signal) (context.Context, context.CancelFunc) {
	next, cancel := context.WithCancel(context.WithoutCancel(ctx))
	var ignoreUntil <-chan time.Time
	if ctx.Err() != nil {
		ignoreUntil = time.After(RepeatedSignalWindow)
	}

	go func() {
		for {
			select {
			case <-ignoreUntil:
				ignoreUntil = nil
			case <-signals:
				if ignoreUntil == nil {
					cancel()
				}
			case <-next.Done():
				return
			}
		}
	}()

	return next, cancel
}

// Interruptible calls run, but returns early if ctx is cancelled. run then continues in the background, so it must not
// hold resources.
func Interruptible[T any](ctx context.Context, run func() T) (result T, err error) {
	done := make(chan T, 1)
	go func() { done <- run() }()
	select {
	case result = <-done:
		return result, nil
	case <-ctx.Done():
		return result, ctx.Err()
	}
}
