package deployment

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/barrier"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

// pollEvery is how often a wait looks at what changes without a step of the manager.
const pollEvery = 3 * time.Second

// reconnectTimeout limits a wait that may not end by itself: a silent machine may be booting, or connecting again.
const reconnectTimeout = 40 * time.Second

func settled(app api.App) bool { return app.Barrier.State == barrier.Settled }

// Barrier returns whether the application has settled.
func (s *Running) Barrier() barrier.Result { return s.Present().Barrier }

// Started waits until the application has settled. If it will not, the error is api.ErrStuck; Status has the reasons.
func (s *Running) Started(ctx context.Context) error {
	if err := s.applyAddresses(ctx); err != nil { // a changed target alone starts no release
		return err
	}

	if err := s.await(ctx, settled); err != nil {
		return err
	}

	s.releases.Review()
	return errors.Join(s.resumeAutomation(ctx), s.relabel(ctx), s.site.Check(ctx))
}

// await waits for a condition, as long as the barrier waits. After that it returns api.ErrStuck.
func (s *Running) await(ctx context.Context, holds func(api.App) bool) error {
	if err := s.manager.Sync(ctx); err != nil { // the snapshot must include the requests of the caller
		return err
	}

	var app api.App
	for since := time.Now(); ; {
		done := false
		before := app.Barrier
		within, cancel := context.WithTimeout(ctx, pollEvery)
		err := s.manager.Wait(within, s.Name, func(now api.App) bool {
			app = s.known(now)
			done = holds(app)
			return done || app.Barrier != before
		})

		cancel()

		boots := func(st manager.Status) bool { return s.boots(app, st, time.Now()) }
		cause, _ := app.Status(app.Barrier.Path)
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case done:
			return nil
		case err != nil && !errors.Is(err, context.DeadlineExceeded):
			return err
		case err == nil && cause.State == lifecycle.Problem: // its target tries again, which the manager does not see
			since = time.Now()
		case app.Barrier.State != barrier.Waiting:
			if !s.retriesMachine(app) || time.Since(since) >= reconnectTimeout {
				return api.ErrStuck
			}
		case err == nil, app.Barrier.Progresses(), slices.ContainsFunc(app.Statuses, boots):
			since = time.Now()
		case time.Since(since) >= reconnectTimeout:
			return api.ErrStuck
		}
	}
}

// retriesMachine reports whether the target of an environment tries again to start a silent machine. The barrier counts
// that as a failure, but the network may be its only cause, and a former manager may have stored it.
func (s *Running) retriesMachine(app api.App) bool {
	return s.Current().Environment != "" && slices.ContainsFunc(app.Statuses, func(st manager.Status) bool {
		return st.State == lifecycle.Problem && st.Failure != nil && st.Failure.Operation == lifecycle.StartMachine
	})
}

// awaitAgents waits until the agents are heard or had the time for that, so that a plan begins with the present states.
func (s *Running) awaitAgents(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, manager.Returning+pollEvery)
	defer cancel()
	_ = s.manager.Wait(ctx, s.Name, func(a api.App) bool { // the caller notices the end of the manager
		return !slices.ContainsFunc(a.Statuses, func(st manager.Status) bool { return st.Unknown })
	})
}
