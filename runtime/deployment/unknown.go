package deployment

import (
	"context"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/managerd"
)

// knownState removes from a snapshot whatever may not describe the present. Without its broker the manager hears from
// no agent, so only the stored state is returned.
func (s *Running) knownState(app managerd.App) managerd.App {
	// Other machines than containers ignore these settings.
	if app.OutdatedContainers != nil && !s.Current().Platform().Containers {
		app.OutdatedContainers = nil
	}

	if s.manager.Bus().State().Status != bus.Ready {
		return app.Stored()
	}

	kept, _ := s.releases.List(app) // Plans report a damaged index.

	return kept.Current().Partial.Narrow(app)
}

// Present returns the state of the application as it is reported to users, see knownState.
func (s *Running) Present() managerd.App {
	app, _ := s.manager.App(s.Name)
	return s.knownState(app)
}

// App returns the last known state of the application. It fails if that state is damaged.
func (s *Running) App(context.Context) (api.App, error) {
	app, _ := s.manager.App(s.Name)
	return app, checkNotDamaged(s.Name, app)
}
