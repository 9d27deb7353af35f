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

// jobRunner runs long tasks in the background.
type jobs struct {
	*shared
	prefs *preferences
	job   *job // nil if no task is running
}

// job is a long task that runs in the background. At most one job runs at a time.
type job struct {
	what     i18n.Text
	cancel   context.CancelFunc
	since    time.Time
	progress lastText
	// buildProgress is the progress of the image builds that the job waits for.
	build i18n.Text
	// questionPane is the ID of the pane in which the user waits for the job's question, or "".
	askedIn string
	// abandoned is true if the result of the job is ignored.
	replaced bool
}

// statusText returns the most specific description of what the job is doing.
func (j *job) doing() i18n.Text { return cmp.Or(j.build, j.progress.last(), j.what) }

// updateBuildProgress shows the progress of image builds in place of the job's own progress.
func (jb *jobs) followBuild(v *live.View) {
	if j := jb.job; j != nil {
		j.build = ""
		if v.Building {
			j.build = v.Pace
		}
	}
}

// progressText holds the latest progress message of a job. The job writes it, and the event loop reads it for each
// frame.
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

// start runs work as a job in the background and shows its progress. Afterwards the event loop calls then, unless the
// user has cancelled the job. If work is nil, then is called immediately.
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

// abandon cancels the running job, if any, and ignores its result.
func (jb *jobs) abandon() {
	if j := jb.job; j != nil {
		j.replaced = true
		j.cancel()
		jb.set(nil)
	}
}

// setCurrent records the running job, which may be nil, and tells the Promote pane about it.
func (jb *jobs) set(j *job) {
	jb.job = j
	busy := promote.Busy{Reason: jb.busy()}
	if j != nil {
		busy.Progress = j.doing
	}

	jb.panes["promote"].Update(busy)
}

// whyBusy returns the reason why no other job can start, or "" if one can.
func (jb *jobs) busy() i18n.Text {
	if jb.job == nil {
		return ""
	}
	return i18n.Textf("%s goes on; Shift+F5 cancels it", jb.job.what)
}

// progressLine describes the running job with a spinner, its latest message and, if it takes long, its duration. The
// message is cut so that the line fits into width columns.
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

	shortest := 8 // the minimum width of the message
	if jb.job.build != "" {
		shortest = min(cell.Width(text), 40)
	}

	if hint := jb.prefs.withKeyNames(jb.th.Translate("Shift+F5 cancels")); room-cell.Width(end+hint)-2 >= shortest {
		end += "  " + hint
	}

	return cell.Cut(text, max(room-cell.Width(end), 1), jb.th.Glyphs().Ellipsis) + end
}
