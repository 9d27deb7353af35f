package operate

import (
	"context"
	"strings"
	"testing"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach/reachtest"
	"github.com/roboconf/workbench/runtime/api"
)

func TestInterruptedDestroySaysWhatIsLeft(t *testing.T) {
	d := reach.Deployed{
		Client:      reachtest.ConnectStaging(t, "", "handler = local\n"),
		Source:      "shop",
		Environment: "staging",
	}

	ctx, cancel := context.WithCancel(t.Context())
	cancel()

	var screen strings.Builder
	err := removeDeployment(ctx, cli.Streams{Out: &screen, Err: &screen}, d, api.RemovalRequest{})
	const want = "machines may be left, and cost money; to remove them, run roboconf destroy shop --at staging again"
	if err == nil || !strings.Contains(screen.String(), want) {
		t.Errorf("%v: %s", err, &screen)
	}
}
