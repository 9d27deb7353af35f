package server

import (
	"context"
	"net/http"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/server/historical"
	"github.com/roboconf/workbench/server/web"
)

// Historical returns the handler of the historical REST interface, with the safety rules applied. Applications that
// were created from templates have no environment file, so they are protected if the oldest application is protected.
func Historical(d *deployment.Running, guard *web.Guard) http.Handler {
	return historical.New(d, guard, func(ctx context.Context, f deployment.Record, op manager.Op) error {
		caller := api.CallerOf(ctx)
		oldest := f
		oldest.Application = f.Stored.Application
		caller.Protected = isProtected(ctx, oldest)
		return confirmOperation(api.WithCaller(ctx, caller), f, op)
	})
}
