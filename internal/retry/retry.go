// Package retry waits between the attempts of an operation, until its context is done.
//
// It uses only timers of the standard library, so tests can run it in the virtual time of testing/synctest. State
// machines must not use it, because they have no clock.
package retry

import (
	"context"
	"time"
)

// Sleep waits for a duration. If ctx is done first, it returns the error of ctx.
func Sleep(ctx context.Context, d time.Duration) error {
	timer := time.NewTimer(d)
	defer timer.Stop()

	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Poll checks a condition immediately and then at each interval, and reports whether it became true before ctx was
// done. The time that a check takes counts as part of the interval.
func Poll(ctx context.Context, interval time.Duration, condition func() bool) bool {
	ticker := time.NewTicker(interval)
	defer ticker.Stop()

	for !condition() {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return false
		}
	}

	return true
}

// The limits of the pauses of Until.
const (
	minPause = time.Millisecond
	maxPause = 250 * time.Millisecond
)

// Until is like Poll, for a wait that may take anything from milliseconds to minutes. Each pause is a twentieth of the
// time waited so far, so it adds little to that time.
func Until(ctx context.Context, condition func() bool) bool {
	start := time.Now()
	for !condition() {
		pause := min(max(time.Since(start)/20, minPause), maxPause)
		if Sleep(ctx, pause) != nil {
			return false
		}
	}

	return true
}

// Backoff is a series of pauses, each twice as long as the previous one, up to a limit.
type Backoff struct {
	next, limit time.Duration
}

// NewBackoff returns a Backoff that begins with the pause first, and grows up to limit.
func NewBackoff(first, limit time.Duration) *Backoff {
	return &Backoff{next: first, limit: limit}
}

// Sleep waits for the next pause of the series. If ctx is done first, it returns the error of ctx.
func (b *Backoff) Sleep(ctx context.Context) error {
	pause := b.next
	b.next = min(2*pause, b.limit)

	return Sleep(ctx, pause)
}
