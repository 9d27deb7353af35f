package cloud

import (
	"context"
	"slices"

	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/platform"
)

// PlanPorts plans the published ports of the machines that are containers. It ignores all other machines.
func (c *provider) PlanPorts(ctx context.Context, q platform.PortQuery) (platform.PortPlan, error) {
	if c.containers == nil {
		return platform.PortPlan{}, nil
	}

	elsewhere := func(m manager.Machine) bool { return c.delegateForInstance(m.Path, m.Component) != c.containers }
	q.Machines = slices.DeleteFunc(slices.Clone(q.Machines), elsewhere)
	return c.containers.PlanPorts(ctx, q)
}

// ForgetPorts drops the ports that were recorded for the containers of an application.
func (c *provider) ForgetPorts(app string) error {
	if c.containers == nil {
		return nil
	}
	return c.containers.ForgetPorts(app)
}
