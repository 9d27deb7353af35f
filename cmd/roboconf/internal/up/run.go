package up

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"time"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/appfiles"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/flow"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/build"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/environment/remote"
	"github.com/roboconf/workbench/server"
	"github.com/roboconf/workbench/workflow"
)

// runner is one run of a command of this package that is connected to its deployment.
type runner struct {
	options
	streams  cli.Streams // the streams of the command, which tell whether they are terminals
	dir      string      // the folder of the application
	client   *client.Client
	workflow *workflow.Workflow
	out      *writer
	view     view
	logs     logPrinter

	change  *workflow.Change
	watcher *workflow.Watcher // nil without --watch
	stamps  build.Stamps      // nil without --force-recreate

	// question replaces the usual question about a plan, unless it is empty.
	question i18n.Text
	// appName is the name of the application.
	appName string
	// ownsDeployment is set if no other roboconf up attends the deployment, so that this one decides when it is
	// removed.
	ownsDeployment bool
	// managerExited is closed when the manager exits.
	managerExited chan struct{}

	// hasStarted is set if the application was not running before this command.
	hasStarted bool
	// isSubmitted is set once the manager has the files. They are not submitted again after it has exited, because
	// users may have stopped services since then.
	isSubmitted bool
	// isApplying is set if a manager has begun a plan, and this command has not seen it finish.
	isApplying bool
	// release is the release that the manager has stored for this command, or 0.
	release int
	// outcome is how that release has ended, once that is known.
	outcome workflow.Outcome
}

// run checks the files, connects to the deployment of the application in dir, and then shows the plan, applies the
// files or plays the scenario.
func (o options) run(ctx context.Context, s cli.Streams, dir string) error {
	if err := o.validate(); err != nil {
		return err
	}

	r := &runner{options: o, streams: s}
	ctx, s, detach := cancelOnHangup(ctx, s)
	defer detach()

	r.setUpOutput(s, dir)
	defer r.view.close()

	if err := r.checkFiles(ctx, dir); err != nil {
		return err
	}

	apply := func() error { return r.connectAndRun(ctx, dir) }
	if r.lab.recreate {
		apply = func() error { return r.runRecreating(ctx, dir) }
	} else if r.rebuild && r.environment == "" {
		apply = func() error { return r.runWithStamps(ctx, dir) }
	}

	if len(r.lab.counts) == 0 {
		return apply()
	}

	scaling := Scaling{Dir: dir, Counts: r.lab.counts, DryRun: r.dryRun, Format: r.output.format, Apply: apply}
	return r.lab.scale(ctx, r.streams, r.host, scaling)
}

// connectAndRun implements run for files that have been checked.
func (r *runner) connectAndRun(ctx context.Context, dir string) (err error) {
	local, disconnect, err := r.connect(dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, disconnect()) }()

	if r.dryRun {
		return r.showPlan(ctx)
	}

	if r.lab.watch && !r.workflow.Destination.IsLab() {
		return i18n.Errorf("--watch never applies files to the environment %s; use roboconf deploy",
			r.workflow.Destination.Environment)
	}
	if r.lab.scenario != "" && local == nil {
		return i18n.Errorf("--scenario needs the folder of an application whose manager runs on this host")
	}

	if r.out.recorder, err = newRecorder(r.output.trace, r.streams.Language()); err != nil {
		return err
	}

	return errors.Join(r.buildAndRun(ctx, local), r.out.recorder.close())
}

// setUpOutput creates the writer and the view that the flags ask for.
func (r *runner) setUpOutput(s cli.Streams, dir string) {
	r.out = newWriter(s, r.selector(dir), r.output.format)
	r.out.showFaults = r.output.showFaults
	r.out.terminal = terminalOf(r.streams)
	r.logs = logPrinter{out: r.out, print: r.out.printLogLine, since: time.Now()}

	if r.output.isDetailed() || r.lab.scenario != "" {
		r.view = newEventLog(r)
	} else {
		r.view = newServiceView(r)
	}
}

// checkFiles updates the model from the project, and returns an error if it has severe problems. A rollback does not
// use the files.
func (r *runner) checkFiles(ctx context.Context, dir string) error {
	r.source.Dir = dir
	r.source.Environment = r.environment
	r.source.Language = r.streams.Language()

	switch err := appdir.CheckFolder(dir); {
	case errors.Is(err, fs.ErrNotExist): // the manager reports that
		return nil
	case err != nil || r.request.Back:
		return err
	}

	first := r.source
	first.NewLab = r.environment == "" && !hasLab(r.host, dir)
	if err := workflow.Refresh(ctx, first, r.view.show); err != nil {
		return err
	}

	_, err := appfiles.Template(r.out.streams, dir, r.userDir)
	return err
}

// hasLab reports whether the application in a folder runs on this computer.
func hasLab(h *reach.Host, dir string) bool {
	all := h.DeploymentsOf(dir)
	return len(all) > 0 && all[0].Environment == ""
}

// connect connects to the deployment, and creates its workflow. local is nil unless its gateway runs in this process.
func (r *runner) connect(dir string) (local *server.Gateway, disconnect func() error, err error) {
	progress := workflow.Observer(r.view.show).Progress
	adjust := func(g *server.Gateway) {
		local = g
		g.Folder = true

		if r.dryRun {
			g.Options.Progress = progress
		}
		if r.output.verbose {
			debug := &slog.HandlerOptions{Level: slog.LevelDebug}
			g.Options.Log = slog.New(slog.NewTextHandler(r.out.streams.Err, debug))
		}
	}

	remoteOptions := remote.Options{Progress: progress, Allow: reach.Consent(dir, r.consent.trust)}
	d, disconnect, err := r.host.Connect(deployment.In(dir, r.environment), remoteOptions, adjust)
	if err != nil {
		return nil, nil, err
	}

	r.attach(d)
	return local, disconnect, nil
}

// attach makes the runner work on a deployment.
func (r *runner) attach(d reach.Deployed) {
	r.dir = d.Source
	r.client = d.Client
	r.source.Dir = d.Source
	r.out.selector = r.selector(d.Source)
	r.workflow = flow.New(r.host, d, flow.Options{
		Source: r.source, Choices: r.request.Choices, Trust: r.consent.trust, Recreate: r.stamps,
		Production: r.lab.production, Rebuild: r.rebuildRequest(),
	})
}

// buildAndRun builds the images, and then applies the files or plays the scenario.
func (r *runner) buildAndRun(ctx context.Context, local *server.Gateway) error {
	manager, err := r.managerRequest()
	if err != nil {
		return err
	}

	if r.lab.watch {
		var stop func()
		r.watcher, stop = r.workflow.Watch(ctx, r.workflowRequest(), r.view.show)
		defer stop()
	}

	var end func()
	r.change, end = r.workflow.Begin(ctx, r.workflowRequest(), questions{r}, r.view.show)
	defer end()

	if r.lab.scenario == "" {
		return r.runWithRestarts(ctx, manager)
	}

	if err := r.change.AwaitBuild(); err != nil {
		return err
	}

	return r.playScenario(ctx, local, manager)
}

const (
	// maxQuickCrashes is how many managers in a row may crash within quickCrashWindow before the command gives up.
	maxQuickCrashes  = 10
	quickCrashWindow = 10 * time.Second
)

// runWithRestarts starts the manager, applies the files and follows the deployment. It starts the manager again if it
// crashes.
func (r *runner) runWithRestarts(ctx context.Context, manager api.ManagerRequest) (err error) {
	for quickCrashes := 0; quickCrashes < maxQuickCrashes; quickCrashes++ {
		begun := time.Now()
		isRestart := err != nil

		err = r.startManager(ctx, manager)
		if isRestart {
			r.reportNextManager(err)
		}

		if err == nil {
			err = r.runWithManager(ctx)
		}

		if !errors.Is(err, api.ErrManagerEnded) {
			return err
		}

		if time.Since(begun) > quickCrashWindow {
			quickCrashes = 0
		}

		r.awaitOtherManager(ctx)
	}

	return err
}

// reportNextManager says why the manager has exited. That is only known after the attempt to start the next one,
// because a newer version may take longer to start its manager than awaitOtherManager waits.
func (r *runner) reportNextManager(startErr error) {
	if startErr == nil && !r.change.StartedManager {
		r.out.notify("Another version of roboconf manages the deployment now.")
		return
	}

	r.out.notify("The manager exited unexpectedly, and is being restarted.")
}

func (r *runner) startManager(ctx context.Context, q api.ManagerRequest) error {
	if err := r.change.StartManager(ctx, q); err != nil {
		return r.explainRefusal(ctx, err)
	}

	if !r.change.StartedManager && r.lab.reports != "" {
		r.out.notify("--reports does not change a running manager. To use other folders, run roboconf down first.")
	}

	return nil
}

// awaitOtherManager waits briefly for a manager that another command has started. A newer version of roboconf stops the
// older manager and then starts its own, and this gives it a head start.
func (r *runner) awaitOtherManager(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()

	retry.Poll(ctx, 100*time.Millisecond, func() bool {
		st, err := r.client.Status(ctx)
		return err == nil && st.Running
	})
}

// applyAndFollow submits the files unless the manager already has them. If this command owns the deployment and runs in
// the foreground, it then keeps running until Ctrl-C. Otherwise it follows the release to its end.
func (r *runner) applyAndFollow(ctx context.Context, showLogs func()) error {
	if !r.isSubmitted {
		if err := r.submit(ctx); err != nil {
			return err
		}

		r.isSubmitted = true
	}

	if r.ownsDeployment && r.until == "" {
		return r.stayInForeground(ctx, showLogs)
	}

	goal := workflow.UntilRunning
	if r.until == "" { // the roboconf up that owns the deployment shows the rest
		goal = workflow.UntilRolledOut
	}

	if err := r.follow(ctx, goal); err != nil {
		return err
	}

	return r.conclude(ctx)
}

// submit has the plan approved and hands it to the manager.
func (r *runner) submit(ctx context.Context) error {
	wasApplying := r.isApplying

	receipt, err := r.change.Apply(ctx)
	r.release = receipt.Release
	r.hasStarted = r.hasStarted || r.change.Proposal.New
	r.isApplying = r.isApplying || receipt.Began

	switch {
	case wasApplying && r.environment != "" && errors.Is(err, api.ErrOtherPlan):
		return i18n.Errorf("the manager exited while it applied the plan %s, so only some of its steps may be done. "+
			"Apply the plan above with --apply %s, or roll back with %s",
			r.request.Digest, r.change.Proposal.Digest, r.out.selector.Command("rollback"))

	case err != nil || r.release == 0:
		r.reportDetached(ctx, err)
	}

	if err == nil && r.release == 0 {
		r.view.show(workflow.Submitted{})
	}

	return r.explainRefusal(ctx, err)
}

// follow follows the release until it has reached a goal or has failed, and stores its outcome.
func (r *runner) follow(ctx context.Context, goal workflow.Goal) (err error) {
	r.outcome, err = r.workflow.Follow(ctx, r.release, goal, r.view.show)
	r.reportDetached(ctx, err)

	return err
}

// reportDetached is called when a response has ended. If the command was interrupted or disconnected while a plan is
// being applied, it tells the user that the manager continues. It also updates r.isApplying.
func (r *runner) reportDetached(ctx context.Context, err error) {
	left := ctx.Err() != nil || errors.Is(err, client.ErrConnection)
	r.isApplying = r.isApplying && (left || errors.Is(err, api.ErrEnded))
	if !r.isApplying || !left || r.until == "" {
		return
	}

	r.out.notify("The rollout continues in the background. To see how it goes: %s", r.out.selector.Command("status"))
	if !r.change.Proposal.New { // a first deployment has nothing to return to
		r.out.notify("To undo it before it has finished: %s", r.out.selector.CommandWith("do", "abort rollout"))
	}
}

// conclude returns the error that decides the exit code after a release has ended. The view has shown the outcome.
func (r *runner) conclude(ctx context.Context) error {
	st := r.outcome.Status

	switch refused := r.change.Proposal.Refused; {
	case r.outcome.Result == workflow.Stalled:
		return cmp.Or(r.checkFailedStop(st), r.offerRollback(ctx, st))

	case !r.outcome.Succeeded():
		return cli.ErrProblems

	case len(refused) > 0 && r.until != "":
		r.out.notify("The deployment still differs from the files: cannot %s", i18n.Join("; cannot ", refused...))
		return cli.ErrProblems
	}

	return nil
}
