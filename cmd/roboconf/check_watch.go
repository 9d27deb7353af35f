package main

import (
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"strings"

	"github.com/roboconf/workbench/editor/watch"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/diag"
)

// clearScreen clears the terminal, including the scrollback.
const clearScreen = "\x1b[H\x1b[2J\x1b[3J"

// looks returns a channel that receives a value when files may have changed.
func (g *checker) looks(ctx context.Context) <-chan watch.Look {
	looks := make(chan watch.Look, 1)
	for _, f := range g.folders {
		go func() {
			for look := range watch.Start(ctx, f.dir) {
				select {
				case looks <- look:
				default: // one pending value is enough
				}
			}
		}()
	}
	return looks
}

// follow checks at each value of looks, and prints only changed results. It returns the verdict of the last check.
func (o checkOptions) follow(ctx context.Context, s streams, g *checker, looks <-chan watch.Look) error {
	all, err := interruptible(ctx, g.look)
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
		now, err := interruptible(ctx, g.look)
		if err != nil {
			return o.verdict(all) // interrupted
		}
		if same(all, now) {
			continue
		}
		if isTerminal(s.out) {
			fmt.Fprint(s.out, clearScreen)
		}
		if err := o.report(s, now); err != nil {
			return err
		}
		s.say("%s", difference(language(s), all, now))
		all = now
	}
}

// same reports whether the findings are the same, places included.
func same(was, now []checked) bool {
	return maps.Equal(identities(was, diag.Problem.String), identities(now, diag.Problem.String))
}

// difference returns how many findings were fixed and how many are new. Moved findings are neither.
func difference(lang diag.Language, was, now []checked) string {
	a, b := identities(was, identity), identities(now, identity)
	fixed, came := 0, 0
	for key, n := range a {
		fixed += max(0, n-b[key])
	}
	for key, n := range b {
		came += max(0, n-a[key])
	}
	if fixed == 0 && came == 0 {
		return i18n.Text("same findings, at other places").In(lang)
	}
	return i18n.Text("fixed %d, new %d").In(lang, fixed, came)
}

// identity returns a key for a finding, without its lines.
func identity(p diag.Problem) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s\x00%s\x00%s\x00%s", p.Place.File, p.Level(), p.Code, p.On)
	for _, d := range p.Details {
		fmt.Fprintf(&b, "\x00%s\x00%s", d.Kind, d.Text)
	}
	return b.String()
}

// identities counts findings.
func identities(all []checked, of func(diag.Problem) string) map[string]int {
	n := map[string]int{}
	for _, c := range all {
		for _, p := range c.problems {
			n[filepath.Clean(c.dir)+"\x00"+of(p)]++
		}
	}
	return n
}
