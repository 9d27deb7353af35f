package server

import (
	"context"
	"sync"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/deployment"
)

// hold stays connected to the manager of a deployment until the gateway ends. A manager that has neither instances nor
// clients soon removes its deployment, but a client may need minutes before its first plan, to build or send images.
func (g *Gateway) hold(f deployment.Handle) {
	ctx, cancel := context.WithCancel(context.Background())

	var connection sync.WaitGroup
	connection.Go(func() {
		// The requests of the client report a manager that has ended.
		_ = f.Manager().Events(ctx, api.EventQuery{}, func(feed.Event) error { return nil })
	})

	g.replaceHold(func() {
		cancel()
		connection.Wait()
	})
}

// replaceHold ends the connection of hold, if there is one. release ends the next one; nil for none.
func (g *Gateway) replaceHold(release func()) {
	g.mu.Lock()
	previous := g.release
	g.release = release
	g.mu.Unlock()

	if previous != nil {
		previous()
	}
}
