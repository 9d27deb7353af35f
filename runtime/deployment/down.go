package deployment

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/deployment/removal"
	"github.com/roboconf/workbench/runtime/manager"
)

// shortBrokerWait is how long a removal waits for an unavailable broker.
const shortBrokerWait = time.Second

// Down removes the deployment. Unless recipes are simulated, it first runs the stop and undeploy recipes. It then
// removes the machines, the broker and the state. Recipes that take longer than timeout, or make no progress for
// Options.Grace, are killed. No method may be called afterwards.
func (s *Running) Down(ctx context.Context, timeout time.Duration, progress removal.Progress) error {
	for _, application := range s.openApplications() { // No rollback may begin during the removal.
		application.removal.Request()
	}

	s.watchers.Wait()

	s.relabeling.cancel() // It could create firewall rules again.

	wait := shortBrokerWait
	if s.faults.BrokerStopped() {
		progress.Report("starting the broker, which was stopped on purpose")
		wait = manager.Returning
	}

	if err := s.faults.EndAll(ctx); err != nil {
		progress.Report(i18n.Textf("some faults could not be cleared: %s", err))
	}

	within, cancel := context.WithTimeout(ctx, timeout)
	for _, application := range s.openApplications() {
		if app, exists := s.manager.App(application.Name); exists && app.Damaged == "" {
			application.newUndeployment(wait, progress).Run(within) // Whatever remains is found by its label below.
		}
	}

	cancel()

	// A cloud may need minutes, and clients only see that progress while they are connected.
	if s.Platform().Regional {
		shared := s.Current().openProvider(progress.Report)
		if err := shared.Remove(ctx); err != nil {
			s.log.Warn("remove what the machines shared", "error", err) // It is tried again below.
		}
		shared.Close()
	}

	s.closeListener()
	err := s.leaveKeepingLock(context.WithoutCancel(ctx))
	if err != nil {
		s.log.Warn("stop", "error", err)
	}

	err = s.Current().remains().Remove(context.WithoutCancel(ctx), progress.Report)
	s.unlock()
	return err
}

// leaveKeepingLock is like Leave, but keeps the lock on the folder.
func (s *Running) leaveKeepingLock(ctx context.Context) error {
	unlock := s.unlock
	s.unlock = func() {}
	err := s.Leave(ctx)
	s.unlock = unlock
	return err
}

// Down removes an application and, if it is the last one, its deployment. If a manager is running, the manager does the
// work. Otherwise, Down finds everything by its label. lost lists hosts that are permanently gone.
//
// It returns api.ErrNoDeployment or api.ErrMistaken if there is no such deployment, and ErrShared if only a manager can
// remove the application. In an environment, it returns api.ErrManagerEnded if the manager died during the removal.
func (h Host) Down(
	ctx context.Context, reference string, log *slog.Logger, progress removal.Progress, lost ...string,
) (Handle, error) {
	if err := removal.RemoveLeftovers(h.Root); err != nil {
		return Handle{}, err
	}

	f, err := h.findToRemove(ctx, reference, progress.Report)
	if err == nil {
		err = f.checkManagedHere()
	}

	if err != nil {
		return f, err
	}

	defer func() {
		if f.isGone() {
			recordRemoval(h.Root, f.Record)
		}
	}()

	err = f.AskOrRead(ctx, func(c *client.Client) error {
		return client.Stream(ctx, c, api.PostDown, api.None{}, func(r api.Report) error {
			progress(r)
			return nil
		})
	}, nil)

	switch {
	case err == nil: // If the manager leaves something behind, this process tries again and learns the reason.
	case ctx.Err() != nil:
		return f, ctx.Err()
	case errors.Is(err, api.ErrUnresponsive), errors.Is(err, api.ErrHeld):
		return f, err
	case !errors.Is(err, api.ErrNoManager):
		log.Warn("the up that runs did not finish", "error", err)
	}

	requestErr := err

	unlock, err := waitLock(ctx, f.Record, remainsTimeout)
	if err != nil || unlock == nil {
		return f, err
	}
	defer unlock()

	died := errors.Is(requestErr, api.ErrEnded)
	if died && f.Environment != "" { // The next manager may run the remaining recipes.
		return f, i18n.Errorf("remove %s: %w", f.Name, api.ErrManagerEnded)
	}

	if len(f.More) > 0 {
		return f, i18n.Errorf("remove %s: %w", f.Name, ErrShared)
	}

	if _, err := readFolder(f.Dir); err != nil && f.Target == nil && f.Platform().Remote {
		return f, i18n.Errorf("find what is left of the machines: the targets are not known: %w", err)
	}

	if (died || errors.Is(requestErr, api.ErrNoManager)) && f.Recipes == Run {
		progress.Report("the manager is not running, so the services are removed without their stop and cleanup scripts")
	}

	if timeout := f.Platform().PendingTimeout; timeout != 0 {
		// A process that was killed before it opened its manager has created no machine.
		st, err := f.StoredStatus()
		if err != nil {
			progress.Report(i18n.Textf("it cannot be read which machines were being made: %v", err))
		}
		f.remains().AwaitPending(ctx, st, timeout, progress.Report)
	}

	return f, f.remains().Remove(ctx, progress.Report, lost...)
}

// NeedsManagerToEnd reports whether a manager should be started to remove an environment, because stop and undeploy
// recipes only run with a manager. That applies to hosts that outlive their machines, and to machines that the manager
// reaches over SSH, unless they are past their removal time.
func (h Handle) NeedsManagerToEnd(now time.Time) bool {
	return h.Environment != "" && (h.Platform().HostsStay || (h.connectsOverSSH() && !h.isPastRemovalTime(now)))
}

// exitTimeout is how long another process may take to exit.
const exitTimeout = 20 * time.Second

// remainsTimeout is how long a manager may take to exit after a removal request. It removes what remains after it has
// responded, and may wait several times for an unreachable host.
const remainsTimeout = 2 * time.Minute

// isGone reports whether the application has been removed: either the folder of the deployment is gone, or it only
// contains other applications.
func (f Record) isGone() bool {
	if now, err := readFolder(f.Dir); err == nil && f.Source != "" && !now.hasSource(f.Source) {
		return true
	}

	for _, dir := range []string{f.Dir, f.Dir + removal.Suffix} {
		if _, err := os.Stat(dir); !errors.Is(err, os.ErrNotExist) {
			return false
		}
	}

	return true
}

// waitLock locks a deployment once its manager has exited. It returns a nil unlock if the folder is gone by then.
func waitLock(ctx context.Context, f Record, timeout time.Duration) (unlock func(), err error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	isLockedOrGone := retry.Poll(ctx, 50*time.Millisecond, func() bool {
		if f.isGone() {
			return true
		}

		if _, err = os.Stat(f.Dir); err == nil { // Otherwise, the folder is being removed.
			unlock, err = acquireLock(f.path(lockFile))
		}

		return err == nil
	})
	if !isLockedOrGone {
		return nil, i18n.Errorf("take the deployment of %s: %w", f.Source, err)
	}

	return unlock, nil
}
