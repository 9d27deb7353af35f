package tui

import (
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/tui/pane"
)

// toggleExplorer opens or closes the explorer.
func (m *Model) explorer() {
	if m.layout.lens == Run || sizeOf(m.layout.w, m.layout.h) == narrow {
		m.focus("files")
		return
	}

	m.layout.zoomed = false

	if m.layout.explorer {
		m.hideExplorer()
		return
	}

	m.layout.explorer = true
	m.focus("files")
}

// quit exits the program. If there are unsaved changes, it asks first.
func (m *Model) quit() {
	if len(m.snap.Dirty) == 0 {
		m.runs.confirmLeave(m.sessions.quitNow)
		return
	}

	m.do(pane.Choose{Title: "Not everything is saved", Lines: i18n.RawAll(m.unsaved()), Options: []pane.Action{
		act("quit.stay", "n", "Cancel", "", func() {}),
		act("quit.save", "s", "Save, then quit", "", func() {
			m.texts.savedAll(func() { m.runs.confirmLeave(m.sessions.quitNow) })
		}),
		act("quit.lose", "d", "Quit without saving", "", func() { m.runs.confirmLeave(m.sessions.quitNow) }),
	}})
}

// toggleTextAndDiagram shows the selected object in the topology. If the topology already has the focus, it shows the
// declaration of the object instead.
func (m *Model) both() {
	if m.layout.focus != "topology" {
		m.focus("topology")
		return
	}

	if place := m.declaration(m.sel); !place.IsZero() {
		m.texts.openFile(pane.Open{File: place.File, Span: place.Span})
		return
	}

	m.focus("editor")
}

// switchLens selects a lens and focuses a pane. The Run lens also selects an instance if none is selected, so that the
// inspector is not empty.
func (m *Model) lens(l Lens, focus string) {
	m.layout.lens = l
	m.layout.zoomed = false
	m.focus(focus)

	if l == Run && m.sel.Instance == "" {
		m.doAll(m.tree.Share())
	}
}
