package server

import (
	"context"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/server/console"
)

// consoleRoutes adds the routes that only the console needs.
func (d managed) consoleRoutes(r router) {
	views := console.Views{
		Running: d.Running,
		Plan:    withMissingSecrets(d.plan),
		Rehearse: func(ctx context.Context, digest string) (api.Rehearsal, error) {
			return rehearse(ctx, d.Proposed(), digest)
		},
	}
	stream(r, api.GetConsoleUpdates, views.Follow)
	reply(r, api.GetConsolePage, views.Page)
}
