package cloud

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
)

// removePause is the time before another attempt to remove what a cloud still counts as used.
const removePause = 2 * time.Second

// Remove removes what the deployment made in its clouds, except for the volumes that are kept.
func (c *provider) Remove(ctx context.Context) (err error) {
	for _, p := range c.Targets() {
		if !c.Boots(p) {
			continue
		}
		failed := c.removeLeftovers(ctx, p)
		if failed != nil && !target.OverSSH(p) && target.ClassOf(failed) == target.Credentials { // the rights of 7c6d33f
			c.progress(failed.Error() + "; roboconf orphans shows what is left")
		} else {
			err = errors.Join(err, failed)
		}
	}
	if c.containers != nil {
		err = errors.Join(err, c.containers.Remove(ctx))
	}
	return err
}

func (c *provider) progress(text string) {
	if c.Progress != nil {
		c.Progress(text)
	}
}

// removeLeftovers lists and removes until nothing is left, because one resource may hold on to another one for a while.
func (c *provider) removeLeftovers(ctx context.Context, properties map[string]string) error {
	p, err := platform.ResolveSecrets(properties)
	if err != nil {
		return err
	}
	limits, _ := target.LimitsOf(p, target.DefaultLimits()) // a wrong limit must not prevent a removal
	deadline, tried := time.Now().Add(limits.Deleting), map[string]bool{}
	for {
		left, err := c.machines.Leftovers(ctx, p, c.Domain)
		left = slices.DeleteFunc(left, func(l target.Leftover) bool { return l.Kept || l.Key.Domain != c.Domain })
		if err == nil && len(left) == 0 {
			return nil
		}
		again := err != nil
		for _, l := range left {
			what := l.Kind + " " + l.ID
			if again = again || tried[what]; !tried[what] {
				c.progress("removing the " + what)
			}
			tried[what] = true
			if failed := c.machines.Remove(ctx, p, l); failed != nil && (err == nil || target.MayRetry(err)) {
				err = fmt.Errorf("remove the %s: %w", what, failed)
			}
		}
		switch over := time.Now().After(deadline); {
		case err != nil && (over || !target.MayRetry(err)):
			return err
		case over:
			return fmt.Errorf("remove the %s %s: it is still there after %s", left[0].Kind, left[0].ID, limits.Deleting)
		case again || err != nil:
			if err := target.Pause(ctx, removePause); err != nil {
				return err
			}
		}
	}
}
