package cluster

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
)

// factsTimeout keeps a status request fast while the engine is unreachable.
const factsTimeout = 3 * time.Second

// specOf returns the spec of an existing machine, with the properties that are needed to find it.
func (p *provider) specOf(app string, st manager.Status) (target.Spec, error) {
	properties, err := p.Secrets.Resolve(target.For(p.Target, st.Path, st.Component))
	return target.Spec{Key: p.Key(app, st), ID: st.MachineID, Component: st.Component, Properties: properties}, err
}

// Facts asks the engine about machines, and returns the answers by path. Machines that cannot be seen are left out.
func (p *provider) Facts(ctx context.Context, app string, machines []manager.Status) map[string]api.MachineFacts {
	ctx, cancel := context.WithTimeout(ctx, factsTimeout)
	defer cancel()
	return platform.ReadFacts(machines, func(st manager.Status) api.MachineFacts { return p.factsOf(ctx, app, st) })
}

// factsOf returns the zero value if the machine cannot be seen, which the manager reports.
func (p *provider) factsOf(ctx context.Context, app string, st manager.Status) (facts api.MachineFacts) {
	s, err := p.specOf(app, st)
	if err != nil || st.MachineID == "" {
		return facts
	}

	seen, err := p.engine.Facts(ctx, s)
	if err != nil {
		return facts
	}

	facts = api.MachineFacts{Kind: seen.Kind, Image: seen.Image, Memory: seen.Memory}
	facts.Node = seen.Node
	facts.Access = seen.Access

	for _, e := range seen.Endpoints {
		facts.Endpoints = append(facts.Endpoints, api.EndpointAt(e.Host, e.Port, e.Machine, e.Protocol))
	}

	return facts
}

// locationMaxAge is how long the endpoints of a machine that has not moved are cached.
const locationMaxAge = 10 * time.Second

// locationCache holds the engine's last answer for each machine.
type locationCache struct {
	mu          sync.Mutex
	byMachine   map[target.Key]location // the keys have no generation
	lastTimeout time.Time               // when the engine last did not answer in time
}

// location says on which node a machine runs, and how users reach its ports.
type location struct {
	endpoints []string
	access    i18n.Text
	node      string
	address   string // the address of the machine
	readAt    time.Time
}

// Locate returns the node of a machine, the endpoints of its ports, and a text that tells users how to reach them.
// Answers are cached. While the engine is unreachable, it returns the last answer.
func (p *provider) Locate(app string, st manager.Status, hasPorts bool) (string, []string, i18n.Text) {
	c := &p.locations
	key := target.Key{App: app, Scope: st.Path}

	c.mu.Lock()
	defer c.mu.Unlock()

	last := c.byMachine[key]
	if last.address != st.Address {
		last = location{address: st.Address}
	}

	settled := !hasPorts && last.node != "" && st.Unreachable == nil && last.readAt.After(st.Since)
	if st.Address == "" || settled || time.Since(last.readAt) < locationMaxAge ||
		time.Since(c.lastTimeout) < locationMaxAge {
		return last.node, slices.Clone(last.endpoints), last.access
	}

	ctx, cancel := context.WithTimeout(context.Background(), factsTimeout)
	defer cancel()

	if facts := p.awaitPlacedFacts(ctx, app, st, hasPorts); facts.Kind != "" {
		last.node = facts.Node
		last.endpoints = facts.Endpoints
		last.access = facts.Access
	} else if ctx.Err() != nil {
		c.lastTimeout = time.Now()
	}

	last.readAt = time.Now()

	if c.byMachine == nil {
		c.byMachine = map[target.Key]location{}
	}

	c.byMachine[key] = last
	return last.node, slices.Clone(last.endpoints), last.access
}

// reportLag is how much later than the agent an engine may learn that a container runs.
const reportLag = 2 * time.Second

// awaitPlacedFacts is like factsOf, but if a machine with ports has just started, it waits until the engine knows its
// node.
func (p *provider) awaitPlacedFacts(
	ctx context.Context, app string, st manager.Status, hasPorts bool,
) api.MachineFacts {
	for {
		facts := p.factsOf(ctx, app, st)
		if !hasPorts || facts.Kind == "" || facts.Node != "" || time.Since(st.Since).Abs() > reportLag ||
			retry.Sleep(ctx, reportLag/10) != nil {
			return facts
		}
	}
}

// Console returns the log of the container of a machine.
func (p *provider) Console(ctx context.Context, s target.Spec) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, factsTimeout) // the log is streamed without an end
	defer cancel()

	var text strings.Builder
	err := p.engine.FollowLog(ctx, s, time.Time{}, func(_ time.Time, line string) { text.WriteString(line + "\n") })
	if ctx.Err() != nil {
		err = nil
	}

	return text.String(), err
}

// FollowLog streams the log of a machine to take until ctx is canceled. When the container exits, it continues with the
// log of the next container.
func (p *provider) FollowLog(ctx context.Context, app string, st manager.Status, take func(...api.AgentLine)) {
	s, err := p.specOf(app, st)
	for last := (time.Time{}); err == nil; err = retry.Sleep(ctx, time.Second) {
		_ = p.engine.FollowLog(ctx, s, last, func(at time.Time, line string) { // without a container there is no log
			last = at
			take(api.AgentLine{Time: at, Path: st.Path, Text: line})
		})
	}
}
