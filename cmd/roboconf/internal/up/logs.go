package up

import (
	"context"
	"time"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
)

// logPrinter prints the output of services and recipes. It prints each line once, even if the manager is restarted or
// replaced.
type logPrinter struct {
	out *writer
	// print prints a line, or skips it.
	print   func(api.LogLine)
	since   time.Time // older lines are not printed
	lastSeq uint64    // Seq of the last line that was read
	// isUnnumbered is set if the manager is too old to number its lines, and so cannot continue after a given line.
	isUnnumbered bool
}

// follow prints new lines until ctx is cancelled or the manager exits. After a cancellation, it fetches the remaining
// lines, which a slow reader of the output may have held back.
func (p *logPrinter) follow(ctx context.Context, c *client.Client) {
	err := client.Stream(ctx, c, api.GetLogs, api.LogQuery{Follow: true, After: p.lastSeq}, p.printLine)
	if ctx.Err() != nil {
		if p.isUnnumbered {
			return
		}
		err = client.Stream(context.WithoutCancel(ctx), c, api.GetLogs, api.LogQuery{After: p.lastSeq}, p.printLine)
	}

	if err != nil {
		p.out.notify("output of recipes may be missing: %s", err)
	}
}

// printLine records the position of a line, and prints the line unless it is older than the command.
func (p *logPrinter) printLine(l api.LogLine) error {
	p.lastSeq = l.Seq
	p.isUnnumbered = l.Seq == 0

	if !l.Time.Before(p.since) {
		p.print(l)
	}

	return nil
}
