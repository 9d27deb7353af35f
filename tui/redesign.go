package tui

import (
	"cmp"
	"context"
	"errors"
	"path"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/catalogue/edit"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/tui/pane"
)

// editFunc makes one change of an application.
type editFunc = func(context.Context, *edit.Draft) error

// editApplication computes a change in the background, lets the user confirm its cautions, and writes it as one step
// that can be undone. The status bar shows the title that apply has passed to Draft.SetTitle. Edits that arrive in the
// meantime are queued.
func (ap *appController) editApplication(apply editFunc) {
	if ap.editInProgress {
		ap.pendingEdits = append(ap.pendingEdits, apply)
		return
	}

	ap.whenSaved("Save these files, then change the application?", func() {
		var change *edit.Change
		dir := ap.ws.Dir()
		lang := ap.cfg.Language
		ap.runEditStep(func() (err error) {
			change, err = draftChange(dir, lang, apply)
			return err
		}, func() {
			if len(change.Cautions) == 0 {
				ap.writeChange(change, nil)
				return
			}

			question := cmp.Or(change.Question, "Change the application?").MapRaw(oneLine)
			ask := pane.Confirm{Title: question, Then: func() []pane.Intent {
				ap.writeChange(change, nil)
				return nil
			}}

			if change.Question == "" && change.Title != "" {
				ask.Lines = []i18n.Text{i18n.Textf("Result: %s", change.Title.MapRaw(oneLine))}
			}

			for _, caution := range change.Cautions {
				ask.Lines = append(ask.Lines, i18n.Textf("! %s", caution.MapRaw(oneLine)))
			}

			ap.pendingEdits = nil
			ap.dispatch(ask)
		})
	})
}

// whenSaved calls then once all text is saved, because changes are computed from the files on disk. It asks before it
// saves.
func (ap *appController) whenSaved(question i18n.Text, then func()) {
	if files := ap.unsavedFiles(); len(files) > 0 {
		ap.dispatch(pane.Confirm{
			Title: question,
			Lines: indentedLines(files),
			Yes:   true,
			Then: func() []pane.Intent {
				ap.files.saveAllThen(then)
				return nil
			},
		})

		return
	}

	then()
}

// runEditStep runs work in the background, calls then if it succeeds, and continues with the next pending edit. An
// error drops the pending edits.
func (ap *appController) runEditStep(work func() error, then func()) {
	ws := ap.ws
	ap.editInProgress = true
	ap.queueCmd(func() tea.Msg {
		err := work()
		return callbackMsg(func() {
			ap.editInProgress = false

			if ap.ws != ws || err != nil {
				ap.pendingEdits = nil
			}

			switch {
			case ap.ws != ws:
				// The user has opened another application in the meantime.
			case err != nil:
				ap.showRefusal(err)
			default:
				then()
			}

			if waiting := ap.pendingEdits; !ap.editInProgress && len(waiting) > 0 {
				ap.pendingEdits = waiting[1:]
				ap.editApplication(waiting[0])
			}
		})
	})
}

// whyCannotWrite returns the reason why no change can be written now, or "". A running reload does not prevent a
// change, because the next reload replaces it.
func (ap *appController) whyCannotWrite() i18n.Text {
	if ap.runs.jobs.current == ap.runs.reloadJob {
		return ""
	}
	return ap.runs.jobs.whyBusy()
}

// writeChange writes a change as one step that can be undone, selects its subject, and updates the run. then may be
// nil.
func (ap *appController) writeChange(c *edit.Change, then func()) {
	if len(c.Files) == 0 {
		ap.message = pane.ShowStatus{Text: "nothing to change: the application has that already"}
		return
	}

	if off := ap.whyCannotWrite(); off != "" {
		ap.message = pane.ShowStatus{Text: off, Problem: true}
		ap.typedAhead = nil
		return
	}

	var changed []workspace.Change
	var rescanErr error

	ws := ap.ws
	step := &undoStep{title: cmp.Or(c.Title, "changed the application").MapRaw(oneLine)}
	step.undo = func() { ap.toggleWrittenChange(step, c.Reversed()) }
	step.redo = func() { ap.toggleWrittenChange(step, c) }
	ap.runEditStep(func() error {
		err := c.Write(context.Background())
		if err == nil {
			_, changed, rescanErr = ws.Rescan()
		}
		return err
	}, func() {
		ap.files.handleRescan(ws, changed, nil)
		ap.message = pane.ShowStatus{Text: i18n.Textf("%s; ^K u undoes it", step.title)}
		if ap.layout.focus == "topology" {
			ap.message.Text = i18n.Textf("%s; ^Z undoes it", step.title)
		}
		if c.Code != "" {
			ap.message.Text = i18n.Textf("%s; ^O opens it", step.title)
		}

		ap.runs.edits.pushUndoStep(step)

		if c.Subject != "" {
			ap.setSelection(pane.Selected{Instance: c.Subject})
		}
		if then != nil {
			then()
		}

		ap.applyWrittenFiles()

		if rescanErr != nil {
			ap.message = errorStatus(rescanErr)
		}
	})
}

// toggleWrittenChange undoes a step, or redoes an undone one, by writing c. It refuses if one of the files was edited
// since. The step is then abandoned, so that it does not block other steps.
func (ap *appController) toggleWrittenChange(step *undoStep, c *edit.Change) {
	if off := ap.whyCannotToggle(step, c); off != "" {
		ap.message = pane.ShowStatus{Text: off, Problem: true}
		return
	}

	var changed []workspace.Change
	var writeErr, rescanErr error

	ws := ap.ws
	ap.runEditStep(func() error {
		writeErr = c.Write(context.Background())
		if _, isEdited := errors.AsType[edit.ChangedError](writeErr); writeErr != nil && !isEdited {
			return writeErr
		}

		_, changed, rescanErr = ws.Rescan()
		return nil
	}, func() {
		ap.files.handleRescan(ws, changed, nil)

		if edited, ok := errors.AsType[edit.ChangedError](writeErr); ok {
			ap.abandonStep(step, edited.File)
			return
		}

		step.undone = !step.undone
		ap.message = pane.ShowStatus{Text: i18n.Textf("redone: %s", step.title)}
		if step.undone {
			ap.message.Text = i18n.Textf("undone: %s; ^Y redoes it", step.title)
		}

		if c.Subject != "" {
			ap.setSelection(pane.Selected{Instance: c.Subject})
		}

		ap.applyWrittenFiles()

		if rescanErr != nil {
			ap.message = errorStatus(rescanErr)
		}
	})
}

// whyCannotToggle returns the reason why c cannot be written now to undo or redo a step, or "".
func (ap *appController) whyCannotToggle(step *undoStep, c *edit.Change) i18n.Text {
	for _, file := range c.Files {
		switch name := path.Join(ap.snap.Result.Base, file.Name); {
		case !ap.snap.Dirty[name]:
		case step.undone:
			return i18n.Textf("not redone: %s has unsaved text", name)
		default:
			return i18n.Textf("not undone: %s has unsaved text", name)
		}
	}

	return ap.whyCannotWrite()
}

// abandonStep gives up a step that can no longer be undone or redone, because a file was edited since.
func (ap *appController) abandonStep(step *undoStep, file string) {
	ap.message = pane.ShowStatus{Text: i18n.Textf("not undone: %s was edited since", file), Problem: true}
	if step.undone {
		ap.message.Text = i18n.Textf("not redone: %s was edited since", file)
	}

	step.undone = true
	step.abandoned = true
	ap.typedAhead = nil
}
