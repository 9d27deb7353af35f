package tui

import (
	"io/fs"
	"slices"
	"strings"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/present/locale"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/pane/editor"
	"github.com/roboconf/workbench/tui/pane/files"
)

// editController applies a change to several files as one step, and undoes such steps.
type edits struct {
	*shared
	jobs  *jobs
	texts *texts

	steps    []*undoStep // the most recent steps that can be undone
	lastStep int
}

func (ed *edits) carryOut(intent pane.Intent) bool {
	switch i := intent.(type) {
	case pane.ApplyFix:
		ed.change(i18n.Raw(i.Fix.Title.In(ed.cfg.Language)), i.Fix.Change())
	case pane.Turned:
		ed.followUndo(i)
	case pane.Copies:
		ed.copyInstance(i)
	case pane.Deletes:
		ed.deleteInstance(i)
	case pane.Adds:
		ed.addInstance(i)
	case pane.Enlists:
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

func (ed *edits) forget() { ed.steps = nil }

// applyChange applies a change as one step. ^Z in any of its files undoes the whole step, and saving one of the files
// saves all of them, including new and moved files.
func (ed *edits) change(title i18n.Text, c source.Change) { ed.changeThen(title, c, func() {}) }

// applyChangeThen is like applyChange, but calls then after the change has been applied successfully.
func (ed *edits) changeThen(title i18n.Text, c source.Change, then func()) {
	ws := ed.ws
	c.Files = slices.Clone(c.Files)
	for i, f := range c.Files {
		c.Files[i].Text = locale.File(ed.cfg.Language, f.Text)
	}

	ed.later(func() tea.Msg {
		err := editable(ws, c.Edits) // reads files, so it must not block the event loop
		return outcome(func() {
			if ed.ws != ws {
				return
			}

			if err == nil && len(c.Edits)+len(c.Files)+len(c.Moves) > 0 {
				err = ed.changeAndShow(title, c)
			}

			if err != nil {
				ed.message = pane.ShowStatus{Text: i18n.Textf("%s: %v", title, err), Problem: true}
				return
			}

			then()

			for _, file := range c.UTF8 {
				ed.recode(title, file)
			}
		})
	})
}

// recode rewrites a file as UTF-8 on disk. Its text does not change, so nothing needs saving. ^K u undoes it.
func (ed *edits) recode(title i18n.Text, file string) {
	ws := ed.ws
	ed.later(func() tea.Msg {
		snap, back, err := ws.Recode(file)
		return outcome(func() {
			switch {
			case ed.ws != ws:
				return
			case err != nil:
				ed.message = problem(err)
				return
			}

			ed.refresh(snap)
			ed.message = pane.ShowStatus{Text: i18n.Textf("%s; ^K u undoes it", title)}
			ed.record(&undoStep{title: title, back: func() {
				ed.later(func() tea.Msg {
					snap, err := back()
					return outcome(func() {
						ed.refresh(snap)
						ed.message = pane.ShowStatus{Text: i18n.Textf("undone: %s", title)}
						if err != nil {
							ed.message = problem(err)
						}
					})
				})
			}})
		})
	})
}

// editable returns an error if one of the files cannot be edited.
func editable(ws *workspace.Workspace, edits []source.Edit) error {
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
	shape bool
	// undo reverts a step that does not change text. It is nil for other steps.
	back func()
	off  bool
	// writtenImmediately marks the rename of a file or folder. Both the rename and its undo are written without a save.
	atOnce bool
}

// updateNames changes the file names of a step to their names after the moves.
func (d *undoStep) follow(moves []source.Move) {
	for i := range d.files {
		d.files[i].file = renamed(d.files[i].file, moves)
	}
}

// changedFile is a file that a step changed or created.
type changedFile struct {
	file          string // the current name
	before, after string
	made, program bool
}

// record adds a step that can be undone.
func (ed *edits) record(d *undoStep) {
	const limit = 50 // older steps cannot be undone
	ed.steps = append(ed.steps, d)
	ed.steps = ed.steps[max(0, len(ed.steps)-limit):]
}

// applyInMemory applies a change without saving it. The change is one action of the workspace, and one undo step in
// each file.
func (ed *edits) applyChange(title i18n.Text, c source.Change) (*undoStep, error) {
	before := ed.ws.Snapshot().FS

	snap, err := ed.ws.Apply(c)
	if err != nil {
		return nil, err
	}

	ed.lastStep++
	d := &undoStep{id: ed.lastStep, title: title, moves: c.Moves}
	known := map[string]bool{}
	for _, e := range c.Edits {
		name := e.Place.File
		if known[name] {
			continue
		}

		known[name] = true

		old, missing := fs.ReadFile(before, name)
		now, _ := fs.ReadFile(snap.FS, renamed(name, c.Moves))
		d.files = append(d.files, changedFile{
			file:   name,
			before: string(old),
			after:  string(now),
			made:   missing != nil,
		})

		ed.editor.Update(pane.Show{File: name, Text: string(old)})
		ed.editor.Update(pane.Replace{File: name, Text: string(now), Act: d.id}) // the workspace already has this text
	}

	for _, f := range c.Files {
		d.files = append(d.files, changedFile{file: f.Name, after: f.Text, made: true, program: f.Executable})
	}

	ed.record(d)
	ed.moved(pane.Moved{Moves: c.Moves})
	ed.refresh(snap)

	return d, nil
}

// notifyMoved reports renamed and removed files to the undo steps and to all panes.
func (ed *edits) moved(n pane.Moved) {
	if len(n.Moves)+len(n.Gone) == 0 {
		return
	}

	for _, d := range ed.steps {
		d.follow(n.Moves)
	}

	ed.notify(n)
}

// renamed returns the name of a file after moves.
func renamed(name string, moves []source.Move) string {
	for _, m := range moves {
		if rest, below := strings.CutPrefix(name+"/", m.From+"/"); below && m.To != "" {
			name = strings.TrimSuffix(m.To+"/"+rest, "/")
		}
	}
	return name
}

// showPlace opens a place in the editor. If the topology has the focus, it keeps the focus.
func (ed *edits) showPlace(o pane.Open) {
	if ed.layout.focus != "topology" {
		ed.texts.openFile(o)
	} else {
		ed.beside(source.Place{File: o.File, Span: o.Span})
	}
}

// showWithoutFocus shows a place in the editor without moving the focus.
func (ed *edits) beside(at source.Place) {
	if text, ok := ed.text(at.File); ok {
		ed.editor.Update(pane.Show{File: at.File, Text: text, Span: at.Span})
	}
}

// changeAndShow applies a change. The editor stays in the current file if the change affects it, otherwise it shows
// the first changed place.
func (ed *edits) changeAndShow(title i18n.Text, c source.Change) error {
	at := ed.editor.Place()

	d, err := ed.applyChange(title, c)
	if err != nil {
		return err
	}

	var here []source.Edit
	for _, e := range c.Edits {
		if e.Place.File == at.File {
			here = append(here, e)
		}
	}

	switch {
	case len(here) > 0 && len(d.files)+len(d.moves) > 1:
		at.Span = source.Span{Start: after(here, at.Span.End)}
	case len(c.Edits) > 0:
		at = c.Edits[0].Place
	case len(c.Files) > 0:
		at = source.Place{File: c.Files[0].Name}
	}

	if at.File != "" {
		ed.showPlace(pane.Open{
			File: renamed(at.File, c.Moves),
			Span: source.Span{Start: at.Span.Start, End: at.Span.Start},
		})
	}

	switch {
	case len(c.Files)+len(d.moves) > 0:
		title = i18n.Textf("%s: %s", title, d.count())
	case len(d.files) > 1:
		title = i18n.Textf("%s, in %d files", title, len(d.files))
	}

	ed.message = pane.ShowStatus{Text: i18n.Textf("%s; ^K u undoes it", title)}
	if len(c.Edits) > 0 && ed.layout.focus == "editor" {
		ed.message.Text = i18n.Textf("%s; ^Z undoes it", title)
	}

	return nil
}

// offsetAfterEdits returns where an offset in a text ends up after the edits.
func after(edits []source.Edit, at int) int {
	now := at
	for _, e := range edits {
		switch s := e.Place.Span; {
		case s.End <= at:
			now += len(e.With) - s.Len()
		case s.Start < at:
			now += s.Start - at
		}
	}

	return now
}

// describeCounts says how many files the step has changed, created and moved.
func (d *undoStep) count() i18n.Text {
	made := 0
	for _, f := range d.files {
		if f.made {
			made++
		}
	}

	var parts []i18n.Text
	for _, p := range []struct {
		n    int
		what i18n.Text
	}{{len(d.files) - made, "%d changed"}, {made, "%d made"}, {len(d.moves), "%d moved"}} {
		if p.n > 0 {
			parts = append(parts, i18n.Textf(p.what, p.n))
		}
	}

	return i18n.Join(", ", parts...)
}

// lastUndoable returns the last step that is not undone, or nil.
func (ed *edits) lastUndoable() *undoStep {
	for _, d := range slices.Backward(ed.steps) {
		if !d.off {
			return d
		}
	}
	return nil
}

// whyCannotUndo returns a reason if there is no step to undo, and "" otherwise.
func (ed *edits) undoLastOff() i18n.Text {
	if ed.lastUndoable() == nil {
		return "there is nothing to undo"
	}
	return ""
}

// undoLast undoes the last change in all of its files.
func (ed *edits) undoLast() {
	d := ed.lastUndoable()
	writesToDisk := d.back != nil || d.atOnce
	if off := ed.jobs.busy(); writesToDisk && off != "" {
		ed.message = pane.ShowStatus{Text: off}
		return
	}

	if d.back != nil {
		d.off = true
		d.back()
		return
	}

	ed.toggle(d, false)
}

// propagateUndo applies an undo or redo in the editor to the other files of the step.
func (ed *edits) followUndo(t pane.Turned) {
	for _, d := range ed.steps {
		if d.id == t.Act && d.off == t.On {
			ed.toggle(d, t.On)
			return
		}
	}
}

// undoOrRedo undoes a step, or redoes it if redo is true.
func (ed *edits) toggle(d *undoStep, on bool) {
	if d.atOnce {
		ed.toggleRename(d, on)
	} else {
		ed.turn(d, on)
	}
}

// undoOrRedoInMemory undoes or redoes a step in all of its files, and keeps later edits. If later edits have changed
// the same words of a file, that file stays unchanged and the status bar names it.
func (ed *edits) turn(d *undoStep, on bool) {
	act, then, left := ed.toggled(d, on)
	snap, err := ed.ws.Do(act)
	if err != nil { // a folder could not be moved back: change only the texts
		act.Moves = nil
		snap, _ = ed.ws.Do(act)
	}

	d.off = !on
	ed.moved(pane.Moved{Moves: act.Moves, Gone: act.Gone})
	ed.refresh(snap)
	ed.doAll(then)

	ed.message = pane.ShowStatus{Text: i18n.Textf("undone: %s", d.title)}
	if on {
		ed.message.Text = i18n.Textf("redone: %s", d.title)
	}

	if left != nil {
		ed.message = pane.ShowStatus{
			Text:    i18n.Textf("not undone, because they changed since: %s", strings.Join(left, ", ")),
			Problem: true,
		}
	}

	if err != nil {
		ed.message = problem(err)
	}
	if d.shape {
		ed.followText()
	}
}

// planUndoOrRedo returns the workspace action that undoes or redoes a step, the intents that the editor has returned,
// and the files for which the step cannot be undone or redone.
func (ed *edits) toggled(d *undoStep, on bool) (act workspace.Act, then []pane.Intent, left []string) {
	act = workspace.Act{Texts: map[string]string{}, Programs: map[string]bool{}, Moves: d.moves}
	if !on {
		act.Moves = reversed(d.moves)
	}

	for _, f := range d.files {
		data, missing := fs.ReadFile(ed.snap.FS, f.file)
		now := string(data)

		if f.made {
			switch {
			case on && missing != nil:
				act.Texts[f.file] = f.after
				act.Programs[f.file] = f.program
			case !on && missing == nil && (now == f.after || now == ""):
				// The file is empty if an undo in the editor has already removed its text.
				act.Gone = append(act.Gone, f.file)
			case !on && missing == nil:
				left = append(left, f.file)
			}

			continue
		}

		from := f.after
		to := f.before
		if on {
			from, to = to, from
		}

		text, more, done := ed.editor.Turn(editor.Turn{File: f.file, Now: now, From: from, To: to, Act: d.id, On: on})
		if !done {
			left = append(left, f.file)
			continue
		}

		act.Texts[f.file] = text
		then = append(then, more...)
	}

	return act, then, left
}

// reverseMoves returns the moves that undo the given ones.
func reversed(moves []source.Move) []source.Move {
	var out []source.Move
	for _, m := range slices.Backward(moves) {
		if m.To != "" { // a move cannot restore a removed file
			out = append(out, source.Move{From: m.To, To: m.From})
		}
	}
	return out
}
