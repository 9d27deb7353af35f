package cloud

import (
	"context"
	"errors"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

// Remove removes the resources that the deployment created in its clouds, except for the volumes that are kept.
func (c *provider) Remove(ctx context.Context) (err error) {
	for _, p := range c.Targets() {
		if !c.Boots(p) {
			continue
		}

		failed := c.RemoveLeftovers(ctx, c.machines, p)

		// An account with only the permissions that commit 7c6d33f required may be refused here, which is not an error.
		if failed != nil && !target.OverSSH(p) && target.ClassOf(failed) == target.Credentials {
			c.ReportProgress(i18n.Textf("%s; roboconf orphans shows what is left", failed))
		} else {
			err = errors.Join(err, failed)
		}
	}

	if c.containers != nil {
		err = errors.Join(err, c.containers.Remove(ctx))
	}

	return err
}
