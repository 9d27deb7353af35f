package agentd

import (
	"context"
	"crypto/rand"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/plugin/process"
	"github.com/roboconf/workbench/runtime/plugin/service"
	"github.com/roboconf/workbench/runtime/probe/handler"
)

// These are the limits of the period over which CPU usage is averaged.
const (
	shortestPeriod = 500 * time.Millisecond
	longestPeriod  = 10 * time.Second
)

// usageSample holds the usage counters of a machine and its services at one moment.
type usageSample struct {
	at     time.Time
	byPath map[string]process.Usage
	host   handler.HostUsage // zero if the agent shares its host with other agents
}

// consumeUsageQuery queues a usage query of the manager, and reports whether the message was a usage query. Only the
// newest query is kept.
func (h *effectHandler) consumeUsageQuery(m *message.Envelope) bool {
	_, ok := m.Body.(*message.UsageQuery)
	if ok && m.From.Kind == message.FromManager {
		select {
		case <-h.usageQueries:
		default:
		}
		h.usageQueries <- m // This does not block, because only one goroutine calls the listener.
	}

	return ok
}

// serveUsage answers usage queries until the context is cancelled. It bypasses the state machine.
func (h *effectHandler) serveUsage(ctx context.Context) {
	from := message.From{Kind: message.FromAgent, App: h.cfg.App, Scope: h.cfg.Scope, Epoch: rand.Text()}
	ids := message.NewIDs(from.Epoch, 0)
	for last := new(usageSample); ; {
		select {
		case <-ctx.Done():
			return
		case query := <-h.usageQueries:
			report := h.measureUsage(ctx, last)
			from.Seq++
			// An error is ignored, because the manager asks again.
			_ = h.bus.Publish(message.Manager(h.cfg.App), &message.Envelope{
				ID:     ids.Next(),
				Type:   report.Type(),
				Time:   time.Now(),
				Domain: h.cfg.Domain,
				From:   from,
				Corr:   query.Corr,
				Body:   report,
			})
		}
	}
}

// measureUsage returns the usage since the last sample, and replaces that sample. The report is empty if services are
// simulated.
func (h *effectHandler) measureUsage(ctx context.Context, last *usageSample) *message.UsageReport {
	supervisor, isReal := h.services.(*service.Supervisor)
	if !isReal {
		return &message.UsageReport{}
	}

	before := *last
	if time.Since(before.at) > longestPeriod {
		before = h.sampleUsage(supervisor)
	}

	_ = retry.Sleep(ctx, shortestPeriod-time.Since(before.at))

	*last = h.sampleUsage(supervisor)
	report := &message.UsageReport{Loads: last.loadsSince(before), Backends: supervisor.Backends()}

	if last.host.Cores > 0 && before.host.Cores > 0 {
		report.Pressure = message.Pressure{
			MilliCPULimit: int64(math.Round(1000 * last.host.Limit)),
			Queued:        service.QueuedRequests(),
			HostCores:     last.host.Cores,
			HostMilliCPU:  last.milliCPUSince(before, last.host.Time-before.host.Time),
		}
	}

	return report
}

func (h *effectHandler) sampleUsage(supervisor *service.Supervisor) usageSample {
	s := usageSample{byPath: supervisor.Usage(), at: time.Now()}
	if !h.cfg.SharedHost {
		if used, memory, known := handler.MachineUsage(); known {
			s.byPath[h.cfg.Scope] = process.Usage{Time: used, Memory: memory}
		}

		s.host = handler.ReadHostUsage()
	}

	return s
}

// milliCPUSince converts the CPU time that was used between an earlier sample and this one into thousandths of a core.
func (s usageSample) milliCPUSince(before usageSample, used time.Duration) int64 {
	period := max(s.at.Sub(before.at), time.Millisecond)
	return int64(1000 * max(used, 0) / period) // An orphaned process takes its CPU time with it.
}

// loadsSince returns the loads between an earlier sample and this one.
func (s usageSample) loadsSince(before usageSample) (loads []message.Load) {
	for _, path := range slices.Sorted(maps.Keys(s.byPath)) {
		current := s.byPath[path]
		if old, seen := before.byPath[path]; seen && old.PID == current.PID {
			loads = append(loads, message.Load{
				Path:     path,
				MilliCPU: s.milliCPUSince(before, current.Time-old.Time),
				Memory:   current.Memory,
			})
		}
	}

	return loads
}
