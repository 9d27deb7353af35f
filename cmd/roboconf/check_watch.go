package main

import (
	"context"
	"fmt"

	"github.com/roboconf/workbench/cmd/roboconf/internal/checker"
	"github.com/roboconf/workbench/editor/watch"
)

// clearScreen clears the terminal, including the scrollback.
const clearScreen = "\x1b[H\x1b[2J\x1b[3J"

// follow checks at each value of looks, and prints only changed results. It returns the verdict of the last check.
func (o checkOptions) follow(ctx context.Context, s streams, g *checker.Checker, looks <-chan watch.Look) error {
	all, err := interruptible(ctx, g.Check)
	if err != nil {
		return err
	}
	if err := o.report(s, all); err != nil {
		return err
	}
	s.tell("watching for changes; press Ctrl-C to stop")
	polling := "" // why changes may be detected late
	for {
		select {
		case <-ctx.Done():
			return o.verdict(all)
		case look, open := <-looks:
			if !open {
				return o.verdict(all)
			}
			if look.Polling != "" && look.Polling != polling {
				s.say("%s", look.Polling)
			}
			polling = look.Polling
		}
		now, err := interruptible(ctx, g.Check)
		if err != nil {
			return o.verdict(all) // interrupted
		}
		if checker.Same(all, now) {
			continue
		}
		if isTerminal(s.out) {
			fmt.Fprint(s.out, clearScreen)
		}
		if err := o.report(s, now); err != nil {
			return err
		}
		s.say("%s", checker.Difference(language(s), all, now))
		all = now
	}
}
