package deployment

import (
	"context"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/managerd"
)

// known returns a snapshot as far as it describes the present. Without its broker the manager hears no agent.
func (s *Running) known(app managerd.App) managerd.App {
	if app.OutdatedContainers != nil && !s.Current().Platform().Containers { // other machines ignore these settings
		app.OutdatedContainers = nil
	}

	if s.manager.Bus().State().Status != bus.Ready {
		return app.Stored()
	}

	return app
}

// Present returns the application for reports to users, see known.
func (s *Running) Present() managerd.App {
	app, _ := s.manager.App(s.Name)
	return s.known(app)
}

// App returns the last known state of the application. It fails if that state is damaged.
func (s *Running) App(context.Context) (api.App, error) {
	app, _ := s.manager.App(s.Name)
	return app, checkNotDamaged(s.Name, app)
}
