package up

import (
	"context"
	"time"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
)

// logPrinter prints the output of recipes for up --logs, each line once, over all managers of the deployment.
type logPrinter struct {
	out   *writer
	begun time.Time // of the command; older lines are not printed
	after uint64    // Seq of the last line that was read
	// unnumbered is set if the manager is of a version that cannot continue after a line.
	unnumbered bool
}

// follow prints new lines until ctx or the manager ends, then those that the reader of the output was too slow for.
func (p *logPrinter) follow(ctx context.Context, c *client.Client) {
	err := client.Stream(ctx, c, api.GetLogs, api.LogQuery{Follow: true, After: p.after}, p.print)
	if ctx.Err() != nil {
		if p.unnumbered {
			return
		}
		err = client.Stream(context.WithoutCancel(ctx), c, api.GetLogs, api.LogQuery{After: p.after}, p.print)
	}

	if err != nil {
		p.out.notify("output of recipes may be missing: %s", err)
	}
}

func (p *logPrinter) print(l api.LogLine) error {
	p.after = l.Seq
	p.unnumbered = l.Seq == 0

	if !l.Time.Before(p.begun) {
		p.out.printed(l)
	}

	return nil
}
