package api

import (
	"fmt"
	"reflect"
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/plan"
)

// Have describes a deployment for the planner.
func (app App) Have() plan.Have {
	return plan.Have{
		Descriptor: model.Descriptor{Name: app.Name, Description: app.Description, ExportsPrefix: app.ExportsPrefix, Exports: app.Exports},
		Template:   app.Template, Graph: app.Graph, Instances: app.Instances, Statuses: app.Statuses, Recipes: app.Recipes,
		Scripts: app.Automation.Scripts,
	}
}

// Behind reports whether the instances and types of the deployment differ from those of a text, which need not be saved. It ignores files of
// recipes; Changes compares them.
func (v View) Behind(text *model.Application) bool {
	app := v.App
	if app.Graph == nil {
		return false
	}
	return !plan.Make(plan.Want{App: text, Recipes: app.Recipes, Template: app.Template}, app.Have()).Empty()
}

// View is the state of a deployment as the manager has it. Callers must not change what it refers to.
type View struct {
	App    App
	Faults []Fault
}

// ViewPart is what changed in a View: fields that did not change are missing. Its form belongs to one version of the program.
type ViewPart struct {
	Version uint64 `json:"version"`
	// Application is the operation that would create the application, as the manager stores it.
	Application []byte              `json:"application,omitempty"`
	Template    *manager.TemplateID `json:"template,omitempty"`
	Damaged     string              `json:"damaged,omitempty"`
	// Statuses are those of all instances if All is true, otherwise those that changed.
	Statuses []manager.Status `json:"statuses,omitempty"`
	All      bool             `json:"all,omitempty"`
	Faults   *[]Fault         `json:"faults,omitempty"`
	// Automation are the commands and rules, if they changed.
	Automation *manager.Automation `json:"automation,omitempty"`
}

// Since returns the difference to an earlier view.
func (v View) Since(last View) (ViewPart, error) {
	part := ViewPart{Version: v.App.Version}
	if v.App.Graph != last.App.Graph || !sameList(v.App.Instances, last.App.Instances) || !sameList(v.App.Recipes, last.App.Recipes) || v.App.Name != last.App.Name || v.App.Damaged != last.App.Damaged {
		text, err := encodeApp(v.App)
		if err != nil {
			return part, err
		}
		part.Application, part.Template, part.Damaged = text, &v.App.Template, v.App.Damaged
	}
	part.All = !slices.EqualFunc(v.App.Statuses, last.App.Statuses, func(a, b manager.Status) bool { return a.Path == b.Path })
	for i, st := range v.App.Statuses {
		if part.All || !reflect.DeepEqual(st, last.App.Statuses[i]) {
			part.Statuses = append(part.Statuses, st)
		}
	}
	if !reflect.DeepEqual(v.App.Automation, last.App.Automation) {
		part.Automation = &v.App.Automation
	}
	if !slices.Equal(v.Faults, last.Faults) {
		all := append([]Fault{}, v.Faults...) // none is an empty list, not null
		part.Faults = &all
	}
	return part, nil
}

// sameList reports whether two snapshots share a list, as those of the manager do until it changes.
func sameList[T any](a, b []T) bool { return len(a) == len(b) && (len(a) == 0 || &a[0] == &b[0]) }

func encodeApp(a App) ([]byte, error) {
	if a.Graph == nil {
		return manager.EncodeEvent(manager.Do{Op: manager.Create{}})
	}
	return manager.EncodeEvent(manager.Do{App: a.Name, Op: manager.Create{Recipes: a.Recipes, Template: &model.Application{
		Descriptor: model.Descriptor{Name: a.Name, Description: a.Description, ExportsPrefix: a.ExportsPrefix, Exports: a.Exports},
		Graph:      a.Graph, Instances: a.Instances,
	}}})
}

// With returns the view with a part applied.
func (v View) With(part ViewPart) (View, error) {
	v.App.Version = part.Version
	if part.Application != nil {
		app, err := decodeApp(part.Application)
		if err != nil {
			return v, err
		}
		app.Version, app.Statuses, app.Damaged, app.Automation = part.Version, v.App.Statuses, part.Damaged, v.App.Automation
		if part.Template != nil {
			app.Template = *part.Template
		}
		v.App = app
	}
	if part.Automation != nil {
		v.App.Automation = *part.Automation
	}
	switch {
	case part.All:
		v.App.Statuses = part.Statuses
	case len(part.Statuses) > 0:
		changed := map[string]manager.Status{}
		for _, st := range part.Statuses {
			changed[st.Path] = st
		}
		v.App.Statuses = slices.Clone(v.App.Statuses)
		for i, st := range v.App.Statuses {
			if now, is := changed[st.Path]; is {
				v.App.Statuses[i] = now
			}
		}
	}
	if part.Faults != nil {
		v.Faults = *part.Faults
	}
	return v, nil
}

func decodeApp(text []byte) (App, error) {
	event, err := manager.DecodeEvent(text)
	if err != nil {
		return App{}, err
	}
	do, _ := event.(manager.Do)
	create, is := do.Op.(manager.Create)
	if !is {
		return App{}, fmt.Errorf("read the application: it is %T", fsm.Event(event))
	}
	if create.Template == nil {
		return App{}, nil
	}
	d := create.Template.Descriptor
	return App{
		Summary: manager.Summary{Name: d.Name, Description: d.Description, ExportsPrefix: d.ExportsPrefix, Exports: d.Exports},
		Graph:   create.Template.Graph, Instances: create.Template.Instances, Recipes: create.Recipes,
	}, nil
}
