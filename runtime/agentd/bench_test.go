package agentd_test

import (
	"context"
	"fmt"
	"path/filepath"
	"runtime"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/agentd"
	"github.com/roboconf/workbench/runtime/agentd/agentdtest"
	"github.com/roboconf/workbench/runtime/bus/bustest/local"
	"github.com/roboconf/workbench/runtime/plugin/mock"
)

// BenchmarkManyAgents starts a thousand agents in one process. It measures the time until the last first heartbeat,
// and the memory.
func BenchmarkManyAgents(b *testing.B) {
	const n = 1000
	for b.Loop() {
		server := local.New()
		open := server.Opener(local.Config{})
		manager := agentdtest.NewManager(b, open)
		root := b.TempDir()
		var before, after runtime.MemStats

		runtime.GC()
		runtime.ReadMemStats(&before)
		begun := time.Now()

		ctx, cancel := context.WithCancel(b.Context())
		done := make(chan error, n)
		for k := range n {
			c := agentd.Config{
				App:       "app",
				Scope:     fmt.Sprintf("/vm%d", k),
				Address:   "10.0.0.7",
				Dir:       filepath.Join(root, fmt.Sprint(k)),
				NoSync:    true,
				Bus:       open,
				Any:       mock.New("any", mock.Options{}),
				Heartbeat: time.Hour,
				Environ:   []string{},
			}

			go func() { done <- agentd.Run(ctx, c) }()
		}

		for k := range n {
			manager.Beat(fmt.Sprintf("/vm%d", k))
		}

		b.ReportMetric(time.Since(begun).Seconds(), "s-to-heartbeats")
		runtime.GC()
		runtime.ReadMemStats(&after)
		b.ReportMetric(float64(after.HeapAlloc-before.HeapAlloc)/n/1024, "KiB/agent")
		cancel()

		for range n {
			if err := <-done; err != nil {
				b.Error(err)
			}
		}
	}
}
