package server

import (
	"context"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/server/console"
)

// addConsoleRoutes adds the routes that only the web console uses.
func (d managedApp) addConsoleRoutes(r router) {
	views := console.Views{
		Running: d.Running,
		Plan:    d.handlePlan,
		Diff:    d.handleDiff,
		Rehearse: func(ctx context.Context, q api.RehearsalQuery) (api.Rehearsal, error) {
			return rehearse(ctx, d.Proposed(), q)
		},
	}

	addStream(r, api.GetConsoleUpdates, views.Follow)
	addReply(r, api.GetConsolePage, views.Page)
}
