package up

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/roboconf/workbench/cmd/roboconf/internal/projects"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sanitize"
	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
)

// watchProject starts the live reload session, which copies saved files into the containers. Saves that need a build
// are sent to u.rebuilds for watchUntilInterrupt. The returned function closes the session.
func (u *runner) watchProject(ctx context.Context) (end func()) {
	u.rebuilds = make(chan present.Save, 1)
	session := u.imageBuild(u.dir, nil).Watch(ctx, u.client, func(s present.Save) {
		if s.Rebuild {
			select {
			case u.rebuilds <- s:
			default: // the pending build includes these files too
			}
			return
		}

		for _, line := range s.Output {
			u.out.notify("  | %s", sanitize.Plain(line))
		}

		u.out.notify(s.Line().MapRaw(sanitize.Plain))
	})

	session.Pause(false)
	u.observer = session
	u.session = session

	return session.Close
}

// yieldToOtherWatcher returns true, and tells the user, if another process follows the saves.
func (u *runner) yieldToOtherWatcher() bool {
	if u.session == nil {
		return false
	}

	other := u.session.Yields()
	if other != "" {
		u.out.notify(other)
	}

	return other != ""
}

// reportReleased prints the final line for a save that needed a plan. It prints nothing for the zero Save.
func (u *runner) reportReleased(ctx context.Context, s present.Save, started bool) {
	if s.Rebuild && ctx.Err() == nil {
		u.out.notify(s.Released(time.Now(), started).MapRaw(sanitize.Plain))
	}
}

// reloadProjectSave calls reload for a save in the project, and prints the outcome if no release has begun.
func (u *runner) reloadProjectSave(ctx context.Context, s present.Save) (release int) {
	projects.WarnIfOutdated(ctx, u.out.streams, u.dir)
	u.printedReloadError = ""

	release = u.reload(ctx)
	switch {
	case release != 0:
	case u.reloadError != "":
		u.out.notify(s.Refused(time.Now(), u.reloadErrorSummary).MapRaw(sanitize.Plain))
	default:
		s.Took = time.Since(s.At)
		u.out.notify(s.Line().MapRaw(sanitize.Plain))
	}

	return release
}

// reload builds the changed files and lets the manager begin to apply them. It returns the number of their release, or
// 0 if the files are invalid or equal to the files that were applied last. It prints errors, and stores them in
// u.reloadError.
func (u *runner) reload(ctx context.Context) (release int) {
	var p api.Plan
	var failure i18n.Text = "nothing was changed"
	err := u.imageBuild(u.dir, u.out.progress).RunSaved(ctx)
	if err == nil {
		p, err = client.Get(ctx, u.client, api.GetPlan, u.planQuery())
		failure = "invalid files, nothing was changed"
	}

	isFixed := u.reloadError != "" && err == nil
	switch {
	case err == nil && (p.Empty || p.Same) && isFixed:
		u.out.notify("the files are valid again, and equal to those that run")

	case err == nil && !p.Empty && !p.Same:
		u.out.printPlan(p, u.rehearse(ctx, u.client, p))
		q := api.ApplyRequest{PlanQuery: u.planQuery(), Detach: true}

		failure = "nothing was changed"
		if err = p.Blocked(); err == nil && u.session != nil {
			if err = u.session.CheckSteps(ctx, p.Steps); err != nil {
				failure = "not applied, to keep your data"
			}
		}

		if err == nil {
			q.Trust, err = u.askPermission(ctx, u.out.streams, trust.Folder(u.dir), p, u.managerExited)
		}
		if err == nil {
			err = u.imageBuild(u.dir, u.out.progress).Push(ctx)
		}

		if err == nil {
			failure = "not all changes could be applied"
			q.Shown = p.Digest
			err = client.Stream(ctx, u.client, api.PostApply, q, func(part api.ApplyPart) error {
				release = cmp.Or(part.Release, release)
				return nil
			})
		}
	}

	alreadyPrinted := u.printedReloadError
	u.reloadError = ""
	u.printedReloadError = ""
	if errors.Is(err, api.ErrOtherPlan) { // instances or files have changed meanwhile
		return u.reload(ctx)
	} else if err != nil && ctx.Err() == nil {
		u.reloadErrorSummary = failure
		u.reloadError = i18n.Textf("%s: %s", failure, err)
		if u.reloadError != alreadyPrinted { // one save may cause two scans
			u.out.notify(u.reloadError)
		}
		u.printedReloadError = u.reloadError
	}

	return release
}
