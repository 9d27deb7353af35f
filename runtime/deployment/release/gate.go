package release

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

// GateID identifies a gate. It is the zero value between gates.
type GateID struct{ rollout, begun int }

// GateOf returns the gate that a rollout is at.
func GateOf(r manager.RolloutStatus) GateID {
	if !r.Open() || r.Stage == "" {
		return GateID{}
	}
	return GateID{r.ID, r.Begun}
}

// Gate compares the old and the new instances if the rollout is at a gate. Measurements are serialized, because an
// older measurement after a newer one would look like a reset of the counters.
func (t *Tracker[P]) Gate(ctx context.Context, measure func() api.Usage) api.Gate {
	select {
	case t.measuring <- struct{}{}:
		defer func() { <-t.measuring }()
	case <-ctx.Done():
		return api.Gate{}
	}

	app := t.app.Present()
	if GateOf(app.Rollout) == (GateID{}) {
		return api.Gate{}
	}

	return t.gate.Add(time.Now(), app, measure())
}

// GateCounter counts what happens during a gate, from counters that started earlier and may be reset.
type GateCounter struct {
	gate        GateID
	since       time.Time
	last, total api.Usage
	statuses    []manager.Status // at the last measurement
}

// Add records a measurement, and returns the comparison of the old and the new instances.
func (c *GateCounter) Add(now time.Time, app api.App, usage api.Usage) api.Gate {
	if gate := GateOf(app.Rollout); gate == (GateID{}) {
		return api.Gate{}
	} else if gate != c.gate {
		*c = GateCounter{gate, now, c.baseline(app, usage), api.Usage{}, nil}
	}

	for path, f := range usage {
		last := c.last[path] // A measurement omits an instance without load or restarts.
		c.total[path] = c.total[path].Plus(countedBetween(last, f))
		if f.Load == nil { // Its agent may not have answered.
			f.Restarts = max(f.Restarts, last.Restarts)
		}
		f.Traffic = cmp.Or(f.Traffic, last.Traffic)
		c.last[path] = f
	}

	c.statuses = app.Statuses
	return api.Gate{Since: c.since, Sides: c.sides(app.Statuses, usage)}
}

// baseline returns the figures from which a gate counts. A new instance serves requests before the first measurement,
// so it counts from its start, or from the end of the previous gate.
func (c *GateCounter) baseline(app api.App, usage api.Usage) api.Usage {
	from := maps.Collect(maps.All(usage))
	for _, s := range app.Statuses {
		// An instance that was only reloaded still has the counts of the old version.
		if s.Age == rollout.New && !s.Since.Before(app.Rollout.Began) {
			from[s.Path] = api.Figures{Traffic: &api.Traffic{}}
		}
	}

	for _, s := range c.statuses {
		if s.Age == rollout.New && app.Rollout.ID == c.gate.rollout {
			from[s.Path] = c.last[s.Path]
		}
	}

	return from
}

// countedBetween returns how much the counters have grown between two measurements.
func countedBetween(last, now api.Figures) api.Figures {
	more := api.Figures{Restarts: max(now.Restarts-last.Restarts, 0), Traffic: now.Traffic}
	was := cmp.Or(last.Traffic, now.Traffic)
	is := now.Traffic
	if is != nil && is.Requests >= was.Requests {
		more.Traffic = &api.Traffic{Requests: is.Requests - was.Requests, Errors: max(is.Errors-was.Errors, 0)}
	}

	return more
}

// sides returns the figures of the old and the new instances for each component that has a new instance and any
// figures. Components with requests come first.
func (c *GateCounter) sides(statuses []manager.Status, usage api.Usage) []api.GateSide {
	var components []string
	paths := map[rollout.Age]map[string][]string{rollout.Old: {}, rollout.New: {}}
	for _, s := range statuses {
		if of := paths[s.Age]; of != nil && !s.Machine && s.State != lifecycle.NotDeployed {
			if s.Age == rollout.New && of[s.Component] == nil {
				components = append(components, s.Component)
			}
			of[s.Component] = append(of[s.Component], s.Path)
		}
	}

	var visited, others []api.GateSide
	for _, name := range components {
		old := c.side(name, paths[rollout.Old][name], usage)
		next := c.side(name, paths[rollout.New][name], usage)
		next.New = true

		pair := slices.DeleteFunc([]api.GateSide{old, next}, func(s api.GateSide) bool { return s.Instances == 0 })
		if both := old.Figures.Plus(next.Figures); both.Traffic != nil {
			visited = append(visited, pair...)
		} else if both != (api.Figures{}) {
			others = append(others, pair...)
		}
	}

	return append(visited, others...)
}

// side returns the totals and the average load of some instances of a component.
func (c *GateCounter) side(component string, paths []string, usage api.Usage) api.GateSide {
	s := api.GateSide{Component: component, Instances: len(paths), Figures: c.total.Sum(paths...)}
	measured := slices.DeleteFunc(slices.Clone(paths), func(path string) bool { return usage[path].Load == nil })
	n := int64(len(measured))
	sum := usage.Sum(measured...).Load
	if n > 0 {
		s.Figures.Load = &api.Load{MilliCPU: sum.MilliCPU / n, Memory: sum.Memory / n}
	}

	return s
}
