package display

import (
	"strings"
	"testing"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

// An upgrade of the outdated instances would finish the release that was aborted.
func TestAbortedRolloutWithoutAWayBackIsAProblem(t *testing.T) {
	st := api.Status{
		Source:    "shop",
		Rollout:   manager.RolloutStatus{ID: 1, State: manager.RolloutAborted, Back: true},
		Instances: []api.Instance{{State: lifecycle.DeployedStarted, Upgrade: "restart", Weight: new(100)}},
	}

	var text strings.Builder
	writeRelease(cli.Streams{Out: &text}, st)
	if Complete(st) ||
		!strings.Contains(text.String(), "To roll back: roboconf rollback") {
		t.Error(text.String())
	}
}
