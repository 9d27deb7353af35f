package platform

import (
	"context"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/target"
)

// removePause is the time before another attempt to remove what a cloud still counts as used.
const removePause = 2 * time.Second

// ReportProgress calls Progress, if there is one.
func (d Deployment) ReportProgress(text i18n.Text) {
	if d.Progress != nil {
		d.Progress(text)
	}
}

// RemoveLeftovers removes what the deployment left in a target, except for what is kept. It tries until nothing is
// left, because one resource may hold on to another one for a while.
func (d Deployment) RemoveLeftovers(ctx context.Context, c target.Cleaner, properties map[string]string) error {
	p, err := d.Secrets.Resolve(properties)
	if err != nil {
		return err
	}

	limits, _ := target.LimitsOf(p, target.DefaultLimits()) // a wrong limit must not prevent a removal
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
			return stillThere(left[0], limits.Deleting)
		case again || err != nil:
			if err := retry.Sleep(ctx, removePause); err != nil {
				return err
			}
		}
	}
}

// RemoveLeftover removes one leftover, and waits until it is gone. The secrets in properties are resolved.
func RemoveLeftover(ctx context.Context, c target.Cleaner, properties map[string]string, l target.Leftover) error {
	if err := c.Remove(ctx, properties, l); err != nil {
		return err
	}

	limits, _ := target.LimitsOf(properties, target.DefaultLimits()) // a wrong limit must not prevent a removal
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
			return stillThere(l, limits.Deleting)
		}

		if err := retry.Sleep(ctx, removePause); err != nil {
			return err
		}
	}
}

func stillThere(l target.Leftover, after time.Duration) error {
	return i18n.Errorf("remove the %s %s: it is still there after %s", i18n.FromKey(l.Kind), l.ID, after)
}
