package moves

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"time"

	"github.com/roboconf/workbench/cmd/roboconf/internal/flow"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/movestate"
	"github.com/roboconf/workbench/runtime/environment/remote"
	"github.com/roboconf/workbench/workflow"
	"github.com/roboconf/workbench/workflow/move"
)

// managerTimeout is how long a request waits for a sign of life from a manager. The copies keep its host busy.
const managerTimeout = time.Minute

// places implements move.Places for one run of a job.
type places struct {
	*job
	options move.Options

	old, new connection
	// isNewOccupied is set if the new place has data that have not come with this move.
	isNewOccupied bool
	result        result
}

func newPlaces(j *job, o move.Options) *places { return &places{job: j, options: o} }

// connection is the lazily opened connection to one place.
type connection struct {
	reach.Deployed
	workflow   *workflow.Workflow
	disconnect func() error // nil while the connection is closed

	// change is the deployment at the new place. It is kept, so that the images are built before anything stops.
	change    *workflow.Change
	endChange func()
	// hasData is set once the plans of that change start the application, instead of only setting the place up.
	hasData bool
}

func (c *connection) close() {
	if c.change != nil {
		c.endChange()
	}

	if c.disconnect != nil {
		_ = c.disconnect() // Each step has reported its own result.
	}

	*c = connection{}
}

func (p *places) close() {
	p.old.close()
	p.new.close()
}

func (p *places) isSwitched() bool { return p.plan == nil }

// open connects to an environment, unless that was done before.
func (p *places) open(c *connection, name string) error {
	if c.disconnect != nil {
		return nil
	}

	// The data come from the old place, so the new one need not be the last known server.
	o := remote.Options{Progress: p.options.Progress, Quiet: p.options.Quiet, Moves: true, Restores: c == &p.new}

	d, disconnect, err := p.host.Connect(deployment.In(p.app.Dir, name), o, nil)
	if err != nil {
		return err
	}

	if d.Remote == nil {
		return errors.Join(i18n.Errorf("the manager of %s runs on this computer; only an environment whose manager "+
			"runs on its server or in its cluster can be moved", name), disconnect())
	}

	d.Caller.Confirmed = name // The user has confirmed the move.
	d.Caller.Timeout = managerTimeout

	c.Deployed = d
	c.disconnect = disconnect
	c.workflow = flow.New(p.host, d, flow.Options{Source: p.source()})

	return nil
}

func (p *places) source() flow.Source {
	return flow.Source{Dir: p.app.Dir, Environment: p.name, Language: p.app.Language}
}

// ask returns the state of a place. It connects again once, because the last step may have lost the connection.
func (p *places) ask(ctx context.Context, c *connection, name string) (api.MovePlace, error) {
	wasOpen := c.disconnect != nil

	if err := p.open(c, name); err != nil {
		return api.MovePlace{}, err
	}

	place, err := client.Get(ctx, c.Client, api.GetMove, api.None{})
	if err == nil || errors.Is(err, api.ErrNoDeployment) {
		return place, nil
	}

	c.close()
	if wasOpen && ctx.Err() == nil {
		return p.ask(ctx, c, name)
	}

	return place, err
}

// Observe implements move.Places.
func (p *places) Observe(ctx context.Context) (move.Facts, error) {
	f := move.Facts{Switched: p.isSwitched(), Exposed: isExposed(p.to)}
	if !f.Switched { // Neither place knows of the move yet.
		return f, p.open(&p.old, p.name)
	}

	// The old place is asked last, because its decisions overrule what the new one has said.
	new, newErr := p.ask(ctx, &p.new, p.name)
	old, oldErr := p.ask(ctx, &p.old, p.oldName)

	// Both environments may name the same place.
	if old.ID == p.to.Move.ID && movestate.IsOld(old.Phase) {
		f.Old = old.Move
	}
	if new.ID == p.to.Move.ID && !movestate.IsOld(new.Phase) {
		f.New = new.Move
	}

	p.isNewOccupied = f.New.Phase == "" && (new.Occupied || movestate.IsIncoming(new.Phase))
	p.result.addresses = new.Addresses

	switch {
	case ctx.Err() != nil:
		return f, ctx.Err()
	case oldErr != nil && newErr != nil:
		return f, i18n.Errorf("neither place can be reached: %w", errors.Join(oldErr, newErr))
	case oldErr != nil:
		return f, &move.Unreachable{Err: oldErr}
	case newErr != nil:
		return f, &move.Unreachable{IsNew: true, Err: newErr}
	}

	return f, nil
}

// Take implements move.Places.
func (p *places) Take(ctx context.Context, step move.Step, f move.Facts) error {
	switch step {
	case move.Check:
		return p.checkRelease(ctx, f)
	case move.Switch:
		return p.switchFiles()
	case move.Announce:
		return p.postToOld(ctx, api.MoveRequest{Step: api.MoveLeave, Peer: describePlace(p.to).String()})
	case move.Prepare:
		return p.prepare(ctx)
	case move.Rehearse:
		return p.rehearse(ctx)
	case move.Stop:
		return p.postToOld(ctx, api.MoveRequest{Step: api.MoveStop})
	case move.Copy:
		return p.copyLastChanges(ctx)
	case move.Admit:
		return p.post(ctx, &p.new, api.MoveRequest{Step: api.MoveTry, Attempt: f.Old.Attempt})
	case move.Start:
		return p.start(ctx)
	case move.HandOver:
		return p.postToOld(ctx, api.MoveRequest{Step: api.MoveHandOver, Attempt: f.New.Attempt})
	case move.TakeOver:
		return p.post(ctx, &p.new, api.MoveRequest{Step: api.MoveTakeOver, Attempt: f.Old.Attempt})
	case move.Open:
		return p.openToVisitors(ctx, f)
	case move.Finish:
		return p.app.FinishMove(p.name)
	case move.Revoke:
		return p.postToOld(ctx, api.MoveRequest{Step: api.MoveRevoke})
	case move.Withdraw:
		return p.post(ctx, &p.new, api.MoveRequest{Step: api.MoveWithdraw})
	case move.Resume:
		return p.postToOld(ctx, api.MoveRequest{Step: api.MoveResume, Attempt: f.Old.Attempt})
	case move.Erase:
		return p.erase(ctx, f)
	case move.Stay:
		return p.postToOld(ctx, api.MoveRequest{Step: api.MoveStay})
	case move.Restore:
		return p.app.UndoMove(p.name)
	}

	return i18n.Errorf("%q is not a step of a move", step)
}

// post asks a place for a step of this move.
func (p *places) post(ctx context.Context, c *connection, q api.MoveRequest) error {
	q.ID = p.to.Move.ID

	return client.Stream(ctx, c.Client, api.PostMove, q, func(r api.Report) error {
		p.options.Progress(r.Text)
		return nil
	})
}

// postToOld asks the manager of the old place for a step.
func (p *places) postToOld(ctx context.Context, q api.MoveRequest) error {
	if err := p.startOldManager(ctx); err != nil {
		return err
	}

	return p.post(ctx, &p.old, q)
}

// startOldManager makes sure that this version manages the old place, with the settings that are deployed there.
func (p *places) startOldManager(ctx context.Context) error {
	_, err := p.old.Manage(ctx, api.ManagerRequest{Known: true}, p.options.Progress)
	return err
}

// checkRelease returns an error unless the old place runs the files of the project. The new place gets those files, and
// a migration among them would make its data differ from what an undo returns to.
func (p *places) checkRelease(ctx context.Context, f move.Facts) error {
	place, err := client.Get(ctx, p.old.Client, api.GetMove, api.None{})
	if err != nil {
		return err
	}
	if f.Old.Phase == "" && movestate.IsOpen(place.Phase) {
		return i18n.Errorf("%s", movestate.Describe(place.Move, i18n.Raw(p.name)))
	}

	if err := p.startOldManager(ctx); err != nil {
		return err
	}
	if err := p.old.AwaitAgents(ctx, p.options.Progress); err != nil {
		return err
	}

	if err := workflow.Refresh(ctx, p.source(), p.observe); err != nil {
		return err
	}
	if err := p.old.workflow.Project.Build(ctx, p.observe); err != nil {
		return err
	}

	plan, err := client.Get(ctx, p.old.Client, api.GetPlan, api.PlanQuery{})

	switch {
	case err != nil:
		return err
	case plan.New:
		return i18n.Errorf("%s is not deployed, so there is nothing to move; change its target file instead", p.name)
	case plan.Same && len(plan.Values) == 0 && !plan.Retargeted:
		return nil
	case p.isSwitched():
		return i18n.Errorf("the files of the project have changed since the move began, and a move deploys no " +
			"change; return to the deployed ones, for example with git stash")
	}

	return i18n.Errorf("the files of the project differ from what runs in %s, and a move deploys no change; "+
		"first run %s", p.name, p.command(p.name, "deploy"))
}

// switchFiles makes the environment name the new place. The old place is then reached under its new name.
func (p *places) switchFiles() error {
	root, err := deployment.Root(os.Getenv)
	if err != nil {
		return err
	}

	// With the record of the last build, the next check of the old place finds the same images.
	lock, err := os.ReadFile(deployment.LockPath(root, p.app.Dir, p.name))
	if err == nil {
		err = atomicfile.Write(deployment.LockPath(root, p.app.Dir, p.oldName), lock, 0o600)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}

	if err := p.app.BeginMove(*p.plan); err != nil {
		return err
	}

	p.plan = nil
	p.old.close()

	return nil
}

// openToVisitors ends the maintenance at the new place.
func (p *places) openToVisitors(ctx context.Context, f move.Facts) error {
	if err := p.post(ctx, &p.new, api.MoveRequest{Step: api.MoveOpen}); err != nil {
		return err
	}

	if !f.Old.Stopped.IsZero() {
		p.result.pause = time.Since(f.Old.Stopped)
	}

	return nil
}

// erase removes what the move has brought to the new place: its data, and then the manager or the server.
func (p *places) erase(ctx context.Context, f move.Facts) error {
	if p.isNewOccupied {
		return nil
	}

	hasData := f.New.Phase != ""
	if hasData {
		if err := p.post(ctx, &p.new, api.MoveRequest{Step: api.MoveErase}); err != nil {
			return err
		}
	}

	_, err := p.new.Remove(ctx, api.RemovalRequest{Volumes: hasData}, p.options.Progress)
	p.new.close()

	if errors.Is(err, api.ErrNoDeployment) {
		return nil
	}

	return cmp.Or(ctx.Err(), err)
}

// observe passes the progress of a build or a deployment on to the user.
func (p *places) observe(event workflow.Event) {
	switch e := event.(type) {
	case workflow.Progress:
		p.options.Progress(e.Text)
	case workflow.RolloutProgress:
		p.options.Progress(e.Text)
	case workflow.ImageChanged:
		if e.State == workflow.ImageUploading {
			p.options.Progress("sending the images")
		}
	}
}
