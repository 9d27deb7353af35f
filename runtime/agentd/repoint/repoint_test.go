package repoint

import (
	"context"
	"errors"
	"log/slog"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestAProxyIsReloadedForEachNewAddress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var address atomic.Value
		var reloads atomic.Int32

		w := &Watcher{
			Lookup: func(_ context.Context, name string) ([]string, error) {
				if current := address.Load().(string); name == "api" && current != "" {
					return []string{current}, nil
				}

				return nil, errors.New("no such host")
			},
			FindProxy: func() func() error {
				return func() error {
					reloads.Add(1)
					return nil
				}
			},
		}

		go w.Run(t.Context(), slog.New(slog.DiscardHandler))

		for _, step := range []struct {
			name, address string
			exporters     []string
			reloads       int32
		}{
			{"the start", "10.0.0.1", []string{"/api/api"}, 1},
			{"no change", "10.0.0.1", []string{"/api/api"}, 0},
			{"the machine is gone", "", nil, 0},
			{"its successor has an address", "10.0.0.2", nil, 1},
			{"its program has started", "10.0.0.2", []string{"/api/api"}, 0},
			{"a replica has started", "10.0.0.2", []string{"/api/api", "/api2/api"}, 1},
		} {
			address.Store(step.address)
			w.SetExporters(step.exporters)
			time.Sleep(time.Minute)
			synctest.Wait()

			if got := reloads.Swap(0); got != step.reloads {
				t.Errorf("%s: %d reloads, want %d", step.name, got, step.reloads)
			}
		}
	})
}
