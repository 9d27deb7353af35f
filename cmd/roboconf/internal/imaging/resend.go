package imaging

import (
	"context"
	"errors"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
)

// PlanWithImages returns the plan for a query. If the server of an environment on one server has lost images of an
// earlier release, it first sends the images that this host still has. The manager refuses the plan if others are
// missing.
func (b Build) PlanWithImages(ctx context.Context, c *client.Client, q api.PlanQuery) (api.Plan, error) {
	p, err := client.Get(ctx, c, api.GetPlan, q)
	if err != nil || len(p.MissingImages) == 0 || !b.isForRemoteServer() {
		return p, err
	}

	for _, image := range p.MissingImages {
		err := b.sendIfMissing(ctx, image.Name, image.ID, func(e *docker.Engine, _ string) (bool, error) {
			there, err := e.Has(ctx, image.ID)
			if there {
				b.Progress(i18n.Textf("the server no longer has %s, so it is sent again", image.Name))
			}

			return there, err
		})

		hasNoEngine := errors.Is(err, docker.ErrNoEngine) || errors.Is(err, docker.ErrPermission)
		if hasNoEngine {
			return p, nil
		}
		if err != nil {
			return p, err
		}
	}

	return client.Get(ctx, c, api.GetPlan, q)
}
