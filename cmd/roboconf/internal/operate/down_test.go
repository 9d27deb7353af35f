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
	err := downOptions{streams: cli.Streams{Out: &screen, Err: &screen}}.remove(ctx, d, api.RemovalRequest{})
	const want = "may still exist and cost money. To remove them, run `roboconf destroy shop -e staging` again"
	if err == nil || !strings.Contains(screen.String(), want) {
		t.Errorf("%v: %s", err, &screen)
	}
}
