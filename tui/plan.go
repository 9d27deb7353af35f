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
func (rs *runs) propose(q consent.Request) {
	if !rs.checkModel("cannot apply: %s") {
		return
	}

	rs.forgetError()

	run := rs.run
	save := rs.texts.savedAll
	switch {
	case rs.kind() == live.Simulation:
		plan, err := rs.planner(q)(context.Background())
		rs.jobs.work("simulating the rollout", rs.sim.Rehearse(rs.branches.fresh, &plan), func(rehearsalErr error) {
			if rs.run == run {
				rs.review(q, plan, errors.Join(err, rehearsalErr))
			}
		})
		return
	case rs.inEnvironment():
		save = rs.askToSave
	default:
		q.Saved = append(q.Saved, rs.unsaved()...)
	}

	save(func() {
		if rs.run == run {
			rs.proposeInLab(q)
		}
	})
}

// planner returns the function that computes the plan that the user asked for.
func (rs *runs) planner(q consent.Request) func(context.Context) (live.Plan, error) {
	switch {
	case q.Back:
		lab := rs.lab
		return func(ctx context.Context) (live.Plan, error) { return lab.ProposeBack(ctx, q.Release) }
	case q.AtOnce:
		return rs.run.ProposeAtOnce(rs.snap.Result.App)
	case q.Seen == nil && rs.liveReload():
		return rs.lab.ProposeReload
	}

	return rs.run.Propose(rs.snap.Result.App)
}

// planJobTitle returns the title of the job that computes the plan for a request.
func planning(q consent.Request) i18n.Text {
	if q.Back && q.Release == 0 {
		return "looking for the last good version"
	}
	return "looking at the difference"
}

// proposePlanInLab computes the plan that brings the open lab to the saved files, or to its last good version.
func (rs *runs) proposeInLab(q consent.Request) {
	var plan live.Plan
	run := rs.run
	find := rs.planner(q)

	if !q.Back {
		rs.reloadDue = noReload // this plan already includes the saved files
	}

	rs.jobs.work(planning(q), func(ctx context.Context, _ func(i18n.Text)) (err error) {
		plan, err = find(ctx)
		if q.FreePorts && plan.WithFreePorts != nil {
			plan, err = plan.WithFreePorts(ctx)
		}
		return err
	}, func(err error) {
		switch {
		case rs.run != run:
			// The run has ended in the meantime.
		case q.Back:
			rs.review(q, plan, err)
		case api.Arg(err, "role") == string(api.Author):
			rs.lens(Run, "instances")
			rs.message = pane.ShowStatus{Text: "your token may look at this deployment, but not apply files"}
		default:
			rs.showOpenPlan(plan, err)
			rs.review(q, plan, err)
		}
	})

	if rs.inEnvironment() && rs.layout.focus != "editor" {
		rs.jobs.job.askedIn = rs.layout.focus
	}
}

// replaceOutdatedPlan computes a new plan after the lab has refused an outdated one, and asks the user again.
func (rs *runs) proposeAgain(old *consent.Approval, restarted bool) {
	rs.panes["promote"].Update(promote.Doing(nil))

	if !restarted {
		rs.message = problem(live.ErrOtherPlan)
	}

	if rs.kind() != live.Deployment {
		return
	}

	q := old.Outdated(restarted)
	if q.Back {
		rs.runPreflight()
	}

	rs.proposeInLab(q)
}

// reviewPlan executes a computed plan if the user has already agreed to it, and shows it otherwise.
func (rs *runs) review(q consent.Request, p live.Plan, err error) {
	switch {
	case err != nil:
		rs.failed(planning(q), err)

	case len(p.Steps) > 0:
		at := consent.Destination{
			Name:        rs.option.where(),
			Kind:        rs.kind(),
			Environment: rs.inEnvironment(),
			Empty:       rs.run.View().Empty(),
		}

		r := consent.NewReview(q, p, at)
		if a := r.Agreed(); a != nil {
			rs.accept(a)
			return
		}

		rs.showPlan(r, p)

	case q.Release != 0:
		rs.message = pane.ShowStatus{Text: i18n.Textf("the files of release %d are deployed already", q.Release)}

	case q.Back:
		rs.message = pane.ShowStatus{Text: "the last good version is the one that runs"}

	case len(q.Saved) > 0:
		rs.message = pane.ShowStatus{
			Text: i18n.Textf("saved %s; nothing to apply", i18n.Plural(len(q.Saved), "%d file", "%d files")),
		}

	default:
		rs.planEmpty()
	}
}

// showPlan opens the dialog for a plan. If the plan has a conflict, the dialog offers the ways to get a rollout.
func (rs *runs) showPlan(r *consent.Review, p live.Plan) {
	const frame, widest = 6, 110
	rs.drop(rs.planDialog) // the previous plan is out of date
	defer func() { rs.planDialog = rs.top() }()

	d := r.Show(i18n.RawAll(pane.ServingTable(rs.th, p.Timeline, min(rs.layout.w-frame, widest))))
	lines := planline.Texts(planline.Align(d.Lines, rs.th.TranslatePlain))
	if d.Asks {
		rs.confirm(pane.Confirm{Title: d.Title, Lines: lines, Name: d.Name, Yes: d.Yes}, func() {
			if a := r.Confirm(d.Name); a != nil { // the dialog accepts no other name
				rs.accept(a)
			}
		})
		return
	}

	c := pane.Choose{Title: d.Title, Lines: lines}
	if p.Conflict && !p.Back {
		c.Options = append(c.Options, act("plan.edit", "e", "Edit the rollout file", "", rs.editRollout))
		if !p.AtOnce {
			c.Options = append(c.Options, rs.atOnceAction("a"))
		}
	}

	if p.WithFreePorts != nil {
		take := func() {
			if rs.kind() == live.Deployment { // the deployment may have ended in the meantime
				rs.proposeInLab(consent.Request{AtOnce: p.AtOnce, Back: p.Back, Release: p.Release, FreePorts: true})
			}
		}
		c.Options = append(c.Options, act("plan.free-ports", "f", "Take a free port", "", take))
	}

	c.Options = append(c.Options, act("plan.close", "esc", "Close", "", func() {}))
	rs.do(c)
}

// acceptPlan executes an approved plan. If the plan needs a restart of the manager, the lab is opened again first. If
// the plan is out of date by then, the manager is not restarted, and the new plan is shown.
func (rs *runs) accept(a *consent.Approval) {
	if a.Plan().Restart == nil {
		rs.apply(a)
		return
	}

	l := rs.option
	restarted := rs.option
	outdated := false
	restarted.Open = func(ctx context.Context, dir string, progress func(i18n.Text)) (live.Lab, error) {
		lab, err := a.Restart(ctx, progress)
		outdated = errors.Is(err, live.ErrOtherPlan)
		if outdated {
			return l.Open(ctx, dir, progress)
		}

		return lab, err
	}

	rs.closeLab(func() {
		rs.inLab(restarted, func() {
			rs.option = l
			if outdated {
				rs.proposeAgain(a, false)
				return
			}
			rs.apply(a)
		})
	})
}

// applyPlan sends an approved plan to the run. The lab must already have the manager that the plan needs.
func (rs *runs) apply(a *consent.Approval) {
	p := a.Plan()
	r := newRequest(rs.run)

	if rs.kind() == live.Deployment {
		rs.panes["promote"].Update(promote.Doing(p.Steps))
		rs.panes["promote"].Update(promote.Phased(p.Ordered))
	}

	rs.request = nil
	rs.jobs.work("applying the plan", a.Apply(rs.run), func(err error) {
		rs.panes["promote"].Update(promote.Applied{Err: err})
		rs.fetchBackups()
		rs.showRun()

		switch {
		case rs.kind() == live.Simulation: // the simulation executes the steps in virtual time
			rs.message = pane.ShowStatus{
				Text: i18n.Textf("applying %s", i18n.Plural(p.Doable, "%d step", "%d steps")),
			}
			rs.request = r
			rs.applied()
			return

		case errors.Is(err, live.ErrOtherPlan):
			rs.proposeAgain(a, p.Restart != nil)
			return

		case err != nil:
			rs.failed("all of the plan", err)
			return

		case p.Release != 0:
			rs.ran(i18n.Textf("back to release %d", p.Release), "back",
				"--release", strconv.Itoa(p.Release), rs.deployed())

		case p.Back:
			rs.ran("asked for the last good version", "back", rs.deployed())

		default:
			command := rs.option.command(rs.ws.Dir())
			if p.AtOnce {
				command = append(command, "--at-once")
			}
			rs.ran(i18n.Textf("sent the files to %s", rs.option.where()), command...)
		}

		rs.request = r
		rs.planAccepted(p.Doable)
	})
}

// checkSimulatedPlan reports the result once the manager of a simulation has accepted or refused the steps of a plan.
func (rs *runs) applied() {
	switch steps, over, err := rs.sim.Applied(); {
	case !over:
		// The steps are still in progress.
	case err != nil:
		rs.request = nil
		rs.message = pane.ShowStatus{}
		rs.failed("all of the plan", err)
	default:
		rs.planAccepted(steps)
	}
}
