package session

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/explain"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/plan"
	"github.com/roboconf/workbench/simulator/rehearsal"
	"github.com/roboconf/workbench/tui/live"
)

var _ live.Run = (*Session)(nil)

// Kind returns live.Simulation.
func (s *Session) Kind() live.Kind { return live.Simulation }

// Busy reports whether virtual time advances.
func (s *Session) Busy() bool { return s.Awake() }

// Confirm does nothing, because a simulation is no environment.
func (s *Session) Confirm(string) {}

// proposal is a plan and the application that it leads to.
type proposal struct {
	want *model.Application
	plan plan.Plan
}

// Propose computes the plan to update the run to want immediately, and returns a function that returns it.
func (s *Session) Propose(want *model.Application) func(context.Context) (live.Plan, error) {
	return s.propose(plan.Want{App: want})
}

// ProposeAtOnce is like Propose, but plans a full update.
func (s *Session) ProposeAtOnce(want *model.Application) func(context.Context) (live.Plan, error) {
	return s.propose(plan.Want{App: want, AtOnce: true})
}

// propose computes the plan for want immediately, without applying it. It returns a function that only returns this
// plan, and never fails.
func (s *Session) propose(want plan.Want) func(context.Context) (live.Plan, error) {
	d := s.makePlan(want)
	p := live.Plan{
		Steps:     d.Lines(),
		Doable:    countShownSteps(d),
		Undeploys: d.Destroys() > 0,
		Own:       proposal{want.App, d},
		Ordered:   len(d.Phases) > 0,
		Conflict:  d.Conflict != nil,
		AtOnce:    want.AtOnce,
	}

	if p.Ordered {
		p.Steps = append(p.Steps, d.Notes()...)
	}

	return func(context.Context) (live.Plan, error) { return p, nil }
}

// countShownSteps returns the number of numbered lines in a plan.
func countShownSteps(p plan.Plan) int { return cmp.Or(len(p.Phases), len(p.Steps)) }

// faultRehearsalTimeout limits how long a rehearsal tries faults, because the user waits for it.
const faultRehearsalTimeout = 10 * time.Second

// Rehearse returns the work that completes a plan from Propose in place. A plan with phases gets the result of its
// simulation, and a plan with a conflict gets the reasons and simulated fixes. Rehearse returns nil for other plans.
// fresh creates a world in its initial state.
func (s *Session) Rehearse(fresh func() World, p *live.Plan) live.Work {
	if !p.Ordered && !p.Conflict {
		return nil
	}

	own, again := p.Own.(proposal), s.Replayer(fresh, -1)
	scene := rehearsal.Scene{
		Fresh: func() rehearsal.World { return again().(rehearsal.World) },
		Plan:  own.plan,
		Old:   s.app,
		New:   own.want,
	}

	return func(ctx context.Context, _ func(i18n.Text)) error {
		limited, cancel := context.WithTimeout(ctx, faultRehearsalTimeout)
		defer cancel()

		scene.Enough = func() bool { return limited.Err() != nil }

		if c := rehearsal.Refusal(scene); c != nil {
			*p = live.Plan{Steps: present.Conflict(*c), Conflict: true, AtOnce: p.AtOnce}
		} else {
			p.SetRehearsal(rehearsal.Rehearse(scene))
		}

		return ctx.Err()
	}
}

// Accept starts a plan; Applied returns its result.
func (s *Session) Accept(p live.Plan) live.Work {
	own := p.Own.(proposal)
	s.Apply(own.want, own.plan)
	return nil
}

// End does nothing, because a simulation has no resources.
func (s *Session) End() live.Work { return nil }

// hasPendingRequest reports whether a request for an instance has not had its effect yet.
func hasPendingRequest(s manager.Status) bool {
	return explain.HasPendingRequest(s) || len(s.Draining) > 0
}

// speedText describes the speed of virtual time.
func (s *Session) speedText() i18n.Text {
	switch {
	case s.paused:
		return "paused"
	case s.atRest && slices.ContainsFunc(s.world.Statuses(), hasPendingRequest):
		return "a request waits"
	case s.atRest:
		return "steady"
	case s.speed == 0:
		return i18n.Raw("xmax")
	}

	return i18n.Raw("x" + s.speed.String()[:len(s.speed.String())-1])
}
