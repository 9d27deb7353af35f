package tui

import (
	"slices"

	tea "charm.land/bubbletea/v2"
)

// isEditPending reports whether an edit of the services is being computed or written. The meaning of the next key
// depends on its result.
func (m *Model) isEditPending() bool {
	f := m.apps.serviceForm
	isFormWaiting := f != nil && m.topOverlay() == f && f.Waiting()
	return m.apps.editInProgress || isFormWaiting
}

// isEarlyAnswer reports whether a key may be meant for the question that will follow the plan of an environment. If the
// pane got such keys, the letters of the environment's name would trigger actions.
func (m *Model) isEarlyAnswer(key tea.KeyPressMsg) bool {
	j := m.runs.jobs.current
	awaitsQuestion := j != nil && j.questionPane == m.layout.focus && m.topOverlay() == nil
	return awaitsQuestion && (key.Text != "" || key.Code == tea.KeyEnter)
}

// handleOrQueue handles a message. Input that arrives during an edit is queued until the edit is done, except for the
// keys that cancel or quit.
func (m *Model) handleOrQueue(msg tea.Msg) {
	ap := m.apps

	key, pressed := msg.(tea.KeyPressMsg)
	if pressed && m.isEarlyAnswer(key) {
		return
	}

	_, pasted := msg.(tea.PasteMsg)
	isInput := pressed || pasted
	if isInput && m.isEditPending() {
		if !slices.Contains([]string{"esc", "ctrl+c", m.prefs.keys.Of("app.quit", "ctrl+q")}, key.String()) {
			ap.typedAhead = append(ap.typedAhead, msg)
			return
		}
		ap.typedAhead = nil
	}

	top := m.topOverlay()
	m.handleMessage(msg)
	if m.topOverlay() != top { // queued keys must not answer a dialog that the user has not seen
		ap.typedAhead = nil
	}

	for len(ap.typedAhead) > 0 && !m.isEditPending() {
		msg = ap.typedAhead[0]
		ap.typedAhead = ap.typedAhead[1:]
		m.updateLayout()
		m.handleMessage(msg)
	}
}
