package workflow

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// Goal is how far Follow follows a release.
type Goal int

// These are the goals.
const (
	UntilRolledOut Goal = iota // the steps of the plan are done
	UntilRunning               // and every service is running
)

// Result is how a release has ended.
type Result int

// These are the results. The zero value means that the result is not known.
const (
	RolledOut  Result = iota + 1 // the goal UntilRolledOut is reached
	Running                      // every service is running
	Stalled                      // the release makes no more progress, and is still the current one
	RolledBack                   // the release has failed, and the previous one is running
	// RollbackFailed means that the release has failed, and that the previous one does not run either.
	RollbackFailed
	Replaced  // another release has taken its place before it was finished
	PageFails // every service is running, but its pages have become server errors
)

// Outcome is the end of a release.
type Outcome struct {
	Result  Result
	Release int        // 0 if the plan needed no release
	Status  api.Status // the status at the end
	// Failed is the status at the time of the failure, if a rollback has followed.
	Failed *api.Status
	// Reason explains RollbackFailed, Replaced and PageFails. It may be empty.
	Reason i18n.Text
	// Warning says what is wrong with the home page or with its check, or is empty.
	Warning i18n.Text
	// BrokePages is set if the release was rolled back only after it had answered requests with server errors.
	BrokePages bool
}

// Succeeded reports whether the release has reached its goal.
func (o Outcome) Succeeded() bool { return o.Result == RolledOut || o.Result == Running }

// ranMigrations reports whether the release has got past its migrations: it has succeeded, or all its jobs have.
func (o Outcome) ranMigrations() bool {
	jobs := slices.DeleteFunc(slices.Clone(o.Status.Instances), func(i api.Instance) bool { return !i.Job })
	isUnfinished := func(i api.Instance) bool { return i.State != lifecycle.DeployedStarted }

	return o.Succeeded() || (o.Result == Stalled && len(jobs) > 0 && !slices.ContainsFunc(jobs, isUnfinished))
}

// Err returns nil if the release has reached its goal, and an error for clients that do not show the outcome otherwise.
func (o Outcome) Err() error {
	switch {
	case o.Succeeded():
		return nil
	case o.Result == RolledBack && o.Status.Rollback != nil:
		return i18n.Errorf("%s", present.RolledBack(*o.Status.Rollback))
	case o.Result == RolledBack: // an older manager
		return i18n.Errorf("Update failed; rolled back to the previous release.")
	case o.Reason != "":
		return i18n.Errorf("%s", o.Reason)
	}

	return api.ErrStuck
}

// Follow reports the progress of a release until it has reached the goal or has failed, including an automatic
// rollback. release may be 0 if the plan needed none. The last event is Finished. An error means that the outcome is
// not known; Follow can then be called again, even with another manager.
func (w *Workflow) Follow(ctx context.Context, release int, goal Goal, observe Observer) (Outcome, error) {
	outcome, err := w.followAndCheck(ctx, release, goal, observe)
	if err != nil {
		outcome = Outcome{Release: release}
	} else {
		outcome.Warning = i18n.Join(" ", outcome.Warning, w.ReviewMigrations(ctx, outcome.ranMigrations()))
	}

	observe(Finished{outcome, err})
	return outcome, err
}

// ReviewMigrations calls Project.ReviewMigrations in a lab, and returns "" elsewhere. Follow does that itself, so only
// a client that does not follow its release needs it.
func (w *Workflow) ReviewMigrations(ctx context.Context, applied bool) i18n.Text {
	if !w.Destination.IsLab() {
		return ""
	}

	return w.Project.ReviewMigrations(ctx, applied)
}

// followAndCheck follows a release, checks its pages, and follows the rollback if they fail.
func (w *Workflow) followAndCheck(ctx context.Context, release int, goal Goal, observe Observer) (Outcome, error) {
	outcome, err := w.follow(ctx, release, goal, observe)
	if err != nil {
		return outcome, err
	}

	if err := w.checkPage(ctx, &outcome); err != nil || outcome.Result != PageFails {
		return outcome, err
	}

	if rollsBack, err := w.reportFailure(ctx, outcome); err != nil || !rollsBack {
		return outcome, err
	}

	undone, err := w.follow(ctx, release, goal, observe)
	undone.Warning = outcome.Warning
	undone.BrokePages = true

	return undone, err
}

func (w *Workflow) follow(ctx context.Context, release int, goal Goal, observe Observer) (Outcome, error) {
	outcome := Outcome{Result: RolledOut, Release: release}

	if release != 0 {
		err := w.followRollout(ctx, &outcome, goal, observe)
		if err != nil {
			return outcome, err
		}
	}

	if outcome.Result == RolledBack || (outcome.Result == RolledOut && goal == UntilRunning) {
		err := w.Client.AwaitStarted(ctx)
		if err != nil && !errors.Is(err, api.ErrStuck) {
			return outcome, err
		}

		outcome.Result = resultAfterStart(outcome.Result, err == nil)
	}

	var err error
	outcome.Status, err = w.Client.Status(ctx)
	return outcome, err
}

// resultAfterStart returns the result of a finished rollout or rollback, once it is known whether everything runs.
func resultAfterStart(rollout Result, allRunning bool) Result {
	switch {
	case rollout == RolledBack && allRunning:
		return RolledBack
	case rollout == RolledBack:
		return RollbackFailed
	case allRunning:
		return Running
	}

	return Stalled
}

// followRollout passes the manager's reports about a release to the observer, and records them in outcome.
func (w *Workflow) followRollout(ctx context.Context, outcome *Outcome, goal Goal, observe Observer) error {
	var failed *api.Status

	q := api.RolloutQuery{Release: outcome.Release, Started: goal == UntilRunning}
	err := client.Stream(ctx, w.Client, api.GetRollout, q, func(part api.ApplyPart) error {
		switch {
		case part.Text != "":
			observe(RolloutProgress{part.Kind, part.Text})
		case part.Waiting != nil:
			observe(HostsWaiting{*part.Waiting})
		case part.Stuck:
			outcome.Result = Stalled
			failed = cmp.Or(part.Status, &api.Status{})
		case part.Back != nil:
			outcome.Result = RollbackFailed // until the manager reports its success
			outcome.Failed = cmp.Or(failed, &api.Status{})
			observe(RollingBack{*outcome.Failed, *part.Back})
		case part.Rehearsal != nil:
			observe(RollbackSimulated{*part.Rehearsal})
		case part.Returned:
			outcome.Result = RolledBack
			outcome.Failed = failed
		}

		return nil
	})

	switch {
	case err == nil:
		return nil
	case ctx.Err() != nil, errors.Is(err, api.ErrEnded), errors.Is(err, client.ErrConnection):
		return err
	case failed != nil:
		outcome.Result = RollbackFailed
		outcome.Failed = failed
	case errors.Is(err, api.ErrReplaced):
		outcome.Result = Replaced
	default:
		return err
	}

	outcome.Reason = i18n.FromError(err)
	return nil
}
