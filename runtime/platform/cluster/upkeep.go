package cluster

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
)

// lostNodeInterval is how often a manager looks for machines that wait for a lost node.
const lostNodeInterval = 5 * time.Second

// lostPodFreer is an Engine that leaves the machines of a lost node there until it is told otherwise.
type lostPodFreer interface {
	FreeLostPods(ctx context.Context, properties map[string]string, domain string) ([]target.Key, error)
}

// keepUp does the background work of a manager once it knows its machines, until ctx is canceled.
func (p *provider) keepUp(ctx context.Context, m platform.Manager) {
	select {
	case <-m.Ready:
	case <-ctx.Done():
		return
	}

	if err := p.agents.prune(slices.Collect(maps.Keys(m.Machines()))); err != nil {
		m.Log.Warn("remove earlier agents", "error", err)
	}

	p.removeUnwantedEntrances(ctx, m.Log)
	p.freeLostMachines(ctx, m.Log)
}

// freeLostMachines lets the machines of lost nodes start elsewhere, until ctx is canceled.
func (p *provider) freeLostMachines(ctx context.Context, log *slog.Logger) {
	engine, needsHelp := p.engine.(lostPodFreer)
	if !needsHelp {
		return
	}

	for retry.Sleep(ctx, lostNodeInterval) == nil {
		for _, properties := range p.Targets() {
			properties, err := p.Secrets.Resolve(properties)
			if err != nil { // The machines of that target report it.
				continue
			}

			freed, err := engine.FreeLostPods(ctx, properties, p.Domain)
			if err != nil {
				log.Debug("look for lost nodes", "error", err)
			}

			for _, key := range freed {
				log.Warn("the node of a machine is lost, so it starts elsewhere", "machine", key.Scope)
			}
		}
	}
}

// removeUnwantedEntrances removes the entrances of an environment that no longer has a domain. A change of the domain
// starts another manager, which calls this once.
func (p *provider) removeUnwantedEntrances(ctx context.Context, log *slog.Logger) {
	if target.HasProxy(p.Target) {
		return
	}

	if err := p.Site("").Remove(ctx); err != nil && ctx.Err() == nil {
		log.Warn("remove the entrance of a former domain", "error", err)
	}
}
