package moves

import (
	"context"
	"strings"

	"github.com/roboconf/workbench/cmd/roboconf/internal/imaging"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/workflow"
)

// This file deploys the application at the new place, with the workflow of roboconf deploy.

// startNewManager builds the images, and makes sure that the new place is set up and has a manager.
func (p *places) startNewManager(ctx context.Context) error {
	c := &p.new
	if c.change == nil {
		// A first release has nothing to return to, and the move itself retreats after a failure.
		request := workflow.Request{PlanQuery: api.PlanQuery{NoRollback: true}}
		c.change, c.endChange = c.workflow.Begin(ctx, request, consent{p}, p.observe)
	}

	return c.change.StartManager(ctx, api.ManagerRequest{})
}

// prepare gives the new place everything but the data.
func (p *places) prepare(ctx context.Context) error {
	if p.isNewOccupied {
		return i18n.Errorf("%s already has this environment or its volumes, and a move replaces no data",
			describePlace(p.to))
	}

	p.new.hasData = false

	if err := p.startNewManager(ctx); err != nil {
		return err
	}

	if err := p.sendSettings(ctx); err != nil {
		return err
	}

	images := imaging.Build{
		Host: p.host, To: p.new.Deployed, Dir: p.app.Dir, Environment: p.name, Progress: p.options.Progress,
	}
	if err := images.Push(ctx); err != nil {
		return err
	}

	_, err := p.checkPlan(ctx)
	return err
}

// sendSettings gives the new place the current secrets, tokens and certificates of the old one.
func (p *places) sendSettings(ctx context.Context) error {
	if err := p.startOldManager(ctx); err != nil {
		return err
	}

	settings, err := client.Get(ctx, p.old.Client, api.GetMoveSettings, api.None{})
	if err != nil {
		return err
	}

	return p.post(ctx, &p.new, api.MoveRequest{
		Step: api.MoveArrive, Peer: describePlace(p.from).String(), Settings: settings,
	})
}

// checkPlan returns the plan for the new place, or the reason why it could not be applied.
func (p *places) checkPlan(ctx context.Context) (api.Plan, error) {
	plan, err := client.Get(ctx, p.new.Client, api.GetPlan, api.PlanQuery{NoRollback: true})
	if err != nil {
		return plan, err
	}

	if err := plan.Blocked(); err != nil {
		return plan, err
	}

	if len(plan.Untrusted) > 0 {
		return plan, consent{p}.Trust(ctx, workflow.Proposal{Plan: plan})
	}

	missing, err := p.new.workflow.Project.ShareKeys(ctx, plan.Missing)
	if err != nil || len(missing) == 0 {
		return plan, err
	}

	return plan, consent{p}.StoreSecrets(ctx, missing)
}

// rehearse makes a first copy, and shows the remarks of the plan that would start the application with it.
func (p *places) rehearse(ctx context.Context) error {
	if err := p.copyData(ctx, p.options.LeaveBehind); err != nil {
		return err
	}

	plan, err := p.checkPlan(ctx)
	if err != nil {
		return err
	}

	for _, line := range plan.Lines {
		isRemark := line.Kind == planline.Warning || (line.Kind == planline.Note && line.Topic != planline.Volume)
		if isRemark && line.Topic != planline.Visitors {
			p.options.Progress(line.Text)
		}
	}

	return checkNoLoss(plan)
}

// checkNoLoss refuses a plan that would not give the application all data that were copied.
func checkNoLoss(plan api.Plan) error {
	if !plan.LosesData {
		return nil
	}

	return i18n.Errorf(
		"the application would not find its data at the new place: %s", i18n.Join("; ", plan.Losses()...))
}

// start deploys the application at the new place, and waits until every service runs.
func (p *places) start(ctx context.Context) error {
	if err := p.startNewManager(ctx); err != nil {
		return err
	}

	// The plan that has set the place up knew neither the secrets nor the data.
	p.new.change.DiscardApproval()
	p.new.hasData = true

	receipt, err := p.new.change.Apply(ctx)
	if err != nil {
		return err
	}

	outcome, err := p.new.workflow.Follow(ctx, receipt.Release, workflow.UntilRunning, p.observe)
	if err != nil || outcome.Succeeded() {
		return err
	}

	reasons := []i18n.Text{outcome.Reason}
	for _, service := range outcome.Status.Services() {
		if summary := present.Service(service); summary.State.Failing() {
			reasons = append(reasons, i18n.Textf("%s: %s", service.Name, summary.Cause))
		}
	}

	return i18n.Errorf("the application does not start at the new place; for its output, run %s\n%s",
		p.command(p.name, "logs"), i18n.Join("\n", reasons...))
}

// consent answers the questions of a deployment at the new place. The user has approved the move as a whole.
type consent struct{ *places }

// Approve implements workflow.Questions. A plan that is made before the settings have arrived only sets the place up.
func (c consent) Approve(_ context.Context, plan workflow.Proposal) (workflow.Approval, error) {
	if c.new.hasData {
		return workflow.Approval{Confirmed: true}, checkNoLoss(plan.Plan)
	}

	return workflow.Approval{Confirmed: true}, nil
}

// Trust implements workflow.Questions. What the user has allowed at the old place is allowed here too.
func (c consent) Trust(_ context.Context, plan workflow.Proposal) error {
	needed := &trust.Needed{Folder: trust.Folder(c.app.Dir), Uses: plan.Untrusted}
	return i18n.Errorf("%w; to allow that, run %s", needed, c.command(c.name, "trust add"))
}

// StoreSecrets implements workflow.Questions.
func (c consent) StoreSecrets(_ context.Context, names []string) error {
	var commands []string
	for _, name := range names {
		commands = append(commands, c.command(c.name, "secret set "+name))
	}

	return i18n.Errorf("the application needs secrets that are not stored yet; store them first:\n  %s",
		strings.Join(commands, "\n  "))
}

// CopyVolumes implements workflow.Questions. The data only come from the old place.
func (consent) CopyVolumes(context.Context, workflow.Proposal) (bool, error) { return false, nil }
