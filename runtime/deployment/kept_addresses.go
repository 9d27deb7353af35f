package deployment

import (
	"context"
	"errors"
	"maps"

	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd"
	"github.com/roboconf/workbench/runtime/target"
)

// machineSet is a set of machines, keyed by application name and path. An empty path stands for all machines of the
// application.
type machineSet map[[2]string]bool

// addApplication adds the machines of an application. It adds the empty path if the application is unknown or damaged,
// and during a rollout, which may remove a machine and add it again.
func (w machineSet) addApplication(name string, app managerd.App) {
	if app.Name == "" || app.Damaged != "" || (app.Rollout.ID != 0 && app.Rollout.State == manager.RolloutRunning) {
		w[[2]string{name, ""}] = true
		return
	}

	for _, st := range app.Statuses {
		if st.Machine {
			w[[2]string{name, st.Path}] = true
		}
	}
}

func (w machineSet) contains(k target.Key) bool {
	return w[[2]string{k.App, ""}] || w[[2]string{k.App, k.Scope}]
}

// machinesKeepingAddresses returns the machines whose public addresses must not be released.
func (s *Running) machinesKeepingAddresses() machineSet {
	all := machineSet{}
	for _, a := range s.Current().Applications() {
		app, _ := s.manager.App(a.Name)
		all.addApplication(a.Name, app)
	}
	return all
}

// releaseAddresses repeatedly releases the public addresses of machines that have left the model, until ctx is
// canceled.
func (s *Running) releaseAddresses(ctx context.Context) {
	keeper := s.capabilities.AddressKeeper
	if keeper == nil {
		return
	}

	// The set is computed for each call, because the model may change during a request.
	wanted := func(k target.Key) bool { return s.machinesKeepingAddresses().contains(k) }
	var done machineSet
	for pause := checkInterval; retry.Sleep(ctx, pause) == nil; {
		f := s.Current()

		now := s.machinesKeepingAddresses()
		if done != nil && maps.Equal(now, done) {
			continue
		}

		var failed error
		for _, properties := range target.Each(f.Target) {
			properties, err := f.resolveSecrets(properties)
			if err == nil {
				err = keeper.ReleaseAddresses(ctx, properties, f.Domain, wanted)
			}
			failed = errors.Join(failed, err)
		}

		done = now
		pause = checkInterval
		if failed != nil && ctx.Err() == nil {
			s.log.Warn("release public addresses", "error", failed)
			done = nil
			pause = relabelRetryDelay
		}
	}
}
