package wait

import (
	"errors"
	"fmt"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// fatal records the message with which a wait fails.
type fatal struct {
	testing.TB
	message string
}

func (f *fatal) Fatalf(format string, args ...any) {
	f.message = fmt.Sprintf(format, args...)
	runtime.Goexit()
}

func is(want string) func(string) bool { return func(e string) bool { return e == want } }

func TestEventsAreFoundFromARevision(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l Log[string]
		l.Add("lost")
		l.Add("started")

		_, first := l.For(t, 0, "a state that is over", is("lost"))
		time.AfterFunc(time.Second, func() { l.Add("lost") })
		if _, second := l.For(t, first, "the same again", is("lost")); first != 1 || second != 3 || l.Revision() != 3 {
			t.Errorf("found at %d and %d of %d", first, second, l.Revision())
		}
	})
}

func TestHowAWaitEnds(t *testing.T) {
	never := func() error { return errors.New("3 of 4 started") }
	for name, c := range map[string]struct {
		wait  func(testing.TB, *Log[string])
		after time.Duration
		want  string // the message; empty if the wait succeeds
	}{
		"an unexpected failure": {
			func(t testing.TB, l *Log[string]) { l.For(t, 0, "the start", is("started")) },
			time.Second, "waiting for the start: it failed\nlast events, of 2:\n  starting\n  failed",
		},
		"a failure while it checks": {
			func(t testing.TB, l *Log[string]) { l.Until(t, 1, "all", never) },
			time.Second, "waiting for all: it failed\nlast check: 3 of 4 started\nlast events, of 1:\n  failed",
		},
		"the failure that it waits for": {
			func(t testing.TB, l *Log[string]) { l.For(t, 0, "a failure", is("failed")) }, time.Second, "",
		},
		"the end of the events": {
			func(t testing.TB, l *Log[string]) {
				l.Unexpected = nil
				l.For(t, 1, "the start", is("started"))
			},
			2 * time.Second, "waiting for the start: exit 1\nlast events, of 1:\n  failed",
		},
		"the limit": {
			func(t testing.TB, _ *Log[string]) { Until(t, "all", never) },
			Limit, "waiting for all: gave up after 2m0s\nlast check: 3 of 4 started",
		},
		"a final error": {
			func(t testing.TB, _ *Log[string]) {
				Until(t, "all", func() error { return Stop(errors.New("it is gone")) })
			},
			0, "waiting for all: it is gone",
		},
		"a state without events": {
			func(t testing.TB, _ *Log[string]) {
				began := time.Now()
				True(t, "a moment", func() bool { return time.Since(began) > 0 })
			},
			initialPollInterval, "",
		},
	} {
		t.Run(strings.ReplaceAll(name, " ", "_"), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l := &Log[string]{Unexpected: func(e string) error {
					if e == "failed" {
						return errors.New("it failed")
					}
					return nil
				}}

				l.Add("starting")
				defer time.AfterFunc(time.Second, func() { l.Add("failed") }).Stop()
				defer time.AfterFunc(2*time.Second, func() { l.End(errors.New("exit 1")) }).Stop()

				f := &fatal{TB: t}
				began := time.Now()

				done := make(chan struct{})
				go func() {
					defer close(done)
					c.wait(f, l)
				}()

				<-done
				if took := time.Since(began); took != c.after || f.message != c.want {
					t.Errorf("after %s: %q\nwant after %s: %q", took, f.message, c.after, c.want)
				}
			})
		})
	}
}
