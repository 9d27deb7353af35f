package deployment

import (
	"context"
	"fmt"
	"slices"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
)

// MachineFacts returns what the platform knows about the machines of the application, by path.
func (s *Running) MachineFacts(ctx context.Context, statuses []manager.Status) map[string]api.MachineFacts {
	facts := observeMachines(ctx, s.capabilities.Observer, s.Name, statuses)
	for path, outlook := range s.machineOutlooks(s.Present()) {
		if facts == nil {
			facts = map[string]api.MachineFacts{}
		}
		one := facts[path]
		one.Outlook = outlook
		facts[path] = one
	}

	for path, one := range facts {
		for _, p := range one.Ports {
			if !target.OnOneServer(s.Current().Target) { // Users cannot reach the loopback address of a server.
				one.AddPublished(fmt.Sprintf("%s->%d", p.Outer, p.Inner))
			}
		}
		facts[path] = one
	}

	requested := s.Present().Requested
	containers := s.Current().Platform().Containers
	for path, one := range facts {
		one.KeepsVolume = one.KeepsVolume || (containers && len(platform.LeftVolumes(requested[path], nil)) > 0)
		facts[path] = one
	}

	return facts
}

// FollowAgentLog passes the last lines of a machine's agent log to take, then new lines until ctx is canceled. It
// returns immediately if the platform cannot read that log.
func (s *Running) FollowAgentLog(ctx context.Context, machine manager.Status, take func(...api.AgentLine)) {
	if reader := s.capabilities.LogReader; reader != nil {
		reader.FollowLog(ctx, s.Name, machine, take)
	}
}

// readFacts returns what the platform knows about the machines, like Running.MachineFacts, but outside of the manager.
func (h Handle) readFacts(ctx context.Context, statuses []manager.Status) map[string]api.MachineFacts {
	provider := h.openProvider(nil)
	defer provider.Close()
	return observeMachines(ctx, platform.CapabilitiesOf(provider).Observer, h.Name, statuses)
}

// readAgentLog is like Running.FollowAgentLog, but works outside of the manager.
func (h Handle) readAgentLog(ctx context.Context, machine manager.Status, take func(...api.AgentLine)) {
	provider := h.openProvider(nil)
	defer provider.Close()
	if reader := platform.CapabilitiesOf(provider).LogReader; reader != nil {
		reader.FollowLog(ctx, h.Name, machine, take)
	}
}

// observeMachines returns the facts that observer has about the machines in all, by path. observer may be nil.
func observeMachines(
	ctx context.Context, observer platform.Observer, app string, all []manager.Status,
) map[string]api.MachineFacts {
	if observer == nil {
		return nil
	}

	machines := slices.DeleteFunc(slices.Clone(all), func(st manager.Status) bool { return !st.Machine || st.Gen == 0 })
	return observer.Facts(ctx, app, machines)
}
