package managerd

import (
	"context"
	"time"

	"github.com/roboconf/workbench/runtime/manager"
)

// ExcuseSilence counts no missed heartbeats until ctx ends, because the caller pauses machines.
func (m *Manager) ExcuseSilence(ctx context.Context) {
	tick := time.NewTicker(max(m.cfg.CheckEvery/4, time.Millisecond))
	defer tick.Stop()

	for {
		m.loop.Post(query((*manager.Manager).ExcuseSilence))
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}
