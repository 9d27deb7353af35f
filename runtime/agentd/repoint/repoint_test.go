package repoint

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestAProxyIsReloadedForEachNewAddress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var addresses, ready atomic.Value
		var reloads atomic.Int32

		w := &Watcher{
			Lookup: func(_ context.Context, name string) ([]string, error) {
				if current := addresses.Load().(string); name == "api" && current != "" {
					return strings.Fields(current), nil
				}

				return nil, errors.New("no such host")
			},
			IsReady: func(_ context.Context, address string) bool {
				return strings.Contains(ready.Load().(string), address)
			},
			FindProxy: func() func() error {
				return func() error {
					reloads.Add(1)
					return nil
				}
			},
		}

		w.AddExporters([]string{"/api/api"})
		go w.Run(t.Context(), 0, slog.New(slog.DiscardHandler))

		for _, step := range []struct {
			name, addresses, ready string
			reloads                int32
		}{
			{"the start", "10.0.0.1", "10.0.0.1", 1},
			{"no change", "10.0.0.1", "10.0.0.1", 0},
			{"the machine is gone", "", "", 0},
			{"its successor has an address", "10.0.0.2", "", 1},
			{"its program is ready", "10.0.0.2", "10.0.0.2", 0},
			{"a replica has an address", "10.0.0.2 10.0.0.3", "10.0.0.2", 1},
			{"the replica is ready", "10.0.0.3 10.0.0.2", "10.0.0.2 10.0.0.3", 1},
			{"no further change", "10.0.0.2 10.0.0.3", "10.0.0.2 10.0.0.3", 0},
		} {
			addresses.Store(step.addresses)
			ready.Store(step.ready)
			time.Sleep(time.Minute + pollInterval/10)

			if got := reloads.Swap(0); got != step.reloads {
				t.Errorf("%s: %d reloads, want %d", step.name, got, step.reloads)
			}
		}
	})
}
