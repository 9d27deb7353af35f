package deployment

import (
	"context"
	"errors"
	"time"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/release"
)

// gateMeasureInterval is the time between two measurements at a gate. It limits the data that are missed when a
// balancer restarts.
const gateMeasureInterval = 15 * time.Second

// Gate takes a measurement, and compares the old and the new instances of a rollout that waits at a gate.
func (s *Running) Gate(ctx context.Context) api.Gate {
	return s.releases.Gate(ctx, func() api.Usage { return s.manager.Usage(ctx, s.Name) })
}

// watchGates takes measurements from the start of each gate, because no client may be connected at that time.
func (s *Running) watchGates(ctx context.Context) {
	app := trackedApp{s}
	atGate := func(a api.App) bool { return release.GateOf(a.Rollout) != release.GateID{} }
	for ctx.Err() == nil && app.Wait(ctx, atGate) == nil {
		gate := release.GateOf(app.Present().Rollout)
		app.current().Gate(ctx)
		pause, cancel := context.WithTimeout(ctx, gateMeasureInterval)

		err := app.Wait(pause, func(a api.App) bool { return release.GateOf(a.Rollout) != gate })
		cancel()
		if err != nil && !errors.Is(err, context.DeadlineExceeded) {
			return
		}
	}
}
