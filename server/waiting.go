package server

import (
	"context"
	"sync"
	"time"

	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/api"
)

// waitingInterval is how often a client is told what the machines of an environment are waiting for.
const waitingInterval = time.Second

// reportWaitingMachines periodically sends what the machines of an environment are waiting for, until stop is called.
// Until then, the caller must use lockedSend instead of send.
func (d managedApp) reportWaitingMachines(
	ctx context.Context, send func(api.ApplyPart),
) (lockedSend func(api.ApplyPart), stop func()) {
	if d.Environment == "" {
		return send, func() {}
	}

	var mu sync.Mutex
	lockedSend = func(part api.ApplyPart) {
		mu.Lock()
		defer mu.Unlock()
		send(part)
	}

	ctx, cancel := context.WithCancel(ctx)
	var work sync.WaitGroup
	work.Go(func() {
		for waited := false; retry.Sleep(ctx, waitingInterval) == nil; {
			w := d.Waiting()
			if len(w.Machines) > 0 || waited {
				lockedSend(api.ApplyPart{Waiting: &w})
			}
			waited = len(w.Machines) > 0
		}
	})

	return lockedSend, func() {
		cancel()
		work.Wait()
	}
}
