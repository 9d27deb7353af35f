package deployment

import (
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/plan"
)

// serviceChanges summarizes the steps of a plan by service.
func (c Plan) serviceChanges(steps []api.Step) []api.ServiceChange {
	if c.files == nil {
		return nil
	}

	before := &services.Map{}
	if c.Before.Graph != nil && !c.New {
		before = services.Of(&model.Application{Graph: c.Before.Graph, Instances: c.Before.Instances})
	}

	wanted := c.files
	if c.deployedFiles != nil {
		wanted = c.deployedFiles
	}

	// A plan also starts the services that may exit while another one is replaced. Usually they just keep running.
	steps = slices.DeleteFunc(slices.Clone(steps), func(s api.Step) bool {
		st, _ := c.Before.Status(s.Path)
		return s.Do == plan.Start.String() && st.State == lifecycle.DeployedStarted
	})

	isTemporary := func(machine string) bool { return c.Diff.Surge[machine] != "" }
	return summarizeSteps(steps, before, services.Of(wanted.App), isTemporary)
}

// summarizeSteps returns what the steps do to each service that they affect, in the order of the first such step.
func summarizeSteps(
	steps []api.Step, before, after *services.Map, isTemporary func(machine string) bool,
) []api.ServiceChange {
	var changes []api.ServiceChange
	seen := map[string]bool{}

	for _, step := range steps {
		for _, s := range slices.Concat(after.Services, before.Services) {
			if seen[s.Name] || !slices.ContainsFunc(s.Copies, func(r services.Copy) bool { return affects(step, r) }) {
				continue
			}

			seen[s.Name] = true
			old := lastingReplicas(before.Named(s.Name), isTemporary)
			next := lastingReplicas(after.Named(s.Name), isTemporary)

			changes = append(changes, api.ServiceChange{
				Name:     s.Name,
				Job:      s.Job,
				Action:   actionFor(steps, old, next),
				Replicas: len(next),
				Previous: len(old),
				Surge:    after.Named(s.Name) != nil && len(after.Named(s.Name).Copies) > len(next),
			})
		}
	}

	return changes
}

// affects reports whether a step concerns a replica, its machine, or an instance on it.
func affects(step api.Step, replica services.Copy) bool {
	return step.Path != "" && (model.Within(replica.Path, step.Path) || model.Within(step.Path, replica.Path))
}

// lastingReplicas returns the replicas of a service, which may be nil, without those that only exist during a rollout.
func lastingReplicas(s *services.Service, isTemporary func(machine string) bool) []services.Copy {
	if s == nil {
		return nil
	}

	return slices.DeleteFunc(slices.Clone(s.Copies), func(r services.Copy) bool { return isTemporary(r.Machine) })
}

// actionFor returns what the steps do to a service that has the replicas old before them, and next after them.
func actionFor(steps []api.Step, old, next []services.Copy) api.ServiceAction {
	switch {
	case len(old) == 0:
		return api.ServiceCreate
	case len(next) == 0:
		return api.ServiceRemove
	}

	for _, replica := range old {
		stays := slices.ContainsFunc(next, func(r services.Copy) bool { return r.Path == replica.Path })
		changes := func(s api.Step) bool { return s.Do != plan.Start.String() && affects(s, replica) }
		if stays && slices.ContainsFunc(steps, changes) {
			return api.ServiceUpdate
		}
	}

	switch {
	case len(old) != len(next):
		return api.ServiceScale
	case slices.EqualFunc(old, next, func(a, b services.Copy) bool { return a.Path == b.Path }):
		return api.ServiceStart
	}

	return api.ServiceUpdate // its replicas move
}

// serviceOn returns the first service that has a replica on the machine at a path. If there is none, the result only
// has that path as its name.
func serviceOn(app *model.Application, machine string) services.Service {
	for _, s := range services.Of(app).Services {
		if slices.ContainsFunc(s.Copies, func(c services.Copy) bool { return c.Machine == machine }) {
			return s
		}
	}

	return services.Service{Name: machine}
}
