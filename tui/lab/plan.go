package lab

import (
	"context"
	"errors"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/workflow"
)

// Propose returns a function that makes the plan from the deployment to its files, which must be saved.
func (r *Run) Propose(*model.Application) func(context.Context) (live.Plan, error) {
	return r.proposeSaved(api.PlanQuery{})
}

// ProposeAtOnce is like Propose, but for a plan that stops everything that changes before it upgrades.
func (r *Run) ProposeAtOnce(*model.Application) func(context.Context) (live.Plan, error) {
	return r.proposeSaved(api.PlanQuery{AtOnce: true})
}

// proposeSaved returns a function that reads the changes of the environment again, and makes the plan for the saved
// files.
func (r *Run) proposeSaved(q api.PlanQuery) func(context.Context) (live.Plan, error) {
	return func(ctx context.Context) (live.Plan, error) {
		if r.deployment.Changes != nil {
			change := r.deployment.Changes()
			r.mu.Lock()
			r.change = change
			r.mu.Unlock()
		}
		return r.propose(ctx, q)
	}
}

// ProposeBack makes the plan that rolls the deployment back to a release. Like roboconf back, it restarts instances
// whose recipes differ.
func (r *Run) ProposeBack(ctx context.Context, release int) (live.Plan, error) {
	return r.propose(ctx, api.PlanQuery{Back: true, Release: release, Restart: true})
}

func (r *Run) propose(ctx context.Context, q api.PlanQuery) (live.Plan, error) {
	p, err := r.plan(ctx, q)
	if err != nil {
		return live.Plan{}, err
	}

	return r.toLivePlan(p), nil
}

// plan builds the images and returns the plan for a query.
func (r *Run) plan(ctx context.Context, q api.PlanQuery) (workflow.Proposal, error) {
	ctx, end := r.beginBuild(ctx)
	defer end()

	return r.workflow.Plan(ctx, workflow.Request{PlanQuery: q}, r.observer(r.reportProgress))
}

// beginBuild returns a context that is also cancelled when the run ends. end must be called after the build.
func (r *Run) beginBuild(ctx context.Context) (_ context.Context, end func()) {
	ctx, cancel := context.WithCancel(ctx)
	stop := r.afterEnd(cancel)

	return ctx, func() {
		stop()
		cancel()
		r.setBuilding(false)
	}
}

// toLivePlan converts a plan for the terminal. It returns the zero plan if there is nothing to do.
func (r *Run) toLivePlan(p workflow.Proposal) live.Plan {
	q := p.Request.PlanQuery
	plan := live.Plan{
		Steps:     p.Lines,
		Doable:    p.Doable,
		Undeploys: p.Destroys > 0,
		Untrusted: len(p.Untrusted) > 0,
		Back:      q.Back,
		Ordered:   p.Phases > 0,
		Conflict:  p.Conflict != nil,
		AtOnce:    q.AtOnce,
		Own:       p,
	}

	if p.NeedsName() {
		plan.Confirm = p.Confirm
	}
	if q.Live { // an upgrade in place is what the user expects of a reload
		plan.Undeploys = p.Removes()
	}
	if p.Rehearsal != nil {
		plan.SetRehearsal(*p.Rehearsal)
	}
	if p.Version != nil {
		plan.Release = p.Version.Release
	}
	if p.Conflict != nil {
		plan.Steps = present.Conflict(*p.Conflict)
	}

	if p.Blocked() != nil { // the manager would do none of the steps
		plan.Doable = 0
		if planline.HasBusyPort(p.Lines) && !q.FreePorts {
			q.FreePorts = true
			plan.WithFreePorts = func(ctx context.Context) (live.Plan, error) { return r.propose(ctx, q) }
		}
		return plan
	}

	if first, ok := present.ManagerStep(p.Plan); ok {
		plan.Steps = slices.Concat([]planline.Line{first}, plan.Steps)
		plan.Doable = p.Doable + 1
	} else if p.Empty || p.FollowsRollout() { // no step is needed
		return live.Plan{}
	}

	if p.RestartsManager() {
		plan.Restart = func(ctx context.Context, progress func(i18n.Text)) (live.Lab, error) {
			return r.reopen(ctx, p, progress)
		}
	}

	return plan
}

// reopen opens the deployment again, with the manager that a plan needs. The caller must have left the run before.
func (r *Run) reopen(ctx context.Context, p workflow.Proposal, progress func(i18n.Text)) (live.Lab, error) {
	q := p.Request.ManagerRequest(r.deployment.Manager)
	q.Keep = false
	q.Shown = p.Digest

	next, err := r.deployment.Reopen(approvalOf(ctx, p).AddTo(ctx, p), q, progress)
	return next, convertError(err)
}

// Accept returns the work that applies a plan of Propose. If the plan would be different now, nothing is changed, and
// the work returns live.ErrOtherPlan.
func (r *Run) Accept(accepted live.Plan) live.Work {
	return func(ctx context.Context, progress func(i18n.Text)) error {
		p := accepted.Own.(workflow.Proposal)
		observe := r.observer(progress)

		progress(firstStepText(accepted.Steps))

		receipt, err := r.workflow.Submit(ctx, p, approvalOf(ctx, p), dialogAnswers{}, observe)
		revision := receipt.Revision

		// Views show a rollout with phases, and the next plan may replace it.
		if err == nil && receipt.Release != 0 && !p.Request.Live && !accepted.Ordered {
			var outcome workflow.Outcome
			outcome, err = r.workflow.Follow(ctx, receipt.Release, workflow.UntilRolledOut, observe)
			revision = max(revision, outcome.Status.Revision)
			if err == nil {
				err = outcome.Err()
			}
		} else if err == nil {
			r.reportWarning(r.workflow.ReviewMigrations(ctx, true))
		}

		r.awaitState(ctx, revision) // otherwise the state before the plan could be mistaken for its result
		return convertError(err)
	}
}

// firstStepText says that the first step of a plan has begun.
func firstStepText(steps []planline.Line) i18n.Text {
	return i18n.Textf("doing %s", steps[max(0, slices.IndexFunc(steps, planline.Line.IsStep))])
}

// convertError replaces the error for an outdated plan by the one that the terminal knows.
func convertError(err error) error {
	if errors.Is(err, api.ErrOtherPlan) {
		return live.ErrOtherPlan
	}

	return err
}
