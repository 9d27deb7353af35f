package lab

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/status"
	"github.com/roboconf/workbench/tui/live"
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
	p, err := r.buildAndPlan(ctx, q)
	if err != nil {
		return live.Plan{}, err
	}

	plan := r.toLivePlan(p, q)
	r.addRehearsal(ctx, p, &plan, q.Back && !plan.Ordered)
	return plan, nil
}

// addRehearsal adds the result of a simulation to a plan. Errors are ignored, because the plan does not depend on it.
// If quick is set, only the effect on HTTP clients is simulated.
func (r *Run) addRehearsal(ctx context.Context, p api.Plan, plan *live.Plan, quick bool) {
	if query, wanted := p.RehearsalIn(r.status.Environment); wanted && p.Blocked() == nil {
		query.Quick = query.Quick || quick
		if rehearsal, err := client.Get(ctx, r.client, api.GetRehearsal, query); err == nil {
			plan.SetRehearsal(rehearsal)
		}
	}
}

// buildAndPlan builds the images and returns the plan for a query. A rollback needs no build, because its release has
// the images.
func (r *Run) buildAndPlan(ctx context.Context, q api.PlanQuery) (api.Plan, error) {
	if r.deployment.PlanBack != nil && q.Back {
		return r.deployment.PlanBack(ctx, q, r.reportProgress)
	}

	if r.deployment.Build != nil && !q.Back {
		if err := r.buildImages(ctx); err != nil {
			return api.Plan{}, err
		}
	}

	return client.Get(ctx, r.client, api.GetPlan, q)
}

// buildImages builds or pulls the images. Builds run one at a time, because an older build must not replace the result
// of a newer one.
func (r *Run) buildImages(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer r.afterEnd(cancel)()

	select {
	case r.buildSlot <- struct{}{}:
		defer func() { <-r.buildSlot }()
	case <-ctx.Done():
		return ctx.Err()
	}

	defer r.setBuilding(false)

	return r.deployment.Build(ctx, func(text i18n.Text) {
		r.reportProgress(text.Mask(strings.TrimSpace))
		r.setBuilding(true)
	})
}

func (r *Run) setBuilding(building bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.isBuilding != building {
		r.isBuilding = building
		r.markChanged()
	}
}

// shareKeys sends the manager the keys with which it decrypts the sealed values of a plan.
func (r *Run) shareKeys(ctx context.Context, p api.Plan) error {
	if r.deployment.ShareKeys == nil {
		return nil
	}
	return r.deployment.ShareKeys(ctx, p.Missing)
}

// proposal is a plan with the query that it answers.
type proposal struct {
	api.Plan
	query api.PlanQuery
}

// toLivePlan converts a plan for the terminal. It returns the zero plan if there is nothing to do.
func (r *Run) toLivePlan(p api.Plan, q api.PlanQuery) live.Plan {
	plan := live.Plan{
		Steps:     p.Lines,
		Doable:    p.Doable,
		Undeploys: p.Destroys > 0,
		Untrusted: len(p.Untrusted) > 0,
		Back:      q.Back,
		Confirm:   p.Confirm,
		Ordered:   p.Phases > 0,
		Conflict:  p.Conflict != nil,
		AtOnce:    q.AtOnce,
		Own:       proposal{p, q},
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

	if first, ok := present.ManagerStep(p); ok {
		plan.Steps = slices.Concat([]planline.Line{first}, plan.Steps)
		plan.Doable = p.Doable + 1
	} else if p.Empty || (p.Rollout != nil && p.Rollout.State == status.RolloutRunning) { // no step is needed
		return live.Plan{}
	}

	if p.RestartsManager() {
		plan.Restart = func(ctx context.Context, progress func(i18n.Text)) (live.Lab, error) {
			return r.reopen(ctx, proposal{p, q}, progress)
		}
	}

	return plan
}

// reopen opens the deployment again, with the manager that a plan needs. The caller must have left the run before.
func (r *Run) reopen(ctx context.Context, p proposal, progress func(i18n.Text)) (live.Lab, error) {
	q := r.deployment.Manager
	q.Keep = false
	q.Known = p.query.Back
	q.Back = p.query.Back
	q.Restart = p.query.Restart
	q.Shown = p.Digest
	q.AtOnce = p.query.AtOnce
	q.FreePorts = p.query.FreePorts
	q.Release = p.query.Release

	next, err := r.deployment.Reopen(ctx, q, progress)
	if errors.Is(err, api.ErrOtherPlan) {
		err = live.ErrOtherPlan
	}

	return next, err
}

// Accept returns the work that applies a plan of Propose. If the plan would be different now, nothing is changed, and
// the work returns live.ErrOtherPlan.
func (r *Run) Accept(accepted live.Plan) live.Work {
	return func(ctx context.Context, progress func(i18n.Text)) error {
		p := accepted.Own.(proposal)
		if err := r.shareKeys(ctx, p.Plan); err != nil {
			return err
		}

		if r.deployment.Restore != nil && p.query.Back {
			if err := r.deployment.Restore(ctx, p.Plan, progress); err != nil {
				return err
			}
		}

		if r.deployment.Push != nil && !p.query.Back {
			if err := r.deployment.Push(ctx, progress); err != nil {
				return err
			}
		}

		if p.RestartsManager() {
			if err := r.client.AwaitAgents(ctx, progress); err != nil {
				return err
			}
		}

		q := api.ApplyRequest{PlanQuery: p.query, Approval: api.Approval{Shown: p.Digest}, Revision: true}
		q.Detach = q.Live || accepted.Ordered // views show the rollout, and the next plan replaces it

		if accepted.Untrusted {
			q.Trust = p.HostUses
		}

		progress(i18n.Textf("doing %s", accepted.Steps[max(0, slices.IndexFunc(accepted.Steps, planline.Line.IsStep))]))

		revision, err := r.client.Apply(ctx, q, progress)
		if errors.Is(err, api.ErrOtherPlan) {
			return live.ErrOtherPlan
		}

		r.awaitState(ctx, revision) // otherwise the state before the plan could be mistaken for its result
		return err
	}
}
