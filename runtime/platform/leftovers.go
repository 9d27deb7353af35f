package platform

import (
	"context"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/target"
)

// removePause is the pause before another attempt to remove a resource that a cloud still considers in use.
const removePause = 2 * time.Second

// ReportProgress calls Progress, unless it is nil.
func (d Deployment) ReportProgress(text i18n.Text) {
	if d.Progress != nil {
		d.Progress(text)
	}
}

// RemoveLeftovers removes the resources that the deployment left in a target, except for those marked as kept. It
// retries until nothing is left or the time limit has passed, because one resource may depend on another for a while.
func (d Deployment) RemoveLeftovers(ctx context.Context, c target.Cleaner, properties map[string]string) error {
	p, err := d.Secrets.Resolve(properties)
	if err != nil {
		return err
	}

	// An invalid limit must not prevent a removal.
	limits, _ := target.LimitsOf(p, target.DefaultLimits())
	deadline := time.Now().Add(limits.Deleting)
	tried := map[string]bool{}
	for {
		left, err := c.Leftovers(ctx, p, d.Domain)
		left = slices.DeleteFunc(left, func(l target.Leftover) bool { return l.Kept || l.Key.Domain != d.Domain })
		if err == nil && len(left) == 0 {
			return nil
		}

		again := err != nil
		for _, l := range left {
			what := l.Kind + " " + l.ID
			again = again || tried[what]
			if !tried[what] {
				d.ReportProgress(i18n.Textf("removing the %s", what))
			}

			tried[what] = true

			if failed := c.Remove(ctx, p, l); failed != nil && (err == nil || target.MayRetry(err)) {
				err = i18n.Errorf("remove the %s: %w", what, failed)
			}
		}

		switch over := time.Now().After(deadline); {
		case err != nil && (over || !target.MayRetry(err)):
			return err
		case over:
			return stillExistsError(left[0], limits.Deleting)
		case again || err != nil:
			if err := retry.Sleep(ctx, removePause); err != nil {
				return err
			}
		}
	}
}

// RemoveLeftover removes one leftover, and waits until it is gone. The secrets in properties must already be resolved.
func RemoveLeftover(ctx context.Context, c target.Cleaner, properties map[string]string, l target.Leftover) error {
	if err := c.Remove(ctx, properties, l); err != nil {
		return err
	}

	// An invalid limit must not prevent a removal.
	limits, _ := target.LimitsOf(properties, target.DefaultLimits())
	deadline := time.Now().Add(limits.Deleting)
	same := func(other target.Leftover) bool {
		return other.Key == l.Key && other.Kind == l.Kind && other.ID == l.ID
	}
	for {
		left, err := c.Leftovers(ctx, properties, l.Key.Domain)
		switch over := time.Now().After(deadline); {
		case err == nil && !slices.ContainsFunc(left, same):
			return nil
		case err != nil && (over || !target.MayRetry(err)):
			return err
		case over:
			return stillExistsError(l, limits.Deleting)
		}

		if err := retry.Sleep(ctx, removePause); err != nil {
			return err
		}
	}
}

func stillExistsError(l target.Leftover, after time.Duration) error {
	return i18n.Errorf("remove the %s %s: it is still there after %s", i18n.FromKey(l.Kind), l.ID, after)
}
