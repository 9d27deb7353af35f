package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/managerd"
	"github.com/roboconf/workbench/runtime/managerd/preferences"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/player"
	"github.com/roboconf/workbench/simulator/rehearsal"
	"github.com/roboconf/workbench/simulator/whatif"
)

// planning returns the application with the files of a query, and their folder if they are an upload.
func (d managed) planning(q api.PlanQuery) (with managed, draft string, err error) {
	if !q.Back {
		draft, err = d.uploads.folder(q.Files)
	}
	d.Running = d.WithFiles(draft, q.Unadmitted)
	return d, draft, cmp.Or(err, d.Current().CheckOptions(q.Machines, q.Recipes))
}

func (d managed) plan(ctx context.Context, q api.PlanQuery) (api.Plan, error) {
	d, _, err := d.planning(q)
	if err != nil {
		return api.Plan{}, err
	}
	c, err := d.Propose(ctx, q.Back, q.Restart)
	if err != nil {
		return api.Plan{}, err
	}
	return c.Summary(), nil
}

// apply applies a plan. Once begun, it continues without the client, and so does the way back.
func (d managed) apply(ctx context.Context, q api.ApplyRequest, sendPart func(api.ApplyPart) error) error {
	d, draft, err := d.planning(q.PlanQuery)
	if err != nil {
		return err
	}
	ctx = context.WithoutCancel(ctx)
	send := func(part api.ApplyPart) { _ = sendPart(part) } // the client may have ended
	if q.Revision {
		defer func() { send(api.ApplyPart{Revision: d.Feed().Revision()}) }()
	}
	err = d.update(ctx, q, send, func(c deployment.Plan) error {
		p := c.Summary()
		err := checkApproval(ctx, p, q.Approval)
		if errors.Is(err, api.ErrOtherPlan) { // earlier clients need these values, so the status stays 200
			send(api.ApplyPart{Plan: &p})
			send(api.ApplyPart{Other: strings.TrimSuffix(err.Error(), ": "+api.ErrOtherPlan.Error())})
		}
		if err == nil && len(q.Trust) > 0 {
			err = d.Trust(c, q.Trust)
		}
		if err == nil {
			err = d.CheckNeeds(c) // before the first value, so that the error has its status
		}
		if err == nil {
			err = sendPart(api.ApplyPart{Plan: &p})
		}
		if err != nil {
			return err
		}
		return d.uploads.promote(draft)
	})
	switch {
	case !errors.Is(err, api.ErrStuck):
		return err
	case !q.OrBack || q.Back:
		return sendPart(api.ApplyPart{Stuck: true})
	}
	st := d.Status()
	send(api.ApplyPart{Stuck: true, Status: &st})
	if err := d.goBack(ctx, send); err != nil {
		return fmt.Errorf("the way back failed: %w", err)
	}
	return nil
}

// update applies the plan of a request if approve accepts it, then waits if the request wants that.
func (d managed) update(
	ctx context.Context, q api.ApplyRequest, send func(api.ApplyPart), approve func(deployment.Plan) error,
) error {
	progress := func(text string) { send(api.ApplyPart{Text: text}) }
	err := d.Update(ctx, q.Back, q.Restart, approve, progress)
	if errors.Is(err, api.ErrStuck) {
		progress(err.Error())
	}
	if q.OrBack && errors.Is(err, api.ErrStuck) || err == nil && (q.Started || q.OrBack) {
		err = d.Started(ctx)
	}
	return err
}

// goBack returns to the last good version, if there is one. It needs no confirmation, because the request asked for it.
func (d managed) goBack(ctx context.Context, send func(api.ApplyPart)) error {
	d.Running = d.WithFiles("", false)
	q := api.ApplyRequest{PlanQuery: api.PlanQuery{Back: true, Restart: true}, Started: true}
	err := d.update(ctx, q, send, func(c deployment.Plan) error {
		if c.Empty() {
			return api.ErrNoVersion
		}
		p := c.Summary()
		send(api.ApplyPart{Back: &p})
		if r, err := rehearse(ctx, c, p.Digest); err == nil { // the return does not depend on it
			send(api.ApplyPart{Rehearsal: &r})
		}
		return nil
	})
	if errors.Is(err, api.ErrNoVersion) {
		return nil
	}
	if err == nil {
		send(api.ApplyPart{Returned: true})
	}
	return err
}

// rehearsalTimeout limits how long a user waits for a rehearsal. What was not tried by then is left out.
const rehearsalTimeout = 2 * time.Second

// rehearse simulates the steps of a plan, which must have a digest; see package rehearsal.
func rehearse(ctx context.Context, c deployment.Plan, digest string) (api.Rehearsal, error) {
	t := c.Template()
	if digest == "" {
		return api.Rehearsal{}, api.ErrBadRequest.Errorf("simulate a plan: give its digest")
	}
	if t == nil || c.Diff.Digest() != digest {
		return api.Rehearsal{}, fmt.Errorf("simulate the plan %s: %w", digest, api.ErrOtherPlan)
	}
	settings, err := simulatorOptions(c.Dir)
	if err != nil {
		return api.Rehearsal{}, err
	}
	begun := time.Now()
	scene := rehearsal.Scene{
		New: t.App, Plan: c.Diff, NewRecipes: managerd.RecipesOf(t), OldRecipes: c.Before.Recipes,
		Enough: func() bool { return ctx.Err() != nil || time.Since(begun) > rehearsalTimeout },
		Fresh:  func() rehearsal.World { return simulator.New(t.App, settings) },
	}
	if now := c.Before; now.Graph != nil {
		scene.Old = &model.Application{
			Descriptor: model.Descriptor{Name: now.Name, Description: now.Description},
			Graph:      now.Graph, Instances: now.Instances, Scripts: now.Automation.Scripts,
		}
		scene.Fresh = func() rehearsal.World {
			settings.Recipes = now.Recipes
			w := simulator.New(scene.Old, settings)
			whatif.Bring(w, now.Statuses, nil)
			return w
		}
	}
	return rehearsal.Rehearse(scene), nil
}

// simulatorOptions returns the durations and the limits that the application in a folder has.
func simulatorOptions(dir string) (o simulator.Options, err error) {
	o.Seed = 1
	if o.Profile, err = player.ReadProfile(dir); err != nil {
		return o, err
	}
	p, err := preferences.Read(dir)
	if err == nil {
		o.Limits, _, err = p.Limits()
	}
	return o, err
}
