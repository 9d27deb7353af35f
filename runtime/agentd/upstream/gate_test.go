package upstream

import (
	"net/netip"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func TestHeldRequestsGoAFewAtATime(t *testing.T) {
	for name, c := range map[string]struct {
		requests, mostAtOnce int
		takes                time.Duration
	}{
		"a quiet site": {40, minTurns, 100 * time.Millisecond},
		"a busy site":  {2000, minTurns + 2000/waitersPerTurn, 20 * time.Millisecond},
		"long polls":   {40, 40, time.Hour},
	} {
		synctest.Test(t, func(t *testing.T) {
			server := Server{Address: netip.MustParseAddrPort("10.0.0.1:80"), Weight: 1}
			pool := Pool{Servers: []Server{server}, HoldUntil: time.Now().Add(50 * time.Second)}

			var mu sync.Mutex
			var inProgress, most int
			var lastStart time.Time

			serve := func(netip.AddrPort) bool {
				mu.Lock()
				inProgress++
				most = max(most, inProgress)
				lastStart = time.Now()
				mu.Unlock()

				time.Sleep(c.takes)

				mu.Lock()
				inProgress--
				mu.Unlock()

				return true
			}

			var gate Gate
			var all sync.WaitGroup
			for range c.requests {
				all.Go(func() {
					if err := gate.Send(t.Context(), func() Pool { return pool }, serve); err != nil {
						t.Errorf("%s: %v", name, err)
					}
				})
			}
			all.Wait()

			if delay := lastStart.Sub(pool.HoldUntil); most > c.mostAtOnce || delay > 6*time.Second {
				t.Errorf("%s: %d requests at once, and the last one started after %s", name, most, delay)
			}
		})
	}
}
