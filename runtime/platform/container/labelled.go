package container

import (
	"context"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/runtime/platform"
)

var _ platform.ApplicationFinder = (*Provider)(nil)

// Applications returns the applications for which the user of the deployment has containers on the engine, according to
// their labels.
func (p *Provider) Applications(ctx context.Context) ([]platform.LabelledApplication, error) {
	var list []platform.LabelledApplication

	err := withEngine(ctx, p.engines, func(e *docker.Engine) error {
		found, err := e.DeployedBy(ctx, p.deployment.User.ID)
		for _, d := range found {
			list = append(list, platform.LabelledApplication{
				Domain:      d.Domain,
				Name:        d.App,
				Source:      d.Owner.Source,
				Environment: d.Owner.Environment,
				Engine:      e.Host(),
			})
		}

		return err
	})

	return list, err
}
