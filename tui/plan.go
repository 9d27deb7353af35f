package tui

import (
	"context"
	"errors"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/pane/promote"
)

// consent is what the user has agreed to before a plan is computed. The zero value is nothing.
type consent struct {
	seen []string // the steps that the user accepted in Promote
	// chosen is set if the user has just chosen a lab to run the application in, which accepts its first start.
	chosen bool
	// unrequested is set if Enter was pressed on a plan that the user had not asked for. The default answer is no.
	unrequested bool
	outdated    bool     // the plan replaces one that was accepted, but was out of date by then
	restarted   bool     // the manager was restarted for that one
	atOnce      bool     // the user asked for a full update
	written     []string // the files that were saved for the plan without a question, so the user has to be told
}

// propose computes the plan that updates the run. A simulation returns it at once, a lab has to check its files and
// machines.
func (rs *runs) propose(c consent) {
	if !rs.checkModel("apply") {
		return
	}
	if rs.sim != nil {
		rs.proposeSimulated(c)
		return
	}
	lab, save := rs.lab, rs.texts.savedAll
	if rs.inEnvironment() {
		save = rs.askToSave
	} else {
		c.written = append(c.written, rs.unsaved()...)
	}
	save(func() {
		if rs.lab == lab {
			rs.proposeSaved(c)
		}
	})
}

// planner returns the function that computes the plan that the user asked for.
func (rs *runs) planner(c consent) func(context.Context) (live.Plan, error) {
	if c.atOnce {
		return rs.run.ProposeAtOnce(rs.snap.Result.App)
	}
	return rs.run.Propose(rs.snap.Result.App)
}

// proposeSimulated computes the plan that updates the simulation, and tries a rollout in a copy of it.
func (rs *runs) proposeSimulated(c consent) {
	sim := rs.sim
	plan, err := rs.planner(c)(context.Background())
	rs.jobs.work("simulating the rollout", sim.Rehearse(rs.branches.fresh, &plan), func(rehearsalErr error) {
		if rs.sim == sim {
			rs.proposed(plan, c, errors.Join(err, rehearsalErr))
		}
	})
}

// proposeSaved computes the plan that updates the open lab to the saved files.
func (rs *runs) proposeSaved(c consent) {
	var plan live.Plan
	lab := rs.lab
	rs.reloadDue = noReload // this plan has the saved files
	find := rs.planner(c)
	if rs.liveReload() && c.seen == nil && !c.atOnce {
		find = lab.ProposeReload
	}
	rs.jobs.work("looking at the difference", func(ctx context.Context, _ func(string)) (err error) {
		plan, err = find(ctx)
		return err
	}, func(err error) {
		switch {
		case rs.lab != lab:
		case api.Arg(err, "role") == string(api.Author):
			rs.lens(Run, "instances")
			rs.message = pane.Tell{Text: "your token may look at this deployment, but not apply files"}
		default:
			rs.showOpenPlan(plan, err)
			rs.proposed(plan, c, err)
		}
	})
}

// proposeAgain replaces a plan that the lab refused because it was out of date, and asks again.
func (rs *runs) proposeAgain(old live.Plan, restarted bool) {
	rs.panes["promote"].Update(promote.Doing(nil))
	if !restarted {
		rs.message = pane.Tell{Text: live.ErrOtherPlan.Error(), Problem: true}
	}
	switch c := (consent{unrequested: true, outdated: true, restarted: restarted, atOnce: old.AtOnce}); {
	case rs.lab == nil:
	case old.Back:
		rs.runPreflight()
		rs.proposeBack(c)
	default:
		rs.proposeSaved(c)
	}
}

// proposed shows a plan and executes it after confirmation. It executes the plan at once if the user has accepted the
// same steps, in a simulation if it has no phases, and for the first start of a lab. A plan that undeploys something
// or has untrusted steps always needs a confirmation.
func (rs *runs) proposed(p live.Plan, c consent, err error) {
	agreed := rs.sim != nil && !p.Ordered || rs.isSeen(p, c.seen) || c.chosen && rs.isFirstStart(p)
	switch {
	case err != nil:
		rs.failed("looking at the difference", err)
	case len(p.Steps) == 0 && len(c.written) > 0:
		rs.message = pane.Tell{Text: "saved " + count(len(c.written), "file", "files") + "; nothing to apply"}
	case len(p.Steps) == 0:
		rs.planEmpty()
	case agreed && p.Doable > 0 && !p.Untrusted && !p.Undeploys:
		rs.accept(p, "")
	default:
		rs.confirmPlan(p, c)
	}
}

// isFirstStart reports whether a plan deploys to a lab in which nothing is deployed, and refuses nothing.
func (rs *runs) isFirstStart(p live.Plan) bool {
	refuses := func(line string) bool { return strings.HasPrefix(line, "!") || strings.HasPrefix(line, "refused: ") }
	return rs.isEmpty() && !slices.ContainsFunc(p.Steps, refuses)
}

// isEmpty reports whether nothing is deployed in the run.
func (rs *runs) isEmpty() bool {
	deployed := func(s manager.Status) bool { return s.State != lifecycle.NotDeployed }
	return rs.run == nil || !slices.ContainsFunc(rs.run.View().Statuses, deployed)
}

var clockTime = regexp.MustCompile(`\d{4}-\d\d-\d\d \d\d:\d\d`)

// isSeen reports whether a plan has the lines that the user has seen. The end of an environment counts from its first
// push, so that time moves while the user reads the first plan.
func (rs *runs) isSeen(p live.Plan, seen []string) bool {
	return slices.EqualFunc(seen, p.Steps, func(a, b string) bool {
		return a == b || rs.isEmpty() && clockTime.ReplaceAllString(a, "") == clockTime.ReplaceAllString(b, "")
	})
}

// confirmPlan shows a plan and executes it after confirmation. The default is no in an environment, and for a plan
// that is unrequested. The plan says whether it needs the name of the environment.
func (rs *runs) confirmPlan(p live.Plan, given consent) {
	lines := slices.Concat(p.Rehearsal, p.Steps)
	if p.Ordered {
		lines = rs.rolloutLines(p)
	}
	lines = append(planline.Strings(present.Visitor(p.Timeline.Visitor)), lines...)
	if len(given.written) > 0 {
		lines = slices.Concat([]string{"Saved, even if you cancel: " + strings.Join(given.written, ", "), ""}, lines)
	}
	if given.restarted {
		const text = "Only the manager was restarted: the plan was out of date. This is the new one."
		lines = slices.Concat([]string{text, ""}, lines)
	} else if given.outdated {
		lines = slices.Concat([]string{"Nothing was changed: the plan was out of date. This is the new one.", ""}, lines)
	}
	if p.Conflict {
		rs.showConflict(p, lines)
		return
	}
	if p.Doable == 0 {
		closes := []pane.Action{act("plan.close", "esc", "Close", "", func() {})}
		title := "This cannot be changed while it runs"
		if slices.ContainsFunc(p.Steps, func(line string) bool { return strings.HasPrefix(line, "refused: ") }) {
			title = "This plan is refused: no step is done"
		}
		rs.do(pane.Choose{Title: title, Lines: lines, Options: closes})
		return
	}
	c := pane.Confirm{Title: rs.planTitle(p), Lines: lines, Name: p.Confirm}
	c.Yes = !p.Undeploys && !p.Untrusted && !given.unrequested && !rs.inEnvironment()
	rs.confirm(c, func() { rs.accept(p, c.Name) })
}

func (rs *runs) planTitle(p live.Plan) string {
	if rs.sim != nil {
		return "Apply the difference to the run?"
	}
	if p.Untrusted {
		return "It uses this host: see the lines marked !. Trust it, and do this?"
	}
	if p.Back {
		return "Return " + rs.option.where() + " to its last good version?"
	}
	return "Do this in " + rs.option.where() + "? " + count(p.Doable, "step", "steps")
}

// accept executes a plan, for which the user may have typed the name of the environment.
func (rs *runs) accept(p live.Plan, typed string) {
	if p.Restart != nil {
		rs.restartThenAccept(p, typed)
	} else {
		rs.apply(p, typed)
	}
}

// apply is accept once the lab has the manager that the plan needs.
func (rs *runs) apply(p live.Plan, typed string) {
	if rs.lab != nil {
		rs.panes["promote"].Update(promote.Doing(p.Steps))
	}
	r := newRequest(rs.run)
	rs.request = nil
	work := rs.run.Accept(p)
	if accept := work; accept != nil {
		work = func(ctx context.Context, progress func(string)) error {
			return accept(api.WithConfirmation(ctx, typed), progress)
		}
	}
	rs.jobs.work("applying the plan", work, func(err error) {
		rs.panes["promote"].Update(promote.Applied{Err: err})
		rs.showRun()
		switch {
		case rs.sim != nil: // the simulation executes the steps in virtual time
			rs.request, rs.message = r, pane.Tell{Text: "applying " + count(p.Doable, "step", "steps")}
			rs.applied()
			return
		case errors.Is(err, live.ErrOtherPlan):
			rs.proposeAgain(p, p.Restart != nil)
			return
		case err != nil:
			rs.failed("all of the plan", err)
			return
		case p.Back:
			rs.ran("asked for the last good version", "back", rs.deployed())
		default:
			command := rs.option.command(rs.ws.Dir())
			if p.AtOnce {
				command = append(command, "--at-once")
			}
			rs.ran("sent the files to "+rs.option.where(), command...)
		}
		rs.request = r
		rs.planAccepted(p.Doable)
	})
}

// applied notes when the manager of a simulation has accepted or refused the steps of a plan.
func (rs *runs) applied() {
	switch steps, over, err := rs.sim.Applied(); {
	case !over:
	case err != nil:
		rs.request, rs.message = nil, pane.Tell{}
		rs.failed("all of the plan", err)
	default:
		rs.planAccepted(steps)
	}
}
