package workflow

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
)

// maxPlans is how many plans in a row may turn out to be out of date before the workflow gives up.
const maxPlans = 10

// Change takes one request all the way to a stored release, for a client that can wait for the answers of its user.
// StartManager and Apply may be called again after the manager has crashed.
type Change struct {
	workflow *Workflow
	request  Request
	user     Questions
	observe  Observer

	// awaitBuild waits until the images are built.
	awaitBuild func() error
	// approved is a plan that the user has approved before the manager was replaced for it, or nil.
	approved *approvedPlan

	// Proposal is the last plan that was shown.
	Proposal Proposal
	// StartedManager is set if the change has started the manager.
	StartedManager bool
}

type approvedPlan struct {
	Proposal
	approval Approval
}

// Begin starts a change for a model that Refresh has updated. It builds the images in the background, so that the
// manager of a lab can start in the meantime. The caller must call end.
func (w *Workflow) Begin(ctx context.Context, q Request, user Questions, observe Observer) (c *Change, end func()) {
	// The first plan of a watching client is live too, but an earlier session may have left files that are outdated.
	q.undoesSaves = true

	ctx, cancel := context.WithCancel(ctx)
	done := make(chan struct{})

	var failure error
	go func() {
		defer close(done)
		if !q.Back { // the release of a rollback has its images
			failure = w.Project.Build(ctx, observe)
		}
	}()

	c = &Change{workflow: w, request: q, user: user, observe: observe}
	c.awaitBuild = func() error {
		<-done
		return failure
	}

	return c, func() {
		cancel()
		<-done
	}
}

// AwaitBuild waits until the images are built, and returns the error of the build.
func (c *Change) AwaitBuild() error { return c.awaitBuild() }

// StartManager makes sure that a suitable manager runs, and waits for the build. If a manager must be replaced or
// installed, it first has the plan approved. If the build fails, it removes an empty deployment that it has created.
func (c *Change) StartManager(ctx context.Context, base api.ManagerRequest) error {
	if !c.workflow.Destination.IsLab() { // nothing may change there before the images exist
		if err := c.awaitBuild(); err != nil {
			return err
		}
	}

	startErr := c.ensureManager(ctx, c.request.ManagerRequest(base))
	if startErr != nil && ctx.Err() == nil {
		return startErr
	}

	buildErr := c.awaitBuild()
	if buildErr == nil || startErr != nil {
		return cmp.Or(buildErr, startErr)
	}

	return errors.Join(buildErr, c.DiscardIfEmpty(context.WithoutCancel(ctx)))
}

// DiscardIfEmpty removes the deployment if this change has created it and nothing was deployed.
func (c *Change) DiscardIfEmpty(ctx context.Context) error {
	if !c.IsEmpty(ctx) {
		return nil
	}

	confirmed := api.WithConfirmation(ctx, c.workflow.Destination.Environment)
	_, err := c.workflow.Client.Remove(confirmed, api.RemovalRequest{}, func(i18n.Text) {})
	return err
}

// IsEmpty reports whether this change has started the manager, and nothing is deployed.
func (c *Change) IsEmpty(ctx context.Context) bool {
	st, err := c.workflow.Client.Status(ctx)
	return err == nil && len(st.Instances) == 0 && c.StartedManager
}

// ensureManager starts the manager. The old manager keeps running until the plan that replaces it is approved.
func (c *Change) ensureManager(ctx context.Context, q api.ManagerRequest) error {
	err := c.manage(ctx, q)

	for range maxPlans {
		isOutdated := errors.Is(err, api.ErrOtherPlan) && c.approved != nil && c.request.Digest == ""
		if !isOutdated && !errors.Is(err, api.ErrRestart) {
			break
		}

		if c.approved != nil {
			c.observe(PlanOutdated{})
		}

		needsInstall := api.Arg(err, api.ArgInstalls) != ""
		plan, refusal := c.review(ctx)
		if refusal != nil {
			return refusal
		}

		if needsInstall {
			err = c.installManager(ctx, q, plan)
		} else {
			err = c.replaceManager(ctx, q, plan)
		}
	}

	return err
}

func (c *Change) manage(ctx context.Context, q api.ManagerRequest) (err error) {
	c.StartedManager, err = c.workflow.Client.Manage(ctx, q, c.observe.Progress)
	return err
}

// replaceManager restarts the manager for an approved plan.
func (c *Change) replaceManager(ctx context.Context, q api.ManagerRequest, plan approvedPlan) error {
	// The next manager uses the secrets immediately.
	if err := c.workflow.provideSecrets(ctx, plan.Missing, c.user); err != nil {
		return err
	}

	plan.Missing = nil
	c.approved = &plan

	q.Approval = c.request.approval(plan.Plan)
	return c.manage(plan.approval.AddTo(ctx, plan.Proposal), q)
}

// installManager sets up the server for a plan that was made without a manager. The approval stays valid if the new
// manager makes the same plan.
func (c *Change) installManager(ctx context.Context, q api.ManagerRequest, shown approvedPlan) error {
	c.approved = nil

	q.Approval = c.request.approval(shown.Plan)
	err := c.manage(shown.approval.AddTo(ctx, shown.Proposal), q)
	if errors.Is(err, api.ErrOtherPlan) {
		c.approved = &shown // a server that was switched off, or its volume, already has a deployment
	}
	if err != nil {
		return err
	}

	if err := c.workflow.Project.BuildOnNewServer(ctx, c.observe); err != nil {
		return err
	}

	p, err := c.workflow.fetchPlan(ctx, c.request, c.observe)
	if err != nil || p.Digest != shown.Digest || p.Blocked() != nil || p.Confirm != shown.Confirm {
		return nil // Apply shows the other plan, or reports the error
	}

	isKnown := func(l planline.Line) bool {
		return (l.Kind != planline.Warning && l.Topic != planline.Port) || slices.Contains(shown.Lines, l)
	}
	c.observe(PlanAmended{slices.DeleteFunc(slices.Clone(p.Lines), isKnown)})

	shown.Plan = p
	c.approved = &shown
	return nil
}

// DiscardApproval makes Apply begin with a new plan, because the one that StartManager had approved is outdated.
func (c *Change) DiscardApproval() { c.approved = nil }

// Review makes the plan, shows it, and has it approved. It does not apply it.
func (c *Change) Review(ctx context.Context) error {
	_, err := c.review(ctx)
	return err
}

// review implements Review. If the plan cannot be applied, the error says why.
func (c *Change) review(ctx context.Context) (approvedPlan, error) {
	if err := c.awaitBuild(); err != nil {
		return approvedPlan{}, err
	}

	p, err := c.workflow.propose(ctx, c.request, c.observe)
	if err != nil {
		return approvedPlan{}, err
	}

	c.Proposal = p
	c.observe(Planned{p})

	if !p.NeedsApproval() {
		return approvedPlan{Proposal: p}, p.Refusal()
	}

	approval, err := c.user.Approve(ctx, p)
	return approvedPlan{p, approval}, err
}

// Apply shows the plan, has it approved, and submits it. If the plan has changed in the meantime, it starts over with
// the new one, unless the request names a digest.
func (c *Change) Apply(ctx context.Context) (receipt Receipt, err error) {
	if err := c.workflow.Client.AwaitAgents(ctx, c.observe.Progress); err != nil {
		return Receipt{}, err
	}

	for attempt := 1; ; attempt++ {
		receipt, err = c.applyOnce(ctx)
		if !errors.Is(err, api.ErrOtherPlan) || c.request.Digest != "" || attempt == maxPlans {
			return receipt, err
		}

		c.observe(PlanOutdated{})
	}
}

// applyOnce submits the plan that is already approved, or else a new one.
func (c *Change) applyOnce(ctx context.Context) (Receipt, error) {
	// The export of an image takes longest, so it runs while the user reads the plan.
	upload, stop := c.workflow.beginUpload(ctx, c.request, c.observe)
	defer stop()

	plan, err := c.nextPlan(ctx)
	if err != nil {
		return Receipt{}, err
	}

	receipt, err := c.workflow.submit(ctx, plan.Proposal, plan.approval, upload, c.user, c.observe)
	if errors.Is(err, api.ErrOtherPlan) && c.request.Digest != "" && plan.New {
		// A server that has received its images may make a different plan, which the user needs to see.
		return receipt, cmp.Or(c.Review(ctx), err)
	}

	return receipt, err
}

// nextPlan returns the plan that was approved for the new manager, or else has a new plan approved.
func (c *Change) nextPlan(ctx context.Context) (approvedPlan, error) {
	plan := c.approved
	c.approved = nil

	// The new manager may know more than the stored state did, for example that machines have expired.
	if plan == nil || (plan.Empty && len(plan.Unknown) > 0 && c.request.Digest == "") {
		return c.review(ctx)
	}

	return *plan, nil
}
