package tui

import (
	"errors"
	"time"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/editor/autosave"
	"github.com/roboconf/workbench/editor/text"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/tui/pane"
)

// sessionController stores what would otherwise be lost when the program exits: unsaved text, open files and the
// layout.
type sessionController struct {
	*shared
	edits  *editController
	runs   *runController
	drafts draftState
}

// draftState is the state of autosave.
type draftState struct {
	scheduled     bool                // an autosave is scheduled
	savedSnapshot *workspace.Snapshot // the snapshot of the last autosave
	lost          []autosave.Draft    // unsaved text of earlier processes, newest first
	restored      []autosave.Draft    // restored drafts, which are deleted after the next autosave
	errorReported bool                // a failure has already been reported
	discarded     bool                // the user chose to quit without saving
}

// autosaveDelay is the maximum time between an edit and the autosave.
const autosaveDelay = time.Second

// scheduleAutosave schedules an autosave if there is new unsaved text.
func (sc *sessionController) scheduleAutosave() {
	if sc.cfg.Autosave == nil || sc.ws == nil {
		return
	}
	if sc.drafts.scheduled || sc.drafts.savedSnapshot == sc.snap {
		return
	}

	sc.drafts.scheduled = true
	sc.queueCmd(sc.cfg.After(autosaveDelay, func(time.Time) tea.Msg { return callbackMsg(sc.autosave) }))
}

// autosave stores the unsaved text in the background, and deletes the drafts that were restored.
func (sc *sessionController) autosave() {
	ws := sc.ws
	snap := sc.snap

	restored := sc.drafts.restored
	sc.drafts.restored = nil
	sc.queueCmd(func() tea.Msg {
		err := sc.cfg.Autosave.SaveDraft(ws)
		for _, d := range restored {
			if err == nil {
				err = sc.cfg.Autosave.Forget(d)
			}
		}

		return callbackMsg(func() {
			sc.drafts.scheduled = false
			sc.drafts.savedSnapshot = snap
			if err != nil && !sc.drafts.errorReported {
				sc.drafts.errorReported = true
				sc.message = errorStatus(err)
			}
		})
	})
}

// switchDrafts stores the unsaved text of the previous application. It then offers any unsaved text that earlier
// processes have left for the next application.
func (sc *sessionController) switchDrafts(next *workspace.Workspace) {
	store := sc.cfg.Autosave
	previous := sc.ws
	if store == nil {
		return
	}

	sc.drafts.savedSnapshot = next.Snapshot()
	sc.drafts.lost = nil
	sc.queueCmd(func() tea.Msg {
		var err error
		if previous != nil {
			err = store.SaveDraft(previous)
		}

		lost, readErr := store.LostDrafts(next)
		return callbackMsg(func() {
			if err = errors.Join(err, readErr); err != nil {
				sc.message = errorStatus(err)
			}

			if sc.ws == next && len(lost) > 0 {
				sc.drafts.lost = lost
				sc.offerLostDraft()
			}
		})
	})
}

// quitNow exits the program without storing unsaved text, because the user has discarded it.
func (sc *sessionController) quitNow() {
	sc.drafts.discarded = true
	sc.queueCmd(tea.Quit)
}

// finalSave stores unsaved text after the event loop has ended, unless the user discarded it.
func (sc *sessionController) finalSave() error {
	switch {
	case sc.cfg.Autosave == nil:
		return nil
	case sc.drafts.discarded:
		return sc.cfg.Autosave.DiscardAndClose()
	case sc.ws == nil:
		return sc.cfg.Autosave.Close()
	}

	return errors.Join(sc.cfg.Autosave.SaveDraft(sc.ws), sc.cfg.Autosave.Close())
}

// offerLostDraft offers to restore the unsaved text of the most recent earlier process.
func (sc *sessionController) offerLostDraft() {
	d := sc.drafts.lost[0]
	lines := []i18n.Text{i18n.Textf("The workbench ended on %s with unsaved changes:", d.When.Format(time.DateTime))}
	for _, t := range d.Texts {
		lines = append(lines, i18n.Textf("  %s", t.File))
	}

	sc.dispatch(pane.Choose{Title: "Unsaved text of an earlier time", Lines: lines, Options: append([]pane.Action{
		newAction("lost.look", "l", "Look at it first", "", func() { sc.previewRestore(d) }),
	}, sc.lostDraftOptions(d)...)})
}

// lostDraftOptions returns the dialog options that restore or delete a draft.
func (sc *sessionController) lostDraftOptions(d autosave.Draft) []pane.Action {
	return []pane.Action{
		newAction("lost.take", "t", "Restore it", "", func() { sc.restoreLostDraft(d) }),
		newAction("lost.drop", "d", "Delete it", "", func() { sc.deleteLostDraft(d) }),
	}
}

// previewRestore shows the changes that restoring a draft would make.
func (sc *sessionController) previewRestore(d autosave.Draft) {
	ws := sc.ws
	sc.queueCmd(func() tea.Msg {
		p := pane.Preview{Title: "Unsaved text of an earlier time", Options: sc.lostDraftOptions(d)}
		for _, t := range d.Texts {
			doc, _ := ws.Read(t.File) // a deleted file is restored completely
			rows := text.Compare(doc.Text, t.Text, 3)
			added, removed := text.Tally(rows)
			p.Sights = append(p.Sights, pane.PreviewItem{
				Title:  i18n.Raw(t.File),
				Detail: i18n.Textf("lines: +%d -%d", added, removed),
				Rows:   func() []text.Row { return rows },
			})
		}

		return callbackMsg(func() { sc.dispatch(p) })
	})
}

// restoreLostDraft merges the text of a draft into the current files.
func (sc *sessionController) restoreLostDraft(d autosave.Draft) {
	ws := sc.ws
	sc.queueCmd(func() tea.Msg {
		change, _, conflicts := d.RestoreChange(ws)
		return callbackMsg(func() {
			if sc.ws != ws {
				return
			}

			if err := sc.edits.applyAndShow("The unsaved text is back", change); err != nil {
				sc.message = errorStatus(err)
				return
			}

			if conflicts > 0 {
				sc.message = pane.ShowStatus{
					Text:    "The files changed since: where both did, both texts stand between the marks <<<<<<< and >>>>>>>.",
					Problem: true,
				}
			}

			sc.drafts.restored = append(sc.drafts.restored, d)
			sc.offerNextDraft(d)
		})
	})
}

// deleteLostDraft deletes a stored draft.
func (sc *sessionController) deleteLostDraft(d autosave.Draft) {
	sc.queueCmd(func() tea.Msg {
		err := sc.cfg.Autosave.Forget(d)
		return callbackMsg(func() {
			if err != nil {
				sc.message = errorStatus(err)
				return
			}
			sc.message = pane.ShowStatus{Text: "The unsaved text is dropped."}
			sc.offerNextDraft(d)
		})
	})
}

// offerNextDraft removes a draft that the user has decided about from the list, and offers the next one.
func (sc *sessionController) offerNextDraft(d autosave.Draft) {
	for i, other := range sc.drafts.lost {
		if other.When.Equal(d.When) {
			sc.drafts.lost = append(sc.drafts.lost[:i:i], sc.drafts.lost[i+1:]...)
			break
		}
	}

	if len(sc.drafts.lost) > 0 {
		sc.offerLostDraft()
	}
}
