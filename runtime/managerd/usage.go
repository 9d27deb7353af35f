package managerd

import (
	"context"
	"maps"
	"strings"
	"sync"
	"time"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// These durations count from the moment at which a usage query was sent.
const (
	usageCacheTime  = time.Second      // other clients get the same answer for this long
	usageTimeout    = 2 * time.Second  // clients wait this long for the answer
	usageRetryDelay = 15 * time.Second // a silent agent gets no new query for this long
)

// usageQueries holds the last usage query for each agent. It works outside the state machine. The zero value is ready
// to use.
type usageQueries struct {
	mu   sync.Mutex
	last map[message.Target]*usageQuery
}

type usageQuery struct {
	corr     string
	sent     time.Time
	answered chan struct{}
	report   *message.UsageReport // set before answered is closed
}

// Usage asks the agents of an application for their resource usage. Agents that do not answer in time are left out.
func (m *Manager) Usage(ctx context.Context, name string) api.Usage {
	app, _ := m.App(name)
	return m.usage.collect(ctx, app, func(to message.Target, corr string) error {
		return m.publishTransient(to, corr, &message.UsageQuery{})
	})
}

// publishTransient sends a message that the state machine does not know of. corr must be unique.
func (m *Manager) publishTransient(to message.Target, corr string, body message.Body) error {
	ids := message.NewIDs(corr, 0)
	return m.bus.Publish(to, &message.Envelope{
		ID:     ids.Next(),
		Type:   body.Type(),
		Time:   m.cfg.Now(),
		Domain: m.cfg.Domain,
		Corr:   corr,
		Body:   body,
		From:   message.From{Kind: message.FromManager, Epoch: corr, Seq: 1},
	})
}

// collect queries each connected agent of an application through send, or reuses a recent query, and merges the answers
// by instance path.
func (u *usageQueries) collect(ctx context.Context, app App, send func(message.Target, string) error) api.Usage {
	u.dropExpired()

	usage := api.Usage{}
	asked := map[string]*usageQuery{}
	for _, s := range app.Statuses {
		usage[s.Path] = api.Figures{Restarts: s.Crashes}
		if s.Machine && s.State == lifecycle.DeployedStarted && !s.Unknown && s.Protocol >= message.UsageProtocol {
			to := message.Agent(app.Name, s.Path)
			if q, isNew := u.queryFor(to); !isNew || send(to, q.corr) == nil {
				asked[s.Path] = q
			}
		}
	}

	add := func(path string, f api.Figures) {
		if before, exists := usage[path]; exists {
			usage[path] = before.Plus(f)
		}
	}

	for machine, q := range asked {
		report := q.awaitReport(ctx)
		for _, l := range report.Loads {
			if strings.HasPrefix(l.Path+"/", machine+"/") {
				add(l.Path, api.Figures{Load: &api.Load{MilliCPU: l.MilliCPU, Memory: l.Memory}})
			}
		}

		if report.HostCores > 0 {
			figures := usage[machine]
			figures.Pressure = new(api.Pressure(report.Pressure))
			usage[machine] = figures
		}

		for _, b := range report.Backends {
			add(b.Path, api.Figures{Traffic: &api.Traffic{Requests: b.Requests, Errors: b.Errors}})
		}
	}

	maps.DeleteFunc(usage, func(_ string, f api.Figures) bool { return f == api.Figures{} })
	return usage
}

// dropExpired forgets the queries whose answer is outdated, or that may be sent again.
func (u *usageQueries) dropExpired() {
	u.mu.Lock()
	defer u.mu.Unlock()
	maps.DeleteFunc(u.last, func(_ message.Target, q *usageQuery) bool {
		return time.Since(q.sent) >= usageRetryDelay || (q.report != nil && time.Since(q.sent) >= usageCacheTime)
	})
}

// queryFor returns the current query for an agent. If isNew is true, it was just created, and the caller must send it.
func (u *usageQueries) queryFor(agent message.Target) (q *usageQuery, isNew bool) {
	u.mu.Lock()
	defer u.mu.Unlock()

	if u.last == nil {
		u.last = map[message.Target]*usageQuery{}
	}

	isNew = u.last[agent] == nil
	if isNew {
		u.last[agent] = &usageQuery{corr: randomUUID(), sent: time.Now(), answered: make(chan struct{})}
	}

	return u.last[agent], isNew
}

// awaitReport waits for the answer to the query. It returns an empty report if the answer is late.
func (q *usageQuery) awaitReport(ctx context.Context) *message.UsageReport {
	select {
	case <-q.answered:
	case <-ctx.Done():
	case <-time.After(usageTimeout - time.Since(q.sent)):
	}

	select {
	case <-q.answered:
		return q.report
	default:
		return &message.UsageReport{}
	}
}

// handleReport passes a usage report to the query that waits for it. It returns false if the message is not a usage
// report.
func (u *usageQueries) handleReport(m *message.Envelope) bool {
	report, ok := m.Body.(*message.UsageReport)
	if !ok {
		return false
	}

	u.mu.Lock()
	defer u.mu.Unlock()

	if q := u.last[message.Agent(m.From.App, m.From.Scope)]; q != nil && q.corr == m.Corr && q.report == nil {
		q.report = report
		close(q.answered)
	}

	return true
}
