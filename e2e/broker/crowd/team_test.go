//go:build e2e && unix

package crowd_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator/trace/recorded"
)

// BenchmarkFiftyReaders measures a manager whose port has fifty readers, while a thousand agents deploy. Each iteration
// then adds a machine, stops everything, and starts it again. It fails if a reader misses something. The manager with
// its broker is one process, the agents are goroutines of a second one, and the readers are in this one.
func BenchmarkFiftyReaders(b *testing.B) {
	b.Run("none", func(b *testing.B) { measureTeam(b, 0, nil) })
	b.Run("consoles", func(b *testing.B) { measureTeam(b, 50, (*reader).followConsole) })
	b.Run("events", func(b *testing.B) { measureTeam(b, 50, (*reader).followEvents) })
}

func measureTeam(b *testing.B, count int, follow func(*reader, context.Context, int) error) {
	process, owner := spawnManager(b)
	var work sync.WaitGroup
	defer work.Wait()

	ctx, cancel := context.WithTimeout(b.Context(), 2*connectTimeout)
	defer cancel()

	token, err := client.Get(ctx, owner, api.PostToken, api.TokenRequest{Name: "class", Role: api.Reader})
	must(b, err)

	readers := make([]*reader, count)
	for i := range readers {
		readers[i], err = logIn(ctx, token)
		must(b, err)
		work.Go(func() {
			if err := follow(readers[i], ctx, i); ctx.Err() == nil {
				b.Errorf("the stream of reader %d has ended: %v", i, err)
				cancel()
			}
		})
	}

	first, err := owner.View(ctx)
	must(b, err)
	begun := time.Now()
	_, err = owner.Apply(ctx, api.ApplyRequest{Started: true}, func(i18n.Text) {})
	must(b, err)
	started := time.Since(begun)

	for i := 0; b.Loop(); i++ {
		must(b, owner.Operate(ctx, manager.Add{Instance: &model.Instance{Name: fmt.Sprint("x", i), Component: "VM"}}))
		must(b, change(ctx, owner, manager.StopAll{}, func(s manager.Status) bool {
			return s.Machine || s.State == lifecycle.DeployedStopped
		}))
		must(b, change(ctx, owner, manager.DeployAndStart{}, func(s manager.Status) bool {
			return s.State == lifecycle.DeployedStarted
		}))
	}

	b.ReportMetric(started.Seconds(), "s-started")
	b.ReportMetric(float64(verify(ctx, b, owner, readers)-first.Revision), "events")
	b.ReportMetric(residentMiB(b, process.cmd.Process.Pid), "manager-MiB")
	cancel()
	work.Wait()
	reportDelays(b, readers)
}

func must(b *testing.B, err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}

// spawnManager starts the processes of the manager and of its agents, and returns a client of its socket.
func spawnManager(b *testing.B) (process *child, _ *client.Client) {
	var copying sync.WaitGroup
	b.Cleanup(func() { // after the end of both
		copying.Wait()
		used := process.cmd.ProcessState
		b.ReportMetric((used.UserTime() + used.SystemTime()).Seconds(), "manager-cpu-s")
	})

	process = spawn(b, "manager", application(b, importers))
	agents := spawn(b, "agents")
	socket, err := process.out.ReadString('\n')
	must(b, err)
	copying.Go(func() { _, _ = io.Copy(agents.in, process.out) })

	return process, &client.Client{Transport: client.Socket(strings.TrimSpace(socket))}
}

// change sends an operation, and waits until a condition holds for every instance.
func change(ctx context.Context, owner *client.Client, op manager.Op, holds func(manager.Status) bool) error {
	if err := owner.Operate(ctx, op); err != nil {
		return err
	}

	reached := errors.New("reached")
	err := owner.Watch(ctx, func(v api.View) error {
		if slices.ContainsFunc(v.App.Statuses, func(s manager.Status) bool { return !holds(s) }) {
			return nil
		}
		return reached
	})
	if errors.Is(err, reached) {
		return nil
	}

	return fmt.Errorf("wait for the result of %T: %w", op, err)
}

// verify waits until all readers have what the manager has, and returns its revision.
func verify(ctx context.Context, b *testing.B, owner *client.Client, readers []*reader) uint64 {
	v, err := owner.View(ctx)
	must(b, err)
	records, err := client.List(ctx, owner, api.GetHistory, api.HistoryQuery{})
	must(b, err)

	var timeline []uint64
	for _, r := range records {
		if _, listed := recorded.Entry(r); listed && r.App == v.App.Name {
			timeline = append(timeline, r.Seq)
		}
	}

	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()

	beyond := map[int]int{}
	for i, r := range readers {
		n, err := r.compare(v, timeline)
		for ; err != nil; n, err = r.compare(v, timeline) {
			select {
			case <-ctx.Done():
				b.Fatalf("reader %d: %v", i, err)
			case <-r.news:
			}
		}

		if limit := tabs[i%len(tabs)].limit; n > beyond[limit] {
			beyond[limit] = n
			b.ReportMetric(float64(n), fmt.Sprint("entries-beyond-", limit))
		}
	}

	b.ReportMetric(float64(len(timeline)), "entries")
	return v.Revision
}

func reportDelays(b *testing.B, readers []*reader) {
	var all []time.Duration
	for _, r := range readers {
		all = append(all, r.delays...)
	}

	slices.Sort(all)
	if len(all) > 0 {
		b.ReportMetric(float64(all[len(all)/2].Milliseconds()), "ms-median")
		b.ReportMetric(float64(all[len(all)*99/100].Milliseconds()), "ms-p99")
	}
}
