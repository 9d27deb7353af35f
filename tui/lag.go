package tui

import (
	"context"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/pane"
)

// lagState says whether files changed while a lab was closed. Live reload only sees later saves.
type lag int

const (
	noLag lag = iota
	lagUnknown
	lagging
)

const lagNote i18n.Text = "the lab is behind your files; Shift+F4 brings it up to date"

// checkLag compares a lab that was just opened with the saved files, and tells the user if it is behind. It does not
// change the lab.
func (rs *runs) fetchLag() {
	lab := rs.lab
	versioned, ok := lab.(live.Versioned)
	if !ok || !rs.inLocalLab() {
		return
	}

	rs.lag = lagUnknown
	rs.later(func() tea.Msg {
		behind := versioned.IsBehind(context.Background())
		return outcome(func() {
			if !behind || rs.lab != lab || rs.lag != lagUnknown {
				return
			}

			rs.lag = lagging

			if !rs.message.Problem {
				rs.message = pane.ShowStatus{Text: lagNote}
			}
		})
	})
}

// clearLag notes that the lab is no longer behind the files, and removes the message about it.
func (rs *runs) endLag() {
	if rs.lag == lagging && !rs.message.Problem {
		rs.message = pane.ShowStatus{}
	}
	rs.lag = noLag
}
