package cloud

import (
	"context"
	"slices"

	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/ssh"
)

// Place chooses hosts for the new machines whose target is a pool of existing hosts. It ignores all other machines.
func (c *provider) Place(ctx context.Context, q platform.Placement) platform.Places {
	q.Machines = slices.DeleteFunc(slices.Clone(q.Machines), func(m manager.Machine) bool {
		return platform.HandlerOf(target.For(c.Target, m.Path, m.Component)) != ssh.Name
	})
	if len(q.Machines) == 0 {
		return platform.Places{}
	}
	return c.hosts.Place(ctx, q)
}

// Hosts returns the record of which existing hosts have the data of machines.
func (c *provider) Hosts() platform.Hosts { return c.hosts }
