package deployment

import (
	"context"
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd"
	"github.com/roboconf/workbench/runtime/plan"
)

// planAgainIfOvertaken returns a second plan for the files of a plan whose rollout has just begun, or nil if no second
// plan is needed.
//
// The previous rollout continues while a plan is made and confirmed, so it may create or remove a machine that the plan
// does not know about. That can no longer happen once the new rollout has replaced it.
func (s *Running) planAgainIfOvertaken(ctx context.Context, c Plan) (*Plan, error) {
	if !c.Before.Rollout.Open() || !s.Current().Platform().Containers {
		return nil, nil
	}

	outdated, err := managerd.Query(ctx, s.manager, func(m *manager.Manager) []string {
		return m.OutdatedContainers(s.Name)
	})
	if err != nil {
		return nil, err
	}

	app := s.Present()
	if !c.missesMachineChanges(app, outdated) {
		return nil, nil
	}

	p := s.newPlanner(c.release.Wanted)
	next, err := p.makePlan(ctx, c.files, app, c.release)
	if err != nil {
		return nil, err
	}

	return &next, next.blockedError()
}

// missesMachineChanges reports whether a machine that the plan keeps has other settings than the files, or has been
// undeployed since the plan was made.
func (c Plan) missesMachineChanges(app api.App, outdated []string) bool {
	return slices.ContainsFunc(app.Statuses, func(st manager.Status) bool {
		if !st.Machine || st.Surge || c.removesMachine(st.Path) {
			return false
		}

		if isLeaving(st) {
			before, _ := c.Before.Status(st.Path)

			return !isLeaving(before)
		}

		return slices.Contains(outdated, st.Path)
	})
}

// isLeaving reports whether a machine does not exist, or is being removed.
func isLeaving(st manager.Status) bool {
	return st.State == lifecycle.NotDeployed || st.State == lifecycle.Undeploying
}

// removesMachine reports whether a step of the plan undeploys or removes a machine.
func (c Plan) removesMachine(machine string) bool {
	return slices.ContainsFunc(c.Diff.Steps, func(s plan.Step) bool {
		return (s.Kind == plan.Undeploy || s.Kind == plan.Remove) && model.Within(machine, s.Path)
	})
}
