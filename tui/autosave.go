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
type sessions struct {
	*shared
	edits  *edits
	runs   *runs
	drafts draftState
}

// draftState is the state of autosave.
type draftState struct {
	set    bool                // an autosave is scheduled
	kept   *workspace.Snapshot // the snapshot of the last autosave
	lost   []autosave.Draft    // unsaved text of earlier processes, newest first
	taken  []autosave.Draft    // restored drafts, which are deleted after the next autosave
	mute   bool                // a failure has already been reported
	parted bool                // the user chose to quit without saving
}

// autosaveDelay is the maximum time between an edit and the autosave.
const autosaveDelay = time.Second

// scheduleAutosave schedules an autosave if there is new unsaved text.
func (ss *sessions) scheduleAutosave() {
	if ss.cfg.Autosave == nil || ss.ws == nil {
		return
	}
	if ss.drafts.set || ss.drafts.kept == ss.snap {
		return
	}

	ss.drafts.set = true
	ss.later(ss.cfg.After(autosaveDelay, func(time.Time) tea.Msg { return outcome(ss.autosave) }))
}

// autosave stores the unsaved text in the background, and deletes the drafts that were restored.
func (ss *sessions) autosave() {
	ws := ss.ws
	snap := ss.snap

	taken := ss.drafts.taken
	ss.drafts.taken = nil
	ss.later(func() tea.Msg {
		err := ss.cfg.Autosave.Keep(ws)
		for _, d := range taken {
			if err == nil {
				err = ss.cfg.Autosave.Forget(d)
			}
		}

		return outcome(func() {
			ss.drafts.set = false
			ss.drafts.kept = snap
			if err != nil && !ss.drafts.mute {
				ss.drafts.mute = true
				ss.message = problem(err)
			}
		})
	})
}

// switchDrafts stores the unsaved text of the previous application. It then offers any unsaved text that earlier
// processes have left for the next application.
func (ss *sessions) switchDrafts(next *workspace.Workspace) {
	shelf := ss.cfg.Autosave
	before := ss.ws
	if shelf == nil {
		return
	}

	ss.drafts.kept = next.Snapshot()
	ss.drafts.lost = nil
	ss.later(func() tea.Msg {
		var err error
		if before != nil {
			err = shelf.Keep(before)
		}

		lost, unread := shelf.Lost(next)
		return outcome(func() {
			if err = errors.Join(err, unread); err != nil {
				ss.message = problem(err)
			}

			if ss.ws == next && len(lost) > 0 {
				ss.drafts.lost = lost
				ss.offerLost()
			}
		})
	})
}

// quitNow exits the program without storing unsaved text, because the user has discarded it.
func (ss *sessions) quitNow() {
	ss.drafts.parted = true
	ss.later(tea.Quit)
}

// finalSave stores unsaved text after the event loop has ended, unless the user discarded it.
func (ss *sessions) finalSave() error {
	switch {
	case ss.cfg.Autosave == nil:
		return nil
	case ss.drafts.parted:
		return ss.cfg.Autosave.Leave()
	case ss.ws == nil:
		return ss.cfg.Autosave.Close()
	}

	return errors.Join(ss.cfg.Autosave.Keep(ss.ws), ss.cfg.Autosave.Close())
}

// offerLostDraft offers to restore the unsaved text of the most recent earlier process.
func (ss *sessions) offerLost() {
	d := ss.drafts.lost[0]
	lines := []i18n.Text{i18n.Textf("The workbench ended on %s with unsaved changes:", d.When.Format(time.DateTime))}
	for _, t := range d.Texts {
		lines = append(lines, i18n.Textf("  %s", t.File))
	}

	ss.do(pane.Choose{Title: "Unsaved text of an earlier time", Lines: lines, Options: append([]pane.Action{
		act("lost.look", "l", "Look at it first", "", func() { ss.previewRestore(d) }),
	}, ss.lostOptions(d)...)})
}

// lostDraftOptions returns the dialog options that restore or delete a draft.
func (ss *sessions) lostOptions(d autosave.Draft) []pane.Action {
	return []pane.Action{
		act("lost.take", "t", "Restore it", "", func() { ss.takeLost(d) }),
		act("lost.drop", "d", "Delete it", "", func() { ss.dropLost(d) }),
	}
}

// previewRestore shows the changes that restoring a draft would make.
func (ss *sessions) previewRestore(d autosave.Draft) {
	ws := ss.ws
	ss.later(func() tea.Msg {
		p := pane.Preview{Title: "Unsaved text of an earlier time", Options: ss.lostOptions(d)}
		for _, t := range d.Texts {
			doc, _ := ws.Read(t.File) // a deleted file is restored completely
			rows := text.Compare(doc.Text, t.Text, 3)
			came, went := text.Tally(rows)
			p.Sights = append(p.Sights, pane.Sight{
				Title:  i18n.Raw(t.File),
				Detail: i18n.Textf("lines: +%d -%d", came, went),
				Rows:   func() []text.Row { return rows },
			})
		}

		return outcome(func() { ss.do(p) })
	})
}

// restoreLostDraft merges the text of a draft into the current files.
func (ss *sessions) takeLost(d autosave.Draft) {
	ws := ss.ws
	ss.later(func() tea.Msg {
		change, _, conflicts := d.Back(ws)
		return outcome(func() {
			if ss.ws != ws {
				return
			}

			if err := ss.edits.changeAndShow("The unsaved text is back", change); err != nil {
				ss.message = problem(err)
				return
			}

			if conflicts > 0 {
				ss.message = pane.ShowStatus{
					Text:    "The files changed since: where both did, both texts stand between the marks <<<<<<< and >>>>>>>.",
					Problem: true,
				}
			}

			ss.drafts.taken = append(ss.drafts.taken, d)
			ss.answered(d)
		})
	})
}

// deleteLostDraft deletes a stored draft.
func (ss *sessions) dropLost(d autosave.Draft) {
	ss.later(func() tea.Msg {
		err := ss.cfg.Autosave.Forget(d)
		return outcome(func() {
			if err != nil {
				ss.message = problem(err)
				return
			}
			ss.message = pane.ShowStatus{Text: "The unsaved text is dropped."}
			ss.answered(d)
		})
	})
}

// offerNextDraft removes a draft that the user has decided about from the list, and offers the next one.
func (ss *sessions) answered(d autosave.Draft) {
	for i, other := range ss.drafts.lost {
		if other.When.Equal(d.When) {
			ss.drafts.lost = append(ss.drafts.lost[:i:i], ss.drafts.lost[i+1:]...)
			break
		}
	}

	if len(ss.drafts.lost) > 0 {
		ss.offerLost()
	}
}
