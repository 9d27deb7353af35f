// Package moves takes the steps of a move at the real places of an environment.
package moves

import (
	"context"
	"errors"
	"time"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/environment/setup"
	"github.com/roboconf/workbench/workflow/move"
)

// job implements move.Job.
type job struct {
	host *reach.Host
	app  setup.Application
	name string
	// plan has the files of a move that has not begun. It is nil for an open move.
	plan *setup.MovePlan

	// from and to are the environment at its two places. oldName is the name of from once the files are switched.
	from, to environment.Environment
	oldName  string
}

// Begin returns the move of an environment to the place of a draft. It changes nothing.
func Begin(h *reach.Host, app setup.Application, name string, d setup.Draft) (move.Job, error) {
	plan, err := app.PlanMove(name, d)
	if err != nil {
		return nil, err
	}

	j := &job{host: h, app: app, name: name, plan: &plan, from: plan.From, to: plan.To, oldName: plan.Old}
	return j, j.checkAccess()
}

// Continue returns the open move of an environment, or nil if it has none.
func Continue(h *reach.Host, app setup.Application, name string) (move.Job, error) {
	to, err := environment.Open(app.Dir, name)
	if err != nil || to.Move.From == "" {
		return nil, err
	}

	from, err := environment.Open(app.Dir, to.Move.From)
	if err != nil {
		return nil, i18n.Errorf("find the old place of %s: %w", name, err)
	}

	if from.Move.DeployedAs != name || to.Move.ID == "" {
		return nil, i18n.Errorf("the lines moved, moving-from and deployed-as of %s and %s were changed; restore them",
			name, from.Name)
	}

	j := &job{host: h, app: app, name: name, from: from, to: to, oldName: from.Name}
	return j, j.checkAccess()
}

// checkAccess refuses a move with a token, which can neither set a place up nor read the secrets.
func (j *job) checkAccess() error {
	if !reach.UsesLogin(deployment.In(j.app.Dir, j.name)) {
		return nil
	}

	return i18n.Errorf("a move needs SSH or Kubernetes access to both places, but you are logged in to %s with a "+
		"token; first run %s", j.name, j.command(j.name, "logout"))
}

// command returns a command line about an environment, as the user would type it.
func (j *job) command(environment, words string) string {
	return appdir.SelectorOf(j.app.Dir, environment).Command(words)
}

// envCommand returns a command line of roboconf env.
func (j *job) envCommand(words string) string { return j.command("", "env "+words) }

// Run implements move.Job.
func (j *job) Run(ctx context.Context, o move.Options) ([]i18n.Text, error) {
	p := newPlaces(j, o)
	defer p.close()

	m := move.Mover{Places: p, Begins: o.Begins}
	if err := m.Run(ctx); err != nil {
		return nil, j.withStanding(ctx, err, m.Facts, p.isSwitched())
	}

	return j.describeResult(p.result), nil
}

// Undo implements move.Job.
func (j *job) Undo(ctx context.Context, o move.Options) ([]i18n.Text, error) {
	p := newPlaces(j, o)
	defer p.close()

	m := move.Mover{Places: p, Begins: o.Begins}
	skipped, err := m.Undo(ctx, o.Force)

	switch {
	case errors.Is(err, move.ErrHandedOver):
		return nil, i18n.Errorf("the move cannot be undone any more, because %w. Finish it with %s. To move back "+
			"afterwards, empty the old place with %s, and move %s there", err, j.envCommand("move "+j.name),
			j.command(j.oldName, "destroy --volumes"), j.name)

	case errors.Is(err, move.ErrMayRun):
		return nil, i18n.Errorf("%w, although without visitors and schedules. If its workers do no harm, or if that "+
			"place is gone, add --force", err)

	case err != nil:
		return nil, j.withStanding(ctx, err, m.Facts, true)
	}

	notes := []i18n.Text{i18n.Textf("The move is undone, and %s stays on %s.", j.name, describePlace(j.from))}
	if skipped != nil {
		notes = append(notes, i18n.Textf("Nothing was removed from %s, because %s", describePlace(j.to),
			i18n.FromError(skipped)))
	}

	if p.isNewOccupied {
		notes = append(notes, i18n.Textf("%s has a deployment or volumes of %s that are not known to come from this "+
			"move, so they were kept.", describePlace(j.to), j.name))
	}

	return notes, nil
}

// result is what a client has seen of a move that it has finished.
type result struct {
	// pause is how long writes were refused, or 0 if another client has ended that.
	pause     time.Duration
	addresses []string
	omitted   []i18n.Text
}
