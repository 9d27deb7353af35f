package deployment_test

import (
	"context"

	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/server"
)

var _ = func() bool {
	deployment.ListenInTests = server.Program{Version: "test"}.Listen
	deployment.ConnectInTests = func(ctx context.Context, o deployment.Options, reference string) *client.Client {
		c, disconnect := (&server.Gateway{Program: server.Program{Options: o}, Reference: reference}).Connect()
		context.AfterFunc(ctx, func() { _ = disconnect() })
		return c
	}
	return true
}()
