package server

import (
	"context"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/manager"
)

// authorizeOperation returns an error unless the caller has the role that an operation needs, which for some operations
// is higher than the role of the route. It also returns the operation; for a command that is run with a token, By is
// set to the caller's name.
func authorizeOperation(ctx context.Context, q api.OperationRequest, op manager.Op) (manager.Op, error) {
	role := api.Operator
	switch typed := op.(type) {
	case manager.Delete, manager.DeleteTemplate, manager.RemoveTarget,
		manager.Associate, manager.Hint, manager.SetLimits:
		role = api.Admin
	case manager.Upgrade, manager.Bind:
		role = api.Author
	case manager.Add:
		if q.Add != nil { // the instance has values, which are passed to recipes and targets
			role = api.Author
		}
	case manager.RunCommand:
		if _, hasToken := api.GrantOf(ctx); hasToken {
			typed.By = api.CallerOf(ctx).Name
			op = typed
		}
	}

	return op, api.Require(ctx, role)
}
