package tui

import (
	"slices"

	tea "charm.land/bubbletea/v2"
)

// editing reports whether an edit of the services is computed or written. What a key means depends on its result.
func (m *Model) editing() bool {
	f := m.apps.adding
	return m.apps.designing || (f != nil && m.top() == f && f.Waiting())
}

// answersEarly reports whether a key may be meant for the question that follows the plan of an environment. In a pane,
// the letters of its name would be actions.
func (m *Model) answersEarly(key tea.KeyPressMsg) bool {
	j := m.runs.jobs.job
	return j != nil && j.askedIn == m.layout.focus && m.top() == nil && (key.Text != "" || key.Code == tea.KeyEnter)
}

// handleInTurn handles a message. What is typed during an edit waits for its end, except the keys that give up.
func (m *Model) handleInTurn(msg tea.Msg) {
	ap := m.apps

	key, pressed := msg.(tea.KeyPressMsg)
	if pressed && m.answersEarly(key) {
		return
	}

	if _, pasted := msg.(tea.PasteMsg); (pressed || pasted) && m.editing() {
		if !slices.Contains([]string{"esc", "ctrl+c", m.prefs.keys.Of("app.quit", "ctrl+q")}, key.String()) {
			ap.typedAhead = append(ap.typedAhead, msg)
			return
		}
		ap.typedAhead = nil
	}

	top := m.top()
	m.handle(msg)
	if m.top() != top { // they do not answer what the user has not seen
		ap.typedAhead = nil
	}

	for len(ap.typedAhead) > 0 && !m.editing() {
		msg = ap.typedAhead[0]
		ap.typedAhead = ap.typedAhead[1:]
		m.rearrange()
		m.handle(msg)
	}
}
