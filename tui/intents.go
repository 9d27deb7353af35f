package tui

import (
	"maps"
	"slices"

	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/tui/overlay"
	"github.com/roboconf/workbench/tui/pane"
)

func (m *Model) dispatchAll(intents []pane.Intent) {
	for _, i := range intents {
		m.dispatch(i)
	}
}

// dispatch executes an intent. The root handles the intents about the screen, and passes the others on to its parts.
func (m *Model) dispatch(intent pane.Intent) {
	switch i := intent.(type) {
	case pane.Select:
		m.setSelection(pane.Selected(i))
	case pane.Read:
		m.pushOverlay(overlay.NewPage(i.Title, []overlay.Line{{Text: i.Text}}))
	case pane.Ask:
		m.pushOverlay(overlay.NewPrompt(i))
	case pane.Confirm:
		m.pushOverlay(overlay.NewConfirm(i))
	case pane.Choose:
		m.pushOverlay(overlay.NewChoice(i))
	case pane.Preview:
		m.pushOverlay(overlay.NewPreview(i))
	case pane.Pick:
		m.showPicker(i)
	case pane.ShowStatus:
		m.message = i
	case pane.Focus:
		m.focusPane(i.Pane)
	case pane.Act:
		m.runGlobalAction(i.ID)
	case reopen:
		m.offerReopen()
	default:
		for _, p := range m.parts {
			if p.handleIntent(intent) {
				return
			}
		}
	}
}

// runGlobalAction runs the global action with the given ID, or shows why it is disabled.
func (m *Model) runGlobalAction(id string) {
	for _, a := range m.globalActions() {
		if a.ID == id {
			if a.Off != "" {
				m.message = pane.Disabled(a.Title, a.Off)
				return
			}
			m.dispatchAll(a.Do())
			return
		}
	}
}

// setSelection sets the selection that all panes share.
func (m *Model) setSelection(s pane.Selected) {
	if s == m.selection {
		return
	}

	m.selection = s

	if m.layout.focus == "topology" {
		m.tree.ChooseService(s.Instance)
	}

	m.notifyPanes(s)
}

// unsavedFiles returns the names of all files with unsaved changes, sorted.
func (sh *shared) unsavedFiles() []string { return slices.Sorted(maps.Keys(sh.snap.Dirty)) }

// Disk reports that files in a folder have changed.
type Disk struct {
	Workspace *workspace.Workspace
	// Source means that a source file may have changed. See watch.Rescan.
	Source bool
}

// replaceText replaces the text of a file as one undo step. It first opens the file in the editor, with
// the text old, to which the undo returns.
func (fc *fileController) replaceText(file, old, text string) {
	fc.editor.Update(pane.Show{File: file, Text: old})
	fc.dispatchAll(fc.editor.Update(pane.Replace{File: file, Text: text}))
	fc.setSnapshot(fc.ws.Edit(file, text))
}

// showPicker opens a list of options.
func (m *Model) showPicker(p pane.Pick) {
	items := make([]overlay.Item, len(p.Options))
	for i, o := range p.Options {
		items[i] = overlay.Item{Title: o.Title, Detail: o.Detail, Key: o.Key, Off: o.Off, Do: o.Do}
	}
	m.pushOverlay(overlay.NewSearchList(p.Title, items))
}
