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
	"github.com/roboconf/workbench/runtime/managerd"
	"github.com/roboconf/workbench/runtime/managerd/preferences"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/player"
	"github.com/roboconf/workbench/simulator/rehearsal"
)

// planning returns the application with the files of a query, and their folder if they are an upload.
func (d managed) planning(ctx context.Context, q api.PlanQuery) (with managed, draft string, err error) {
	if err := checkQuery(q, d.Environment); err != nil {
		return d, "", err
	}

	if !q.Back {
		draft, err = d.uploaded(ctx, q.Files, false)
	}

	d.Running = d.WithFiles(draft, q.Unadmitted)
	return d, draft, cmp.Or(err, d.Current().CheckOptions(q.Machines, q.Recipes))
}

// checkQuery refuses parameters that do not go together, and live reload for an environment.
func checkQuery(q api.PlanQuery, environment string) error {
	switch {
	case q.Release != 0 && !q.Back:
		return api.ErrBadRequest.Errorf("a plan can only return to a release: add back=true")
	case q.Live && q.AtOnce:
		return api.ErrBadRequest.Errorf("live reload has its own order: leave out atOnce")
	case q.Live && environment != "":
		return api.ErrRefused.Errorf("saved files are never applied to the environment %s; push them", environment)
	}

	return nil
}

func wantedBy(q api.PlanQuery) release.Wanted {
	return release.Wanted{
		Back:       q.Back,
		Release:    q.Release,
		Restart:    q.Restart,
		AtOnce:     q.AtOnce,
		Live:       q.Live,
		FreePorts:  q.FreePorts,
		NoRollback: q.NoRollback,
	}
}

// wanted is wantedBy for a manager, whose folder of the application may lack what was uploaded.
func (d managed) wanted(ctx context.Context, q api.PlanQuery) release.Wanted {
	w := wantedBy(q)
	_, hasToken := api.GrantOf(ctx)
	w.Foreign = q.Files != "" && !d.uploads.copy
	w.Deployed = q.Files == "" && hasToken
	return w
}

func (d managed) plan(ctx context.Context, q api.PlanQuery) (api.Plan, error) {
	d, _, err := d.planning(ctx, q)
	if err != nil {
		return api.Plan{}, err
	}

	c, err := d.Propose(ctx, d.wanted(ctx, q))
	if err != nil {
		return api.Plan{}, err
	}

	return checked(c), nil
}

// apply applies a plan. Once begun, it continues without the client, and so does the way back.
func (d managed) apply(ctx context.Context, q api.ApplyRequest, sendPart func(api.ApplyPart) error) error {
	d, draft, err := d.planning(ctx, q.PlanQuery)
	if err != nil {
		return err
	}

	if err := api.Require(ctx, api.Admin); err != nil && len(q.Trust) > 0 {
		err = i18n.Errorf("allow the application to use the host of the manager: %w", err)
		if d.Environment != "" {
			err = i18n.Errorf("%w; an administrator can run this with these files: %s", err,
				shellword.Join("roboconf", "trust", "add", "--at", d.Environment))
		}
		return err
	}

	request := ctx
	ctx = context.WithoutCancel(ctx)

	send := func(part api.ApplyPart) { _ = sendPart(part) } // the client may have ended
	if q.Revision {
		defer func() { send(api.ApplyPart{Revision: d.Feed().Revision()}) }()
	}

	w := d.wanted(ctx, q.PlanQuery)
	w.OrBack = q.OrBack && !q.Back
	release, err := d.startInTurn(request, w, q.Approval, send, func(c deployment.Plan) error {
		p := checked(c)
		err := checkApproval(ctx, p, q.Approval)
		if errors.Is(err, api.ErrOtherPlan) { // earlier clients need these values, so the status stays 200
			send(api.ApplyPart{Plan: &p})
			send(api.ApplyPart{Other: otherPlan(p, q.Approval)})
		}

		if err == nil && len(q.Trust) > 0 {
			err = d.Trust(c, q.Trust)
		}
		if err == nil {
			err = d.CheckNeeds(c) // before the first value, so that the error has its status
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

		return d.uploads.promote(draft)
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

	return d.report(ctx, release, q.Started || q.OrBack, send)
}

// copyVolumes makes the copies that a plan offers. The files can name any volume of the engine as their source.
func (d managed) copyVolumes(ctx context.Context, c deployment.Plan) error {
	if err := api.Require(ctx, api.Admin); err != nil {
		return i18n.Errorf("copy volumes: %w", err)
	}

	return d.CopyVolumes(ctx, c)
}

// otherPlan says which digest of an approval is not that of a plan.
func otherPlan(p api.Plan, a api.Approval) i18n.Text {
	wrong := a.Digest
	if p.Is(wrong) == nil {
		wrong = a.Shown
	}
	return i18n.Textf("apply the plan %s: the plan is %s now", wrong, p.Digest)
}

// rollout follows the rollout of a release. Nothing depends on its client.
func (d managed) rollout(ctx context.Context, q api.RolloutQuery, sendPart func(api.ApplyPart) error) error {
	send := func(part api.ApplyPart) { _ = sendPart(part) } // ctx ends with the client
	return d.report(ctx, cmp.Or(q.Release, d.Status().Release.Number), q.Started, send)
}

// report sends the progress of the rollout of a release, then the way back if one follows. With the release 0,
// nothing was begun.
func (d managed) report(ctx context.Context, release int, started bool, send func(api.ApplyPart)) error {
	failed := d.await(ctx, release, started, send)
	stuck := errors.Is(failed, api.ErrStuck)
	if !stuck && !errors.Is(failed, api.ErrReplaced) {
		return failed
	}

	way, err := d.Releases().Rollback(ctx, release, stuck)
	switch {
	case err != nil:
		return err
	case way == nil && !stuck:
		return failed
	case way == nil:
		send(api.ApplyPart{Stuck: true})
		return nil
	case !stuck: // the way back was faster than this response
		send(api.ApplyPart{Kind: api.PartFailure, Text: way.Cause})
	}

	send(api.ApplyPart{Stuck: true, Status: &way.Stuck})

	if errors.Is(way.Err, api.ErrNoVersion) {
		return nil
	}

	if err = way.Err; err == nil {
		err = d.followBack(ctx, way, send)
	}

	if err != nil {
		return i18n.Errorf("the way back failed: %w", err)
	}

	return nil
}

// await waits for the rollout of a release, and on request until everything is started.
func (d managed) await(ctx context.Context, release int, started bool, send func(api.ApplyPart)) (err error) {
	send, stop := d.sendWaiting(ctx, send)
	defer stop()

	if release != 0 {
		if err = d.Releases().Await(ctx, release, send); errors.Is(err, api.ErrStuck) {
			send(api.ApplyPart{Kind: api.PartFailure, Text: i18n.FromError(err)})
		}
	}

	if err != nil || !started {
		return err
	}

	if err = d.Started(ctx); err == nil && release != 0 { // it may be the next release that has started
		err = d.Releases().Await(ctx, release, func(api.ApplyPart) {})
	}

	return err
}

// followBack reports a way back. It needs no confirmation, because a user has asked for it.
func (d managed) followBack(
	ctx context.Context, way *release.Rollback[deployment.Plan], send func(api.ApplyPart),
) error {
	if c := way.Plan; c != nil {
		p := c.Summary()
		send(api.ApplyPart{Back: &p})
		// the return does not depend on it
		if r, err := rehearse(ctx, *c, api.RehearsalQuery{Digest: p.Digest}); err == nil {
			send(api.ApplyPart{Rehearsal: &r})
		}
	}
	err := d.await(ctx, way.To, true, send)
	if err != nil {
		return err
	}

	if rollback := d.Status().Rollback; rollback != nil {
		send(api.ApplyPart{Kind: api.PartRolledBack, Text: present.RolledBack(*rollback)})
	}
	send(api.ApplyPart{Returned: true})
	return nil
}

// rehearsalTimeout limits how long a user waits for a rehearsal. What was not tried by then is left out.
const rehearsalTimeout = 2 * time.Second

// rehearse simulates the steps of a plan, which must have a digest; see package rehearsal.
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
	scene, err := sceneOf(c, func() bool { return ctx.Err() != nil || (q.Quick && enough()) })
	if err != nil {
		return api.Rehearsal{}, err
	}

	scene.Quick = q.Quick
	scene.Enough = enough

	r := rehearsal.Rehearse(scene)
	if r.Visitor != nil && c.Holds(*r.Visitor) { // the plan says that requests wait
		r.Visitor = nil
	}

	if c.Diff.HasTrial() { // the simulated visitor would use that copy, and promise too much
		r.Visitor = nil
	}

	return r, nil
}

func sceneOf(c deployment.Plan, abandon func() bool) (rehearsal.Scene, error) {
	settings, err := simulatorOptions(c.Dir)
	settings.Abandon = abandon
	t := c.Template()
	scene := rehearsal.Scene{New: t.App, Plan: c.Diff, NewRecipes: managerd.RecipesOf(t), Proxied: c.Proxied()}
	return scene.From(c.Before, settings), err
}

// checked describes a plan for clients after the simulator has checked its invariants, or the cures of its conflict.
func checked(c deployment.Plan) api.Plan {
	p := c.Summary()
	if p.Rollout != nil || (p.Conflict == nil && (len(c.Diff.Invariants) == 0 || p.Blocked() != nil)) {
		return p
	}

	scene, _ := sceneOf(c, nil) // without a valid profile, it has the default durations
	p.Conflict = rehearsal.Refusal(scene)
	if p.Conflict != nil {
		p.Blockers = []i18n.Text{p.Conflict.Headline}
	}

	return p
}

// simulatorOptions returns the durations and the limits that the application in a folder has.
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
