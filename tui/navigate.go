package tui

import (
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/tui/pane"
)

// toggleExplorer opens or closes the explorer.
func (m *Model) toggleExplorer() {
	if m.layout.lens == Run || sizeClassOf(m.layout.width, m.layout.height) == narrowScreen {
		m.focusPane("files")
		return
	}

	m.layout.zoomed = false

	if m.layout.explorerOpen {
		m.hideExplorer()
		return
	}

	m.layout.explorerOpen = true
	m.focusPane("files")
}

// quit exits the program. If there are unsaved changes, it asks first.
func (m *Model) quit() { m.confirmQuit(m.sessions.quitNow) }

// confirmQuit asks about unsaved changes and about a running lab. It then calls quit, unless the user cancels.
func (m *Model) confirmQuit(quit func()) {
	if len(m.snap.Dirty) == 0 {
		m.runs.confirmLeave(quit)
		return
	}

	m.dispatch(pane.Choose{
		Title: "Not everything is saved",
		Lines: i18n.RawAll(m.unsavedFiles()),
		Options: []pane.Action{
			newAction("quit.stay", "n", "Cancel", "", func() {}),
			newAction("quit.save", "s", "Save, then quit", "", func() {
				m.files.saveAllThen(func() { m.runs.confirmLeave(quit) })
			}),
			newAction("quit.lose", "d", "Quit without saving", "", func() { m.runs.confirmLeave(quit) }),
		},
	})
}

// toggleTextAndDiagram shows the selected object in the diagram. If the diagram already has the focus, it shows the
// declaration of the object instead.
func (m *Model) toggleTextAndDiagram() {
	if m.layout.focus != "topology" {
		m.focusPane("topology")
		return
	}

	if place := m.declarationOf(m.selection); !place.IsZero() {
		m.files.openFile(pane.Open{File: place.File, Span: place.Span})
		return
	}

	m.focusPane("editor")
}

// showLens selects a lens and focuses its main pane.
func (m *Model) showLens(l Lens) { m.switchLens(l, m.layout.mainPane(l)) }

// showDesign selects the Design lens. If that is already shown, it gives the whole lens to the diagram.
func (m *Model) showDesign() {
	if m.layout.lens == Design && !m.layout.inLesson {
		m.layout.designPane = "topology"
		m.layout.textOpen = false
	}

	m.showLens(Design)
}

// switchLens selects a lens and focuses a pane. The Run lens also selects an instance if none is selected, so that the
// inspector is not empty.
func (m *Model) switchLens(l Lens, focus string) {
	m.layout.lens = l
	m.layout.zoomed = false
	m.focusPane(focus)

	if l == Run && m.selection.Instance == "" {
		m.dispatchAll(m.tree.Share())
	}
}
