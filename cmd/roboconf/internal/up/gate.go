package up

import (
	"context"
	"sync"
	"time"

	"github.com/roboconf/workbench/cmd/roboconf/internal/display"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
)

// The pause between two comparison tables at a gate doubles each time, because a rollout may wait there for hours.
const (
	firstGatePause = 5 * time.Second
	maxGatePause   = 5 * time.Minute
)

// gateReporter tells the user about the gate at which a rollout is waiting. The zero value reports nothing.
type gateReporter struct {
	cancel context.CancelFunc
	work   sync.WaitGroup
}

// start prints that the rollout has reached a gate. It then periodically prints how the old and the new instances
// compare, until the rollout leaves the gate or stop is called.
func (g *gateReporter) start(ctx context.Context, r *runner, text i18n.Text) {
	g.stop()

	r.out.notify(text)
	r.out.notify(present.PromotionAdvice(r.out.selector.CommandWith))

	ctx, g.cancel = context.WithCancel(ctx)
	g.work.Go(func() {
		backoff := retry.NewBackoff(firstGatePause, maxGatePause)
		for backoff.Sleep(ctx) == nil {
			switch gate, err := client.Get(ctx, r.client, api.GetGate, api.None{}); {
			case err != nil || gate.Since.IsZero(): // older managers send no measurements
				return
			case len(gate.Sides) == 0:
			case r.out.json:
				r.out.printJSON(jsonLine{Gate: &gate})
			default:
				r.out.notify(display.Gate(r.out.streams, gate))
			}
		}
	})
}

// stop ends the reports about the current gate, if there is one.
func (g *gateReporter) stop() {
	if g.cancel != nil {
		g.cancel()
		g.work.Wait()
	}
}
