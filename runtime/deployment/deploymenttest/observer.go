package deploymenttest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/api/feed/feedtest"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd"
)

// Observer waits for the states of one application. Its waits stop at the first failure that the test does not expect.
type Observer struct {
	*feedtest.Log
	manager *managerd.Manager
	app     string
	from    uint64 // the revision of the feed before the first recorded event
}

// Observe records the events of a manager, including those that it has already sent.
func Observe(t testing.TB, m *managerd.Manager, app string) *Observer {
	feed := m.Feed()
	events := feed.Subscribe(max(feed.First(), min(feed.Revision(), 1)), 0) // revision 0 would mean "from now on"
	return &Observer{manager: m, app: app, from: events.From, Log: feedtest.Record(t, events.Follow)}
}

// Await waits until the application meets a condition. The condition must describe a lasting state.
func (o *Observer) Await(t testing.TB, what string, condition func(managerd.App) bool) {
	t.Helper()
	o.Until(t, 0, what, func() error {
		if app, _ := o.manager.App(o.app); !condition(app) {
			return errors.New(States(app.Statuses))
		}
		return nil
	})
}

// Reach waits until instances are in a state. Without paths, it waits for all instances.
func (o *Observer) Reach(t testing.TB, state lifecycle.State, paths ...string) {
	t.Helper()

	if len(paths) == 0 {
		o.Await(t, "all instances to be "+state.String(), func(a managerd.App) bool { return a.All(state) })
		return
	}

	o.Await(t, strings.Join(paths, ", ")+" to be "+state.String(), func(a managerd.App) bool {
		return !slices.ContainsFunc(paths, func(p string) bool {
			st, ok := a.Status(p)
			return !ok || st.State != state
		})
	})
}

// Call waits for a blocking call, which must succeed.
func (o *Observer) Call(t testing.TB, what string, call func(context.Context) error) {
	t.Helper()

	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	defer func() {
		cancel()
		<-done
	}()

	var result error
	go func() {
		defer close(done)
		result = call(ctx)
	}()

	o.Until(t, 0, what, func() error {
		select {
		case <-done:
		default:
			return errors.New(o.states())
		}

		if result != nil {
			return wait.Stop(fmt.Errorf("%w\n%s", result, o.states()))
		}

		return nil
	})
}

// Sync waits until all events that the manager has sent so far are recorded, and returns their revision.
func (o *Observer) Sync(t testing.TB) wait.Revision {
	t.Helper()

	last := o.manager.Feed().Revision()
	if last == o.from {
		return 0
	}

	_, at := o.For(t, 0, "the last event", func(e feedtest.Event) bool { return e.Rev == last })
	return at
}

func (o *Observer) states() string {
	app, _ := o.manager.App(o.app)
	return States(app.Statuses)
}

// States returns the state of each instance, one on each line.
func States(list []manager.Status) string {
	text := "the instances are:"
	for _, st := range list {
		text += fmt.Sprintf("\n  %s %s", st.Path, st.State)
		if st.Unreachable != nil {
			text += ", unreachable"
		}

		if st.Failure != nil {
			text += fmt.Sprintf(", %s failed: %s", st.Failure.Operation, st.Failure.Message)
		}
	}

	return text
}
