package up

import (
	"context"
	"sync"
	"time"

	"github.com/roboconf/workbench/cmd/roboconf/internal/display"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
)

// The pause between two comparison tables at a gate doubles each time, because a rollout may wait there for hours.
const (
	firstGatePause = 5 * time.Second
	maxGatePause   = 5 * time.Minute
)

// reportGate periodically prints how the old and the new instances compare, until the rollout leaves its gate or stop
// is called.
func (u *runner) reportGate(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var work sync.WaitGroup
	work.Go(func() {
		backoff := retry.NewBackoff(firstGatePause, maxGatePause)
		for backoff.Sleep(ctx) == nil {
			switch g, err := client.Get(ctx, u.client, api.GetGate, api.None{}); {
			case err != nil || g.Since.IsZero(): // older managers send no measurements
				return
			case len(g.Sides) == 0:
			case u.out.json:
				u.out.printJSON(jsonLine{Gate: &g})
			default:
				u.out.notify(display.Gate(u.out.streams, g))
			}
		}
	})

	return func() {
		cancel()
		work.Wait()
	}
}
