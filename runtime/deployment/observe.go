package deployment

import (
	"context"
	"errors"
	"slices"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/platform"
)

// MachineFacts returns what the platform knows about the machines of the application, by path.
func (s *Running) MachineFacts(ctx context.Context, statuses []manager.Status) map[string]api.MachineFacts {
	return factsOf(ctx, s.provider, s.Name, statuses)
}

// FollowAgentLog passes on the last lines of the agent of a machine, then new ones until ctx ends. It returns at once
// if the platform cannot read that log.
func (s *Running) FollowAgentLog(ctx context.Context, machine manager.Status, take func(...api.AgentLine)) {
	if reader, is := s.provider.(platform.LogReader); is {
		reader.FollowLog(ctx, s.Name, machine, take)
	}
}

// readFacts is Running.MachineFacts for another process than the manager.
func (f Record) readFacts(ctx context.Context, statuses []manager.Status) map[string]api.MachineFacts {
	provider := f.openProvider(nil)
	defer provider.Close()
	return factsOf(ctx, provider, f.Name, statuses)
}

// readAgentLog is Running.FollowAgentLog for another process than the manager.
func (f Record) readAgentLog(ctx context.Context, machine manager.Status, take func(...api.AgentLine)) {
	provider := f.openProvider(nil)
	defer provider.Close()
	if reader, is := provider.(platform.LogReader); is {
		reader.FollowLog(ctx, f.Name, machine, take)
	}
}

func factsOf(ctx context.Context, p platform.Provider, app string, all []manager.Status) map[string]api.MachineFacts {
	observer, is := p.(platform.Observer)
	if !is {
		return nil
	}
	machines := slices.DeleteFunc(slices.Clone(all), func(st manager.Status) bool { return !st.Machine || st.Gen == 0 })
	return observer.Facts(ctx, app, machines)
}

// LeaveVolumes removes the volumes of an application that was removed, or counts them if they stay.
func (f Record) LeaveVolumes(ctx context.Context, remove bool) (kept int, err error) {
	provider := f.openProvider(nil)
	defer provider.Close()
	store, is := provider.(platform.VolumeStore)
	if !is {
		return 0, nil
	}
	all, err := store.Volumes(ctx, f.Domain)
	all = slices.DeleteFunc(all, func(v api.Volume) bool { return v.App != f.Name }) // others share its deployment
	if !remove {
		return len(all), err
	}
	for _, v := range all {
		err = errors.Join(err, store.RemoveVolume(ctx, v.Name))
	}
	return 0, err
}
