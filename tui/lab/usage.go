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

var (
	_ live.Meter      = (*Run)(nil)
	_ live.LoadTarget = (*Run)(nil)
)

// Status implements live.LoadTarget.
func (r *Run) Status(ctx context.Context) (api.Status, error) { return r.client.Status(ctx) }

// Usage implements live.LoadTarget.
func (r *Run) Usage(ctx context.Context) (api.Usage, error) { return r.client.Usage(ctx) }

// InDevelopment implements live.LoadTarget.
func (r *Run) InDevelopment() []string {
	if r.deployment.InDevelopment == nil {
		return nil
	}

	return r.deployment.InDevelopment()
}

// measureInterval is the pause between two measurements, and measureTimeout is how long one may take.
const (
	measureInterval = 2 * time.Second
	measureTimeout  = 5 * time.Second
)

// Measure implements live.Meter. It starts or stops the polling of resource usage. It may only be called on the event
// loop.
func (r *Run) Measure(on bool) {
	if r.measuring.Swap(on) != on {
		select {
		case r.measureNow <- struct{}{}:
		default:
		}
	}
}

// pollUsage fetches the resource usage and the measurements of a gate from the manager at regular intervals, and stores
// them in the run, until ctx is canceled. While the user does not look at them, it clears them and waits for
// measureNow.
func (r *Run) pollUsage(ctx context.Context) {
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
			limited, cancel := context.WithTimeout(ctx, measureTimeout)
			usage, _ = r.client.Usage(limited) // after an error the usage is unknown; pingManager reports why
			if r.currentState().App.Rollout.Stage != "" {
				gate, _ = client.Get(limited, r.client, api.GetGate, api.None{})
			}
			cancel()
			next = time.After(measureInterval)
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
		r.markChanged()
	}
}

func (r *Run) setBuild(component string, s live.BuildState) {
	r.mu.Lock()
	defer r.mu.Unlock()

	builds := map[string]live.BuildState{}
	maps.Copy(builds, r.builds)
	r.builds = builds
	builds[component] = s
	r.markChanged()
}

// withEndpoints adds the endpoints that an older manager of a lab leaves out. It modifies machines in place, and
// returns it.
func (r *Run) withEndpoints(machines map[string]live.Machine) map[string]live.Machine {
	for path, m := range machines {
		if r.status.Environment == "" && m.Endpoints == nil {
			for _, p := range m.Ports {
				m.AddPublished(fmt.Sprintf("%s->%d", p.Outer, p.Inner))
			}
			machines[path] = m
		}
	}

	return machines
}
