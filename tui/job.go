package tui

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/pane/promote"
)

// jobs runs long tasks outside of the loop.
type jobs struct {
	*shared
	prefs *preferences
	job   *job // nil if no task is running
}

// job is a long task outside of the loop. At most one runs at a time.
type job struct {
	what     i18n.Text
	cancel   context.CancelFunc
	since    time.Time
	progress lastText
	build    i18n.Text // the progress of the images that it waits for
	askedIn  string    // the pane that waits for its question; "" for none
	replaced bool      // its result is ignored
}

func (j *job) doing() i18n.Text { return cmp.Or(j.build, j.progress.last(), j.what) }

// followBuild shows the progress of images in place of that of the job.
func (jb *jobs) followBuild(v *live.View) {
	if j := jb.job; j != nil {
		j.build = ""
		if v.Building {
			j.build = v.Pace
		}
	}
}

// lastText is the progress of a job. The job writes it, and the loop reads it for each frame.
type lastText struct {
	mu   sync.Mutex
	text i18n.Text
}

func (s *lastText) set(text i18n.Text) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.text = text
}

func (s *lastText) last() i18n.Text {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.text
}

// work runs do outside of the loop and shows its progress. then is called in the loop, unless the user cancelled the
// job.
func (jb *jobs) work(what i18n.Text, do live.Work, then func(error)) {
	if do == nil {
		then(nil)
		return
	}

	ctx, cancel := context.WithCancel(context.Background())
	j := &job{what: what, cancel: cancel, since: jb.cfg.Now()}
	jb.set(j)
	jb.later(func() tea.Msg {
		err := do(ctx, j.progress.set)
		cancelled := ctx.Err() != nil
		cancel()
		return outcome(func() {
			if j.replaced {
				return
			}

			if jb.job == j {
				jb.set(nil)
				jb.prefs.alertDone(j, err)
			}

			if cancelled && errors.Is(err, context.Canceled) {
				jb.message = pane.ShowStatus{Text: i18n.Textf("%s: cancelled", what)}
				return
			}

			then(err)
		})
	})
}

// abandon cancels the job that runs, if any, and ignores its result.
func (jb *jobs) abandon() {
	if j := jb.job; j != nil {
		j.replaced = true
		j.cancel()
		jb.set(nil)
	}
}

// set notes the job that runs; nil for none.
func (jb *jobs) set(j *job) {
	jb.job = j
	busy := promote.Busy{Reason: jb.busy()}
	if j != nil {
		busy.Progress = j.doing
	}

	jb.panes["promote"].Update(busy)
}

// busy explains why no other long task can start; "" if one can.
func (jb *jobs) busy() i18n.Text {
	if jb.job == nil {
		return ""
	}
	return i18n.Textf("%s goes on; Shift+F5 cancels it", jb.job.what)
}

// progress describes the job: a spinner, its last text, and its duration if it is long. The text is cut so that
// all fits into a number of columns.
func (jb *jobs) progress(room int) string {
	since := jb.cfg.Now().Sub(jb.job.since)
	doing := jb.job.doing()
	signs := []string{
		jb.th.Glyphs().Moving, jb.th.Glyphs().Started, jb.th.Glyphs().Moving, jb.th.Glyphs().NotDeployed,
	}
	text := signs[int(since/(250*time.Millisecond))%len(signs)] + " " + jb.th.Translate(doing)

	end := ""
	if since >= 2*time.Second {
		end = fmt.Sprintf(" %ds", int(since.Seconds()))
	}

	shortest := 8 // columns that the text keeps
	if jb.job.build != "" {
		shortest = min(cell.Width(text), 40)
	}

	if hint := jb.prefs.withKeyNames(jb.th.Translate("Shift+F5 cancels")); room-cell.Width(end+hint)-2 >= shortest {
		end += "  " + hint
	}

	return cell.Cut(text, max(room-cell.Width(end), 1), jb.th.Glyphs().Ellipsis) + end
}
