package main

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/roboconf/workbench/editor/compose"
	"github.com/roboconf/workbench/internal/scaffold"
	"github.com/roboconf/workbench/internal/shellword"
)

// fromCompose creates an application from a Compose file, and prints what could not be converted.
func (o newOptions) fromCompose(ctx context.Context, s streams, dir string) error {
	app, err := readCompose(ctx, s, o.compose, filepath.Base(dir))
	if err != nil {
		return err
	}
	if err := scaffold.FromCompose(dir, app); err != nil {
		return translate(s, dir, err)
	}
	counts := tellNotes(s, app.Notes)
	s.say("created %s: %d kept, %d changed, %d to write, %d left out (details in %s); open it with: roboconf %s", dir,
		counts[compose.Kept], counts[compose.Changed], counts[compose.ToDo], counts[compose.Left], filepath.Join(dir, "README.md"),
		shellword.File(dir))
	return nil
}

// readCompose converts Compose files; "-" is the standard input. Ctrl-C cancels, because a file may be a pipe without a
// writer; the pending read continues in the background.
func readCompose(ctx context.Context, s streams, files []string, name string) (*compose.Application, error) {
	var app *compose.Application
	failed, err := interruptible(ctx, func() (err error) {
		app, err = compose.ReadFrom(ctx, compose.Source{Files: files, Stdin: s.in}, name)
		return err
	})
	if err != nil {
		return nil, err // the pending read still uses app
	}
	return app, failed
}

// namedServices is how many services are named in one note.
const namedServices = 4

// tellNotes prints what was changed or left out. Notes that several services share are printed once.
func tellNotes(s streams, notes []compose.Note) (counts map[compose.Fate]int) {
	counts = map[compose.Fate]int{}
	var lines []compose.Note // without their services
	services := map[compose.Note][]string{}
	for _, n := range notes {
		counts[n.Fate]++
		if n.Fate == compose.Kept || n.Fate == compose.Idle {
			continue
		}
		same := compose.Note{Fate: n.Fate, Key: n.Key, Text: n.Text}
		if services[same] == nil {
			lines = append(lines, same)
		}
		services[same] = append(services[same], n.Service)
	}
	for _, n := range lines {
		who := services[n]
		if more := len(who) - namedServices; more > 0 {
			who = append(who[:namedServices:namedServices], fmt.Sprintf("%d more", more))
		}
		where := strings.TrimPrefix(strings.Join(append(who, n.Key), ", "), ", ")
		s.say("%-9s %s: %s", n.Fate, where, n.Text)
	}
	return counts
}
