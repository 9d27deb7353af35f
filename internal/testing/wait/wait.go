// Package wait lets tests wait for what another goroutine or process does.
//
// A test records events in a [Log] and waits for the events after a revision, so it cannot miss a state that only lasts
// a moment. A wait fails at the first failure that the test does not expect. [Until] waits in the same way for things
// that send no events, such as a file or a process.
package wait

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// Limit is the maximum duration of a wait. Only a failing test reaches it.
const Limit = 2 * time.Minute

const (
	initialPollInterval = 10 * time.Millisecond
	maxPollInterval     = 200 * time.Millisecond
	maxEventsShown      = 30 // how many events a failed wait prints
)

// Revision is the number of events that a log had at some moment. 0 is the beginning of the log.
type Revision int

// Log is an append-only list of events. The zero value is an empty log. It is safe for concurrent use.
type Log[E any] struct {
	// Unexpected returns an error for an event that must fail every wait. It may be nil, and must be set before the
	// first wait.
	Unexpected func(E) error

	mu        sync.Mutex
	events    []E
	endReason error
	changed   chan struct{} // closed at the next change
}

// Add appends an event.
func (l *Log[E]) Add(e E) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.events = append(l.events, e)
	l.notify()
}

// End records that no more events will come, for example because a process has exited. Waits fail with that reason once
// they have looked at all events.
func (l *Log[E]) End(reason error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.endReason = reason
	l.notify()
}

func (l *Log[E]) notify() {
	if l.changed != nil {
		close(l.changed)
		l.changed = nil
	}
}

// Revision returns the revision of the last event.
func (l *Log[E]) Revision() Revision {
	l.mu.Lock()
	defer l.mu.Unlock()
	return Revision(len(l.events))
}

// Since returns the events after a revision.
func (l *Log[E]) Since(from Revision) []E {
	events, _, _ := l.snapshot(from)
	return slices.Clone(events)
}

// snapshot returns the events after a revision, a channel that is closed at the next change, and the reason from End.
func (l *Log[E]) snapshot(from Revision) (events []E, changed <-chan struct{}, ended error) {
	l.mu.Lock()
	defer l.mu.Unlock()

	if l.changed == nil {
		l.changed = make(chan struct{})
	}

	return l.events[from:], l.changed, l.endReason
}

// For waits for the first event after a revision that matches, and returns it with its revision. An event that matches
// counts as expected, even if it is a failure. what completes the sentence "waiting for …".
func (l *Log[E]) For(t testing.TB, from Revision, what string, matches func(E) bool) (E, Revision) {
	t.Helper()
	return l.wait(t, from, what, matches, nil)
}

// Until waits until check returns nil. It calls check immediately, after new events, and at short intervals. The error
// of check says what it saw instead. The last such error is printed if the wait fails.
func (l *Log[E]) Until(t testing.TB, from Revision, what string, check func() error) {
	t.Helper()
	l.wait(t, from, what, func(E) bool { return false }, check)
}

// Until is like [Log.Until], without events. It only suits lasting states.
func Until(t testing.TB, what string, check func() error) {
	t.Helper()
	new(Log[struct{}]).Until(t, 0, what, check)
}

// True is like [Until], for a condition that has no error to report.
func True(t testing.TB, what string, condition func() bool) {
	t.Helper()
	Until(t, what, func() error {
		if !condition() {
			return errors.New("not yet")
		}
		return nil
	})
}

// Stop marks the error of a check as final, so that the wait fails immediately.
func Stop(err error) error { return finalError{err} }

type finalError struct{ error }

// wait blocks until matches accepts an event after the revision from, or until check, which may be nil, succeeds. It
// returns the accepted event, if any, and the revision that it has reached. It fails the test after Limit, on an
// unexpected event or a final error of check, and when the log ends.
func (l *Log[E]) wait(
	t testing.TB, from Revision, what string, matches func(E) bool, check func() error,
) (found E, at Revision) {
	t.Helper()

	limit := time.NewTimer(Limit)
	defer limit.Stop()

	var seen error
	fail := func(reason error) {
		t.Helper()
		t.Fatalf("waiting for %s: %v%s", what, reason, describeFailure(seen, l.Since(from)))
	}

	at = from
	for pause := initialPollInterval; ; pause = min(pause+pause/8, maxPollInterval) {
		events, changed, ended := l.snapshot(at)
		for _, e := range events {
			at++

			if matches(e) {
				return e, at
			}

			if l.Unexpected != nil {
				if err := l.Unexpected(e); err != nil {
					fail(err)
				}
			}
		}

		var again <-chan time.Time
		if check != nil {
			if seen = check(); seen == nil {
				return found, at
			}

			if stop, ok := errors.AsType[finalError](seen); ok {
				seen = nil
				fail(stop)
			}

			again = time.After(pause)
		}

		if ended != nil {
			fail(ended)
		}

		select {
		case <-changed:
		case <-again:
		case <-limit.C:
			fail(fmt.Errorf("gave up after %s", Limit))
		}
	}
}

// describeFailure describes what a failed wait saw: the result of its last check, and the last events.
func describeFailure[E any](seen error, events []E) string {
	var text strings.Builder
	if seen != nil {
		fmt.Fprintf(&text, "\nlast check: %v", seen)
	}

	if len(events) > 0 {
		fmt.Fprintf(&text, "\nlast events, of %d:", len(events))
	}

	for _, e := range events[max(0, len(events)-maxEventsShown):] {
		fmt.Fprintf(&text, "\n  %.300s", fmt.Sprint(e))
	}

	return text.String()
}
