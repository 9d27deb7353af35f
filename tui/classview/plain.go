package classview

import (
	"bufio"
	"context"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/course/class"
	"github.com/roboconf/workbench/internal/i18n"
)

const commandHelp i18n.Text = "Commands: list, remove NAME, quit"

// RunPlain runs the view in plain text mode until ctx is cancelled or the trainer quits. It reads commands from in, and
// passes what needs attention to report. It continues after the end of its input, so that a class can run in the
// background.
func RunPlain(ctx context.Context, cfg Config, in io.Reader, report func(i18n.Text)) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	typed := make(chan string)
	go func() {
		for lines := bufio.NewScanner(in); lines.Scan(); {
			select {
			case typed <- strings.TrimSpace(lines.Text()):
			case <-ctx.Done():
				return
			}
		}
	}()

	room, _ := cfg.Source.Room() // the loop below reports the error
	lines := append(cfg.invitationLines(room.Code), commandHelp)
	var before []class.Row
	for failed := false; ; {
		room, err := cfg.Source.Room()
		if err != nil && !failed {
			lines = append(lines, i18n.FromError(err))
		}

		rows := room.Rows(cfg.Now(), class.ByName)
		for _, line := range append(lines, notableChanges(before, rows)...) {
			report(line)
		}

		lines = nil
		before = rows
		failed = err != nil

		select {
		case <-ctx.Done():
			return
		case <-time.After(refreshInterval):
		case line := <-typed:
			if line == "quit" || line == "q" {
				return
			}
			lines = cfg.runCommand(line)
		}
	}
}

// runCommand executes a line that the trainer typed, and returns the lines to print.
func (c Config) runCommand(line string) []i18n.Text {
	room, _ := c.Source.Room() // the loop in Speak reports the error
	name, removes := strings.CutPrefix(line, "remove ")
	if line == "" || line == "list" {
		return Lines(room, c.Now())
	} else if !removes {
		return []i18n.Text{commandHelp}
	}

	for _, s := range room.Students {
		if strings.EqualFold(s.Label, strings.TrimSpace(name)) {
			if err := c.Source.Remove(s.ID); err != nil {
				return []i18n.Text{i18n.FromError(err)}
			}
			return nil
		}
	}

	return []i18n.Text{i18n.Textf("no student is called %q; list shows the names", name)}
}

// notableChanges returns the changes that are worth interrupting the trainer for. Every step of 30 students would be
// too much to listen to.
func notableChanges(before, now []class.Row) (lines []i18n.Text) {
	notable := func(r class.Row) bool { return r.State != class.Working && r.State != class.Idle }
	find := func(rows []class.Row, id string) int {
		return slices.IndexFunc(rows, func(r class.Row) bool { return r.ID == id })
	}
	for _, r := range now {
		if i := find(before, r.ID); i < 0 || (r.State != before[i].State && (notable(r) || notable(before[i]))) {
			lines = append(lines, describeRow(r))
		}
	}

	for _, r := range before {
		if find(now, r.ID) < 0 {
			lines = append(lines, i18n.Textf("%s is no longer in the class", r.Name))
		}
	}

	return lines
}
