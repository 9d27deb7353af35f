package up

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/display"
	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

// notReleasedText begins the last line of output after the manager has rolled back automatically.
const notReleasedText i18n.Text = "the new files were not released"

// followRollout prints the progress of the rollout of a release until it is done or, if untilStarted is set, until
// everything is started. It returns api.ErrStuck if that does not happen, and also after a rollback. If the manager
// exits, it can be called again for the next manager.
func (u *runner) followRollout(ctx context.Context, release int, untilStarted bool) error {
	if release == 0 {
		return nil
	}

	rollbackMessage, err := u.printRollout(ctx, api.RolloutQuery{Release: release, Started: untilStarted})
	u.rollbackMessage = rollbackMessage
	u.reportDetached(ctx, err)

	return err
}

// printRollout implements followRollout, but does not modify u. It returns the value for runner.rollbackMessage.
func (u *runner) printRollout(ctx context.Context, q api.RolloutQuery) (rollbackMessage i18n.Text, err error) {
	var stuck *api.ApplyPart
	leaveGate := func() {}
	err = client.Stream(ctx, u.client, api.GetRollout, q, func(part api.ApplyPart) error {
		switch {
		case part.Kind == api.PartGate:
			u.out.notify(part.Text)
			u.out.notify(present.PromotionAdvice(u.out.selector.CommandWith))
			leaveGate()
			leaveGate = u.reportGate(ctx)

		case part.Text != "":
			u.out.notifyWithSelector(part.Text)

		case part.Waiting != nil:
			u.out.printWaiting(*part.Waiting, time.Now())

		case part.Stuck:
			stuck = &part

		case part.Back != nil:
			u.awaitPrinted(ctx, stuck.Status.Revision)
			if stuck.Status.Rollout.State != manager.RolloutAborted { // an abort was printed with its reason
				u.out.notify("%s: %s, no more progress; rolling back", u.appName, display.StartedCount(*stuck.Status))
			}
			u.out.printNotStarted(*stuck.Status)
			u.out.printPlan(*part.Back, nil)

		case part.Rehearsal != nil:
			if !u.out.json {
				u.out.printPlanLines(present.Visitor(part.Rehearsal.Visitor))
			}
			u.out.printRehearsal(*part.Rehearsal)
		}

		if part.Back != nil && stuck.Status.Rollout.Reason != "" {
			rollbackMessage = i18n.Join(": ", notReleasedText, stuck.Status.Rollout.ReasonText)
		} else if part.Back != nil || part.Returned {
			rollbackMessage = cmp.Or(rollbackMessage, notReleasedText)
		}

		return nil
	})

	leaveGate()
	u.out.showStatusLines(nil)

	switch interrupted := ctx.Err() != nil || errors.Is(err, api.ErrEnded) || errors.Is(err, client.ErrConnection); {
	case err == nil && stuck != nil:
		return rollbackMessage, api.ErrStuck
	case err != nil && !interrupted && (stuck != nil || errors.Is(err, api.ErrReplaced)):
		u.out.notify(i18n.FromError(err))
		return rollbackMessage, cli.ErrProblems
	}

	return rollbackMessage, err
}

// reportDetached is called when a response has ended. If the command was interrupted or disconnected while a plan is
// being applied, it tells the user that the manager continues. It also updates u.isApplying.
func (u *runner) reportDetached(ctx context.Context, err error) {
	left := ctx.Err() != nil || errors.Is(err, client.ErrConnection)
	u.isApplying = u.isApplying && (left || errors.Is(err, api.ErrEnded))
	if u.isApplying && left && u.until != "" {
		text := i18n.Textf("the manager continues with the plan; see %s", u.out.selector.Command("status"))
		if u.wasDeployed { // a first deployment has no rollout
			text = i18n.Textf("%s; while its rollout is open, %s undoes it", text,
				u.out.selector.CommandWith("do", "abort rollout"))
		}
		u.out.notify(text)
	}
}

// reportInBackground prints the rollout of a release and its result in a goroutine, until stop is called.
func (u *runner) reportInBackground(ctx context.Context, release int, save present.Save) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var work sync.WaitGroup
	work.Go(func() {
		var rollbackMessage i18n.Text
		var err error
		if release != 0 {
			rollbackMessage, err = u.printRollout(ctx, api.RolloutQuery{Release: release})
		}

		u.rollbackMessage = rollbackMessage

		if err == nil || (rollbackMessage != "" && errors.Is(err, api.ErrStuck)) {
			err = u.reportStarted(ctx) // it prints the result; watchUntilInterrupt notices if the manager exits
		}
		if rollbackMessage != "" {
			u.out.notify(rollbackMessage)
		}

		u.reportReleased(ctx, save, err == nil && rollbackMessage == "")

		if u.watch && !save.Rebuild && ctx.Err() == nil {
			u.out.notify("watching for changes")
		}
	})

	return func() {
		cancel()
		work.Wait()
	}
}

// checkFailedStop returns an error if a failed stop recipe has paused a restart that the user requested, because
// released versions of roboconf exit with code 2 in that case.
func (u *runner) checkFailedStop(ctx context.Context) error {
	if !u.restart {
		return nil
	}

	st, err := u.client.Status(ctx)
	if err != nil {
		return err
	}
	if st.Rollout.FailedIn(lifecycle.Stop) {
		return i18n.Errorf("[[failure]]restart %s", st.Rollout.ReasonText)
	}

	return nil
}

// reportStuck tells the user that the rollout or the instances make no progress, and why.
func (u *runner) reportStuck(ctx context.Context) error {
	st, err := u.client.Status(ctx)
	if err != nil {
		return err
	}

	u.awaitPrinted(ctx, st.Revision)
	u.notifyStuck(st)
	return u.explainStuck(ctx)
}

// explainStuck lists the instances that are not started, and offers a rollback. It returns cli.ErrProblems unless the
// status cannot be read.
func (u *runner) explainStuck(ctx context.Context) error {
	st, err := u.client.Status(ctx)
	if err != nil {
		return err
	}

	u.out.printNotStarted(st)

	if st.Rollout.Failed && u.hasNoGoodRelease(ctx) {
		u.out.notify("there is no good release to return to")
	} else if advice := present.RolloutAdvice(st.Rollout, u.out.selector.CommandWith); advice != "" {
		u.out.notify(advice)
		u.suggestRollback(st)
	}

	if st.Rollout.State == manager.RolloutPaused && !st.Rollout.Failed { // a user has paused it
		return cli.ErrProblems
	}
	if st.Rollout.Open() && st.Rollout.NoReturn != "" {
		return cli.ErrProblems
	}

	if err := u.offerRollback(ctx); err != nil {
		u.out.notify("the way back failed: %s", err)
	}

	return cli.ErrProblems
}

// suggestRollback tells the user which setting rolls back failed releases automatically, if the release has failed and
// the environment does not have that setting.
func (u *runner) suggestRollback(st api.Status) {
	if u.environment == "" || u.back || !st.Rollout.Failed {
		return
	}

	changes, err := environment.ReadChanges(u.dir, u.environment)
	if err == nil && changes.Rollback == environment.RollbackUnset {
		u.out.notify("to roll back automatically from now on, write rollback = true into %s",
			config.Path(config.Environments, u.environment))
	}
}

// hasNoGoodRelease reports whether it is known that no release has ever succeeded.
func (u *runner) hasNoGoodRelease(ctx context.Context) bool {
	list, err := client.Get(ctx, u.client, api.GetReleases, api.None{})
	return err == nil && !slices.ContainsFunc(list, func(r api.Release) bool { return r.Result == api.ReleaseGood })
}
