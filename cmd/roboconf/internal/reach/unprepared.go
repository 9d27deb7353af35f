package reach

import (
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/platform/container"
)

// unpreparedPlanner returns what makes the plans of an environment until its one server has an engine.
func (h *Host) unpreparedPlanner(
	dir string, e environment.Environment,
) (connect func() (*client.Client, func() error), err error) {
	g, err := h.LocalGateway(deployment.In(dir, e.Name))
	if err != nil {
		return nil, err
	}

	address := e.Manager.Name()
	if e.Manager.InCloud() {
		address = ""
	}

	g.Options.Platforms = append(platform.Registry{container.Unprepared(address)}, h.Platforms()...)
	g.Folder = true
	return g.Connect, nil
}
