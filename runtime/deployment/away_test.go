package deployment

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/wait"
	"github.com/roboconf/workbench/runtime/api/feed/feedtest"
	"github.com/roboconf/workbench/runtime/deployment/brokers"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

// A person who presses Ctrl-C when the broker is gone waits for what can still be done, not for the broker.
func TestDownWithoutABroker(t *testing.T) {
	t.Parallel()
	for _, recipes := range []string{Simulated, Run} {
		t.Run(recipes, func(t *testing.T) {
			t.Parallel()
			o := ground(t, "lamp")
			defer clean(t, o)
			o.Recipes = recipes
			broker := crashable(o)
			s, _ := up(t, o)
			broker.broken.Store(true)
			if err := broker.last.Load().Stop(t.Context()); err != nil {
				t.Fatal(err)
			}
			wait.True(t, "the broker to be given up", s.brokerIsGone)
			// No recipe can run, so Down must not use its patience, nor wait for a grace period.
			ctx := soon(t)
			s.opt.Grace = time.Hour
			if err := errors.Join(s.Down(ctx, time.Hour, func(text string) { t.Log(text) }), ctx.Err()); err != nil {
				t.Error(err)
			}
		})
	}
}

func TestBrokerThatEndsIsStartedAgain(t *testing.T) {
	t.Parallel()
	o := ground(t, "hello")
	defer clean(t, o)
	broker := crashable(o)
	s, _ := up(t, o)
	events := s.observe(t)
	if err := broker.last.Load().Stop(t.Context()); err != nil { // as if it had crashed
		t.Fatal(err)
	}
	events.For(t, 0, "the restart of the broker", func(e feedtest.Event) bool {
		return e.Text == "the broker ended by itself; starting it again"
	})
	for _, state := range []lifecycle.State{lifecycle.DeployedStopped, lifecycle.DeployedStarted} { // agents hear again
		if err := s.Do(soon(t), manager.Request{Path: "/vm/server", State: state}); err != nil {
			t.Fatal(err)
		}
		events.Reach(t, state, "/vm/server")
	}
	if s.brokerIsGone() {
		t.Error("the broker counts as gone")
	}
	if err := s.Down(soon(t), time.Minute, func(text string) { t.Log(text) }); err != nil {
		t.Error(err)
	}
}

func (s *Running) brokerIsGone() bool {
	select {
	case <-s.brokers.Gone():
		return true
	default:
		return false
	}
}

// crashingDriver lets a test end the embedded broker.
type crashingDriver struct {
	brokers.Driver
	broken atomic.Bool
	last   atomic.Pointer[brokers.Process]
}

func crashable(o Options) *crashingDriver {
	d := &crashingDriver{Driver: o.Brokers.Own[brokers.Embedded]}
	o.Brokers.Own[brokers.Embedded] = d
	return d
}

func (d *crashingDriver) Start(ctx context.Context, s brokers.Spec) (*brokers.Process, error) {
	if d.broken.Load() {
		return nil, errors.New("it is broken")
	}
	p, err := d.Driver.Start(ctx, s)
	d.last.Store(p)
	return p, err
}
