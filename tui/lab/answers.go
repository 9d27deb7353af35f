package lab

import (
	"context"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/workflow"
)

// approvalOf returns the approval of a plan that the user has accepted in its dialog. If the plan needs the name of the
// environment, the context has what the user has typed.
func approvalOf(ctx context.Context, p workflow.Proposal) workflow.Approval {
	return workflow.Approval{Confirmed: !p.NeedsName() || api.CallerOf(ctx).Confirmed == p.Confirm}
}

// dialogAnswers are the answers of a user who has accepted a plan in its dialog, which shows every use of the host.
type dialogAnswers struct{}

// Approve accepts the plan.
func (dialogAnswers) Approve(context.Context, workflow.Proposal) (workflow.Approval, error) {
	return workflow.Approval{}, nil
}

// Trust allows the uses of the host.
func (dialogAnswers) Trust(context.Context, workflow.Proposal) error { return nil }

// StoreSecrets stores nothing. The manager then refuses the plan, and says how to store them.
func (dialogAnswers) StoreSecrets(context.Context, []string) error { return nil }

// CopyVolumes declines, because the dialog does not offer it.
func (dialogAnswers) CopyVolumes(context.Context, workflow.Proposal) (bool, error) { return false, nil }

// errNeedsDialog ends a reload whose plan the user must see first.
var errNeedsDialog = i18n.Errorf("the plan needs the user's approval")

// deferredAnswers are the answers during a live reload. The terminal cannot wait for its user, so it ends the reload
// at the first question, and opens the dialog of the plan.
type deferredAnswers struct{ dialogAnswers }

// Approve returns errNeedsDialog.
func (deferredAnswers) Approve(context.Context, workflow.Proposal) (workflow.Approval, error) {
	return workflow.Approval{}, errNeedsDialog
}

// Trust returns errNeedsDialog.
func (deferredAnswers) Trust(context.Context, workflow.Proposal) error { return errNeedsDialog }
