package server

import (
	"context"
	"sync"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/deployment"
)

// holdManager keeps a connection to the deployment's manager open until the gateway stops. A manager that has neither
// instances nor clients soon removes its deployment, but a client may need minutes to build or send images before its
// first plan.
func (g *Gateway) holdManager(f deployment.Handle) {
	ctx, cancel := context.WithCancel(context.Background())

	var connection sync.WaitGroup
	connection.Go(func() {
		// The error is ignored, because the client's own requests report a manager that has exited.
		_ = f.Manager().Events(ctx, api.EventQuery{}, func(feed.Event) error { return nil })
	})

	g.replaceHold(func() {
		cancel()
		connection.Wait()
	})
}

// replaceHold closes the connection that holdManager opened, if there is one. It stores release as the function that
// closes the next connection; release may be nil.
func (g *Gateway) replaceHold(release func()) {
	g.mu.Lock()
	previous := g.releaseHold
	g.releaseHold = release
	g.mu.Unlock()

	if previous != nil {
		previous()
	}
}
