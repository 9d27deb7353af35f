package reach

import (
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/platform/container"
)

// unpreparedPlanner returns a function that connects to a local gateway, which makes the plans of an environment on one
// server until that server has a container engine.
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
