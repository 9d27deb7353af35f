package imaging

import (
	"context"
	"errors"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
)

// Resend sends the images of an earlier release that the server of an environment on one server has lost, as far as
// this host still has them. It returns false if it could not look for them.
func (b Build) Resend(ctx context.Context, images []api.PlanImage) (bool, error) {
	if !b.isForRemoteServer() {
		return false, nil
	}

	for _, image := range images {
		err := b.sendIfMissing(ctx, image.Name, image.ID, func(e *docker.Engine, _ string) (bool, error) {
			there, err := e.Has(ctx, image.ID)
			if there {
				b.Progress(i18n.Textf("the server no longer has %s; sending it again", image.Name))
			}

			return there, err
		})

		hasNoEngine := errors.Is(err, docker.ErrNoEngine) || errors.Is(err, docker.ErrPermission)
		if hasNoEngine {
			return false, nil
		}
		if err != nil {
			return false, err
		}
	}

	return true, nil
}
