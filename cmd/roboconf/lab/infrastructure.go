package lab

import (
	"context"

	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/tui/live"
)

// infrastructure runs the machines of a lab. It knows facts about them that the manager does not.
type infrastructure interface {
	// follow gives what the agent of a machine prints, until ctx ends; the last lines of the time before, too.
	follow(ctx context.Context, s manager.Status, print func(...live.Line))
	// look says how the machines are that run. What cannot be seen is left out.
	look(ctx context.Context, statuses []manager.Status) map[string]live.Machine
}

func infrastructureOf(f deployment.Record) infrastructure {
	if f.Machines == deployment.Containers {
		return newContainers(f)
	}
	if f.Machines == deployment.Hosts {
		return hosts{}
	}
	return processes{folder: f}
}

// hosts are machines that were there before. The manager knows everything about them.
type hosts struct{}

func (hosts) follow(ctx context.Context, _ manager.Status, _ func(...live.Line)) { <-ctx.Done() }

func (hosts) look(_ context.Context, statuses []manager.Status) map[string]live.Machine {
	all := map[string]live.Machine{}
	for _, s := range statuses {
		if s.Machine && s.MachineID != "" {
			all[s.Path] = live.Machine{Kind: "host " + s.MachineID}
		}
	}
	return all
}
