package reach

import (
	"context"
	"errors"

	"github.com/roboconf/workbench/runtime/api"
)

// CheckLostState returns an error if a scope has containers whose state folder was deleted. Call it before telling the
// user that nothing is deployed.
func (h *Host) CheckLostState(ctx context.Context, scope Scope) error {
	switch {
	case len(scope.Own) > 0 || scope.Damaged != nil:
		return nil
	case scope.Project == nil:
		return h.checkLostState(ctx, "")
	}

	return h.checkLostState(ctx, scope.Project.Dir)
}

// checkLostState implements CheckLostState for a reference that has no record. The reference "" stands for all
// applications.
func (h *Host) checkLostState(ctx context.Context, reference string) error {
	ctx, disconnect := context.WithCancel(ctx)
	defer disconnect()

	c, err := h.ConnectLocal(ctx, reference)
	if err != nil {
		return nil // no deployment runs on such a system
	}

	if _, err := c.Status(ctx); !errors.Is(err, api.ErrNoDeployment) {
		return err
	}

	return nil
}
