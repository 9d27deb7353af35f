package tui

import (
	"context"
	"errors"
	"strconv"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/tui/consent"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/pane/promote"
)

// proposePlan computes the plan that updates the run, and passes it to reviewPlan. A simulation returns the plan
// immediately, while a lab has to check its files and machines.
func (rc *runController) proposePlan(planRequest consent.Request) {
	if !rc.checkModel("cannot apply: %s") {
		return
	}

	rc.clearErrorMessage()

	run := rc.run
	save := rc.files.saveAllThen
	switch {
	case rc.kind() == live.Simulation:
		plan, err := rc.planFuncFor(planRequest)(context.Background())
		rc.jobs.start("simulating the rollout", rc.sim.Rehearse(rc.branches.newWorld, &plan), func(rehearsalErr error) {
			if rc.run == run {
				rc.reviewPlan(planRequest, plan, errors.Join(err, rehearsalErr))
			}
		})
		return
	case rc.inEnvironment():
		save = rc.askToSave
	default:
		planRequest.Saved = append(planRequest.Saved, rc.unsavedFiles()...)
	}

	save(func() {
		if rc.run == run {
			rc.proposePlanInLab(planRequest)
		}
	})
}

// planFuncFor returns the function that computes the plan that the user asked for.
func (rc *runController) planFuncFor(planRequest consent.Request) func(context.Context) (live.Plan, error) {
	switch {
	case planRequest.Back:
		lab := rc.lab
		return func(ctx context.Context) (live.Plan, error) { return lab.ProposeBack(ctx, planRequest.Release) }
	case planRequest.AtOnce:
		return rc.run.ProposeAtOnce(rc.snap.Result.App)
	case planRequest.Seen == nil && rc.isLiveReloadOn():
		return rc.lab.ProposeReload
	}

	return rc.run.Propose(rc.snap.Result.App)
}

// planJobTitle returns the title of the job that computes the plan for a request.
func planJobTitle(planRequest consent.Request) i18n.Text {
	if planRequest.Back && planRequest.Release == 0 {
		return "looking for the last good version"
	}
	return "looking at the difference"
}

// proposePlanInLab computes the plan that brings the open lab to the saved files, or to its last good version.
func (rc *runController) proposePlanInLab(planRequest consent.Request) {
	var plan live.Plan
	run := rc.run
	computePlan := rc.planFuncFor(planRequest)

	if !planRequest.Back {
		rc.reloadDue = noReload // this plan already includes the saved files
	}

	rc.jobs.start(planJobTitle(planRequest), func(ctx context.Context, _ func(i18n.Text)) (err error) {
		plan, err = computePlan(ctx)
		if planRequest.FreePorts && plan.WithFreePorts != nil {
			plan, err = plan.WithFreePorts(ctx)
		}
		return err
	}, func(err error) {
		switch {
		case rc.run != run:
			// The run has ended in the meantime.
		case planRequest.Back:
			rc.reviewPlan(planRequest, plan, err)
		case api.Arg(err, "role") == string(api.Author):
			rc.showLens(Run)
			rc.message = pane.ShowStatus{Text: "your token may look at this deployment, but not apply files"}
		default:
			rc.showOpenLabPlan(plan, err)
			rc.reviewPlan(planRequest, plan, err)
		}
	})

	if rc.inEnvironment() && rc.layout.focus != "editor" {
		rc.jobs.current.questionPane = rc.layout.focus
	}
}

// replaceOutdatedPlan computes a new plan after the lab has refused an outdated one, and asks the user again.
func (rc *runController) replaceOutdatedPlan(old *consent.Approval, restarted bool) {
	rc.panes["promote"].Update(promote.Doing(nil))

	if !restarted {
		rc.message = errorStatus(live.ErrOtherPlan)
	}

	if rc.kind() != live.Deployment {
		return
	}

	planRequest := old.Outdated(restarted)
	if planRequest.Back {
		rc.runPreflight()
	}

	rc.proposePlanInLab(planRequest)
}

// reviewPlan executes a computed plan if the user has already agreed to it, and shows it otherwise.
func (rc *runController) reviewPlan(planRequest consent.Request, plan live.Plan, err error) {
	switch {
	case err != nil:
		rc.showFailure(planJobTitle(planRequest), err)

	case len(plan.Steps) > 0:
		destination := consent.Destination{
			Name:        rc.labConfig.displayName(),
			Kind:        rc.kind(),
			Environment: rc.inEnvironment(),
			Empty:       rc.run.View().Empty(),
		}

		review := consent.NewReview(planRequest, plan, destination)
		if a := review.Agreed(); a != nil {
			rc.acceptPlan(a)
			return
		}

		rc.showPlan(review, plan)

	case planRequest.Release != 0:
		rc.message = pane.ShowStatus{
			Text: i18n.Textf("the files of release %d are deployed already", planRequest.Release),
		}

	case planRequest.Back:
		rc.message = pane.ShowStatus{Text: "the last good version is the one that runs"}

	case len(planRequest.Saved) > 0:
		rc.message = pane.ShowStatus{
			Text: i18n.Textf("saved %s; nothing to apply", i18n.Plural(len(planRequest.Saved), "%d file", "%d files")),
		}

	default:
		rc.handleEmptyPlan()
	}
}

// showPlan opens the dialog for a plan. If the plan has a conflict, the dialog offers the ways to get a rollout.
func (rc *runController) showPlan(review *consent.Review, plan live.Plan) {
	const frame, maxWidth = 6, 110
	rc.closeOverlay(rc.planDialog) // the previous plan is out of date
	defer func() { rc.planDialog = rc.topOverlay() }()

	dialog := review.Show(i18n.RawAll(pane.ServingTable(rc.theme, plan.Timeline, min(rc.layout.width-frame, maxWidth))))
	lines := planline.Texts(planline.Align(dialog.Lines, rc.theme.TranslatePlain))
	if dialog.Asks {
		rc.confirmForRun(pane.Confirm{Title: dialog.Title, Lines: lines, Name: dialog.Name, Yes: dialog.Yes}, func() {
			if a := review.Confirm(dialog.Name); a != nil { // the dialog accepts no other name
				rc.acceptPlan(a)
			}
		})
		return
	}

	c := pane.Choose{Title: dialog.Title, Lines: lines}
	if plan.Conflict && !plan.Back {
		c.Options = append(c.Options, newAction("plan.edit", "e", "Edit the rollout file", "", rc.editRollout))
		if !plan.AtOnce {
			c.Options = append(c.Options, rc.atOnceAction("a"))
		}
	}

	if plan.WithFreePorts != nil {
		takeFreePort := func() {
			if rc.kind() == live.Deployment { // the deployment may have ended in the meantime
				rc.proposePlanInLab(consent.Request{
					AtOnce:    plan.AtOnce,
					Back:      plan.Back,
					Release:   plan.Release,
					FreePorts: true,
				})
			}
		}
		c.Options = append(c.Options, newAction("plan.free-ports", "f", "Take a free port", "", takeFreePort))
	}

	c.Options = append(c.Options, newAction("plan.close", "esc", "Close", "", func() {}))
	rc.dispatch(c)
}

// acceptPlan executes an approved plan. If the plan needs a restart of the manager, the lab is opened again first. If
// the plan is out of date by then, the manager is not restarted, and the new plan is shown.
func (rc *runController) acceptPlan(approval *consent.Approval) {
	if approval.Plan().Restart == nil {
		rc.applyPlan(approval)
		return
	}

	original := rc.labConfig
	restarted := rc.labConfig
	outdated := false
	restarted.Open = func(ctx context.Context, dir string, progress func(i18n.Text)) (live.Lab, error) {
		lab, err := approval.Restart(ctx, progress)
		outdated = errors.Is(err, live.ErrOtherPlan)
		if outdated {
			return original.Open(ctx, dir, progress)
		}

		return lab, err
	}

	rc.closeLab(func() {
		rc.withOpenLab(restarted, func() {
			rc.labConfig = original
			if outdated {
				rc.replaceOutdatedPlan(approval, false)
				return
			}
			rc.applyPlan(approval)
		})
	})
}

// applyPlan sends an approved plan to the run. The lab must already have the manager that the plan needs.
func (rc *runController) applyPlan(approval *consent.Approval) {
	plan := approval.Plan()
	request := newRequest(rc.run)

	if rc.kind() == live.Deployment {
		rc.panes["promote"].Update(promote.Doing(plan.Steps))
		rc.panes["promote"].Update(promote.Phased(plan.Ordered))
	}

	rc.request = nil
	rc.lastPlanWasRollback = plan.Back
	rc.jobs.start("applying the plan", approval.Apply(rc.run), func(err error) {
		rc.panes["promote"].Update(promote.Applied{Err: err})
		rc.fetchBackups()
		rc.showRun()

		switch {
		case rc.kind() == live.Simulation: // the simulation executes the steps in virtual time
			rc.message = pane.ShowStatus{
				Text: i18n.Textf("applying %s", i18n.Plural(plan.Doable, "%d step", "%d steps")),
			}
			rc.request = request
			rc.checkSimulatedPlan()
			return

		case errors.Is(err, live.ErrOtherPlan):
			rc.replaceOutdatedPlan(approval, plan.Restart != nil)
			return

		case err != nil:
			rc.showFailure("all of the plan", err)
			return

		case plan.Release != 0:
			rc.recordCommand(i18n.Textf("back to release %d", plan.Release), "rollback",
				rc.deploymentRef(), strconv.Itoa(plan.Release))

		case plan.Back:
			rc.recordCommand("asked for the last good version", "rollback", rc.deploymentRef())

		default:
			command := rc.labConfig.deployCommand(rc.ws.Dir())
			if plan.AtOnce {
				command = append(command, "--at-once")
			}
			rc.recordCommand(i18n.Textf("sent the files to %s", rc.labConfig.displayName()), command...)
		}

		rc.request = request
		rc.handlePlanAccepted(plan.Doable)
	})
}

// checkSimulatedPlan reports the result once the manager of a simulation has accepted or refused the steps of a plan.
func (rc *runController) checkSimulatedPlan() {
	switch steps, over, err := rc.sim.Applied(); {
	case !over:
		// The steps are still in progress.
	case err != nil:
		rc.request = nil
		rc.message = pane.ShowStatus{}
		rc.showFailure("all of the plan", err)
	default:
		rc.handlePlanAccepted(steps)
	}
}
