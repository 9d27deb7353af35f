package lab

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/tui/live"
)

// Pending is a plan, with what its manager has to get first.
type Pending struct {
	deployment.Forecast
	Outdated bool `json:"outdated,omitempty"` // the manager is an older program
}

// restarts reports whether the manager is restarted for the plan. A newer program alone is no reason.
func (p Pending) restarts() bool { return p.Retargeted || p.Outdated && !p.Empty }

// firstStep returns the line for what the manager gets; "" if the other steps say enough.
func (p Pending) firstStep() string {
	switch {
	case p.Retargeted:
		return "~ restart the manager  the targets changed"
	case p.restarts():
		return "~ restart the manager  it is an older version"
	case p.Settings && p.Empty:
		return "~ copy the settings to the manager  the settings changed"
	}
	return ""
}

// Propose compares the deployment with its files, which must be saved.
func (r *Run) Propose(*model.Application) func(context.Context) (live.Plan, error) {
	return func(ctx context.Context) (live.Plan, error) {
		if r.in.Preview == nil {
			return r.askManager(ctx, false)
		}
		exports := r.in.Exports()
		r.mu.Lock()
		r.exports = exports
		r.mu.Unlock()
		p, err := r.in.Preview(ctx)
		if err != nil {
			return live.Plan{}, err
		}
		plan, err := r.planOf(p, false)
		if err == nil && !p.Empty {
			plan.Rehearsal = r.in.Foresee(ctx, r.current())
		}
		return plan, err
	}
}

// ProposeBack compares the deployment with its last good files.
func (r *Run) ProposeBack(ctx context.Context) (live.Plan, error) { return r.askManager(ctx, true) }

// updateQuery returns the parameters of a plan. Like roboconf back, a return restarts instances whose recipes differ.
func updateQuery(back bool, digest string) deployment.UpdateQuery {
	return deployment.UpdateQuery{Back: back, Restart: back, Digest: digest}
}

// askManager returns the plan of the manager for the files, or with back for the last good ones.
func (r *Run) askManager(ctx context.Context, back bool) (live.Plan, error) {
	p, err := updateQuery(back, "").Propose(ctx, r.folder)
	if err != nil {
		return live.Plan{}, err
	}
	return r.planOf(Pending{Forecast: deployment.Forecast{Proposal: p}}, back)
}

// planOf converts a plan for the terminal.
func (r *Run) planOf(p Pending, back bool) (live.Plan, error) {
	plan := live.Plan{Steps: p.Lines, Doable: p.Doable, Undeploys: p.Destroys > 0, Back: back, Own: p}
	if first := p.firstStep(); first != "" {
		plan.Steps, plan.Doable = slices.Concat([]string{first}, p.Lines), p.Doable+1
	} else if p.Empty {
		return live.Plan{}, nil
	}
	if p.restarts() {
		plan.Restart = func(ctx context.Context, progress func(string)) (live.Lab, error) {
			if err := r.checkCurrent(ctx, p); err != nil {
				return nil, err
			}
			return r.in.Restart(ctx, progress)
		}
	}
	if r.in.Files != nil { // the manager knows what it allows
		return plan, nil
	}
	missing, err := deployment.TrustIn(filepath.Dir(r.folder.Dir)).Missing(r.folder.Source, p.HostUses)
	plan.Untrusted = len(missing) > 0
	return plan, err
}

// checkCurrent refuses a plan that would be another one now. The manager does that too, but keeps what it got before.
func (r *Run) checkCurrent(ctx context.Context, shown Pending) error {
	now, err := r.in.Preview(ctx)
	if err == nil && now.Digest != shown.Digest {
		return live.ErrOtherPlan
	}
	return err
}

// Accept applies the plan of Propose. If it would be another one now, nothing is changed.
func (r *Run) Accept(accepted live.Plan) live.Work {
	return func(ctx context.Context, progress func(string)) (err error) {
		p := accepted.Own.(Pending)
		switch {
		case p.restarts(): // the manager got everything then
			err = deployment.AwaitAgents(ctx, r.folder, progress)
		case r.in.Files != nil && !accepted.Back:
			if err = r.checkCurrent(ctx, p); err == nil {
				err = r.in.Files(ctx, progress)
			}
		}
		if err == nil && accepted.Untrusted {
			err = deployment.TrustIn(filepath.Dir(r.folder.Dir)).Allow(r.folder.Source, p.HostUses, time.Now())
		}
		if err != nil {
			return err
		}
		progress("doing " + accepted.Steps[0])
		err = deployment.Update(ctx, r.folder, updateQuery(accepted.Back, p.Digest), func(api.Plan) {}, progress)
		if errors.Is(err, api.ErrOtherPlan) && p.restarts() { // the restart was a change
			return errors.New("the files or the deployment changed after the plan was shown; look at the new plan")
		} else if errors.Is(err, api.ErrOtherPlan) {
			return live.ErrOtherPlan
		}
		r.catchUp(ctx)
		return err
	}
}
