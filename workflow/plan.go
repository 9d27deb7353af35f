package workflow

import (
	"context"
	"slices"
	"sync"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/plan"
	"github.com/roboconf/workbench/runtime/status"
)

// Proposal is a plan, with everything that a user needs to decide about it.
type Proposal struct {
	api.Plan
	Request Request
	// Rehearsal is the simulation of the plan. It is nil if the plan needs none, or if it has failed.
	Rehearsal *api.Rehearsal
	// ChangedFiles are the files of the project that differ from the current release. Only a brief plan has them.
	ChangedFiles []string

	protected bool // see Destination.Protected
	page      pageState
}

// Refusal returns the reason why the plan cannot be applied, or nil if it can.
func (p Proposal) Refusal() error {
	if err := p.Is(p.Request.Digest); err != nil {
		return err
	}

	return p.Blocked()
}

// FollowsRollout reports whether the same files are already being rolled out, so that the plan only follows them.
func (p Proposal) FollowsRollout() bool {
	return p.Rollout != nil && p.Rollout.State == status.RolloutRunning
}

// NeedsApproval reports whether the plan changes something that the user must agree to.
func (p Proposal) NeedsApproval() bool {
	return p.Refusal() == nil && (p.RestartsManager() || (p.Doable > 0 && !p.FollowsRollout()))
}

// Seamless reports whether the simulation has shown that no request fails during the plan.
func (p Proposal) Seamless() bool {
	return p.Rehearsal != nil && p.Rehearsal.Visitor != nil && p.Rehearsal.Visitor.Unnoticed()
}

// NeedsName reports whether the user must type the name of the environment to approve the plan. A simple yes is enough
// for an update without downtime or data loss, unless the environment is protected.
func (p Proposal) NeedsName() bool {
	isRoutine := p.Seamless() && !p.LosesData && len(p.Joins) == 0 && !p.protected
	return p.Confirm != "" && !isRoutine
}

// rollsBack reports whether the manager is asked to roll the release back if it fails.
func (p Proposal) rollsBack() bool {
	q := p.Request
	return q.RollBack && !q.Back && (q.ForceRollback || !p.KeepsFailure)
}

// Removes reports whether the plan can lose data, or does more to a running service than to upgrade it in place.
func (p Proposal) Removes() bool {
	inPlace := []string{plan.Stop.String(), plan.Restart.String(), plan.Reload.String()}
	return slices.ContainsFunc(p.Steps, func(s api.Step) bool {
		return s.Loss != "" || (s.Destroy && !slices.Contains(inPlace, s.Do))
	})
}

// Plan updates the model, builds the images, and returns the plan for a request. It changes nothing in the deployment.
// A plan that cannot be applied is no error; see Proposal.Refusal.
func (w *Workflow) Plan(ctx context.Context, q Request, observe Observer) (Proposal, error) {
	if err := w.prepareFiles(ctx, q, observe); err != nil {
		return Proposal{}, err
	}

	return w.propose(ctx, q, observe)
}

// prepareFiles updates the model and builds the images. A rollback needs neither, because its release has the files.
func (w *Workflow) prepareFiles(ctx context.Context, q Request, observe Observer) error {
	if q.Back {
		return nil
	}

	if err := Refresh(ctx, w.Project, observe); err != nil {
		return err
	}

	return w.Project.Build(ctx, observe)
}

// Refresh updates a model from its source, and reports what has changed.
func Refresh(ctx context.Context, source Source, observe Observer) error {
	refreshed, err := source.Refresh(ctx)
	if err != nil {
		return err
	}

	if len(refreshed.Files) > 0 || len(refreshed.Warnings) > 0 {
		observe(refreshed)
	}

	return nil
}

// propose returns the plan for files whose images are built.
func (w *Workflow) propose(ctx context.Context, q Request, observe Observer) (Proposal, error) {
	w.planning.Lock()
	defer w.planning.Unlock()

	fetched, err := w.fetchPlan(ctx, q, observe)
	p := Proposal{Plan: fetched, Request: q, protected: w.Destination.Protected}
	if err != nil {
		return p, err
	}

	var work sync.WaitGroup
	if q.Brief && !q.Back && !p.New && !p.Empty {
		work.Go(func() { p.ChangedFiles = w.changedFiles(ctx, fetched.Digest) })
	}

	work.Go(func() { p.page = w.pageBefore(ctx, q, fetched) })

	rehearsal := w.rehearse(ctx, q, fetched)
	work.Wait()

	p.Rehearsal = rehearsal
	return p, nil
}

// fetchPlan asks for the plan. If the server has lost images that this host still has, it sends them and asks again.
func (w *Workflow) fetchPlan(ctx context.Context, q Request, observe Observer) (api.Plan, error) {
	p, err := client.Get(ctx, w.Client, api.GetPlan, q.PlanQuery)
	if err != nil || len(p.MissingImages) == 0 || q.DryRun {
		return p, err
	}

	tried, err := w.Project.ResendImages(ctx, p.MissingImages, observe)
	if err != nil || !tried {
		return p, err
	}

	return client.Get(ctx, w.Client, api.GetPlan, q.PlanQuery)
}

// rehearse asks the manager to simulate a plan. It returns nil if the plan needs no simulation or if the request fails,
// because a plan can be applied without one.
func (w *Workflow) rehearse(ctx context.Context, q Request, p api.Plan) *api.Rehearsal {
	query, wanted := p.RehearsalIn(w.Destination.Environment)
	if !wanted || p.Blocked() != nil || p.Is(q.Digest) != nil || (q.Live && p.Same) {
		return nil
	}

	// The user of a lab is waiting for the result, not for a list of possible faults.
	query.Quick = query.Quick || q.Live || (q.Brief && w.Destination.IsLab())

	r, err := client.Get(ctx, w.Client, api.GetRehearsal, query)
	if err != nil {
		return nil
	}

	return &r
}

// changedFiles returns the files of the project in which a plan differs from the current release, as far as they are
// known.
func (w *Workflow) changedFiles(ctx context.Context, digest string) []string {
	diff, err := client.Get(ctx, w.Client, api.GetDiff, api.DiffQuery{Digest: digest})
	if err != nil {
		return nil
	}

	var names []string
	for _, f := range diff.Files {
		names = append(names, f.Path)
	}

	return names
}
