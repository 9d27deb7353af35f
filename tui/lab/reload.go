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

// ProposeReload compares the deployment with its saved files, and notes which instances the plan upgrades.
func (r *Run) ProposeReload(ctx context.Context) (live.Plan, error) {
	q := api.PlanQuery{Restart: true, Live: true}
	p, err := r.buildAndPlan(ctx, q)
	if err != nil {
		return live.Plan{}, err
	}

	r.setUnapplied(upgradesOf(p))
	reload := r.planOf(p, q)
	reload.Same = p.Same
	reload.Undeploys = slices.ContainsFunc(p.Steps, func(s api.Step) bool {
		return s.Loss != "" || (s.Destroy && s.Do != plan.Stop.String() && upgradeOf(s) == message.UpToDate)
	})

	if p.Destroys > 0 {
		r.rehearse(ctx, p, &reload, true)
	}

	return reload, nil
}

// upgradeOf returns what a step does to an instance in place; UpToDate for other steps.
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

func (r *Run) setUnapplied(upgrades map[string]message.Upgrade) {
	r.mu.Lock()
	defer r.mu.Unlock()

	for _, s := range r.state.App.Statuses {
		if s.Upgrade != message.UpToDate { // the manager marks it, and knows when that ends
			delete(upgrades, s.Path)
		}
	}

	r.unapplied = upgrades
	r.unappliedTo = r.state.App
	r.notify()
}

// marked returns the statuses of an application with the upgrades of saved files that the manager does not have yet.
// The marks end when the manager gets other files, also from another client. The caller holds the lock.
func (r *Run) marked(app api.App) []manager.Status {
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

// followClock renews the view each second while it shows a duration or the time until a next try or stage.
func (r *Run) followClock(ctx context.Context) {
	timed := func(s manager.Status) bool {
		return s.State.Transitive() || (s.Failure != nil && !s.Failure.Next.IsZero())
	}
	for retry.Sleep(ctx, time.Second) == nil {
		r.mu.Lock()
		if slices.ContainsFunc(r.state.App.Statuses, timed) || !r.state.App.Rollout.Until.IsZero() {
			r.notify()
		}
		r.mu.Unlock()
	}
}
