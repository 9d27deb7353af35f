package tui

import (
	"maps"
	"slices"

	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/tui/overlay"
	"github.com/roboconf/workbench/tui/pane"
)

func (m *Model) doAll(intents []pane.Intent) {
	for _, i := range intents {
		m.do(i)
	}
}

// dispatch executes an intent. The root handles the intents about the screen, and passes the others on to its parts.
func (m *Model) do(intent pane.Intent) {
	switch i := intent.(type) {
	case pane.Select:
		m.selects(pane.Selected(i))
	case pane.Read:
		m.push(overlay.NewPage(i.Title, []overlay.Line{{Text: i.Text}}))
	case pane.Ask:
		m.push(overlay.NewPrompt(i))
	case pane.Confirm:
		m.push(overlay.NewConfirm(i))
	case pane.Choose:
		m.push(overlay.NewChoice(i))
	case pane.Preview:
		m.push(overlay.NewPreview(i))
	case pane.Pick:
		m.pick(i)
	case pane.ShowStatus:
		m.message = i
	case pane.Focus:
		m.focus(i.Pane)
	case pane.Act:
		m.actByID(i.ID)
	default:
		for _, p := range m.parts {
			if p.carryOut(intent) {
				return
			}
		}
	}
}

// runGlobalAction runs the global action with the given ID, or shows why it is disabled.
func (m *Model) actByID(id string) {
	for _, a := range m.globals() {
		if a.ID == id {
			if a.Off != "" {
				m.message = pane.Disabled(a.Title, a.Off)
				return
			}
			m.doAll(a.Do())
			return
		}
	}
}

// setSelection sets the selection that all panes share.
func (m *Model) selects(s pane.Selected) {
	if s == m.sel {
		return
	}

	m.sel = s

	if m.layout.focus == "topology" {
		m.tree.ChooseService(s.Instance)
	}

	m.notify(s)
}

// unsaved returns the names of all files with unsaved changes, sorted.
func (sh *shared) unsaved() []string { return slices.Sorted(maps.Keys(sh.snap.Dirty)) }

// Disk reports that files in a folder have changed.
type Disk struct {
	Workspace *workspace.Workspace
	// Source means that a source file may have changed. See watch.Rescan.
	Source bool
}

// replace replaces the text of a file as one undo step. The file is opened in the editor for this.
func (tx *texts) replace(file, old, text string) {
	tx.editor.Update(pane.Show{File: file, Text: old})
	tx.doAll(tx.editor.Update(pane.Replace{File: file, Text: text}))
	tx.refresh(tx.ws.Edit(file, text))
}

// pick opens a list of options.
func (m *Model) pick(p pane.Pick) {
	items := make([]overlay.Item, len(p.Options))
	for i, o := range p.Options {
		items[i] = overlay.Item{Title: o.Title, Detail: o.Detail, Key: o.Key, Off: o.Off, Do: o.Do}
	}
	m.push(overlay.NewChoiceOf(p.Title, items))
}
