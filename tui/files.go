package tui

import (
	"cmp"
	"context"
	"path"
	"slices"
	"strconv"
	"strings"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/editor/refactor"
	"github.com/roboconf/workbench/editor/text"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/tui/pane"
)

// changeOnDisk runs change in the background. If it succeeds, the panes get the notice about moved files and then the
// new snapshot, and then is called.
func (ed *editController) changeOnDisk(change func(*workspace.Workspace) error, moved pane.Moved, then func()) {
	ws := ed.ws
	ed.queueCmd(func() tea.Msg {
		err := change(ws)
		return callbackMsg(func() {
			switch {
			case ed.ws != ws:
				// The user has opened another application in the meantime.
			case err != nil:
				ed.message = errorStatus(err)
			default:
				ed.notifyMoved(moved)
				ed.setSnapshot(ws.Snapshot())
				then()
				ed.applySavedFiles()
			}
		})
	})
}

// rejectUnusableName reports whether a new file name contains a character with which other files could not refer to it.
// If so, it tells the user.
func (ed *editController) rejectUnusableName(name string) bool {
	badChar := refactor.UnwritableChar(name)
	if badChar != "" {
		text := i18n.Textf("choose a name without %s there: other files could not refer to it", strconv.Quote(badChar))
		ed.message = pane.ShowStatus{Text: text, Problem: true}
	}
	return badChar != ""
}

// createFile creates a file with the initial text for its kind, and opens it. For an environment, it also creates the
// target that the text names, unless that exists.
func (ed *editController) createFile(name string) {
	if ed.rejectUnusableName(name) {
		return
	}

	f := refactor.NewFile(ed.snap.Result, name)

	done := i18n.Textf("created %s", name)
	var target source.File
	if file, ok := refactor.TargetOf(name); ok && ed.snap.CheckNewName(file) == nil {
		target = refactor.NewFile(ed.snap.Result, file)
		done = i18n.Textf("created %s, and its target %s", name, strings.TrimSuffix(path.Base(file), path.Ext(file)))
	}

	f.Text = locale.File(ed.cfg.Language, f.Text)
	target.Text = locale.File(ed.cfg.Language, target.Text)

	var cursor source.Span
	if strings.HasPrefix(f.Text, "#!") { // the shebang must remain the first line
		cursor = source.Span{Start: len(f.Text), End: len(f.Text)}
	}

	ed.changeOnDisk(func(ws *workspace.Workspace) error {
		_, err := ws.Create(f)
		if err == nil && target.Name != "" {
			_, err = ws.Create(target)
		}
		return err
	}, pane.Moved{}, func() {
		// The editor may still have a tab for a deleted file with this name, with another text.
		ed.editor.Update(pane.Moved{Gone: []string{name}})
		ed.files.showInEditor(pane.Show{File: name, Text: f.Text, Span: cursor})
		ed.message = pane.ShowStatus{Text: done}
	})
}

// renameFile moves a file or a folder. References to it are updated in the same step, both on disk and in unsaved text.
func (ed *editController) renameFile(m source.Move) {
	if ed.rejectUnusableName(m.To) {
		return
	}

	title := i18n.Textf("renamed %s to %s", m.From, m.To)

	c, named := refactor.RenameFile(ed.querySnapshot(), m)
	if !named || ed.snap.CheckNewName(m.To) != nil || ed.ws.CheckNoUnsavedMoves() != nil {
		ed.moveFile(m, func() {
			ed.message = pane.ShowStatus{Text: i18n.Textf("%s; ^K u undoes it", title)}
			ed.pushUndoStep(&undoStep{title: title, moves: []source.Move{m}, writtenImmediately: true})
		})
		return
	}

	ed.applyChangeThen(title, c, func() {
		step := ed.lastUndoable()
		step.writtenImmediately = true
		ed.files.revealInExplorer(m.To)
		ed.persistRename(step, m.To, pane.ShowStatus{Text: i18n.Textf("%s; ^K u undoes it", title)})
	})
}

// moveFile moves a file or a folder on the disk. It asks first if a deployment would lose its file.
func (ed *editController) moveFile(m source.Move, then func()) {
	move := func() []pane.Intent {
		ed.changeOnDisk(func(ws *workspace.Workspace) error {
			_, err := ws.Rename(m)
			return err
		}, pane.Moved{Moves: []source.Move{m}}, func() {
			ed.panes["files"].Update(pane.Reveal{Path: m.To})
			then()
		})

		return nil
	}

	ed.findDeploymentWarnings(m.From, func(lines []i18n.Text) {
		if lines == nil {
			move()
			return
		}
		lines = append(lines, "A new name is another environment.")
		ed.dispatch(pane.Confirm{Title: i18n.Textf("Rename %s?", m.From), Lines: lines, Then: move})
	})
}

// findDeploymentWarnings calls then with a warning for each environment whose file is at or below name, and which is or
// may be deployed. It does not contact managers on other hosts.
func (ed *editController) findDeploymentWarnings(name string, then func(lines []i18n.Text)) {
	ws := ed.ws

	snap := ed.snap
	find := ed.cfg.Deployments
	environments := slices.DeleteFunc(config.Names(snap.FS, config.Environments), func(e string) bool {
		return !strings.HasPrefix(config.Path(config.Environments, e)+"/", name+"/")
	})
	if len(environments) == 0 || find == nil {
		then(nil)
		return
	}

	ed.queueCmd(func() tea.Msg {
		var lines []i18n.Text
		found := find(context.Background(), ws.Dir())
		for _, e := range environments {
			file, err := config.ReadEnvironment(snap.FS, e)
			isOneServer := err == nil && file.Map[targetkeys.OneServer] == "true"
			isRemote := err == nil && cmp.Or(file.Map[config.KeyManager], config.LocalManager) != config.LocalManager

			if slices.ContainsFunc(found, func(d Deployment) bool { return d.Lab.Environment == e }) {
				lines = append(lines, i18n.Textf("%s is deployed.", e))
			} else if isOneServer || isRemote {
				lines = append(lines, i18n.Textf("%s may be deployed: its manager is on another host.", e))
			}
		}

		if lines != nil {
			lines = append(lines, "Without its file, a deployment keeps running and cannot be opened.",
				"To end it, destroy it first: ^K 3, then x.")
		}

		return callbackMsg(func() {
			if ed.ws == ws {
				then(lines)
			}
		})
	})
}

// undoOrRedoRename undoes or redoes the rename of a file, also on disk. If that has become impossible, the step is
// dropped, so that it does not block earlier steps.
func (ed *editController) undoOrRedoRename(step *undoStep, redo bool) {
	m := step.moves[0]
	if !redo {
		m = source.Move{From: m.To, To: m.From}
	}

	drop := func(text i18n.Text) {
		ed.message = pane.ShowStatus{Text: text, Problem: true}
		ed.steps = slices.DeleteFunc(ed.steps, func(other *undoStep) bool { return other == step })
	}

	switch err := ed.ws.CheckNoUnsavedMoves(); {
	case err != nil:
		ed.message = errorStatus(err)
	case len(ed.snap.Below(m.From)) == 0:
		drop(i18n.Textf("not undone: %s does not exist any more", m.From))
	case ed.snap.CheckNewName(m.To) != nil:
		drop(i18n.Textf("not undone: %s exists again, so %s keeps its name", m.To, m.From))
	case len(step.files) == 0:
		ed.moveFile(m, func() {
			ed.message = pane.ShowStatus{Text: i18n.Textf("undone: %s", step.title)}
			step.undone = true
		})
	default:
		ed.undoOrRedoInMemory(step, redo)
		ed.persistRename(step, m.To, ed.message)
	}
}

// persistRename writes a rename that was just made or undone in memory to disk, then shows doneMessage. file is the
// current name of the renamed file. If the rename cannot be written, it is reverted in memory.
func (ed *editController) persistRename(step *undoStep, file string, doneMessage pane.ShowStatus) {
	ws := ed.ws

	files := slices.Clone(step.files)
	undone := step.undone
	adapt := func(name, saved string) string {
		at := slices.IndexFunc(files, func(f changedFile) bool { return f.file == name })
		if at < 0 {
			return saved
		}

		from := files[at].before
		to := files[at].after
		if undone {
			from, to = to, from
		}

		if merged, ok := text.MergeWords(from, saved, to); ok {
			return merged
		}

		if !doneMessage.Problem {
			doneMessage.Text = i18n.Textf("save %s: only its unsaved text names %s", name, path.Base(file))
		}

		return saved
	}

	ed.queueCmd(func() tea.Msg {
		err := ws.SaveAction(file, adapt)
		return callbackMsg(func() {
			if ed.ws != ws {
				return
			}

			ed.setSnapshot(ws.Snapshot())

			if err != nil {
				ed.undoOrRedoInMemory(step, undone)
				ed.message = errorStatus(err)
				return
			}

			ed.message = doneMessage
			ed.applySavedFiles()
		})
	})
}

// confirmDelete lists what would be deleted with a file or a folder, and deletes it after confirmation.
func (ed *editController) confirmDelete(name string) {
	if err := ed.snap.Result.Editable(name); err != nil {
		ed.message = pane.ShowStatus{Text: i18n.Textf("delete %s: %v", name, err), Problem: true}
		return
	}

	files := ed.snap.Below(name)
	lines := []i18n.Text{"^K u restores it until you quit."}
	if slices.ContainsFunc(files, func(file string) bool { return ed.snap.Dirty[file] }) {
		lines = append(lines, "Its unsaved text is deleted too.")
	}

	if !slices.Equal(files, []string{name}) {
		lines = append(lines, i18n.Textf("The folder contains %s:", i18n.Plural(len(files), "%d file", "%d files")))
		for _, file := range files {
			lines = append(lines, i18n.Textf("  %s", strings.TrimPrefix(file, name+"/")))
		}
	}

	ed.findDeploymentWarnings(name, func(warnings []i18n.Text) {
		ed.dispatch(pane.Confirm{
			Title: i18n.Textf("Delete %s?", name),
			Lines: append(warnings, lines...),
			Then: func() []pane.Intent {
				ed.deleteFile(name)
				return nil
			},
		})
	})
}

// deleteFile deletes a file or a folder as a step that can be undone.
func (ed *editController) deleteFile(name string) {
	step := &undoStep{title: i18n.Textf("deleted %s", name)}
	ed.changeOnDisk(func(ws *workspace.Workspace) error {
		restore, err := ws.Delete(name)
		step.undo = func() { ed.restoreFile(step, name, restore) }
		return err
	}, pane.Moved{Gone: ed.snap.Below(name)}, func() {
		ed.message = pane.ShowStatus{Text: i18n.Textf("%s; ^K u undoes it", step.title)}
		ed.pushUndoStep(step)
	})
}

// restoreFile undoes a deletion. If that fails, the step can still be undone later. If the file is restored under
// another name, the earlier steps are updated to that name.
func (ed *editController) restoreFile(step *undoStep, name string, restore func() (string, error)) {
	step.undone = false
	var restoredName string
	ed.changeOnDisk(func(*workspace.Workspace) (err error) {
		restoredName, err = restore()
		return err
	}, pane.Moved{}, func() {
		ed.message = pane.ShowStatus{Text: i18n.Textf("undone: %s", step.title)}
		step.undone = true

		if restoredName == name {
			return
		}

		ed.message.Text = i18n.Textf("restored as %s, because its name is used again", restoredName)
		moves := []source.Move{{From: name, To: restoredName}}
		for _, earlier := range ed.steps[:max(0, slices.Index(ed.steps, step))] {
			earlier.updateNames(moves)
			for i, m := range earlier.moves {
				earlier.moves[i].To = nameAfterMoves(m.To, moves)
			}
		}
	})
}
