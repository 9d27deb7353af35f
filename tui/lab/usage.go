package lab

import (
	"context"
	"fmt"
	"maps"
	"reflect"
	"time"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/tui/live"
)

var _ live.Meter = (*Run)(nil)

// The pause between two measurements, and how long one may take.
const (
	measureEvery = 2 * time.Second
	measureLimit = 5 * time.Second
)

// Measure implements live.Meter. It belongs to the event loop.
func (r *Run) Measure(on bool) {
	if r.measuring.Swap(on) != on {
		select {
		case r.measureNow <- struct{}{}:
		default:
		}
	}
}

// followUsage asks for the figures while the user looks at them.
func (r *Run) followUsage(ctx context.Context) {
	for next := (<-chan time.Time)(nil); ; {
		select {
		case <-ctx.Done():
			return
		case <-r.measureNow:
		case <-next:
		}

		var usage api.Usage
		var gate api.Gate
		next = nil
		if r.measuring.Load() {
			limited, cancel := context.WithTimeout(ctx, measureLimit)
			usage, _ = r.c.Usage(limited) // the figures are unknown then; followManager reports a silent manager
			if r.current().App.Rollout.Stage != "" {
				gate, _ = client.Get(limited, r.c, api.GetGate, api.None{})
			}
			cancel()
			next = time.After(measureEvery)
		}

		r.setUsage(usage, gate)
	}
}

func (r *Run) setUsage(usage api.Usage, gate api.Gate) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if (len(usage)+len(r.usage) > 0 && !reflect.DeepEqual(usage, r.usage)) || !reflect.DeepEqual(gate, r.gate) {
		r.usage = usage
		r.gate = gate
		r.notify()
	}
}

func (r *Run) setBuild(component string, s live.BuildState) {
	r.mu.Lock()
	defer r.mu.Unlock()

	builds := map[string]live.BuildState{}
	maps.Copy(builds, r.builds)
	r.builds = builds
	builds[component] = s
	r.notify()
}

// withEndpoints adds those that the manager of a lab leaves out if it is of an earlier release.
func (r *Run) withEndpoints(machines map[string]live.Machine) map[string]live.Machine {
	for path, m := range machines {
		if r.status.Environment == "" && m.Endpoints == nil {
			for _, p := range m.Ports {
				m.Endpoints = append(m.Endpoints, api.PublishedEndpoints(fmt.Sprintf("%s->%d", p.Outer, p.Inner))...)
			}
			machines[path] = m
		}
	}

	return machines
}
