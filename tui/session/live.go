package session

import (
	"context"
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/explain"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/plan"
	"github.com/roboconf/workbench/tui/live"
)

var _ live.Run = (*Session)(nil)

// proposal is a plan and the application that it leads to.
type proposal struct {
	want *model.Application
	plan plan.Plan
}

// Propose returns the plan. It is computed at once.
func (s *Session) Propose(want *model.Application) func(context.Context) (live.Plan, error) {
	d := s.Difference(want)
	p := live.Plan{Steps: d.Lines(), Doable: len(d.Steps), Undeploys: d.Destroys() > 0, Own: proposal{want, d}}
	return func(context.Context) (live.Plan, error) { return p, nil }
}

// Accept starts a plan; Applied returns its result.
func (s *Session) Accept(p live.Plan) live.Work {
	own := p.Own.(proposal)
	s.Apply(own.want, own.plan)
	return nil
}

// End does nothing, because a simulation has no resources.
func (s *Session) End() live.Work { return nil }

// waits reports whether a request for an instance has not had its effect.
func waits(s manager.Status) bool { return explain.Pending(s) || len(s.Draining) > 0 }

// pace describes the speed of virtual time.
func (s *Session) pace() string {
	switch {
	case s.paused:
		return "paused"
	case s.rest && slices.ContainsFunc(s.world.Statuses(), waits):
		return "a request waits"
	case s.rest:
		return "at rest"
	case s.speed == 0:
		return "xmax"
	}
	return "x" + s.speed.String()[:len(s.speed.String())-1]
}
