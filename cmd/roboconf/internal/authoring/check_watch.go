package authoring

import (
	"context"
	"fmt"

	"github.com/roboconf/workbench/cmd/roboconf/internal/checker"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/editor/watch"
	"github.com/roboconf/workbench/internal/i18n"
)

// clearScreen clears the terminal, including the scrollback.
const clearScreen = "\x1b[H\x1b[2J\x1b[3J"

// watchAndReport checks the applications again after each scan, and prints the results only if they changed. It returns
// the exit error of the last check.
func (o checkOptions) watchAndReport(
	ctx context.Context, s cli.Streams, h *reach.Host, chk *checker.Checker, scans <-chan watch.Rescan,
) error {
	results, err := cli.Interruptible(ctx, chk.Check)
	if err != nil {
		return err
	}

	if err := o.printFindings(s, h, results); err != nil {
		return err
	}

	s.Notify("watching for changes; press Ctrl-C to stop")
	var polling i18n.Text // why changes may be detected late
	for {
		select {
		case <-ctx.Done():
			return o.exitError(results)

		case scan, open := <-scans:
			if !open {
				return o.exitError(results)
			}

			if scan.Polling != "" && scan.Polling != polling {
				s.Notify("%s", scan.Polling)
			}

			polling = scan.Polling
		}

		latest, err := cli.Interruptible(ctx, chk.Check)
		if err != nil {
			return o.exitError(results) // interrupted
		}
		if checker.Same(results, latest) {
			continue
		}

		if cli.IsTerminal(s.Out) {
			fmt.Fprint(s.Out, clearScreen)
		}

		if err := o.printFindings(s, h, latest); err != nil {
			return err
		}

		s.Notify("%s", checker.Difference(s.Language(), results, latest))
		results = latest
	}
}
