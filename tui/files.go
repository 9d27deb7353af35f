package tui

import (
	"fmt"
	"path"
	"slices"
	"strings"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/editor/refactor"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/tui/pane"
)

// onDisk runs a change of the disk outside of the loop. If it succeeds, it calls then, and shows the new snapshot after
// the panes have got the notice about moved files.
func (ed *edits) onDisk(change func(*workspace.Workspace) error, moved pane.Moved, then func()) {
	ws := ed.ws
	ed.later(func() tea.Msg {
		err := change(ws)
		return outcome(func() {
			switch {
			case ed.ws != ws:
			case err != nil:
				ed.message = pane.Tell{Text: err.Error(), Problem: true}
			default:
				ed.moved(moved)
				ed.refresh(ws.Snapshot())
				then()
				ed.applySaved()
			}
		})
	})
}

// createFile creates a file with the first text for its kind, and opens it. An environment gets the target that its
// text names, if there is none.
func (ed *edits) createFile(name string) {
	f, done := refactor.NewFile(ed.snap.Result, name), "created "+name
	var target source.File
	if file, is := refactor.TargetOf(name); is && ed.snap.Free(file) == nil {
		target = refactor.NewFile(ed.snap.Result, file)
		done = fmt.Sprintf("created %s, and its target %s", name, strings.TrimSuffix(path.Base(file), path.Ext(file)))
	}
	var cursor source.Span
	if strings.HasPrefix(f.Text, "#!") { // this line must stay the first
		cursor = source.Span{Start: len(f.Text), End: len(f.Text)}
	}
	ed.onDisk(func(ws *workspace.Workspace) error {
		_, err := ws.Create(f)
		if err == nil && target.Name != "" {
			_, err = ws.Create(target)
		}
		return err
	}, pane.Moved{}, func() {
		ed.editor.Update(pane.Moved{Gone: []string{name}}) // a tab of a deleted file with this name has another text
		ed.texts.show(pane.Show{File: name, Text: f.Text, Span: cursor})
		ed.message = pane.Tell{Text: done}
	})
}

// renameFile moves a file or a folder. Places that name it are corrected in the same step, which is saved at once
// unless it would save other unsaved text.
func (ed *edits) renameFile(m source.Move) {
	title := fmt.Sprintf("renamed %s to %s", m.From, m.To)
	c, named := refactor.RenameFile(ed.ground(), m)
	if !named || ed.snap.Free(m.To) != nil {
		ed.moveFile(m, func() {
			ed.message = pane.Tell{Text: title + "; ^K u undoes it"}
			ed.recordOnDisk(title, func(done func()) { ed.moveFile(source.Move{From: m.To, To: m.From}, done) })
		})
		return
	}
	unsaved := ed.snap.Dirty[m.From] || slices.ContainsFunc(c.Edits, func(e source.Edit) bool {
		return ed.snap.Dirty[e.Place.File]
	})
	ed.changeThen(title, c, func() {
		ed.texts.explore(m.To)
		ed.message = pane.Tell{Text: title + "; ^S saves it, with your unsaved text"}
		if !unsaved {
			ed.later(ed.texts.saveOne(m.To, false, func() {
				ed.message = pane.Tell{Text: title + "; ^K u undoes it"}
				ed.applySaved()
			}))
		}
	})
}

func (ed *edits) moveFile(m source.Move, then func()) {
	ed.onDisk(func(ws *workspace.Workspace) error {
		_, err := ws.Rename(m)
		return err
	}, pane.Moved{Moves: []source.Move{m}}, func() {
		ed.panes["files"].Update(pane.Reveal{Path: m.To})
		then()
	})
}

// confirmDelete lists what would be deleted with a file or a folder, and deletes it after confirmation.
func (ed *edits) confirmDelete(name string) {
	files := ed.snap.Below(name)
	lines := []string{"^K u restores it until you quit."}
	if slices.ContainsFunc(files, func(file string) bool { return ed.snap.Dirty[file] }) {
		lines = append(lines, "Its unsaved text is deleted too.")
	}
	if !slices.Equal(files, []string{name}) {
		lines = append(lines, "The folder contains "+count(len(files), "file", "files")+":")
		for _, file := range files {
			lines = append(lines, "  "+strings.TrimPrefix(file, name+"/"))
		}
	}
	ed.do(pane.Confirm{Title: "Delete " + name + "?", Lines: lines, Then: func() []pane.Intent {
		ed.deleteFile(name)
		return nil
	}})
}

func (ed *edits) deleteFile(name string) {
	title := "deleted " + name
	var restore func() (*workspace.Snapshot, error)
	ed.onDisk(func(ws *workspace.Workspace) (err error) {
		_, restore, err = ws.Delete(name)
		return err
	}, pane.Moved{Gone: ed.snap.Below(name)}, func() {
		ed.message = pane.Tell{Text: title + "; ^K u undoes it"}
		ed.recordOnDisk(title, func(done func()) {
			ed.onDisk(func(*workspace.Workspace) error {
				_, err := restore()
				return err
			}, pane.Moved{}, done)
		})
	})
}

// recordOnDisk adds a step whose undo can fail. The step stays undoable until undo calls done.
func (ed *edits) recordOnDisk(title string, undo func(done func())) {
	step := &undoStep{title: title}
	step.back = func() {
		step.off = false
		undo(func() {
			step.off = true
			ed.message = pane.Tell{Text: "undone: " + title}
		})
	}
	ed.record(step)
}
