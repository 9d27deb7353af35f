package simulator

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/plan"
	"github.com/roboconf/workbench/simulator/scenario"
	"github.com/roboconf/workbench/simulator/trace"
)

// promoteAfter is how long a pushed release stays at a gate that waits for a user.
const promoteAfter = time.Minute

// ConflictError is returned for a push if the rollout file allows no order of steps.
type ConflictError struct{ *plan.Conflict }

func (e ConflictError) Error() string { return e.Headline().String() }

// Words returns the error as a text that can be translated.
func (e ConflictError) Words() i18n.Text { return e.Headline() }

// Prepare sets the world up for a later step of a scenario. It must be called for each step before the deployment. A
// push needs instances that know their version, so their component gets a recipe if it has none.
func (w *World) Prepare(step scenario.Step) {
	switch s := step.(type) {
	case scenario.ExpectInvariants:
		w.trackInvariants()
	case scenario.Push:
		recipes := w.manager.Recipes(w.app)
		has := slices.ContainsFunc(recipes, func(r manager.Recipe) bool { return r.Component == s.Component })
		if !has && w.graph.Component(s.Component) != nil {
			w.submitOperation(manager.SetRecipes{Recipes: append(slices.Clip(recipes), fakeRecipe(s.Component, 0))})
		}
	}
}

// fakeRecipe returns a recipe with one file, whose digest depends on the version.
func fakeRecipe(component string, version int) manager.Recipe {
	file := message.File{Name: "scripts/start.sh", Mode: "0755", SHA256: fmt.Sprintf("%064x", version)}
	return manager.Recipe{Component: component, Files: []message.File{file}}
}

// pushRelease begins the rollout of a release that changes the recipe of one component. The rollout follows the rollout
// file.
func (w *World) pushRelease(s scenario.Push) error {
	w.addTrace(trace.Entry{Kind: trace.Operation, Words: scenario.Describe(s)})

	switch c := w.Graph().Component(s.Component); {
	case c == nil:
		return w.unknownComponentError(s.Component)
	case w.Graph().IsMachine(c):
		return i18n.Errorf("%s is a machine, which has no recipe", s.Component)
	}

	have := plan.Have{
		Descriptor: w.files.Descriptor,
		Files:      w.files.Instances,
		Scripts:    w.files.Scripts,
		Recipes:    w.manager.Recipes(w.app),
		Graph:      w.Graph(),
		Instances:  w.Instances(),
		Statuses:   w.Statuses(),
	}

	recipes := slices.DeleteFunc(slices.Clone(have.Recipes), func(r manager.Recipe) bool {
		return r.Component == s.Component
	})
	recipes = append(recipes, fakeRecipe(s.Component, w.operationCount))
	want := plan.Want{App: w.files, Recipes: recipes, Start: true, Restart: true}
	want.Replace, want.Overlap = w.machinesToReplace(s.Component, have)

	want.Successors = map[string]bool{}
	for machine := range want.Overlap {
		want.Successors[machine] = true
	}

	p := plan.Make(want, have)
	if p.Conflict != nil {
		return ConflictError{p.Conflict}
	}

	w.audit.surge = p.Surge
	r := p.Rollout()
	for k, step := range r.Steps {
		if gate, ok := step.Op.(manager.Watch); ok && gate.For == 0 {
			gate.For = promoteAfter
			gate.Events = nil
			r.Steps[k].Op = gate
		}
	}

	return errors.Join(w.Refused(w.Do(r))...)
}

// machinesToReplace returns the machines that a new version of a component replaces. As in a real deployment, these are
// the machines of an image. A machine with volumes gets no temporary replica, because a simulation cannot look into the
// volumes.
func (w *World) machinesToReplace(
	component string, have plan.Have,
) (map[string]plan.Replacement, map[string]plan.Overlap) {
	if !have.Graph.Policy(component).Image {
		return nil, nil
	}

	all := map[string]plan.Replacement{}
	overlap := map[string]plan.Overlap{}
	followed := plan.CallersOf(have.Graph, component, have.Statuses) == plan.CallersFollow
	for _, root := range have.Instances {
		st := w.Status("/" + root.Name)
		data := model.WithDockerNames(root.Data)
		if st.Surge || st.State == lifecycle.NotDeployed || st.State == lifecycle.Undeploying {
			continue
		}

		hasComponent := false
		stateless := data[model.DockerPorts]+data[model.DockerVolumes] == ""
		for _, i := range model.Walk([]*model.Instance{root}) {
			t := w.files.Traits[i.Component]
			hasComponent = hasComponent || i.Component == component
			stateless = stateless && t.Ports == "" && !t.Volumes
		}

		if hasComponent {
			all[st.Path] = plan.Replacement{Reason: "its image changed"}
		}
		if hasComponent && stateless && followed {
			overlap[st.Path] = plan.OverlapServing
		}
	}

	return all, overlap
}
