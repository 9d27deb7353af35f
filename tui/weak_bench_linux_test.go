package tui

import (
	"context"
	"runtime"
	"sync"
	"testing"
	"time"

	tea "charm.land/bubbletea/v2"
	"golang.org/x/sys/unix"

	"github.com/roboconf/workbench/catalogue/harden"
	"github.com/roboconf/workbench/internal/testing/gen"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/simulator/weak"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/pane/weakpoints"
)

// BenchmarkTypingWithWeakPoints measures the CPU time of the event loop in an application of 200 services: for a key
// without an analysis, for a key during one, and for showing its result.
func BenchmarkTypingWithWeakPoints(b *testing.B) {
	s := staged(b, gen.Services(200))
	s.dispatch(pane.Open{File: "graph/main.graph", Span: source.Span{}})
	s.Update(tea.KeyPressMsg{Code: '#', Text: "#"})
	s.Update(tea.KeyPressMsg{Code: tea.KeyEnter})
	s.Update(tea.KeyPressMsg{Code: tea.KeyUp})
	s.Update(tea.KeyPressMsg{Code: tea.KeyEnd})

	keys := []tea.KeyPressMsg{{Code: 'x', Text: "x"}, {Code: tea.KeyBackspace}}
	press := func(n int) {
		s.Update(keys[n%2])
		s.View()
	}

	subject, err := harden.Subject(s.snap, weak.Options{MaxInstances: maxAnalyzed})
	if err != nil {
		b.Fatal(err)
	}

	report, err := subject.Analyze(b.Context())
	if err != nil {
		b.Fatal(err)
	}

	b.Run("key alone", func(b *testing.B) { measureThread(b, press) })

	s.layout.hasWeakPointsTab = true

	b.Run("key during an analysis", func(b *testing.B) {
		ctx, cancel := context.WithCancel(b.Context())
		var analysis sync.WaitGroup
		analysis.Go(func() {
			for ctx.Err() == nil {
				_, _ = subject.Analyze(ctx) // it only fails when it is cancelled
			}
		})

		measureThread(b, press)
		cancel()
		analysis.Wait()
	})

	showResult := func(int) {
		s.Update(callbackMsg(func() { s.weak.showState(weakpoints.State{Report: report}) }))
		s.View()
	}

	b.Run("result", func(b *testing.B) { measureThread(b, showResult) })

	s.focusPane(weakpoints.ID)
	b.Run("result in the open list", func(b *testing.B) { measureThread(b, showResult) })
}

// measureThread runs a benchmark on one thread, and reports the CPU time of that thread.
func measureThread(b *testing.B, step func(n int)) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()

	used := func() time.Duration {
		var now unix.Timespec
		if err := unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &now); err != nil {
			b.Fatal(err)
		}

		return time.Duration(now.Nano())
	}

	began := used()
	for n := 0; b.Loop(); n++ {
		step(n)
	}

	b.ReportMetric((used()-began).Seconds()*1000/float64(b.N), "cpu-ms/op")
}
