package tui

import (
	"context"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/pane"
)

// lagState says whether files changed while a lab was closed. Live reload only sees later saves.
type lagState int

const (
	noLag lagState = iota
	lagUnknown
	lagging
)

const lagNote i18n.Text = "the lab is behind your files; Shift+F4 brings it up to date"

// checkLag compares a lab that was just opened with the saved files, and tells the user if it is behind. It does not
// change the lab.
func (rc *runController) checkLag() {
	lab := rc.lab
	versioned, ok := lab.(live.Versioned)
	if !ok || !rc.inLocalLab() {
		return
	}

	rc.lag = lagUnknown
	rc.queueCmd(func() tea.Msg {
		behind := versioned.IsBehind(context.Background())
		return callbackMsg(func() {
			if !behind || rc.lab != lab || rc.lag != lagUnknown {
				return
			}

			rc.lag = lagging

			if !rc.message.Problem {
				rc.message = pane.ShowStatus{Text: lagNote}
			}
		})
	})
}

// clearLag notes that the lab is no longer behind the files, and removes the message about it.
func (rc *runController) clearLag() {
	if rc.lag == lagging && !rc.message.Problem {
		rc.message = pane.ShowStatus{}
	}
	rc.lag = noLag
}
