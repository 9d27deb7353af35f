package lab

import (
	"context"
	"reflect"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/plan"
	"github.com/roboconf/workbench/tui/live"
)

// ProposeReload makes the plan of a live reload for the saved files, and records which instances it upgrades, so that
// views can mark them.
func (r *Run) ProposeReload(ctx context.Context) (live.Plan, error) {
	q := api.PlanQuery{Restart: true, Live: true}
	p, err := r.buildAndPlan(ctx, q)
	if err != nil {
		return live.Plan{}, err
	}

	r.setUnapplied(upgradesOf(p))
	reload := r.toLivePlan(p, q)
	reload.Same = p.Same
	reload.Undeploys = slices.ContainsFunc(p.Steps, func(s api.Step) bool {
		return s.Loss != "" || (s.Destroy && s.Do != plan.Stop.String() && upgradeOf(s) == message.UpToDate)
	})

	if p.Destroys > 0 {
		r.addRehearsal(ctx, p, &reload, true)
	}

	return reload, nil
}

// upgradeOf returns the in-place upgrade that a step performs, or UpToDate for other steps.
func upgradeOf(s api.Step) message.Upgrade {
	switch s.Do {
	case plan.Restart.String():
		return message.Restart
	case plan.Reload.String():
		return message.Reload
	}
	return message.UpToDate
}

// upgradesOf returns the upgrades of a plan by path.
func upgradesOf(p api.Plan) map[string]message.Upgrade {
	upgrades := map[string]message.Upgrade{}
	for _, s := range p.Steps {
		if u := upgradeOf(s); u != message.UpToDate {
			upgrades[s.Path] = u
		}
	}
	return upgrades
}

// setUnapplied stores the upgrades that the saved files need. It deletes the instances that the manager already marks
// from upgrades.
func (r *Run) setUnapplied(upgrades map[string]message.Upgrade) {
	r.mu.Lock()
	defer r.mu.Unlock()

	for _, s := range r.state.App.Statuses {
		if s.Upgrade != message.UpToDate { // the manager marks it, and knows when to remove the mark
			delete(upgrades, s.Path)
		}
	}

	r.unapplied = upgrades
	r.unappliedTo = r.state.App
	r.markChanged()
}

// statusesWithUnapplied returns the statuses of an application, marked with the upgrades for saved files that the
// manager does not have yet. It discards the marks once the manager has other files, even from another client. The
// caller must hold r.mu.
func (r *Run) statusesWithUnapplied(app api.App) []manager.Status {
	before := r.unappliedTo
	if len(r.unapplied) > 0 && (app.Graph != before.Graph || !reflect.DeepEqual(app.Recipes, before.Recipes)) {
		r.unapplied = nil
	}

	if len(r.unapplied) == 0 {
		return app.Statuses
	}

	statuses := slices.Clone(app.Statuses)
	for i := range statuses {
		statuses[i].Upgrade = max(statuses[i].Upgrade, r.unapplied[statuses[i].Path])
	}

	return statuses
}

// refreshEverySecond renews the view each second while it shows a duration, or the time until the next attempt or
// stage.
func (r *Run) refreshEverySecond(ctx context.Context) {
	timed := func(s manager.Status) bool {
		return s.State.Transitive() || (s.Failure != nil && !s.Failure.Next.IsZero())
	}
	for retry.Sleep(ctx, time.Second) == nil {
		r.mu.Lock()
		if slices.ContainsFunc(r.state.App.Statuses, timed) || !r.state.App.Rollout.Until.IsZero() {
			r.markChanged()
		}
		r.mu.Unlock()
	}
}
