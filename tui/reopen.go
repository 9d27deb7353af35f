package tui

import (
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/tui/pane"
)

// reopen is the intent to continue in the complete program. See Config.Reopen.
type reopen struct{}

// offerReopen asks whether to quit this preview, so that the complete program can open the same application.
func (m *Model) offerReopen() {
	quit := func() {
		if err := m.cfg.Reopen(m.ws.Dir()); err != nil {
			m.message = errorStatus(err)
			return
		}

		m.sessions.quitNow()
	}

	m.dispatch(pane.Choose{
		Title: "Promotion needs the complete program",
		Lines: []i18n.Text{
			"The first make run opens a preview while it compiles the clients of the clouds.",
			"The workbench reopens as soon as they are ready. Then choose Promote again.",
		},
		Options: []pane.Action{
			newAction("reopen.now", "r", "Reopen the workbench", "", func() { m.confirmQuit(quit) }),
			newAction("reopen.stay", "n", "Cancel", "", func() {}),
		},
	})
}
