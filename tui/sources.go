package tui

import (
	"cmp"
	"context"
	"path/filepath"
	"slices"
	"strings"
	"time"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/gitfiles"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/tui/external"
	"github.com/roboconf/workbench/tui/overlay"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/pane/editor"
	"github.com/roboconf/workbench/tui/traceback"
)

// indexProjectFiles lists the project files that tracebacks may name. It also rereads the open ones, because nothing
// else watches them.
func (rs *runs) followProject() {
	if slices.ContainsFunc(rs.editor.Opened(), func(o editor.Opened) bool { return workspace.IsAbove(o.File) }) {
		rs.texts.rescanQuietly()
	}

	ws := rs.ws
	files := rs.snap.All
	rs.later(func() tea.Msg {
		var p pane.Project
		if ws.Project() != ws.Dir() {
			files, _ = gitfiles.List(context.Background(), ws.Project()) // builds report the error
			p.Model = workspace.ModelFolder
		}

		p.Files = traceback.NewIndex(files)
		return outcome(func() {
			if rs.ws == ws {
				rs.project = p
				if p.Model != "" {
					rs.sources = files
				}
				rs.notify(p)
			}
		})
	})
}

// sourceItems returns palette items for the project files around the model. There may be many, so the query must not be
// empty.
func (rs *runs) sourceItems(query string) (items []overlay.Item) {
	for _, name := range rs.sources {
		if query != "" && !strings.HasPrefix(name, workspace.ModelFolder+"/") {
			open := pane.OpenSource{File: "../" + name}
			do := func() []pane.Intent { return []pane.Intent{open} }
			items = append(items, overlay.Item{Title: i18n.Raw(open.File), Do: do})
		}
	}

	return items
}

// rescanQuietly rereads the files. It keeps the result of a save in the status bar, unless there is unsaved text.
func (tx *texts) rescanQuietly() {
	ws := tx.ws
	tx.later(func() tea.Msg {
		_, changes, err := ws.Rescan()
		return outcome(func() {
			before := tx.message
			tx.rescanned(ws, changes, err)
			if err == nil && len(tx.snap.Dirty) == 0 {
				tx.message = before
			}
		})
	})
}

// causeOf returns the place where an instance has failed. Unless the agent has reported a line of a recipe, the place
// is taken from a recent traceback.
func (rs *runs) causeOf(s manager.Status) (at pane.Open, found bool) {
	v := rs.current()
	at, found = pane.RecipeOf(rs.snap, s.Component).Cause(s.Failure)

	n, ok := v.Log.LastFrame(s.Path)
	vague := at.Line == 0 || filepath.Ext(at.File) == ".properties"
	if ok && vague && s.Failure.Time.Sub(v.Log.At(n).Time) < time.Minute {
		if frame, _ := rs.project.Innermost(rs.snap, v, n); frame.File != "" {
			return frame, true
		}
	}

	return at, found
}

// readSource calls then with the current text of a file, provided that the file is in the project.
func (tx *texts) readSource(file string, then func(workspace.Doc)) {
	ws := tx.ws
	tx.later(func() tea.Msg {
		if err := ws.Contains(file); err != nil {
			return outcome(func() { tx.message = problem(i18n.Errorf("open %s: %w", file, err)) })
		}

		_, changes, unscanned := ws.Rescan()
		doc, err := ws.Read(file)
		return outcome(func() {
			tx.rescanned(ws, changes, unscanned)
			if err != nil {
				tx.message = problem(err)
			} else if tx.ws == ws {
				then(doc)
			}
		})
	})
}

// openSource opens a project file in the editor, and zooms the editor if there is little room.
func (tx *texts) openSource(o pane.Open) {
	tx.readSource(o.File, func(doc workspace.Doc) {
		tx.show(pane.Show{File: o.File, Text: doc.Text, Span: spanIn(doc.Text, o), ReadOnly: doc.ReadOnly})
		isEditorNarrow := tx.layout.lens == Run && sizeOf(tx.layout.w, tx.layout.h) == medium
		if isEditorNarrow && !strings.HasPrefix(o.File, "graph/") {
			tx.layout.zoomed = !tx.layout.lesson // half of the screen is too narrow for code
		}
	})
}

// placeInFocus returns the place of the cursor, of the selected problem or line, or of the selection.
func (m *Model) placeInFocus() pane.Open {
	place := m.declaration(m.sel)
	switch s, _ := m.runs.current().Status(m.sel.Instance); {
	case m.layout.focus == "logs":
		return m.logs().Source()
	case m.layout.focus == "problems" && m.language.currentProblem() != nil:
		place, _ = m.language.currentProblem().Spot()
	case m.layout.focus == "editor" || place.IsZero():
		place = m.editor.Place()
	case pane.RecipeFailed(s):
		if at, found := m.runs.causeOf(s); found {
			return at
		}
	}

	return pane.Open{File: place.File, Span: place.Span}
}

// editExternally opens the focused place in the user's own editor. It saves the file first, so that the line numbers
// match.
func (m *Model) editOutside() {
	at := m.placeInFocus()
	tx := m.texts
	open := func() {
		tx.readSource(at.File, func(doc workspace.Doc) {
			line := cmp.Or(at.Line, 1+strings.Count(doc.Text[:min(at.Span.Start, len(doc.Text))], "\n"))
			tx.runEditor(filepath.Join(tx.ws.Dir(), at.File), line, func() { tx.later(tx.rescan(tx.ws)) })
		})
	}

	switch {
	case at.File == "":
		m.message = pane.ShowStatus{Text: noPlace}
	case m.snap.Packaged(at.File) != "":
		m.message = pane.ShowStatus{Text: m.snap.Packaged(at.File), Problem: true}
	case m.snap.Dirty[at.File]:
		m.later(tx.saveOne(at.File, false, func() {
			open()
			if tx.needsPlan(at.File) {
				m.applySaved()
			}
		}))
	default:
		open()
	}
}

const noPlace i18n.Text = "no file of the project is named here"

// runEditor hands the terminal to the user's editor, and calls then when the editor has exited.
func (sh *shared) runEditor(file string, line int, then func()) {
	cmd, name := external.Editor(sh.cfg.Getenv, file, line)
	sh.later(sh.cfg.Exec(cmd, func(err error) tea.Msg {
		return outcome(func() {
			then()

			if err != nil {
				text := i18n.Textf("edit %s with %s: %v", file, name, err)
				sh.message = pane.ShowStatus{
					Text:    i18n.Textf("%s; $VISUAL or $EDITOR names your editor", text),
					Problem: true,
				}
			}
		})
	}))
}
