package server

import (
	"context"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/server/console"
)

// addConsoleRoutes adds the routes that only the web console uses.
func (d managed) consoleRoutes(r router) {
	views := console.Views{
		Running: d.Running,
		Plan:    d.plan,
		Diff:    d.diff,
		Rehearse: func(ctx context.Context, q api.RehearsalQuery) (api.Rehearsal, error) {
			return rehearse(ctx, d.Proposed(), q)
		},
	}

	stream(r, api.GetConsoleUpdates, views.Follow)
	reply(r, api.GetConsolePage, views.Page)
}
