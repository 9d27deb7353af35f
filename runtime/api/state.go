package api

import (
	"reflect"
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/barrier"
	"github.com/roboconf/workbench/runtime/operation"
	"github.com/roboconf/workbench/runtime/status"
)

// View is the state of a deployment as the manager knows it. Callers must not change the data that it refers to.
type View struct {
	App      App
	Faults   []Fault
	Revision uint64 // the revision of the last event that the view includes; 0 for a stored state
}

// StateChange describes what has changed in a View. Fields that did not change are missing.
type StateChange struct {
	Model *Model `json:"model,omitempty"`
	// Statuses are the statuses of all instances if All is true, and otherwise only the changed statuses.
	Statuses   []status.Status       `json:"statuses,omitempty"`
	All        bool                  `json:"all,omitempty"`
	Automation *status.Automation    `json:"automation,omitempty"` // the commands and rules
	Faults     *[]Fault              `json:"faults,omitempty"`
	Rollout    *status.RolloutStatus `json:"rollout,omitempty"`
	Barrier    *barrier.Result       `json:"barrier,omitempty"`
}

// Model is what the files of a deployed application declare. It is empty before the first plan is applied.
type Model struct {
	Name          string               `json:"name,omitempty"`
	Description   string               `json:"description,omitempty"`
	Template      operation.TemplateID `json:"template,omitzero"`
	ExportsPrefix string               `json:"exportsPrefix,omitempty"`
	Exports       []model.Export       `json:"exports,omitempty"`
	Graph         *Graph               `json:"graph,omitempty"`
	Instances     []*model.Instance    `json:"instances,omitempty"`
	Recipes       []operation.Recipe   `json:"recipes,omitempty"`
	Damaged       string               `json:"damaged,omitempty"` // why the application could not be read
}

// Graph has the types of an application as they are declared.
type Graph struct {
	Components []*model.Component      `json:"components"`
	Facets     []*model.Facet          `json:"facets,omitempty"`
	Policies   map[string]model.Policy `json:"policies,omitempty"` // by component
}

// Since returns the changes from the earlier view last to v.
func (v View) Since(last View) StateChange {
	shared := isSameSlice(v.App.Statuses, last.App.Statuses)
	return v.SinceExcept(last, func(int) bool { return shared })
}

// SinceExcept is like Since, but does not compare the statuses for whose index unchanged returns true.
func (v View) SinceExcept(last View, unchanged func(int) bool) (c StateChange) {
	a := v.App
	b := last.App
	if a.Graph != b.Graph || !isSameSlice(a.Instances, b.Instances) || !isSameSlice(a.Recipes, b.Recipes) ||
		a.Damaged != b.Damaged || !reflect.DeepEqual(a.Summary, b.Summary) {
		c.Model = &Model{
			Name:          a.Name,
			Description:   a.Description,
			Template:      a.Template,
			ExportsPrefix: a.ExportsPrefix,
			Exports:       a.Exports,
			Instances:     a.Instances,
			Recipes:       a.Recipes,
			Damaged:       a.Damaged,
		}

		if g := a.Graph; g != nil {
			c.Model.Graph = &Graph{g.Components(), g.Facets(), g.Policies()}
		}
	}

	c.All = len(a.Statuses) != len(b.Statuses)
	var changed []int
	for i := 0; i < len(a.Statuses) && !c.All; i++ {
		x := &a.Statuses[i]
		y := &b.Statuses[i]
		if !unchanged(i) && !reflect.DeepEqual(x, y) {
			c.All = x.Path != y.Path
			changed = append(changed, i)
		}
	}

	if c.All {
		c.Statuses = a.Statuses
		changed = nil
	}

	c.Statuses = slices.Grow(c.Statuses, len(changed))
	for _, i := range changed {
		c.Statuses = append(c.Statuses, a.Statuses[i])
	}

	if !reflect.DeepEqual(a.Automation, b.Automation) {
		c.Automation = &a.Automation
	}
	if !reflect.DeepEqual(a.Rollout, b.Rollout) {
		c.Rollout = &a.Rollout
	}
	if a.Barrier != b.Barrier {
		c.Barrier = &a.Barrier
	}
	if !slices.Equal(v.Faults, last.Faults) {
		c.Faults = new(append([]Fault{}, v.Faults...)) // no faults are sent as an empty list, not as null
	}

	return c
}

// With returns the view that results from applying a change to v.
func (v View) With(c StateChange) View {
	a := &v.App
	if m := c.Model; m != nil {
		a.Name = m.Name
		a.Description = m.Description
		a.ExportsPrefix = m.ExportsPrefix
		a.Exports = m.Exports
		a.Template = m.Template
		a.Graph = nil
		a.Instances = m.Instances
		a.Recipes = m.Recipes
		a.Damaged = m.Damaged

		if g := m.Graph; g != nil {
			a.Graph = model.NewGraph(g.Components, g.Facets).WithPolicies(g.Policies)
		}
	}

	if c.All {
		a.Statuses = c.Statuses
	} else if len(c.Statuses) > 0 {
		changed := map[string]status.Status{}
		for _, st := range c.Statuses {
			changed[st.Path] = st
		}

		a.Statuses = slices.Clone(a.Statuses)
		for i, st := range a.Statuses {
			if now, ok := changed[st.Path]; ok {
				a.Statuses[i] = now
			}
		}
	}

	if c.Automation != nil {
		a.Automation = *c.Automation
	}
	if c.Rollout != nil {
		a.Rollout = *c.Rollout
	}
	if c.Barrier != nil {
		a.Barrier = *c.Barrier
	}
	if c.Faults != nil {
		v.Faults = *c.Faults
	}

	return v
}

// isSameSlice reports whether two slices share their memory and length. The manager's snapshots share a slice until its
// content changes.
func isSameSlice[T any](a, b []T) bool { return len(a) == len(b) && (len(a) == 0 || &a[0] == &b[0]) }
