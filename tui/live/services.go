package live

import (
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/services"
)

// BuildState is the state of the latest build of a component in this terminal.
type BuildState int

// The build states.
const (
	NoBuild BuildState = iota
	Building
	BuildFailed
)

// ServiceCache caches the services of an application until its model changes. The zero value is ready to use.
type ServiceCache struct {
	graph     *model.Graph
	instances []*model.Instance
	services  *services.Map
}

// Of returns the services of an application. app may be nil.
func (f *ServiceCache) Of(app *model.Application) *services.Map {
	if app == nil || app.Graph == nil {
		return &services.Map{}
	}

	if f.graph != app.Graph || !slices.Equal(f.instances, app.Instances) {
		*f = ServiceCache{app.Graph, app.Instances, services.Of(app)}
	}

	return f.services
}

// OfRun returns the services of the application in a view. v may be nil.
func (f *ServiceCache) OfRun(v *View) *services.Map {
	if v == nil || v.App == nil {
		return f.Of(nil)
	}

	app := *v.App
	if v.Instances != nil {
		app.Instances = v.Instances
	}

	return f.Of(&app)
}
