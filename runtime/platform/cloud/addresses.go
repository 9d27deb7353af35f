package cloud

import (
	"context"

	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
)

var _ platform.HostAddresser = (*provider)(nil)

// HostAddresses returns the address that a host has to export, and the address of its SSH server. It serves only the
// machines that are existing hosts.
func (c *provider) HostAddresses(ctx context.Context, m manager.Machine) (exported, reached string) {
	return c.hosts.HostAddresses(ctx, m)
}

// ApplyAddress restarts the agent of a host with the address that it has to export.
func (c *provider) ApplyAddress(ctx context.Context, s target.Spec) error {
	return c.hosts.ApplyAddress(ctx, s)
}
