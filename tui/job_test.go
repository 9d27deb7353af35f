package tui

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/i18n"

	tea "charm.land/bubbletea/v2"
)

// A long task shows its progress, prevents other long tasks, and can be cancelled.
func TestWorkCanBeFollowedAndCancelled(t *testing.T) {
	d := opened(t)
	now := time.Unix(0, 0)
	d.m.cfg.Now = func() time.Time { return now }

	spoke := make(chan struct{})
	then := errors.New("nobody came back")
	d.m.jobs.start("making an image", func(ctx context.Context, progress func(i18n.Text)) error {
		progress("87 packages")
		close(spoke)
		<-ctx.Done()
		return ctx.Err()
	}, func(err error) { then = err })

	cmd := d.m.cmds[0]
	d.m.cmds = nil

	screen := func() string {
		d.m.needsRedraw = true
		d.m.View()
		return d.m.Grid().Plain()
	}

	if got := screen(); !strings.Contains(got, "making an image") || !strings.Contains(got, "Shift+F5 cancels") {
		t.Errorf("at the beginning\n%s", got)
	}

	ended := make(chan tea.Msg)
	go func() { ended <- cmd() }()
	<-spoke
	now = now.Add(3 * time.Second)

	if got := screen(); !strings.Contains(got, "87 packages 3s") {
		t.Errorf("after three seconds\n%s", got)
	}

	if _, off := d.m.runs.startTitle(); !strings.Contains(off.String(), "making an image goes on") {
		t.Errorf("F5 meanwhile: %q", off)
	}

	d.m.runs.cancelOrStop()
	d.m.Update(<-ended)
	if d.m.jobs.current != nil || then == nil ||
		!strings.Contains(d.m.message.Text.String(), "making an image: cancelled") {
		t.Errorf("cancelled: job %v, %v, told %q", d.m.jobs.current, then, d.m.message.Text)
	}
}
