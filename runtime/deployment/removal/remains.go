package removal

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
)

// maxParallelRemovals is how many machines are removed at the same time.
const maxParallelRemovals = 8

// Remains finds and removes whatever exists of a deployment, regardless of what its manager knows. The caller holds the
// lock of the deployment.
//
// Invariants:
//   - The order is: machines, brokers, what machines shared, socket, folder. An error stops the removal. The folder is
//     last, because its record leads to all the rest, so a removal can be repeated after an error or a crash.
//   - A host that does not answer and may have a machine is an error, unless the user has given it up.
//   - Remove touches nothing of a deployment that another manager has taken over.
type Remains struct {
	Dir        string
	Superseded error // not nil if another manager has taken over the machines
	// Open returns the provider of the machines. progress may be nil.
	Open func(progress func(i18n.Text)) platform.Provider
	// Labelled returns the machines with the label of the deployment. With a target.Unanswered, some may be missing.
	Labelled func(context.Context, platform.Provider) ([]platform.Machine, error)
	// OnHosts returns the machines that the last manager had on hosts.
	OnHosts       func(platform.Provider) ([]platform.Machine, error)
	RemoveBrokers func(context.Context) error
	RemoveSocket  func() error
}

// Remove removes everything. lost lists hosts that are permanently gone.
func (r Remains) Remove(ctx context.Context, progress func(i18n.Text), lost ...string) error {
	if r.Superseded != nil {
		return r.Superseded
	}

	if err := r.EndMachines(ctx, "", progress, lost...); err != nil {
		return err
	}

	provider := r.Open(progress)
	defer provider.Close()

	if err := r.RemoveBrokers(ctx); err != nil {
		return err
	}

	if err := provider.Remove(ctx); err != nil {
		return err
	}

	if err := r.RemoveSocket(); err != nil {
		return err
	}

	return RemoveFolder(r.Dir)
}

// EndMachines removes every machine with the label of the deployment. If application is not empty, it only removes the
// machines of that application.
func (r Remains) EndMachines(ctx context.Context, application string, progress func(i18n.Text), lost ...string) error {
	provider := r.Open(progress)
	defer provider.Close()

	if sweeper := platform.CapabilitiesOf(provider).Sweeper; sweeper != nil && application == "" {
		if err := sweeper.RemoveDamaged(ctx, progress); err != nil {
			return err
		}
	}

	// The machines that can be reached are removed even after an error.
	left, failed := r.findRemovable(ctx, provider, lost, progress)
	left = slices.DeleteFunc(left, func(m platform.Machine) bool {
		return application != "" &&
			m.Key.App != application
	})

	if len(left) > 0 {
		progress(i18n.Textf("removing leftover containers or servers: %d", len(left)))
	}

	var mu sync.Mutex
	var work sync.WaitGroup
	slots := make(chan struct{}, maxParallelRemovals)
	for _, m := range left {
		slots <- struct{}{}

		work.Go(func() {
			defer func() { <-slots }()
			_, err := target.Converge(ctx, provider.Handler(), m.Spec(), target.Gone, target.Options{})
			mu.Lock()
			defer mu.Unlock()
			failed = errors.Join(failed, err)
		})
	}

	work.Wait()

	if runner := platform.CapabilitiesOf(provider).OneOffRunner; runner != nil && failed == nil {
		return runner.RemoveOneOffs(ctx, application)
	}

	return failed
}

// AwaitPending waits for the machines that a platform is still creating for a killed manager, because they would
// otherwise never be removed. st is the status that the manager has stored.
func (r Remains) AwaitPending(ctx context.Context, st api.Status, timeout time.Duration, progress func(i18n.Text)) {
	var making []string
	for _, i := range st.Instances {
		if i.Machine && i.State == lifecycle.Deploying && i.MachineID == "" {
			making = append(making, i.Path)
		}
	}

	if len(making) == 0 {
		return
	}

	provider := r.Open(nil)
	defer provider.Close()

	progress("looking for containers or servers that were still being created")
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	// Machines that are still missing after the timeout were never requested.
	retry.Poll(ctx, 100*time.Millisecond, func() bool {
		made, err := r.Labelled(ctx, provider)
		missing := func(path string) bool {
			is := func(m platform.Machine) bool { return m.Key.App == st.Name && m.Key.Scope == path }
			return !slices.ContainsFunc(made, is)
		}

		return err == nil && !slices.ContainsFunc(making, missing)
	})
}
