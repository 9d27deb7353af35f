package managerd

import (
	"context"
	"time"

	"github.com/roboconf/workbench/runtime/manager"
)

// ExcuseSilence keeps the manager from counting missed heartbeats while the caller pauses machines. It blocks until ctx
// is cancelled.
func (m *Manager) ExcuseSilence(ctx context.Context) {
	tick := time.NewTicker(max(m.cfg.CheckEvery/4, time.Millisecond))
	defer tick.Stop()

	for {
		m.loop.Post(queryEvent((*manager.Manager).ExcuseSilence))
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}
