package server

import (
	"context"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/manager"
)

// authorize returns an operation as its caller may request it. Some need more than the role of their route.
func authorize(ctx context.Context, q api.OperationRequest, op manager.Op) (manager.Op, error) {
	role := api.Operator
	switch typed := op.(type) {
	case manager.Delete, manager.DeleteTemplate, manager.RemoveTarget,
		manager.Associate, manager.Hint, manager.SetLimits:
		role = api.Admin
	case manager.Upgrade, manager.Bind:
		role = api.Author
	case manager.Add:
		if q.Add != nil { // it has values, which recipes and targets get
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
