package deployment

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
)

// shortAbsence is how long the broker may be unavailable when everything is undeployed.
const shortAbsence = time.Second

// Down removes the deployment: recipes that really run are stopped and undeployed, then machines, broker and state are removed. What takes
// longer than timeout, or makes no progress for Options.Grace, is killed. Nothing may be called afterwards.
func (s *Running) Down(ctx context.Context, timeout time.Duration, progress func(string)) error {
	for _, of := range s.each() { // no way back may begin meanwhile
		of.ending.Do(func() { close(of.downs) })
	}
	s.watchers.Wait()
	s.relabeling.Lock() // it could create rules again
	s.relabels.Store(false)
	s.relabeling.Unlock()
	wait := shortAbsence
	if s.faults.BrokerStopped() {
		progress("starting the broker, which was stopped on purpose")
		wait = manager.Returning
	}
	if err := s.faults.EndAll(ctx); err != nil {
		progress("not every fault could be ended: " + err.Error())
	}
	within, cancel := context.WithTimeout(ctx, timeout)
	for _, of := range s.each() {
		if app, there := s.manager.App(of.Name); there && app.Damaged == "" {
			if err := of.undeployAll(within, wait, progress); err != nil {
				progress("not everything could be undone: " + err.Error() + "; it is ended by force")
			}
		}
	}
	cancel()
	if s.Platform().Regional { // a cloud may need minutes, which clients only learn while they are connected
		shared := s.Current().openProvider(progress)
		if err := shared.Remove(ctx); err != nil {
			s.log.Warn("remove what the machines shared", "error", err) // removeAll tries again
		}
		shared.Close()
	}
	s.closeListener()
	err := s.leaveLocked(context.WithoutCancel(ctx))
	if err != nil {
		s.log.Warn("stop", "error", err)
	}
	err = removeAll(context.WithoutCancel(ctx), s.Current(), progress)
	s.unlock()
	return err
}

// leaveLocked ends everything in this process but keeps the lock on the folder.
func (s *Running) leaveLocked(ctx context.Context) error {
	unlock := s.unlock
	s.unlock = func() {}
	err := s.Leave(ctx)
	s.unlock = unlock
	return err
}

// workers is how many machines are ended at the same time.
const workers = 8

// removeMachines ends every machine with the label of a deployment; only those of one application unless that is "".
func removeMachines(ctx context.Context, f Record, application string, progress func(string), lost ...string) error {
	here := f.openProvider(progress)
	defer here.Close()
	if sweeper, is := here.(platform.Sweeper); is && application == "" {
		if err := sweeper.RemoveDamaged(ctx, progress); err != nil {
			return err
		}
	}
	left, wrong := f.removable(ctx, here, lost, progress) // those that can be reached end in any case
	left = slices.DeleteFunc(left, func(m platform.Machine) bool { return application != "" && m.Key.App != application })
	if len(left) > 0 {
		progress(fmt.Sprintf("ending what is left of machines: %d", len(left)))
	}
	var mu sync.Mutex
	var work sync.WaitGroup
	slots := make(chan struct{}, workers)
	for _, m := range left {
		slots <- struct{}{}
		work.Go(func() {
			defer func() { <-slots }()
			_, err := target.Converge(ctx, here.Handler(), m.Spec(), target.Gone, target.Options{})
			mu.Lock()
			defer mu.Unlock()
			wrong = errors.Join(wrong, err)
		})
	}
	work.Wait()
	return wrong
}

// removeAll ends every machine with the label of a deployment, then removes its folder. The caller holds its lock. It may be repeated.
func removeAll(ctx context.Context, f Record, progress func(string), lost ...string) error {
	if err := f.superseded(); err != nil {
		return err
	}
	if err := removeMachines(ctx, f, "", progress, lost...); err != nil {
		return err
	}
	here := f.openProvider(progress)
	defer here.Close()
	if err := f.drivers.Remove(ctx, f.forBrokers(), f.State); err != nil {
		return err
	}
	if err := here.Remove(ctx); err != nil {
		return err
	}
	if err := f.RemoveSocket(); err != nil {
		return err
	}
	return f.remove()
}

// Down removes an application and, with the last one, its deployment. If a manager runs, it does that; otherwise everything is found by its label. It
// returns api.ErrNoDeployment or api.ErrMistaken if there is no such deployment, ErrShared if only a manager can do it.
// In an environment it returns api.ErrManagerEnded if the manager died meanwhile. lost are hosts that are gone for good.
func (h Host) Down(
	ctx context.Context, what string, log *slog.Logger, progress func(string), lost ...string,
) (Record, error) {
	if err := removeLeftovers(h.Root); err != nil {
		return Record{}, err
	}
	f, err := h.findToRemove(ctx, what, progress)
	if err == nil {
		err = f.elsewhere()
	}
	if err != nil {
		return f, err
	}
	defer func() {
		if f.isGone() {
			noteRemoval(h.Root, f)
		}
	}()
	err = f.AskOrRead(ctx, func(c *client.Client) error {
		return client.Stream(ctx, c, api.PostDown, api.None{}, func(text string) error { progress(text); return nil })
	}, nil)
	switch {
	case err == nil: // if the manager leaves something, this process tries again, and learns the reason
	case ctx.Err() != nil:
		return f, ctx.Err()
	case errors.Is(err, api.ErrUnresponsive), errors.Is(err, api.ErrHeld):
		return f, err
	case !errors.Is(err, api.ErrNoManager):
		log.Warn("the up that runs did not finish", "error", err)
	}
	asked := err
	unlock, err := waitLock(ctx, f)
	if err != nil || unlock == nil {
		return f, err
	}
	defer unlock()
	died := errors.Is(asked, api.ErrEnded)
	if died && f.Environment != "" { // the next manager may run the remaining recipes
		return f, i18n.Errorf("remove %s: %w", f.Name, api.ErrManagerEnded)
	}
	if len(f.More) > 0 {
		return f, i18n.Errorf("remove %s: %w", f.Name, ErrShared)
	}
	if _, err := readFolder(f.Dir); err != nil && f.Target == nil && f.Platform().Remote {
		return f, i18n.Errorf("find what is left of the machines: the targets are not known: %w", err)
	}
	if (died || errors.Is(asked, api.ErrNoManager)) && f.Recipes == Run {
		progress("no manager runs, so the machines are ended without their stop and undeploy recipes")
	}
	f.awaitPendingMachines(ctx, progress)
	return f, removeAll(ctx, f, progress, lost...)
}

// NeedsManagerToEnd reports whether a manager should be started for the removal of an environment, because only then do
// stop and undeploy recipes run: on hosts that stay, and on machines that it connects to, unless their time is over.
func (f Record) NeedsManagerToEnd(now time.Time) bool {
	return f.Environment != "" && (f.Platform().HostsStay || f.connectsOut() && !f.isOver(now))
}

// exitTimeout is how long another process may take to end.
const exitTimeout = 20 * time.Second

// isGone reports whether nothing of the application is left: not of the folder, or only other applications.
func (f Record) isGone() bool {
	if now, err := readFolder(f.Dir); err == nil && f.Source != "" && !now.has(f.Source) {
		return true
	}
	for _, dir := range []string{f.Dir, f.Dir + removed} {
		if _, err := os.Stat(dir); !errors.Is(err, os.ErrNotExist) {
			return false
		}
	}
	return true
}

// waitLock locks a deployment when its manager has ended. It returns nil if the folder is gone by then.
func waitLock(ctx context.Context, f Record) (unlock func(), err error) {
	ctx, cancel := context.WithTimeout(ctx, exitTimeout)
	defer cancel()
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	for {
		if f.isGone() {
			return nil, nil
		}
		if _, err = os.Stat(f.Dir); err == nil { // otherwise it is being removed
			unlock, err = lock(f.path(lockFile))
		}
		if err == nil {
			return unlock, nil
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return nil, i18n.Errorf("take the deployment of %s: %w", f.Source, err)
		}
	}
}
