package retry

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

const ms = time.Millisecond

func TestSleep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()

		start := time.Now()
		if err := Sleep(ctx, time.Second); err != nil || time.Since(start) != time.Second {
			t.Errorf("got %v after %v, want no error after 1s", err, time.Since(start))
		}

		err := Sleep(ctx, time.Hour)
		if !errors.Is(err, context.DeadlineExceeded) || time.Since(start) != 3*time.Second {
			t.Errorf("got %v after %v, want the error of the context after 3s", err, time.Since(start))
		}
	})
}

func TestPollKeepsItsIntervalWithSlowChecks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		var checks []time.Duration
		ok := Poll(t.Context(), 100*ms, func() bool {
			checks = append(checks, time.Since(start))
			time.Sleep(30 * ms)
			return len(checks) == 3
		})

		if want := []time.Duration{0, 100 * ms, 200 * ms}; !ok || !slices.Equal(checks, want) {
			t.Errorf("got %v with checks at %v, want true with checks at %v", ok, checks, want)
		}
	})
}

func TestUntilAddsLittleToTheWait(t *testing.T) {
	for wait, maxDelay := range map[time.Duration]time.Duration{
		0:           0,
		5 * ms:      ms,
		time.Second: 50 * ms,
		time.Hour:   250 * ms,
	} {
		synctest.Test(t, func(t *testing.T) {
			start := time.Now()
			ok := Until(t.Context(), func() bool { return time.Since(start) >= wait })

			if delay := time.Since(start) - wait; !ok || delay > maxDelay {
				t.Errorf("a wait of %v: got %v with a delay of %v, want true within %v", wait, ok, delay, maxDelay)
			}
		})
	}
}

func TestPollingStopsWithTheContext(t *testing.T) {
	for name, poll := range map[string]func(context.Context, func() bool) bool{
		"Poll":  func(ctx context.Context, condition func() bool) bool { return Poll(ctx, time.Minute, condition) },
		"Until": Until,
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()

			start := time.Now()
			if ok := poll(ctx, func() bool { return false }); ok || time.Since(start) != time.Second {
				t.Errorf("%s: got %v after %v, want false after 1s", name, ok, time.Since(start))
			}

			if !poll(ctx, func() bool { return true }) {
				t.Errorf("%s does not check the condition when the context is already done", name)
			}
		})
	}
}

func TestBackoffDoublesUpToItsLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		backoff := NewBackoff(10*ms, 50*ms)
		for _, want := range []time.Duration{10 * ms, 20 * ms, 40 * ms, 50 * ms, 50 * ms} {
			start := time.Now()
			if err := backoff.Sleep(t.Context()); err != nil || time.Since(start) != want {
				t.Errorf("got %v after %v, want no error after %v", err, time.Since(start), want)
			}
		}

		ctx, cancel := context.WithCancel(t.Context())
		cancel()

		if err := backoff.Sleep(ctx); !errors.Is(err, context.Canceled) {
			t.Errorf("got %v, want the error of the context", err)
		}
	})
}
