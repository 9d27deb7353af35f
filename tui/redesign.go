package tui

import (
	"cmp"
	"context"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/catalogue/edit"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sanitize"
	"github.com/roboconf/workbench/tui/pane"
)

// editFunc makes one change of an application.
type editFunc = func(context.Context, *edit.Draft) error

// editApplication computes a change in the background, lets the user confirm its cautions, and writes it as one step
// that can be undone. The status bar shows the title that apply has passed to Draft.Entitle. Edits that arrive in the
// meantime are queued.
func (ap *applications) redesign(do editFunc) {
	if ap.designing {
		ap.designs = append(ap.designs, do)
		return
	}

	ap.whenSaved("Save these files, then change the application?", func() {
		var c *edit.Change
		dir := ap.ws.Dir()
		lang := ap.cfg.Language
		ap.designStep(func() (err error) {
			c, err = draft(dir, lang, do)
			return err
		}, func() {
			if len(c.Cautions) == 0 {
				ap.writeChange(c, nil)
				return
			}

			ask := pane.Confirm{Title: "Change the application?", Then: func() []pane.Intent {
				ap.writeChange(c, nil)
				return nil
			}}

			if c.Title != "" {
				ask.Lines = []i18n.Text{i18n.Textf("If you agree: %s", c.Title.MapRaw(oneLine))}
			}

			for _, caution := range c.Cautions {
				ask.Lines = append(ask.Lines, i18n.Textf("! %s", caution.MapRaw(oneLine)))
			}

			ap.designs = nil
			ap.do(ask)
		})
	})
}

// whenSaved calls then once all text is saved, because changes are computed from the files on disk. It asks before it
// saves.
func (ap *applications) whenSaved(question i18n.Text, then func()) {
	if files := ap.unsaved(); len(files) > 0 {
		ap.do(pane.Confirm{
			Title: question,
			Lines: indented(files),
			Yes:   true,
			Then: func() []pane.Intent {
				ap.texts.savedAll(then)
				return nil
			},
		})

		return
	}

	then()
}

// runEditStep runs work in the background, calls then if it succeeds, and continues with the next pending edit. An
// error drops the pending edits.
func (ap *applications) designStep(work func() error, then func()) {
	ws := ap.ws
	ap.designing = true
	ap.later(func() tea.Msg {
		err := work()
		return outcome(func() {
			ap.designing = false

			if ap.ws != ws || err != nil {
				ap.designs = nil
			}

			switch {
			case ap.ws != ws:
				// The user has opened another application in the meantime.
			case err != nil:
				ap.do(pane.Read{Title: "Nothing was changed", Text: i18n.FromError(err).MapRaw(sanitize.Plain)})
			default:
				then()
			}

			if waiting := ap.designs; !ap.designing && len(waiting) > 0 {
				ap.designs = waiting[1:]
				ap.redesign(waiting[0])
			}
		})
	})
}

// whyCannotWrite returns the reason why no change can be written now, or "". A running reload does not prevent a
// change, because the next reload replaces it.
func (ap *applications) writeOff() i18n.Text {
	if ap.runs.jobs.job == ap.runs.reloading {
		return ""
	}
	return ap.runs.jobs.busy()
}

// writeChange writes a change as one step that can be undone, selects its subject, and updates the run. then may be
// nil.
func (ap *applications) writeChange(c *edit.Change, then func()) {
	if len(c.Files) == 0 {
		ap.message = pane.ShowStatus{Text: "nothing to change: the application has that already"}
		return
	}

	if off := ap.writeOff(); off != "" {
		ap.message = pane.ShowStatus{Text: off, Problem: true}
		ap.typedAhead = nil
		return
	}

	var changed []workspace.Change
	var unread error

	ws := ap.ws
	step := &undoStep{title: cmp.Or(c.Title, "changed the application").MapRaw(oneLine)}
	step.back = func() { ap.undoAdding(step, c) }
	ap.designStep(func() error {
		err := c.Write(context.Background())
		if err == nil {
			_, changed, unread = ws.Rescan()
		}
		return err
	}, func() {
		ap.texts.rescanned(ws, changed, nil)
		ap.message = pane.ShowStatus{Text: i18n.Textf("%s; ^K u undoes it", step.title)}
		if c.Code != "" {
			ap.message.Text = i18n.Textf("%s; ^O opens it", step.title)
		}

		ap.runs.edits.record(step)

		if c.Subject != "" {
			ap.selects(pane.Selected{Instance: c.Subject})
		}
		if then != nil {
			then()
		}

		ap.followFiles()

		if unread != nil {
			ap.message = problem(unread)
		}
	})
}
