package up

import (
	"cmp"
	"context"
	"errors"
	"os"
	"os/signal"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/display"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/cmd/roboconf/internal/saves"
	"github.com/roboconf/workbench/editor/watch"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/deployment"
)

// runner is one run of roboconf up, push or back that is connected to the manager of its deployment.
type runner struct {
	options
	dir        string // the folder of the application
	client     *client.Client
	managerReq api.ManagerRequest
	out        *writer
	recipeLogs logPrinter
	// waitForBuild waits for the first build of the images, and returns its error.
	waitForBuild func() error

	// appName is the name of the application.
	appName string
	// recipes tells whether the recipes are executed or simulated.
	recipes string
	// confirmedName is the name of the environment, as the user typed it to confirm a plan.
	confirmedName string
	// approvedPlan is the plan that the user approved before the manager was replaced for it. It is nil once it is
	// applied.
	approvedPlan *api.Plan
	// startedManager is set if this command started the manager.
	startedManager bool
	// ownsDeployment is set if no other roboconf up attends the deployment, so that this one decides when it is
	// removed.
	ownsDeployment bool
	// filesApplied is set once the files are applied. They are not applied again after the manager has exited, because
	// users may have stopped instances since then.
	filesApplied bool
	// managerExited is closed when the manager exits.
	managerExited chan struct{}

	// isApplying is set if a manager has begun a plan, and this command has not seen it finish.
	isApplying bool
	// storedRelease is the release that the manager has stored for this command, or 0.
	storedRelease int
	// rollbackMessage is the last line of output if the manager has rolled that release back to the last good one.
	rollbackMessage i18n.Text
	// reloadError is the latest message about saved files that could not be applied.
	reloadError i18n.Text
	// reloadErrorSummary is reloadError without its reason.
	reloadErrorSummary i18n.Text
	// printedReloadError is reloadError if it was printed since the last save of the project, and "" otherwise.
	printedReloadError i18n.Text
	// wasDeployed is set if the application was deployed before this command.
	wasDeployed bool
	// joinsOthers is set if the plan adds the application to other applications of an environment.
	joinsOthers bool
	// refusedChanges are the changes of the files that the plan refuses.
	refusedChanges []i18n.Text

	session  *saves.Session    // nil without live reload
	rebuilds chan present.Save // saves of the project that need a build; nil without live reload

	// startedStatus is the status of an environment in which everything has started. Its address is printed last.
	startedStatus *api.Status

	// printedRevision is the revision of the last event that was printed.
	printedRevision atomic.Uint64
	// eventPrinted receives a value after printedRevision has changed.
	eventPrinted chan struct{}
}

const (
	// maxQuickCrashes is how many managers in a row may exit unexpectedly within quickCrashWindow before up gives up.
	maxQuickCrashes  = 10
	quickCrashWindow = 10 * time.Second
)

// run starts the manager, applies the files and follows the deployment. It starts the manager again if it exits
// unexpectedly.
func (u *runner) run(ctx context.Context) (err error) {
	u.out.showFaults = u.showFaults
	u.recipeLogs = logPrinter{out: u.out, commandStart: time.Now()}

	if u.watch && u.restart {
		u.out.notify("live reload is on: a save upgrades the instances that it changes; --restart=false turns it off")
	} else if u.watch {
		u.out.notify("live reload is off: saved files are applied, but only rollouts and services restart instances")
	}

	for quickCrashes := 0; quickCrashes < maxQuickCrashes; quickCrashes++ {
		begun := time.Now()

		if err = u.awaitBuild(ctx, u.startManager(ctx)); err == nil {
			err = u.runWithManager(ctx)
		}

		if !errors.Is(err, api.ErrManagerEnded) {
			return err
		}

		if time.Since(begun) > quickCrashWindow {
			quickCrashes = 0
		}

		if u.awaitOtherManager(ctx) {
			u.out.notify("another version of roboconf manages the deployment now")
		} else {
			u.out.notify("the manager ended unexpectedly; starting it again")
		}
	}

	return err
}

// startManager makes sure that a manager runs. If a manager must be replaced or installed for a plan, startManager
// first shows the plan, and the old manager keeps running until the user has approved it.
func (u *runner) startManager(ctx context.Context) (err error) {
	u.startedManager, err = u.client.Manage(ctx, u.managerReq, u.out.progress)
	for errors.Is(err, api.ErrRestart) ||
		(errors.Is(err, api.ErrOtherPlan) && u.approvedPlan != nil && u.applyDigest == "") {
		if u.approvedPlan != nil {
			u.out.notify(planChangedText)
		}

		var p api.Plan
		installs := api.Arg(err, api.ArgInstalls) != ""
		if p, err = u.proposePlan(ctx); err != nil {
			return err
		}

		if installs {
			u.approvedPlan = nil
			if err = u.installManager(ctx, p); !errors.Is(err, api.ErrOtherPlan) {
				return err
			}
			u.approvedPlan = &p // a server that was switched off, or its volume, already has a deployment
			continue
		}

		if err = u.askSecrets(ctx, p.Missing); err != nil { // the next manager uses them immediately
			return err
		}

		p.Missing = nil
		q := u.managerReq
		u.approvedPlan = &p
		q.Approval = u.approval(p)
		u.startedManager, err = u.client.Manage(u.withConfirmation(ctx), q, u.out.progress)
	}

	if err == nil && !u.startedManager && u.reports != "" {
		u.out.notify("--reports does not change a manager that runs; for other folders, run roboconf down first")
	}

	return u.addApprovalAdvice(ctx, err)
}

// installManager creates the manager for a plan that was made without one. If the new manager makes the same plan, it
// is stored in u.approvedPlan.
func (u *runner) installManager(ctx context.Context, shown api.Plan) (err error) {
	q := u.managerReq
	q.Approval = u.approval(shown)

	u.startedManager, err = u.client.Manage(u.withConfirmation(ctx), q, u.out.progress)
	if err != nil {
		return u.addApprovalAdvice(ctx, err)
	}

	if err := u.imageBuild(u.dir, u.out.progress).RunOnNewServer(ctx); err != nil {
		return err
	}

	p, err := client.Get(ctx, u.client, api.GetPlan, u.planQuery())
	if err != nil || p.Digest != shown.Digest || p.Blocked() != nil || p.Confirm != shown.Confirm {
		return nil // the plan is proposed again, with its error
	}

	u.approvedPlan = &p

	if !u.out.json { // some facts about the host are only known to the manager
		u.out.printPlanLines(slices.DeleteFunc(slices.Clone(p.Lines), func(l planline.Line) bool {
			return (l.Kind != planline.Warning && l.Topic != planline.Port) || slices.Contains(shown.Lines, l)
		}))
	}

	return nil
}

// awaitOtherManager waits briefly for a manager that another command has started, and reports whether one runs. A newer
// version of roboconf stops the older manager and then starts its own.
func (u *runner) awaitOtherManager(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()

	return retry.Poll(ctx, 100*time.Millisecond, func() bool {
		st, err := u.client.Status(ctx)
		return err == nil && st.Running
	})
}

// runWithManager applies the files to the deployment, and prints its events until the command finishes or the manager
// exits.
func (u *runner) runWithManager(ctx context.Context) error {
	st, err := u.client.Status(ctx)
	if err != nil {
		return err
	}

	u.appName = st.Name
	u.recipes = st.Recipes

	u.out.lastOutput = func(path, op string) []string {
		lines, _ := client.Get(context.WithoutCancel(ctx), u.client, api.GetOutput, api.OutputQuery{Path: path, Op: op})
		return lines // the failure is printed without them too
	}

	u.out.recorder.recordInitialStates(st)
	u.printedRevision.Store(st.Revision)
	u.eventPrinted = make(chan struct{}, 1)

	following, stop := context.WithCancel(context.WithoutCancel(ctx))
	var work sync.WaitGroup
	work.Go(func() {
		// it returns when the manager exits
		err := u.client.Events(following, api.EventQuery{Since: st.Revision}, u.printEvent)
		if errors.Is(err, api.ErrMissed) {
			u.out.notify("further changes are not shown, because the output was read too slowly; see roboconf status")
		}
	})

	if u.showLogs {
		work.Go(func() { u.recipeLogs.follow(following, u.client) })
	}

	first := make(chan bool, 1)
	u.managerExited = make(chan struct{})
	work.Go(func() {
		defer close(u.managerExited)
		take := func(alone bool) error {
			first <- alone
			return nil
		}
		// the reason for its end is queried later
		_ = client.Follow(following, u.client, api.GetAttend, api.None{}, take)
	})

	select {
	case alone := <-first:
		u.ownsDeployment = u.ownsDeployment || alone // also after another manager took over
	case <-u.managerExited:
	}

	if !u.ownsDeployment && (u.watch || u.trace != "") {
		stop()
		work.Wait()
		return i18n.Errorf("%w (process %d); wait until it is done, or end it", api.ErrHeld, st.Pid)
	}

	err = u.detectManagerExit(ctx, u.applyAndFollow(ctx))
	if u.ownsDeployment || (err != nil && ctx.Err() == nil) {
		err = u.tearDown(ctx, err)
	}

	if printed := err == nil || errors.Is(err, cli.ErrProblems); u.until == "" || !printed {
		time.AfterFunc(eventMergeDelay, stop) // the last events are still printed
	} else {
		stop()
	}

	work.Wait()

	if err == nil && u.startedStatus != nil {
		u.backupServer().OfferKey(ctx)
		u.out.printAddress(*u.startedStatus)
	}

	return err
}

// detectManagerExit returns api.ErrManagerEnded if err was caused by an unexpected exit of the manager, and err
// otherwise.
func (u *runner) detectManagerExit(ctx context.Context, err error) error {
	if err == nil || ctx.Err() != nil || errors.Is(err, api.ErrManagerEnded) || errors.Is(err, client.ErrConnection) {
		return err
	}

	moment := time.NewTimer(eventMergeDelay)
	defer moment.Stop()

	select {
	case <-u.managerExited:
		if removed, err := client.Get(ctx, u.client, api.GetExit, api.None{}); errors.Is(err, client.ErrConnection) {
			return err
		} else if !removed {
			return api.ErrManagerEnded
		}
	case <-moment.C:
	}

	return err
}

// applyAndFollow applies the files unless they are already applied. If this command owns the deployment and has no
// --until, it then keeps running until Ctrl-C. Otherwise it follows the rollout and reports the result.
func (u *runner) applyAndFollow(ctx context.Context) error {
	var scans <-chan watch.Rescan
	if u.watch { // start before the files are read, because applying them may take long
		watching, stop := context.WithCancel(ctx)
		defer stop()
		scans = watch.StartScoped(watching, u.dir, u.watchScope)
		<-scans // wait until the watch is active
	}

	if !u.filesApplied {
		if err := u.client.AwaitAgents(ctx, u.out.progress); err != nil {
			return err
		}

		if err := u.planAndApply(ctx); err != nil {
			return err
		}

		u.filesApplied = true
	}

	if u.ownsDeployment && u.until == "" {
		if u.wasDeployed && !u.keep {
			u.out.notify("Ctrl-C removes %s with its machines; to leave it running, close this terminal", u.appName)
		}
		return u.watchUntilInterrupt(ctx, scans)
	}

	err := u.followRollout(ctx, u.storedRelease, u.until != "")
	switch {
	case u.rollbackMessage != "" && errors.Is(err, api.ErrStuck): // the automatic rollback was already shown
		defer u.out.notify(u.rollbackMessage)
		return cmp.Or(u.reportStarted(ctx), cli.ErrProblems)
	case errors.Is(err, api.ErrStuck) && u.until != "":
		return cmp.Or(u.checkFailedStop(ctx), u.reportStuck(ctx))
	case errors.Is(err, api.ErrStuck):
		return cmp.Or(u.checkFailedStop(ctx), cli.ErrProblems)
	case err != nil || u.until == "":
		return err
	}

	if err = u.reportStarted(ctx); errors.Is(err, api.ErrStuck) {
		return u.explainStuck(ctx)
	}

	if err == nil && len(u.refusedChanges) > 0 {
		u.out.notify("the deployment still differs from the files; cannot %s",
			i18n.Join("; cannot ", u.refusedChanges...))
		return cli.ErrProblems
	}

	if err == nil && u.outdatedReason != "" && !u.back {
		u.out.notify("the deployment still differs from the project: %s", u.outdatedReason)
		return cli.ErrProblems
	}

	return err
}

// eventMergeDelay is the time during which the changes of an instance are merged into one event, plus a margin.
const eventMergeDelay = 200 * time.Millisecond

// printEvent prints an event and records its revision. Events of other applications have only a revision.
func (u *runner) printEvent(e feed.Event) error {
	if e.What != "" {
		u.out.printEvent(e)
	}

	u.printedRevision.Store(e.Rev)

	select {
	case u.eventPrinted <- struct{}{}:
	default:
	}

	return nil
}

// awaitPrinted waits until all events up to a revision are printed. It has a timeout, because the stream of events may
// have ended.
func (u *runner) awaitPrinted(ctx context.Context, revision uint64) {
	ctx, cancel := context.WithTimeout(ctx, 10*eventMergeDelay)
	defer cancel()

	for u.printedRevision.Load() < revision {
		select {
		case <-u.eventPrinted:
		case <-u.managerExited: // the remaining events are lost
			return
		case <-ctx.Done():
			return
		}
	}
}

// reportStarted waits until everything is started or there is no more progress, and prints the result.
func (u *runner) reportStarted(ctx context.Context) error {
	err := u.client.AwaitStarted(ctx)
	if ctx.Err() != nil || (err != nil && !errors.Is(err, api.ErrStuck)) {
		return err
	}

	st, statusErr := u.client.Status(ctx)
	if statusErr != nil {
		return statusErr
	}

	u.awaitPrinted(ctx, st.Revision)

	if err != nil {
		u.notifyStuck(st)
		return err
	}

	u.out.notify("%s: %s", u.appName, display.StartedCount(st))

	if st.Outdated() > 0 && !st.Rollout.Open() {
		u.out.notify(display.AdviseUpgrade(u.out.selector))
	}

	if st.Environment != "" && u.until != "" {
		u.startedStatus = &st
		return nil
	}

	for _, i := range st.Instances {
		for _, a := range display.Addresses(i.Published) {
			u.out.notify("  %s %s", i.Path, a)
		}
	}

	if st.Recipes == deployment.Simulated {
		u.out.notify("this was only simulated: no program of the application runs")
	}

	return nil
}

// watchUntilInterrupt waits for Ctrl-C or for the manager to exit. In the meantime, it applies the files again after
// each scan and each save that needs a build.
func (u *runner) watchUntilInterrupt(ctx context.Context, scans <-chan watch.Rescan) error {
	u.trust = false // --trust is only valid for the first plan
	stop := u.reportInBackground(ctx, u.storedRelease, present.Save{})
	defer func() { stop() }()

	for {
		var save present.Save
		var release int
		select {
		case <-ctx.Done():
			return ctx.Err()

		case <-u.managerExited:
			if removed, err := client.Get(ctx, u.client, api.GetExit, api.None{}); !removed {
				return errors.Join(api.ErrManagerEnded, err)
			}
			return nil

		case _, open := <-scans:
			if !open {
				scans = nil
				continue
			}

			if u.yieldToOtherWatcher() {
				continue
			}

			save = present.Save{At: time.Now(), Rebuild: true}
			select {
			case save = <-u.rebuilds: // a change of the git branch causes both a scan and a rebuild
			default:
			}

			release = u.reload(ctx)

		case save = <-u.rebuilds:
			release = u.reloadProjectSave(ctx, save)
		}

		if release != 0 {
			stop()
			stop = u.reportInBackground(ctx, release, save)
			u.storedRelease = release
		}
	}
}

// tearDown removes the deployment after Ctrl-C, unless it should keep running. After a failure, it only removes an
// empty deployment that this command created. A second Ctrl-C exits immediately, while the manager continues. cause is
// the error of the command so far.
func (u *runner) tearDown(ctx context.Context, cause error) error {
	if errors.Is(context.Cause(ctx), errTerminalGone) {
		return nil
	}
	if errors.Is(cause, api.ErrManagerEnded) {
		return cause
	}

	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	defer signal.Stop(signals)

	last, stop := cli.UntilSignal(ctx, signals)
	defer stop()

	var removal api.Removal
	down := func() (err error) {
		// An environment is only removed while it is empty.
		confirmed := api.WithConfirmation(last, u.environment)
		// progress arrives as events
		removal, err = u.client.Remove(confirmed, api.RemovalRequest{}, func(i18n.Text) {})
		return err
	}

	if cause != nil && (ctx.Err() == nil || (u.until != "" && !u.isApplying)) { // a failure, or Ctrl-C at a question
		// only the broker was started
		if st, err := u.client.Status(last); err == nil && len(st.Instances) == 0 && u.startedManager {
			return errors.Join(cause, down())
		}
	}

	if cause == nil && ctx.Err() == nil && u.until == "" { // another terminal removed it
		u.out.notify("%s is undeployed and its machines are removed", u.appName)
		return nil
	}

	if u.keep || u.until != "" || (cause != nil && ctx.Err() == nil) {
		// Most tokens do not have the permission to remove the machines.
		if (cause == nil || ctx.Err() != nil) && !reach.UsesLogin(deployment.In(u.dir, u.environment)) {
			u.out.notify("the machines keep running; to remove them, run %s", u.out.selector.Removal())
		}
		return cause
	}

	u.out.notify("undeploying %s; press Ctrl-C to exit at once", u.appName)

	if err := down(); err != nil {
		return i18n.Errorf("undeploy %s: %w; retry with %s", u.appName, err, u.out.selector.Removal())
	}

	u.out.notify("%s is undeployed and its machines are removed", u.appName)
	display.ReportKeptVolumes(u.out.streams, u.out.selector, removal)

	if u.rollbackMessage != "" && !u.watch {
		return cli.ErrProblems
	}

	return nil
}
