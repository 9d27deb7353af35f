package ingress

import (
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/bind"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/plan"
)

// Dependency is the only instance of an image that a backend calls by its name, such as the program behind nginx.
// Unless a temporary replica stands in for it, requests wait in the proxy while a rollout replaces it.
type Dependency struct {
	Path     string
	Changing bool // an open rollout is upgrading it
	Ready    bool
	Machine  string // the ID of its container
	// HasReplica is set while a temporary replica of it is started. That only takes its calls in a cluster.
	HasReplica bool
}

// calledImages returns the image components that callers call by name, directly or through other images. Jobs are left
// out, because nothing calls them.
func calledImages(g *model.Graph, callers []string) []string {
	var called []string
	for len(callers) > 0 {
		caller := callers[0]
		callers = callers[1:]
		if !g.Policy(caller).Image {
			continue
		}

		needs := bind.Needs(g, g.Component(caller))
		for _, c := range g.Components() {
			policy := g.Policy(c.Name)
			imported := slices.ContainsFunc(needs, func(n bind.Need) bool { return bind.Publishes(g, c, n.Prefix) })
			isService := policy.Image && !policy.Job
			if imported && isService && !slices.Contains(called, c.Name) {
				called = append(called, c.Name)
				callers = append(callers, c.Name)
			}
		}
	}

	return called
}

// dependenciesOf returns the dependencies of the instances of a backend.
func dependenciesOf(app api.App, serving []manager.Status) []Dependency {
	if app.Graph == nil {
		return nil
	}

	var callers []string
	for _, st := range serving {
		callers = append(callers, st.Component)
	}

	permanent := plan.PermanentInstances(app.Statuses)

	var list []Dependency
	for _, component := range calledImages(app.Graph, callers) {
		instances := filter(permanent, func(st manager.Status) bool { return st.Component == component })
		if len(instances) != 1 {
			continue
		}

		st := instances[0]
		machine, _ := app.Status(model.Parent(st.Path))
		isStartedReplica := func(other manager.Status) bool {
			return other.Component == component && other.Path != st.Path && other.State == lifecycle.DeployedStarted
		}

		list = append(list, Dependency{
			Path:       st.Path,
			Changing:   app.Rollout.Open() && st.Age != "",
			Ready:      st.State == lifecycle.DeployedStarted,
			Machine:    machine.MachineID,
			HasReplica: slices.ContainsFunc(app.Statuses, isStartedReplica),
		})
	}

	return list
}
