package container

import (
	"context"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
)

var _ platform.OneOffRunner = (*Provider)(nil)

// RunOneOff implements platform.OneOffRunner.
func (p *Provider) RunOneOff(ctx context.Context, m platform.Machine, t platform.Terminal, q target.OneOff) error {
	return p.machines.RunOneOff(ctx, target.Spec{Key: m.Key, ID: m.ID}, docker.Terminal(t), q)
}

// RemoveOneOffs implements platform.OneOffRunner.
func (p *Provider) RemoveOneOffs(ctx context.Context, app string) error {
	return withEngine(ctx, p.engines, func(e *docker.Engine) error {
		return e.RemoveOneOffs(ctx, p.deployment.Domain, app)
	})
}
