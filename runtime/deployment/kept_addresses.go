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

// wantedPaths has the applications and the paths that keep their addresses. The path "" stands for all.
type wantedPaths map[[2]string]bool

// add adds the machines of an application. A rollout may remove one and add it again, so it keeps all.
func (w wantedPaths) add(name string, app managerd.App) {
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

func (w wantedPaths) has(k target.Key) bool {
	return w[[2]string{k.App, ""}] || w[[2]string{k.App, k.Scope}]
}

func (s *Running) wantedPaths() wantedPaths {
	all := wantedPaths{}
	for _, a := range s.Current().Applications() {
		app, _ := s.manager.App(a.Name)
		all.add(a.Name, app)
	}
	return all
}

// releaseAddresses removes the public addresses of the machines that have left the model, until ctx ends.
func (s *Running) releaseAddresses(ctx context.Context) {
	keeper := s.capabilities.AddressKeeper
	if keeper == nil {
		return
	}

	wanted := func(k target.Key) bool { return s.wantedPaths().has(k) } // the model may change during a request
	var done wantedPaths
	for pause := checkEvery; retry.Sleep(ctx, pause) == nil; {
		f := s.Current()

		now := s.wantedPaths()
		if done != nil && maps.Equal(now, done) {
			continue
		}

		var failed error
		for _, properties := range target.Each(f.Target) {
			properties, err := f.resolve(properties)
			if err == nil {
				err = keeper.ReleaseAddresses(ctx, properties, f.Domain, wanted)
			}
			failed = errors.Join(failed, err)
		}

		done = now
		pause = checkEvery
		if failed != nil && ctx.Err() == nil {
			s.log.Warn("release public addresses", "error", failed)
			done = nil
			pause = relabelPause
		}
	}
}
