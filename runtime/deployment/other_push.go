package deployment

import (
	"context"
	"errors"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

// pushStallTimeout is how long a push waits for a rollout that makes no progress. After that, the push takes over,
// because it may bring the fix for whatever hangs.
const pushStallTimeout = time.Minute

// pushHandoverDelay is the pause between two pushes, during which the first push reports its result or begins its
// rollback.
const pushHandoverDelay = 5 * time.Second

// isPushing reports whether a rollout is changing a deployed application without waiting for a user: it is not paused,
// stalled or at a gate.
func isPushing(app api.App) bool {
	r := app.Rollout
	isFirstDeployment := r.ID == 1 && r.Release <= 1 && r.Settling()

	return r.State == manager.RolloutRunning && r.Stage == "" && !isFirstDeployment
}

// isRolloutActive reports whether a rollout is running a job, such as a migration, or has recently changed the state of
// an instance.
func isRolloutActive(app api.App, now time.Time) bool {
	last := app.Rollout.Began

	for _, st := range app.Statuses {
		if st.Job && st.State == lifecycle.Starting {
			return true
		}
		if st.Since.After(last) {
			last = st.Since
		}
	}

	return now.Sub(last) < pushStallTimeout
}

// conflictsWithOtherPush reports whether a plan brings other files to an environment during a rollout. A rollback does
// not count, because it is meant to end that rollout. In a lab, the latest save wins immediately.
func (c Plan) conflictsWithOtherPush() bool {
	return c.environment != "" && !c.release.Back && !c.release.Same && isPushing(c.Before)
}

// WaitsForOtherPush reports whether the plan must not be applied before Running.AwaitOtherPush has returned.
func (c Plan) WaitsForOtherPush() bool {
	return c.conflictsWithOtherPush() && isRolloutActive(c.Before, time.Now())
}

// OtherPush describes the current release, including who applied it and when.
func (c Plan) OtherPush() i18n.Text {
	current := c.release.Kept.Current()
	at := current.Applied.Local().Format(time.DateTime)

	if current.By == "" {
		return i18n.Textf("release %d of %s", current.Number, at)
	}

	return i18n.Textf("release %d, which %s deployed at %s", current.Number, current.By, at)
}

// rolloutNotes returns the plan lines that say what happens to an open rollout.
func (c Plan) rolloutNotes() (notes []planline.Line) {
	if c.WaitsForOtherPush() {
		return []planline.Line{
			planline.Warningf("waiting for another deployment to finish: %s", c.OtherPush()),
		}
	}

	if c.conflictsWithOtherPush() {
		notes = append(notes, planline.Warningf("another deployment has made no progress for a minute: %s",
			c.OtherPush()))
	}
	if note := c.release.RolloutNote(c.Before.Rollout, c.Empty()); note.Text != "" {
		notes = append(notes, note)
	}

	return notes
}

// AwaitOtherPush waits until the current rollout has ended, has stopped at a gate, or makes no more progress.
func (s *Running) AwaitOtherPush(ctx context.Context) error {
	ctx, cancel := s.cancelOnShutdown(ctx)
	defer cancel()

	isOver := func(app api.App) bool { return !isPushing(app) || !isRolloutActive(app, time.Now()) }

	for {
		// Time passes without an event, so the condition is also tested at intervals.
		interval, stop := context.WithTimeout(ctx, pollInterval)
		err := s.manager.Wait(interval, s.Name, isOver)
		stop()

		if err == nil {
			break
		}
		if !errors.Is(err, context.DeadlineExceeded) || ctx.Err() != nil {
			return err
		}
	}

	if isPushing(s.Present()) {
		return nil
	}

	return retry.Sleep(ctx, pushHandoverDelay)
}
