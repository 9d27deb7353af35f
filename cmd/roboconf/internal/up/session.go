package up

import (
	"context"
	"errors"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"

	"github.com/roboconf/workbench/cmd/roboconf/internal/backups"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/display"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/workflow"
)

// This file has the life of a command beside one manager: its subscriptions, the foreground, and Ctrl-C.

// eventMergeDelay is the time during which the changes of an instance are merged into one event, plus a margin.
const eventMergeDelay = 200 * time.Millisecond

// runWithManager applies the files to the deployment, and shows its events until the command finishes or the manager
// exits.
func (r *runner) runWithManager(ctx context.Context) error {
	st, err := r.client.Status(ctx)
	if err != nil {
		return err
	}

	r.appName = st.Name
	r.managerExited = make(chan struct{})
	r.out.recorder.recordInitialStates(st)
	r.view.begin(ctx, st)

	following, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()

	var work sync.WaitGroup
	work.Go(func() { r.followEvents(following, st.Revision) })
	work.Go(func() { r.view.refresh(following) })

	showLogs := sync.OnceFunc(func() {
		work.Go(func() { r.logs.follow(following, r.client) })
	})
	if r.output.showLogs {
		showLogs()
	}

	r.attend(following, &work)
	if !r.ownsDeployment && (r.lab.watch || r.output.trace != "") {
		stop()
		work.Wait()
		return i18n.Errorf("%w (process %d); wait until it is done, or end it", api.ErrHeld, st.Pid)
	}

	err = r.detectManagerExit(ctx, r.applyAndFollow(ctx, showLogs))
	if r.ownsDeployment || (err != nil && ctx.Err() == nil) {
		err = r.tearDown(ctx, err)
	}

	if isComplete := err == nil || errors.Is(err, cli.ErrProblems); r.until == "" || !isComplete {
		time.AfterFunc(eventMergeDelay, stop) // the last events are still printed
	} else {
		stop()
	}

	work.Wait()

	if err == nil && r.outcome.Result == workflow.Running && r.outcome.Status.Environment != "" && r.until != "" {
		backups.Server{Client: r.client, Streams: r.streams, Dir: r.dir, Environment: r.environment}.OfferKey(ctx)
		r.out.printAddress(r.outcome.Status)
	}

	return err
}

// followEvents passes the events after a revision to the trace and the view, until the manager exits.
func (r *runner) followEvents(ctx context.Context, revision uint64) {
	err := r.client.Events(ctx, api.EventQuery{Since: revision}, func(e feed.Event) error {
		r.view.showChange(e)
		return nil
	})

	if errors.Is(err, api.ErrMissed) {
		r.out.notify("Further changes are not shown, because the output was read too slowly. See roboconf status.")
	}
}

// attend tells the manager that this command is present, and learns whether it is the only one. The subscription runs
// in work, and closes r.managerExited when it ends.
func (r *runner) attend(ctx context.Context, work *sync.WaitGroup) {
	first := make(chan bool, 1)
	exited := r.managerExited

	work.Go(func() {
		defer close(exited)

		// The reason for its end is queried later.
		_ = client.Follow(ctx, r.client, api.GetAttend, api.None{}, func(alone bool) error {
			first <- alone
			return nil
		})
	})

	select {
	case alone := <-first:
		r.ownsDeployment = r.ownsDeployment || alone // also after another manager has taken over
	case <-exited:
	}
}

// detectManagerExit returns api.ErrManagerEnded if err was caused by a crash of the manager, and err otherwise.
func (r *runner) detectManagerExit(ctx context.Context, err error) error {
	if err == nil || ctx.Err() != nil || errors.Is(err, api.ErrManagerEnded) || errors.Is(err, client.ErrConnection) {
		return err
	}

	moment := time.NewTimer(eventMergeDelay)
	defer moment.Stop()

	select {
	case <-r.managerExited:
		if removed, err := client.Get(ctx, r.client, api.GetExit, api.None{}); errors.Is(err, client.ErrConnection) {
			return err
		} else if !removed {
			return api.ErrManagerEnded
		}
	case <-moment.C:
	}

	return err
}

// stayInForeground follows the release, and then waits for Ctrl-C or for the manager to exit. With --watch, it applies
// each saved file in the meantime.
func (r *runner) stayInForeground(ctx context.Context, showLogs func()) error {
	r.consent.trust = false // --trust is only valid for the first plan
	r.view.enterForeground(showLogs)

	attending, stop := context.WithCancel(ctx)
	defer stop()

	go func(exited <-chan struct{}) {
		select {
		case <-exited:
			stop()
		case <-attending.Done():
		}
	}(r.managerExited)

	if r.watcher != nil {
		r.release = r.watcher.Run(attending, r.release, questions{r})
	} else {
		_ = r.follow(attending, workflow.UntilRunning) // an exit of the manager is noticed below
		<-attending.Done()
	}

	if ctx.Err() != nil {
		return ctx.Err()
	}

	if removed, err := client.Get(ctx, r.client, api.GetExit, api.None{}); !removed {
		return errors.Join(api.ErrManagerEnded, err)
	}

	return nil
}

// removesOnInterrupt reports whether Ctrl-C removes the application. In a terminal, it only removes what this command
// has started, because a user who came to update or to watch a running application does not expect to lose it.
func (r *runner) removesOnInterrupt() bool {
	return !r.lab.keep && r.until == "" && (r.hasStarted || !cli.CanAsk(r.streams))
}

// tearDown removes the deployment after Ctrl-C, unless it should keep running. After a failure, it only removes an
// empty deployment that this command has created. A second Ctrl-C exits immediately, while the manager continues. cause
// is the error of the command so far.
func (r *runner) tearDown(ctx context.Context, cause error) error {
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

	isInterrupted := ctx.Err() != nil
	hasFailed := cause != nil && !isInterrupted
	isInterruptedEarly := cause != nil && isInterrupted && r.until != "" && !r.isApplying

	switch {
	case (hasFailed || isInterruptedEarly) && r.change.IsEmpty(last): // only the broker was started
		return errors.Join(cause, r.change.DiscardIfEmpty(last))

	case hasFailed:
		return cause

	case cause == nil && !isInterrupted && r.until == "":
		r.out.notify("%s was stopped and removed from another terminal.", r.appName)
		return nil

	case r.removesOnInterrupt():
		return r.remove(last)
	}

	r.view.leaveRunning(isInterrupted)
	if r.until == "" && !r.lab.keep { // the Ctrl-C of a user who has only watched is no failure
		return nil
	}

	return cause
}

// remove removes the application after Ctrl-C.
func (r *runner) remove(ctx context.Context) error {
	r.out.notify("Stopping %s. Press Ctrl-C again to exit without waiting.", r.appName)

	// The progress arrives as events.
	removal, err := r.client.Remove(api.WithConfirmation(ctx, r.environment), api.RemovalRequest{}, func(i18n.Text) {})
	if err != nil {
		return i18n.Errorf("stop %s: %w; try again with %s", r.appName, err, r.out.selector.Removal())
	}

	r.out.notify("%s is stopped and removed.", r.appName)
	display.ReportKeptVolumes(r.out.streams, r.out.selector, removal)

	if r.outcome.Failed != nil {
		return cli.ErrProblems
	}

	return nil
}
