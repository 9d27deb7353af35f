package tui

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/i18n"

	tea "charm.land/bubbletea/v2"
)

// The end of a long task triggers the configured notification if the user looks at something else. Otherwise nothing
// is written.
func TestLongWorkCallsBack(t *testing.T) {
	for _, tt := range []struct {
		how  string
		away bool
		lens Lens
		last time.Duration
		want string
		err  error
	}{
		{"", true, Run, time.Minute, "", nil},
		{"off", true, Run, time.Minute, "", nil},
		{"bell", true, Run, time.Minute, "\a", nil},
		{"bell", true, Run, time.Second, "", nil},
		{"bell", false, Run, time.Minute, "", nil},
		{"bell", false, Design, time.Minute, "\a", nil},
		{"osc9", true, Promote, time.Minute, "\x1b]9;ended: opening the lab\a", nil},
		{"osc777", true, Promote, time.Minute, "\x1b]777;notify;roboconf;ended: opening the lab\a", nil},
		{"osc9", true, Promote, time.Minute, "\x1b]9;not done: opening the lab\a", errors.New("no engine")},
	} {
		d := opened(t)
		d.m.cfg.Preferences["notify"] = tt.how
		d.m.layout.lens = tt.lens
		d.Send(tea.BlurMsg{})
		if !tt.away {
			d.Send(tea.FocusMsg{})
		}

		d.m.jobs.start("opening the lab",
			func(context.Context, func(i18n.Text)) error { return tt.err }, func(error) {})
		d.m.jobs.current.startTime = d.m.jobs.current.startTime.Add(-tt.last)
		d.Send(nil)
		if d.Raw != tt.want || d.m.View().ReportFocus != (tt.how != "" && tt.how != "off") {
			t.Errorf("%+v: wrote %q", tt, d.Raw)
		}
	}
}
