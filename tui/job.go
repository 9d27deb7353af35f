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
type jobRunner struct {
	*shared
	prefs   *preferences
	current *job // nil if no task is running
}

// job is a long task that runs in the background. At most one job runs at a time.
type job struct {
	title     i18n.Text
	cancel    context.CancelFunc
	startTime time.Time
	progress  progressText
	// buildProgress is the progress of the image builds that the job waits for.
	buildProgress i18n.Text
	// questionPane is the ID of the pane in which the user waits for the job's question, or "".
	questionPane string
	// abandoned is true if the result of the job is ignored.
	abandoned bool
}

// statusText returns the most specific description of what the job is doing.
func (j *job) statusText() i18n.Text { return cmp.Or(j.buildProgress, j.progress.get(), j.title) }

// updateBuildProgress shows the progress of image builds in place of the job's own progress.
func (jr *jobRunner) updateBuildProgress(v *live.View) {
	if j := jr.current; j != nil {
		j.buildProgress = ""
		if v.Building {
			j.buildProgress = v.Pace
		}
	}
}

// progressText holds the latest progress message of a job. The job writes it, and the event loop reads it for each
// frame.
type progressText struct {
	mu   sync.Mutex
	text i18n.Text
}

func (s *progressText) set(text i18n.Text) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.text = text
}

func (s *progressText) get() i18n.Text {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.text
}

// start runs work as a job in the background and shows its progress. Afterwards the event loop calls then, unless the
// user has cancelled the job. If work is nil, then is called immediately.
func (jr *jobRunner) start(title i18n.Text, work live.Work, then func(error)) {
	if work == nil {
		then(nil)
		return
	}

	ctx, cancel := context.WithCancel(context.Background())
	j := &job{title: title, cancel: cancel, startTime: jr.cfg.Now()}
	jr.setCurrent(j)
	jr.queueCmd(func() tea.Msg {
		err := work(ctx, j.progress.set)
		cancelled := ctx.Err() != nil
		cancel()
		return callbackMsg(func() {
			if j.abandoned {
				return
			}

			if jr.current == j {
				jr.setCurrent(nil)
				jr.prefs.notifyJobDone(j, err)
			}

			if cancelled && errors.Is(err, context.Canceled) {
				jr.message = pane.ShowStatus{Text: i18n.Textf("%s: cancelled", title)}
				return
			}

			then(err)
		})
	})
}

// abandon cancels the running job, if any, and ignores its result.
func (jr *jobRunner) abandon() {
	if j := jr.current; j != nil {
		j.abandoned = true
		j.cancel()
		jr.setCurrent(nil)
	}
}

// setCurrent records the running job, which may be nil, and tells the Promote pane about it.
func (jr *jobRunner) setCurrent(j *job) {
	jr.current = j
	busy := promote.Busy{Reason: jr.whyBusy()}
	if j != nil {
		busy.Progress = j.statusText
	}

	jr.panes["promote"].Update(busy)
}

// whyBusy returns the reason why no other job can start, or "" if one can.
func (jr *jobRunner) whyBusy() i18n.Text {
	if jr.current == nil {
		return ""
	}
	return i18n.Textf("%s goes on; Shift+F5 cancels it", jr.current.title)
}

// progressLine describes the running job with a spinner, its latest message and, if it takes long, its duration. The
// message is cut so that the line fits into width columns.
func (jr *jobRunner) progressLine(width int) string {
	elapsed := jr.cfg.Now().Sub(jr.current.startTime)
	status := jr.current.statusText()
	spinner := []string{
		jr.theme.Glyphs().Moving, jr.theme.Glyphs().Started, jr.theme.Glyphs().Moving, jr.theme.Glyphs().NotDeployed,
	}
	text := spinner[int(elapsed/(250*time.Millisecond))%len(spinner)] + " " + jr.theme.Translate(status)

	suffix := ""
	if elapsed >= 2*time.Second {
		suffix = fmt.Sprintf(" %ds", int(elapsed.Seconds()))
	}

	minWidth := 8 // the minimum width of the message
	if jr.current.buildProgress != "" {
		minWidth = min(cell.Width(text), 40)
	}

	hint := jr.prefs.withKeyNames(jr.theme.Translate("Shift+F5 cancels"))
	if width-cell.Width(suffix+hint)-2 >= minWidth {
		suffix += "  " + hint
	}

	return cell.Cut(text, max(width-cell.Width(suffix), 1), jr.theme.Glyphs().Ellipsis) + suffix
}
