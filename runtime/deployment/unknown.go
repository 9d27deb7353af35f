package deployment

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd"
)

// known returns a snapshot as far as it describes the present. Without its broker the manager hears no agent.
func (s *Running) known(app managerd.App) managerd.App {
	if s.manager.Bus().State().Status != bus.Ready {
		return app.Stored()
	}
	return app
}

// present returns the application for reports to users, see known.
func (s *Running) present() managerd.App {
	app, _ := s.manager.App(s.Name)
	return s.known(app)
}

func isUnknown(st manager.Status) bool { return st.Unknown }

// silentMachines returns the paths of the machines whose instances have only a last known state.
func silentMachines(list []manager.Status) (paths []string) {
	for _, st := range list {
		if st.Machine && (st.Unknown || st.Unreachable != nil) {
			paths = append(paths, st.Path)
		}
	}
	return paths
}

// AwaitAgents waits until the manager of a deployment has heard each agent or given it up, so that a plan begins with
// the present states. It returns at the latest when agents have had the time to connect again.
func AwaitAgents(ctx context.Context, f Record, progress func(string)) error {
	within, cancel := context.WithTimeout(ctx, manager.Returning+stuckAfter)
	defer cancel()
	var hint *time.Timer
	heard := errors.New("every agent was heard")
	err := Watch(within, f, func(v View) error {
		if !slices.ContainsFunc(v.App.Statuses, isUnknown) {
			return heard
		}
		if hint == nil {
			text := "waiting for the agents of " + strings.Join(silentMachines(v.App.Statuses), ", ")
			hint = time.AfterFunc(hintAfter, func() { progress(text + "; they connect within " + manager.Returning.String()) })
		}
		return nil
	})
	if hint != nil {
		hint.Stop()
	}
	if errors.Is(err, heard) || within.Err() != nil {
		return ctx.Err()
	}
	return err
}
