package server

import (
	"context"
	"errors"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/release"
)

var errOtherPush = errors.New("another push is in progress")

// startReleaseWhenFree calls StartRelease, and first waits for any other push that is in progress. It returns the
// release number. Canceling ctx stops the wait, but not a release that has already started.
func (d managedApp) startReleaseWhenFree(
	ctx context.Context,
	w release.Wanted,
	approval api.Approval,
	send func(api.ApplyPart),
	approve func(deployment.Plan) error,
) (int, error) {
	for {
		var other i18n.Text

		number, err := d.StartRelease(context.WithoutCancel(ctx), w, func(c deployment.Plan) error {
			if !c.WaitsForOtherPush() {
				return approve(c)
			}

			// A missing confirmation is reported immediately. Other objections may disappear when the other push
			// finishes.
			if err := checkApproval(ctx, c.Summary(), approval); errors.Is(err, api.ErrConfirm) {
				return err
			}

			other = c.OtherPush()

			return errOtherPush
		})
		if !errors.Is(err, errOtherPush) {
			return number, err
		}

		send(api.ApplyPart{Kind: api.PartWaiting, Text: i18n.Textf("waiting for another deployment: %s", other)})

		if err := d.AwaitOtherPush(ctx); err != nil {
			return 0, err
		}
	}
}
