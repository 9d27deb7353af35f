package lab

import (
	"context"
	"slices"
	"time"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/tui/live"
)

// containers are the machines of a deployment that an engine of this host runs.
type containers struct {
	folder deployment.Record
	engine *docker.Handler
}

func newContainers(f deployment.Record) containers {
	return containers{f, docker.NewHandler(f.Engines(), nil)}
}

func (c containers) spec(s manager.Status) target.Spec {
	return target.Spec{Key: target.Key{Domain: c.folder.Domain, App: c.folder.Name, Scope: s.Path, Gen: s.Gen}, ID: s.MachineID}
}

// follow listens to the engine. It stops when the machine does, so it is asked again.
func (c containers) follow(ctx context.Context, s manager.Status, print func(...live.Line)) {
	last := time.Time{}
	for ctx.Err() == nil {
		_ = c.engine.FollowLog(ctx, c.spec(s), last, func(said docker.LogLine) { // without the engine there is nothing to hear
			last = said.Time
			l := lineOf(s.Path, said.Text)
			l.Time = said.Time.Local()
			print(l)
		})
		select {
		case <-ctx.Done():
		case <-time.After(time.Second):
		}
	}
}

func (c containers) look(ctx context.Context, statuses []manager.Status) map[string]live.Machine {
	seen := map[string]live.Machine{}
	for _, s := range statuses {
		if !s.Machine || s.State != lifecycle.DeployedStarted || s.MachineID == "" {
			continue
		}
		sight, err := c.engine.Inspect(ctx, c.spec(s))
		if err != nil {
			continue // it goes, or the engine does not answer: the manager says so
		}
		m := live.Machine{Kind: "container " + s.MachineID[:min(12, len(s.MachineID))], Image: sight.Image, Memory: sight.Memory}
		for inner, outer := range sight.Ports {
			m.Ports = append(m.Ports, live.Port{Inner: inner, Outer: outer})
		}
		slices.SortFunc(m.Ports, func(a, b live.Port) int { return a.Inner - b.Inner })
		seen[s.Path] = m
	}
	return seen
}
