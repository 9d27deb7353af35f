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

// pollInterval is how often a wait checks conditions that can change without a step of the manager.
const pollInterval = 3 * time.Second

// reconnectTimeout limits a wait that might otherwise never end, for a silent machine that may be booting or
// reconnecting.
const reconnectTimeout = 40 * time.Second

func isSettled(app api.App) bool { return app.Barrier.State == barrier.Settled }

// Barrier returns whether the application has settled.
func (s *Running) Barrier() barrier.Result { return s.Present().Barrier }

// Started waits until the application has settled. If it cannot settle, the error is api.ErrStuck, and Status has the
// reasons. Started first applies changed host addresses. Afterwards, it records the result of the release, resumes
// suspended automation, relabels the machines and checks the website.
func (s *Running) Started(ctx context.Context) error {
	if err := s.applyAddresses(ctx); err != nil { // A changed target alone starts no release.
		return err
	}

	if err := s.awaitCondition(ctx, isSettled); err != nil {
		return err
	}

	s.releases.Review()
	if ports := s.capabilities.PortAwaiter; ports != nil && s.Current().siteStore().URL() == "" {
		ports.AwaitPorts(ctx, s.Present())
	}

	return errors.Join(s.resumeAutomation(ctx), s.relabel(ctx), s.site.Check(ctx))
}

// awaitCondition waits for a condition as long as the barrier is waiting and can make progress. Otherwise, it returns
// api.ErrStuck.
func (s *Running) awaitCondition(ctx context.Context, condition func(api.App) bool) error {
	if err := s.manager.Sync(ctx); err != nil { // The snapshot must include the requests of the caller.
		return err
	}

	var app api.App
	for since := time.Now(); ; {
		done := false
		before := app.Barrier
		within, cancel := context.WithTimeout(ctx, pollInterval)
		err := s.manager.Wait(within, s.Name, func(now api.App) bool {
			app = s.knownState(now)
			done = condition(app)
			return done || app.Barrier != before
		})

		cancel()

		boots := func(st manager.Status) bool { return s.isBooting(app, st, time.Now()) }
		cause, _ := app.Status(app.Barrier.Path)
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case done:
			return nil
		case err != nil && !errors.Is(err, context.DeadlineExceeded):
			return err
		case err == nil && cause.State == lifecycle.Problem: // The target is retrying, which the manager does not see.
			since = time.Now()
		case app.Barrier.State != barrier.Waiting:
			if !s.isRetryingMachine(app) || time.Since(since) >= reconnectTimeout {
				return api.ErrStuck
			}
		case err == nil, app.Barrier.Progresses(), slices.ContainsFunc(app.Statuses, boots):
			since = time.Now()
		case time.Since(since) >= reconnectTimeout:
			return api.ErrStuck
		}
	}
}

// isRetryingMachine reports whether the target of an environment is trying again to start a silent machine. The barrier
// counts that as a failure, but the network may be its only cause, and a previous manager may have stored it.
func (s *Running) isRetryingMachine(app api.App) bool {
	return s.Current().Environment != "" && slices.ContainsFunc(app.Statuses, func(st manager.Status) bool {
		return st.State == lifecycle.Problem && st.Failure != nil && st.Failure.Operation == lifecycle.StartMachine
	})
}

// awaitAgents waits until all agents have reported or have had enough time to do so, so that a plan starts from current
// states.
func (s *Running) awaitAgents(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, manager.Returning+pollInterval)
	defer cancel()
	// The error is ignored because the caller notices when the manager stops.
	_ = s.manager.Wait(ctx, s.Name, func(a api.App) bool {
		return !slices.ContainsFunc(a.Statuses, func(st manager.Status) bool { return st.Unknown })
	})
}
