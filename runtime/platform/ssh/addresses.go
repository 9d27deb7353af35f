package ssh

import (
	"context"

	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/target"
)

// HostAddresses returns the address that the host of a machine has to export, and the address of its SSH server. An
// unknown address is "".
func (p *Provider) HostAddresses(ctx context.Context, m manager.Machine) (exported, reached string) {
	properties := p.Properties(m, nil)
	if !p.resolveSecrets(properties, map[string]string{}) {
		return "", ""
	}
	return p.machines.Addresses(ctx, properties, m.MachineID)
}

// ApplyAddress restarts the agent of a host with the address that it has to export.
func (p *Provider) ApplyAddress(ctx context.Context, s target.Spec) error {
	return p.UpgradeAgent(ctx, s)
}
