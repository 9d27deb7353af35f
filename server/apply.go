package server

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/release"
	"github.com/roboconf/workbench/runtime/deployment/website"
	"github.com/roboconf/workbench/runtime/managerd"
	"github.com/roboconf/workbench/runtime/managerd/preferences"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/player"
	"github.com/roboconf/workbench/simulator/rehearsal"
)

// withQueryFiles validates a plan query, and returns a copy of d that plans with the files that the query names. draft
// is the folder of these files if they were uploaded, and "" otherwise.
func (d managedApp) withQueryFiles(
	ctx context.Context, q api.PlanQuery,
) (withFiles managedApp, draft string, err error) {
	if err := checkQuery(q, d.Environment); err != nil {
		return d, "", err
	}

	if !q.Back {
		draft, err = d.uploadedFolder(ctx, q.Files, false)
	}

	d.Running = d.WithFiles(draft, q.Unadmitted)
	return d, draft, cmp.Or(err, d.Current().CheckOptions(q.Machines, q.Recipes))
}

// checkQuery rejects parameters that cannot be combined. It also rejects live reload in an environment.
func checkQuery(q api.PlanQuery, environment string) error {
	switch {
	case q.Release != 0 && !q.Back:
		return api.ErrBadRequest.Errorf("a plan can only return to a release: add back=true")
	case q.Live && q.AtOnce:
		return api.ErrBadRequest.Errorf("live reload has its own order: leave out atOnce")
	case q.Live && environment != "":
		return api.ErrRefused.Errorf("saved files are never applied to the environment %s; use roboconf deploy",
			environment)
	case q.ForOneOff && len(q.Services) != 1:
		return api.ErrBadRequest.Errorf("a one-off command needs exactly one service")
	case len(q.Services) > 0 && q.Back:
		return api.ErrBadRequest.Errorf("a rollback applies to a whole release, so it takes no services")
	case len(q.Services) > 0 && environment != "":
		return api.ErrRefused.Errorf("the environment %s is always deployed as a whole, so leave out the services",
			environment)
	}

	return nil
}

// planOptionsOf converts a plan query to the options of the planner.
func planOptionsOf(q api.PlanQuery) release.Wanted {
	return release.Wanted{
		Back:       q.Back,
		Release:    q.Release,
		Restart:    q.Restart,
		AtOnce:     q.AtOnce,
		Live:       q.Live,
		FreePorts:  q.FreePorts,
		NoRollback: q.NoRollback,
		Services:   q.Services,
		NoDeps:     q.NoDeps,
		ForOneOff:  q.ForOneOff,
	}
}

// planOptions extends planOptionsOf with what only a manager knows: whether the plan uses uploaded files that will not
// be stored in the application's folder, and whether a client with a token has sent no files, so that the deployed
// files are used.
func (d managedApp) planOptions(ctx context.Context, q api.PlanQuery) release.Wanted {
	w := planOptionsOf(q)
	_, hasToken := api.GrantOf(ctx)
	w.Foreign = q.Files != "" && !d.uploads.sourceIsCopy
	w.Deployed = q.Files == "" && hasToken
	return w
}

// handlePlan answers api.GetPlan with the plan for the requested files.
func (d managedApp) handlePlan(ctx context.Context, q api.PlanQuery) (api.Plan, error) {
	d, _, err := d.withQueryFiles(ctx, q)
	if err != nil {
		return api.Plan{}, err
	}

	c, err := d.Propose(ctx, d.planOptions(ctx, q))
	if err != nil {
		return api.Plan{}, err
	}

	return checkedSummary(c), nil
}

// handleApply answers api.PostApply: it makes the plan, checks the approval, starts the release and reports its
// progress. Once the release has started, it continues even if the client disconnects, and so does a rollback.
func (d managedApp) handleApply(ctx context.Context, q api.ApplyRequest, sendPart func(api.ApplyPart) error) error {
	d, draft, err := d.withQueryFiles(ctx, q.PlanQuery)
	if err != nil {
		return err
	}

	if err := api.Require(ctx, api.Admin); err != nil && len(q.Trust) > 0 {
		err = i18n.Errorf("allow the application to use the host of the manager: %w", err)
		if d.Environment != "" {
			err = i18n.Errorf("%w; an administrator can run this with these files: %s", err,
				shellword.Join("roboconf", "trust", "add", "-e", d.Environment))
		}
		return err
	}

	requestCtx := ctx
	ctx = context.WithoutCancel(ctx)

	send := func(part api.ApplyPart) { _ = sendPart(part) } // the client may have disconnected
	if q.Revision {
		defer func() { send(api.ApplyPart{Revision: d.Feed().Revision()}) }()
	}

	w := d.planOptions(ctx, q.PlanQuery)
	w.OrBack = q.OrBack && !q.Back
	release, err := d.startReleaseWhenFree(requestCtx, w, q.Approval, send, func(c deployment.Plan) error {
		p := checkedSummary(c)
		err := checkApproval(ctx, p, q.Approval)
		if errors.Is(err, api.ErrOtherPlan) { // older clients need these values, so the status stays 200
			send(api.ApplyPart{Plan: &p})
			send(api.ApplyPart{Other: digestMismatchText(p, q.Approval)})
		}

		if err == nil && len(q.Trust) > 0 {
			err = d.Trust(c, q.Trust)
		}
		if err == nil {
			// This is checked before the first value is sent, so that an error still determines the HTTP status.
			err = d.CheckNeeds(c)
		}
		if err == nil && q.CopyVolumes {
			err = d.copyVolumes(ctx, c)
		}
		if err == nil {
			err = sendPart(api.ApplyPart{Plan: &p})
		}

		if err != nil {
			return err
		}

		return d.uploads.installAsSource(draft)
	})
	if err != nil {
		return err
	}

	if release != 0 {
		send(api.ApplyPart{Release: release})
	}

	if q.Detach {
		return nil
	}

	return d.reportRelease(ctx, release, q.Started || q.OrBack, send)
}

// copyVolumes makes the volume copies that a plan offers. It requires the admin role, because the files can name any
// volume of the engine as the source of a copy.
func (d managedApp) copyVolumes(ctx context.Context, c deployment.Plan) error {
	if err := api.Require(ctx, api.Admin); err != nil {
		return i18n.Errorf("copy volumes: %w", err)
	}

	return d.CopyVolumes(ctx, c)
}

// digestMismatchText returns the message for an approval that does not match the plan. The message names the wrong
// digest and the current one.
func digestMismatchText(p api.Plan, a api.Approval) i18n.Text {
	wrong := a.Digest
	if p.Is(wrong) == nil {
		wrong = a.Shown
	}
	return i18n.Textf("apply the plan %s: the plan is %s now", wrong, p.Digest)
}

// handleRollout answers api.GetRollout with the progress of a release, by default the current release. The rollout does
// not depend on the client that follows it.
func (d managedApp) handleRollout(ctx context.Context, q api.RolloutQuery, sendPart func(api.ApplyPart) error) error {
	send := func(part api.ApplyPart) { _ = sendPart(part) } // ctx is canceled when the client disconnects
	return d.reportRelease(ctx, cmp.Or(q.Release, d.Status().Release.Number), q.Started, send)
}

// handleFailure answers api.PostFailure.
func (d managedApp) handleFailure(ctx context.Context, q api.FailureReport) (api.FailureResponse, error) {
	if err := d.Releases().Fail(ctx, q); err != nil {
		return api.FailureResponse{}, err
	}

	rollback, err := d.Releases().Rollback(ctx, q.Release, false)
	return api.FailureResponse{RollsBack: rollback != nil && rollback.To != 0}, err
}

// reportRelease sends the progress of a release's rollout, and then the progress of the rollback if there is one. A
// release number of 0 means that no rollout was started.
func (d managedApp) reportRelease(ctx context.Context, release int, untilStarted bool, send func(api.ApplyPart)) error {
	awaitErr := d.awaitRelease(ctx, release, untilStarted, send)
	stuck := errors.Is(awaitErr, api.ErrStuck)
	_, pageFails := errors.AsType[*website.PageError](awaitErr)
	if !stuck && !pageFails && !errors.Is(awaitErr, api.ErrReplaced) {
		return awaitErr
	}

	rollback, err := d.Releases().Rollback(ctx, release, stuck)
	switch {
	case err != nil:
		return err
	case rollback == nil && !stuck:
		return awaitErr
	case rollback == nil:
		send(api.ApplyPart{Stuck: true})
		return nil
	case pageFails && errors.Is(rollback.Err, api.ErrNoVersion):
		return awaitErr
	case !stuck: // the rollback started before this response saw the failure
		send(api.ApplyPart{Kind: api.PartFailure, Text: rollback.Cause})
	}

	send(api.ApplyPart{Stuck: true, Status: &rollback.Stuck})

	if errors.Is(rollback.Err, api.ErrNoVersion) {
		return nil
	}

	if err = rollback.Err; err == nil {
		err = d.reportRollback(ctx, rollback, send)
	}

	if err != nil {
		return i18n.Errorf("the rollback failed: %w", err)
	}

	return nil
}

// awaitRelease sends the progress of a release's rollout until the rollout is complete. If untilStarted is set, it also
// waits until all instances are started, and records a new release as failed if its website then has no page.
func (d managedApp) awaitRelease(
	ctx context.Context, release int, untilStarted bool, send func(api.ApplyPart),
) (err error) {
	send, stop := d.reportWaitingMachines(ctx, send)
	defer stop()

	isOnProbation := d.Releases().IsOnProbation(release)

	if release != 0 {
		if err = d.Releases().Await(ctx, release, send); errors.Is(err, api.ErrStuck) {
			send(api.ApplyPart{Kind: api.PartFailure, Text: i18n.FromError(err)})
		}
	}

	if err != nil || !untilStarted {
		return err
	}

	err = d.Started(ctx)
	if page, pageFails := errors.AsType[*website.PageError](err); pageFails && isOnProbation {
		return cmp.Or(d.Releases().Fail(ctx, api.FailureReport{Release: release, Reason: page.Reason}), err)
	}

	if err != nil || release == 0 {
		return err
	}

	// The instances may have been started by a later release, so the result of this release is checked again.
	return d.Releases().Await(ctx, release, func(api.ApplyPart) {})
}

// reportRollback sends the plan, the rehearsal and the progress of a rollback. The rollback needs no confirmation,
// because the user has already asked for it.
func (d managedApp) reportRollback(
	ctx context.Context, back *release.Rollback[deployment.Plan], send func(api.ApplyPart),
) error {
	if c := back.Plan; c != nil {
		p := c.Summary()
		send(api.ApplyPart{Back: &p})
		// The rollback continues even if its rehearsal fails.
		if r, err := rehearse(ctx, *c, api.RehearsalQuery{Digest: p.Digest}); err == nil {
			send(api.ApplyPart{Rehearsal: &r})
		}
	}
	err := d.awaitRelease(ctx, back.To, true, send)
	if err != nil {
		return err
	}

	if rollback := d.Status().Rollback; rollback != nil {
		send(api.ApplyPart{Kind: api.PartRolledBack, Text: present.RolledBack(*rollback)})
	}
	send(api.ApplyPart{Returned: true})
	return nil
}

// rehearsalTimeout limits how long a user waits for a rehearsal. Cases that have not been simulated by then are
// skipped.
const rehearsalTimeout = 2 * time.Second

// rehearse simulates the steps of a plan; see package rehearsal. The digest in the query must match the plan.
func rehearse(ctx context.Context, c deployment.Plan, q api.RehearsalQuery) (api.Rehearsal, error) {
	t := c.Template()

	digest := q.Digest
	if digest == "" {
		return api.Rehearsal{}, api.ErrBadRequest.Errorf("simulate a plan: give its digest")
	}
	if t == nil || c.Digest() != digest {
		return api.Rehearsal{}, i18n.Errorf("simulate the plan %s: %w", digest, api.ErrOtherPlan)
	}

	if c.Empty() && c.Summary().Rollout != nil {
		return api.Rehearsal{}, api.ErrRefused.Errorf("simulate the plan %s: it only follows an open rollout", digest)
	}
	if c.Readdresses() { // the simulator would miss those restarts, and promise too much
		return api.Rehearsal{}, api.ErrRefused.Errorf("simulate the plan %s: it changes addresses of hosts", digest)
	}

	begun := time.Now()
	enough := func() bool { return ctx.Err() != nil || time.Since(begun) > rehearsalTimeout }
	scene, err := rehearsalScene(c, func() bool { return ctx.Err() != nil || (q.Quick && enough()) })
	if err != nil {
		return api.Rehearsal{}, err
	}

	scene.Quick = q.Quick
	scene.Enough = enough

	r := rehearsal.Rehearse(scene)
	if r.Visitor != nil && c.DelaysRequests(*r.Visitor) { // the plan already says that requests wait
		r.Visitor = nil
	}

	// The simulated client would use the trial replica, and the result would promise too much.
	if c.Diff.HasTrial() {
		r.Visitor = nil
	}

	return r, nil
}

// rehearsalScene builds the simulator's input for a plan. The simulation stops early once abandon, which may be nil,
// returns true. The scene is usable even if an error is returned.
func rehearsalScene(c deployment.Plan, abandon func() bool) (rehearsal.Scene, error) {
	settings, err := simulatorOptions(c.Dir)
	settings.Abandon = abandon
	t := c.Template()
	scene := rehearsal.Scene{
		New:          t.App,
		Plan:         c.Diff,
		NewRecipes:   managerd.RecipesOf(t),
		Proxied:      c.Balanced(),
		ReadyCallers: c.ReadyCallers(),
	}

	return scene.From(c.Before, settings), err
}

// checkedSummary returns the description of a plan for clients. Before that, it lets the simulator check the plan's
// invariants or, if the plan has a conflict, the proposed fixes.
func checkedSummary(c deployment.Plan) api.Plan {
	p := c.Summary()
	if p.Rollout != nil || (p.Conflict == nil && (len(c.Diff.Invariants) == 0 || p.Blocked() != nil)) {
		return p
	}

	scene, _ := rehearsalScene(c, nil) // without a valid profile, the scene uses the default durations
	p.Conflict = rehearsal.Refusal(scene)
	if p.Conflict != nil {
		p.Blockers = []i18n.Text{p.Conflict.Headline}
	}

	return p
}

// simulatorOptions reads the simulated durations and the limits of the application in dir.
func simulatorOptions(dir string) (o simulator.Options, err error) {
	o.Seed = 1

	o.Profile, err = player.ReadProfile(dir)
	if err != nil {
		return o, err
	}

	p, err := preferences.Read(dir)
	if err == nil {
		o.Limits, _, err = p.Limits()
	}

	return o, err
}
