// Package feedtest records the events of a manager for a test to wait on.
package feedtest

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// Event is an event of a manager that prints as one line.
type Event struct{ feed.Event }

func (e Event) String() string {
	words := []string{e.Time.Format("15:04:05.000"), string(e.What), e.Path, e.Machine}
	if e.From != e.To {
		words = append(words, e.From.String(), "->", e.To.String())
	}

	words = append(words, e.Cause.String(), e.Text.String())
	if e.Failure != nil {
		words = append(words, "("+e.Failure.String()+")")
	}

	return strings.Join(slices.DeleteFunc(words, func(w string) bool { return w == "" }), " ")
}

// Log holds the events of a manager. A failed action, a lost machine or damaged data make every wait fail, unless the
// test expects them.
type Log struct {
	wait.Log[Event]

	mu       sync.Mutex
	expected []string
}

// Record records the events that follow delivers, until the test finishes. follow typically calls [feed.Feed.Follow].
// Once follow has returned, waits fail with its error.
func Record(t testing.TB, follow func(ctx context.Context, take func(feed.Event) error) error) *Log {
	l := &Log{}
	l.Unexpected = l.checkExpected

	var running sync.WaitGroup
	running.Go(func() {
		err := follow(t.Context(), func(e feed.Event) error {
			l.Add(Event{e})
			return nil
		})
		l.End(fmt.Errorf("the manager sends no more events: %w", err))
	})

	t.Cleanup(running.Wait)

	return l
}

// Expect allows failures of the instances at these paths and below them, from now on. "/" stands for all instances.
func (l *Log) Expect(paths ...string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.expected = append(l.expected, paths...)
}

// checkExpected returns an error if an event is a failure that the test does not expect.
func (l *Log) checkExpected(e Event) error {
	lost := e.To == lifecycle.Problem && e.From != e.To
	if e.Failure == nil && !lost && e.What != feed.Damaged {
		return nil
	}

	l.mu.Lock()
	defer l.mu.Unlock()

	if slices.ContainsFunc(l.expected, func(p string) bool {
		return p == "/" ||
			strings.HasPrefix(e.Path+"/", p+"/")
	}) {
		return nil
	}

	return fmt.Errorf("unexpected failure: %s", e)
}
