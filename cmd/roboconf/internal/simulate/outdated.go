package simulate

import (
	"context"
	"os"
	"strings"

	"github.com/roboconf/workbench/catalogue/scaffold"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
)

// warnIfOutdated warns if a project has changes, such as in its Compose file, that are not in its model yet. An answer
// about that model would otherwise pass for one about the changed design.
func warnIfOutdated(ctx context.Context, s cli.Streams, dir string) {
	pending, err := scaffold.Refresh(ctx, dir, scaffold.RefreshOptions{LookupEnv: os.LookupEnv, DryRun: true})
	switch {
	case ctx.Err() != nil:
	case err != nil:
		s.Notify("the model cannot be updated from your files: %s", err)
	case len(pending.Changed) > 0:
		s.Notify("warning: this ignores your changes to %s; run roboconf init to bring them into the model",
			strings.Join(pending.Changed, ", "))
	}
}
