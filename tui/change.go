package tui

import (
	"io/fs"
	"slices"
	"strings"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/pane/editor"
	"github.com/roboconf/workbench/tui/pane/files"
)

// editController applies a change to several files as one step, and undoes such steps.
type editController struct {
	*shared
	jobs  *jobRunner
	files *fileController

	steps      []*undoStep // the most recent steps that can be undone
	lastStepID int
}

// handleIntent executes an intent that applies a fix, propagates an undo, edits instances or lists, or creates, renames
// or deletes a file. It returns false for any other intent.
func (ed *editController) handleIntent(intent pane.Intent) bool {
	switch i := intent.(type) {
	case pane.ApplyFix:
		ed.applyChange(i18n.Raw(i.Fix.Title.In(ed.cfg.Language)), i.Fix.Change())
	case pane.UndoToggled:
		ed.propagateUndo(i)
	case pane.CopyInstance:
		ed.copyInstance(i)
	case pane.DeleteInstance:
		ed.deleteInstance(i)
	case pane.AddInstance:
		ed.addInstance(i)
	case pane.AddListEntry:
		ed.addToList(i)
	case files.Create:
		ed.createFile(i.Name)
	case files.Rename:
		ed.renameFile(source.Move(i))
	case files.Delete:
		ed.confirmDelete(i.Name)
	default:
		return false
	}

	return true
}

func (ed *editController) reset() { ed.steps = nil }

// applyChange applies a change as one step. ^Z in any of its files undoes the whole step, and saving one of the files
// saves all of them, including new and moved files.
func (ed *editController) applyChange(title i18n.Text, c source.Change) {
	ed.applyChangeThen(title, c, func() {})
}

// applyChangeThen is like applyChange, but calls then after the change has been applied successfully.
func (ed *editController) applyChangeThen(title i18n.Text, c source.Change, then func()) {
	ws := ed.ws
	c.Files = slices.Clone(c.Files)
	for i, f := range c.Files {
		c.Files[i].Text = locale.File(ed.cfg.Language, f.Text)
	}

	ed.queueCmd(func() tea.Msg {
		err := checkEditable(ws, c.Edits) // reads files, so it must not block the event loop
		return callbackMsg(func() {
			if ed.ws != ws {
				return
			}

			if err == nil && len(c.Edits)+len(c.Files)+len(c.Moves) > 0 {
				err = ed.applyAndShow(title, c)
			}

			if err != nil {
				ed.message = pane.ShowStatus{Text: i18n.Textf("%s: %v", title, err), Problem: true}
				return
			}

			then()

			for _, file := range c.UTF8 {
				ed.convertToUTF8(title, file)
			}
		})
	})
}

// convertToUTF8 rewrites a file as UTF-8 on disk. Its text does not change, so nothing needs saving. ^K u undoes it.
func (ed *editController) convertToUTF8(title i18n.Text, file string) {
	ws := ed.ws
	ed.queueCmd(func() tea.Msg {
		snap, undo, err := ws.Recode(file)
		return callbackMsg(func() {
			switch {
			case ed.ws != ws:
				return
			case err != nil:
				ed.message = errorStatus(err)
				return
			}

			ed.setSnapshot(snap)
			ed.message = pane.ShowStatus{Text: i18n.Textf("%s; ^K u undoes it", title)}
			ed.pushUndoStep(&undoStep{title: title, undo: func() {
				ed.queueCmd(func() tea.Msg {
					snap, err := undo()
					return callbackMsg(func() {
						ed.setSnapshot(snap)
						ed.message = pane.ShowStatus{Text: i18n.Textf("undone: %s", title)}
						if err != nil {
							ed.message = errorStatus(err)
						}
					})
				})
			}})
		})
	})
}

// checkEditable returns an error if one of the files cannot be edited.
func checkEditable(ws *workspace.Workspace, edits []source.Edit) error {
	snap := ws.Snapshot()
	for _, e := range edits {
		name := e.Place.File
		doc, err := ws.Read(name)
		switch {
		case err != nil && e.Place.Span == (source.Span{}) && !slices.Contains(snap.All, name):
			// The edit creates the file.
		case err != nil:
			return err
		case doc.ReadOnly != "":
			return i18n.Errorf("%s: %s", name, doc.ReadOnly)
		}
	}

	return nil
}

// undoStep is an applied change that can be undone in all of its files.
type undoStep struct {
	id    int
	title i18n.Text
	files []changedFile
	moves []source.Move
	// changesModel is true if the step changes the model, so that the run must be updated after it and after its undo.
	changesModel bool
	// undo reverts a step that does not change text. It is nil for other steps.
	undo func()
	// redo repeats a step that was written to disk. It is nil for other steps.
	redo   func()
	undone bool
	// abandoned is true if the undone step cannot be redone, because it was followed by a new step or its undo failed.
	abandoned bool
	// writtenImmediately marks the rename of a file or folder. Both the rename and its undo are written without a save.
	writtenImmediately bool
}

// updateNames changes the file names of a step to their names after the moves.
func (step *undoStep) updateNames(moves []source.Move) {
	for i := range step.files {
		step.files[i].file = nameAfterMoves(step.files[i].file, moves)
	}
}

// changedFile is a file that a step changed or created.
type changedFile struct {
	file                string // the current name
	before, after       string
	created, executable bool
}

// pushUndoStep adds a step that can be undone. The steps that are undone by then can no longer be redone.
func (ed *editController) pushUndoStep(step *undoStep) {
	const limit = 50 // older steps cannot be undone
	for _, earlier := range ed.steps {
		earlier.abandoned = earlier.undone
	}

	ed.steps = append(ed.steps, step)
	ed.steps = ed.steps[max(0, len(ed.steps)-limit):]
}

// applyInMemory applies a change without saving it. The change is one action of the workspace, and one undo step in
// each file.
func (ed *editController) applyInMemory(title i18n.Text, c source.Change) (*undoStep, error) {
	before := ed.ws.Snapshot().FS

	snap, err := ed.ws.Apply(c)
	if err != nil {
		return nil, err
	}

	ed.lastStepID++
	step := &undoStep{id: ed.lastStepID, title: title, moves: c.Moves}
	seen := map[string]bool{}
	for _, e := range c.Edits {
		name := e.Place.File
		if seen[name] {
			continue
		}

		seen[name] = true

		old, readErr := fs.ReadFile(before, name)
		current, _ := fs.ReadFile(snap.FS, nameAfterMoves(name, c.Moves))
		step.files = append(step.files, changedFile{
			file:    name,
			before:  string(old),
			after:   string(current),
			created: readErr != nil,
		})

		ed.editor.Update(pane.Show{File: name, Text: string(old)})
		// The workspace already has this text.
		ed.editor.Update(pane.Replace{File: name, Text: string(current), Act: step.id})
	}

	for _, f := range c.Files {
		step.files = append(step.files, changedFile{
			file:       f.Name,
			after:      f.Text,
			created:    true,
			executable: f.Executable,
		})
	}

	ed.pushUndoStep(step)
	ed.notifyMoved(pane.Moved{Moves: c.Moves})
	ed.setSnapshot(snap)

	return step, nil
}

// notifyMoved reports renamed and removed files to the undo steps and to all panes.
func (ed *editController) notifyMoved(n pane.Moved) {
	if len(n.Moves)+len(n.Gone) == 0 {
		return
	}

	for _, step := range ed.steps {
		step.updateNames(n.Moves)
	}

	ed.notifyPanes(n)
}

// nameAfterMoves returns the name of a file after moves.
func nameAfterMoves(name string, moves []source.Move) string {
	for _, m := range moves {
		if rest, below := strings.CutPrefix(name+"/", m.From+"/"); below && m.To != "" {
			name = strings.TrimSuffix(m.To+"/"+rest, "/")
		}
	}
	return name
}

// showPlace opens a place in the editor. If the topology has the focus, it keeps the focus.
func (ed *editController) showPlace(o pane.Open) {
	if ed.layout.focus != "topology" {
		ed.files.openFile(o)
	} else {
		ed.showWithoutFocus(source.Place{File: o.File, Span: o.Span})
	}
}

// showWithoutFocus shows a place in the editor without moving the focus.
func (ed *editController) showWithoutFocus(at source.Place) {
	if text, ok := ed.modelText(at.File); ok {
		ed.editor.Update(pane.Show{File: at.File, Text: text, Span: at.Span})
	}
}

// applyAndShow applies a change. The editor stays in the current file if the change affects it, otherwise it shows
// the first changed place.
func (ed *editController) applyAndShow(title i18n.Text, c source.Change) error {
	place := ed.editor.Place()

	step, err := ed.applyInMemory(title, c)
	if err != nil {
		return err
	}

	var editsHere []source.Edit
	for _, e := range c.Edits {
		if e.Place.File == place.File {
			editsHere = append(editsHere, e)
		}
	}

	switch {
	case len(editsHere) > 0 && len(step.files)+len(step.moves) > 1:
		place.Span = source.Span{Start: offsetAfterEdits(editsHere, place.Span.End)}
	case len(c.Edits) > 0:
		place = c.Edits[0].Place
	case len(c.Files) > 0:
		place = source.Place{File: c.Files[0].Name}
	}

	if place.File != "" {
		ed.showPlace(pane.Open{
			File: nameAfterMoves(place.File, c.Moves),
			Span: source.Span{Start: place.Span.Start, End: place.Span.Start},
		})
	}

	switch {
	case len(c.Files)+len(step.moves) > 0:
		title = i18n.Textf("%s: %s", title, step.describeCounts())
	case len(step.files) > 1:
		title = i18n.Textf("%s, in %d files", title, len(step.files))
	}

	ed.message = pane.ShowStatus{Text: i18n.Textf("%s; ^K u undoes it", title)}
	if len(c.Edits) > 0 && ed.layout.focus == "editor" {
		ed.message.Text = i18n.Textf("%s; ^Z undoes it", title)
	}

	return nil
}

// offsetAfterEdits returns where an offset in a text ends up after the edits.
func offsetAfterEdits(edits []source.Edit, offset int) int {
	shifted := offset
	for _, e := range edits {
		switch s := e.Place.Span; {
		case s.End <= offset:
			shifted += len(e.With) - s.Len()
		case s.Start < offset:
			shifted += s.Start - offset
		}
	}

	return shifted
}

// describeCounts says how many files the step has changed, created and moved.
func (step *undoStep) describeCounts() i18n.Text {
	created := 0
	for _, f := range step.files {
		if f.created {
			created++
		}
	}

	var parts []i18n.Text
	for _, p := range []struct {
		n    int
		what i18n.Text
	}{{len(step.files) - created, "%d changed"}, {created, "%d made"}, {len(step.moves), "%d moved"}} {
		if p.n > 0 {
			parts = append(parts, i18n.Textf(p.what, p.n))
		}
	}

	return i18n.Join(", ", parts...)
}

// lastUndoable returns the last step that is not undone, or nil.
func (ed *editController) lastUndoable() *undoStep {
	for _, step := range slices.Backward(ed.steps) {
		if !step.undone {
			return step
		}
	}
	return nil
}

// whyCannotUndo returns a reason if there is no step to undo, and "" otherwise.
func (ed *editController) whyCannotUndo() i18n.Text {
	if ed.lastUndoable() == nil {
		return "there is nothing to undo"
	}
	return ""
}

// undoLast undoes the last change in all of its files.
func (ed *editController) undoLast() {
	step := ed.lastUndoable()
	step.abandoned = false
	if step.redo != nil { // it waits for jobs like the edit itself
		step.undo()
		return
	}

	writesToDisk := step.undo != nil || step.writtenImmediately
	if off := ed.jobs.whyBusy(); writesToDisk && off != "" {
		ed.message = pane.ShowStatus{Text: off}
		return
	}

	if step.undo != nil {
		step.undone = true
		step.undo()
		return
	}

	ed.undoOrRedo(step, false)
}

// redoLast repeats the change that was undone last. Deleting or renaming a file is not repeated.
func (ed *editController) redoLast() {
	at := slices.IndexFunc(ed.steps, func(step *undoStep) bool {
		isRepeatable := step.redo != nil || (step.undo == nil && !step.writtenImmediately)
		return step.undone && !step.abandoned && isRepeatable
	})

	switch {
	case at < 0:
		ed.message = pane.ShowStatus{Text: "there is nothing to redo"}
	case ed.steps[at].redo != nil:
		ed.steps[at].redo()
	default:
		ed.undoOrRedo(ed.steps[at], true)
	}
}

// propagateUndo applies an undo or redo in the editor to the other files of the step.
func (ed *editController) propagateUndo(t pane.UndoToggled) {
	for _, step := range ed.steps {
		if step.id == t.Act && step.undone == t.On {
			ed.undoOrRedo(step, t.On)
			return
		}
	}
}

// undoOrRedo undoes a step, or redoes it if redo is true.
func (ed *editController) undoOrRedo(step *undoStep, redo bool) {
	if step.writtenImmediately {
		ed.undoOrRedoRename(step, redo)
	} else {
		ed.undoOrRedoInMemory(step, redo)
	}
}

// undoOrRedoInMemory undoes or redoes a step in all of its files, and keeps later edits. If later edits have changed
// the same words of a file, that file stays unchanged and the status bar names it.
func (ed *editController) undoOrRedoInMemory(step *undoStep, redo bool) {
	act, intents, conflicts := ed.planUndoOrRedo(step, redo)
	snap, err := ed.ws.Do(act)
	if err != nil { // a folder could not be moved back: change only the texts
		act.Moves = nil
		snap, _ = ed.ws.Do(act)
	}

	step.undone = !redo
	ed.notifyMoved(pane.Moved{Moves: act.Moves, Gone: act.Gone})
	ed.setSnapshot(snap)
	ed.dispatchAll(intents)

	ed.message = pane.ShowStatus{Text: i18n.Textf("undone: %s", step.title)}
	if redo {
		ed.message.Text = i18n.Textf("redone: %s", step.title)
	}

	if conflicts != nil {
		ed.message = pane.ShowStatus{
			Text:    i18n.Textf("not undone, because they changed since: %s", strings.Join(conflicts, ", ")),
			Problem: true,
		}
	}

	if err != nil {
		ed.message = errorStatus(err)
	}
	if step.changesModel {
		ed.applyModelToRun()
	}
}

// planUndoOrRedo returns the workspace action that undoes or redoes a step, the intents that the editor has returned,
// and the files for which the step cannot be undone or redone.
func (ed *editController) planUndoOrRedo(
	step *undoStep, redo bool,
) (act workspace.Act, intents []pane.Intent, conflicts []string) {
	act = workspace.Act{Texts: map[string]string{}, Programs: map[string]bool{}, Moves: step.moves}
	if !redo {
		act.Moves = reverseMoves(step.moves)
	}

	for _, f := range step.files {
		data, readErr := fs.ReadFile(ed.snap.FS, f.file)
		current := string(data)

		if f.created {
			switch {
			case redo && readErr != nil:
				act.Texts[f.file] = f.after
				act.Programs[f.file] = f.executable
			case !redo && readErr == nil && (current == f.after || current == ""):
				// The file is empty if an undo in the editor has already removed its text.
				act.Gone = append(act.Gone, f.file)
			case !redo && readErr == nil:
				conflicts = append(conflicts, f.file)
			}

			continue
		}

		from := f.after
		to := f.before
		if redo {
			from, to = to, from
		}

		text, editorIntents, done := ed.editor.Turn(editor.Turn{
			File: f.file,
			Now:  current,
			From: from,
			To:   to,
			Act:  step.id,
			On:   redo,
		})
		if !done {
			conflicts = append(conflicts, f.file)
			continue
		}

		act.Texts[f.file] = text
		intents = append(intents, editorIntents...)
	}

	return act, intents, conflicts
}

// reverseMoves returns the moves that undo the given ones.
func reverseMoves(moves []source.Move) []source.Move {
	var out []source.Move
	for _, m := range slices.Backward(moves) {
		if m.To != "" { // a move cannot restore a removed file
			out = append(out, source.Move{From: m.To, To: m.From})
		}
	}
	return out
}
