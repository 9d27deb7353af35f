package lab

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/plan"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/workflow"
)

// reloadQuery asks for the plan of a live reload.
var reloadQuery = api.PlanQuery{Restart: true, Live: true}

// ProposeReload makes the plan of a live reload for the saved files, and records which instances it upgrades, so that
// views can mark them.
func (r *Run) ProposeReload(ctx context.Context) (live.Plan, error) {
	p, err := r.plan(ctx, reloadQuery)
	if err != nil {
		return live.Plan{}, err
	}

	r.setUnapplied(upgradesOf(p.Plan))
	return r.toLivePlan(p), nil
}

// Reload applies the saved files to the lab, or returns the plan that the user must see first.
func (r *Run) Reload(ctx context.Context, force bool, progress func(i18n.Text)) (p live.Plan, applied bool, err error) {
	ctx, end := r.beginBuild(ctx)
	defer end()

	show := r.observer(r.reportProgress)
	observe := func(e workflow.Event) {
		show(e)

		if planned, ok := e.(workflow.Planned); ok {
			r.setUnapplied(upgradesOf(planned.Proposal.Plan))
			p = r.toLivePlan(planned.Proposal)
			if p.Doable > 0 {
				progress(firstStepText(p.Steps))
			}
		}
	}

	result, err := r.workflow.Reload(ctx, workflow.Request{PlanQuery: reloadQuery}, force, deferredAnswers{}, observe)

	switch {
	case errors.Is(err, errNeedsDialog), errors.Is(err, api.ErrBlocked):
		return p, false, nil
	case !result.Began:
		return live.Plan{}, false, convertError(err)
	}

	r.reportWarning(r.workflow.ReviewMigrations(ctx, err == nil))

	r.awaitState(ctx, result.Revision)
	return p, true, convertError(err)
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
