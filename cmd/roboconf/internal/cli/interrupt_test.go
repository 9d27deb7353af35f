package cli

import (
	"context"
	"errors"
	"os"
	"testing"
	"testing/synctest"
	"time"
)

// Ctrl-C ends a run at once, however long it would last.
func TestARunCanBeLeft(t *testing.T) {
	ctx, interrupt := context.WithCancel(context.Background())
	endless := make(chan bool)
	defer close(endless)

	interrupt()
	_, err := Interruptible(ctx, func() bool { return <-endless })
	if !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want the interruption", err)
	}

	got, err := Interruptible(context.Background(), func() int { return 7 })
	if got != 7 || err != nil {
		t.Errorf("got %d, %v, want the result", got, err)
	}
}

// timeout(1) sends its signal twice within a moment. Only what comes later is a second Ctrl-C.
func TestOneSignalSentTwice(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		signals := make(chan os.Signal)
		over, end := context.WithCancel(t.Context())
		end()
		last, stop := UntilSignal(over, signals)
		defer stop()

		signals <- os.Interrupt
		synctest.Wait()
		if last.Err() != nil {
			t.Error("the same signal counts twice")
		}

		time.Sleep(2 * RepeatedSignalWindow)
		signals <- os.Interrupt
		synctest.Wait()
		if last.Err() == nil {
			t.Error("a second signal is not heard")
		}

		first, stop := UntilSignal(t.Context(), signals)
		defer stop()

		signals <- os.Interrupt
		synctest.Wait()
		if first.Err() == nil {
			t.Error("the first signal is not heard")
		}
	})
}
