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
func (rc *runController) indexProjectFiles() {
	if slices.ContainsFunc(rc.editor.Opened(), func(o editor.Opened) bool { return workspace.IsAbove(o.File) }) {
		rc.files.rescanQuietly()
	}

	ws := rc.ws
	files := rc.snap.All
	rc.queueCmd(func() tea.Msg {
		var p pane.Project
		if ws.Project() != ws.Dir() {
			files, _ = gitfiles.List(context.Background(), ws.Project()) // builds report the error
			p.Model = workspace.ModelFolder
		}

		p.Files = traceback.NewIndex(files)
		return callbackMsg(func() {
			if rc.ws == ws {
				rc.project = p
				if p.Model != "" {
					rc.sources = files
				}
				rc.notifyPanes(p)
			}
		})
	})
}

// sourceItems returns palette items for the project files around the model. There may be many, so the query must not be
// empty.
func (rc *runController) sourceItems(query string) (items []overlay.Item) {
	for _, name := range rc.sources {
		if query != "" && !strings.HasPrefix(name, workspace.ModelFolder+"/") {
			open := pane.OpenSource{File: "../" + name}
			do := func() []pane.Intent { return []pane.Intent{open} }
			items = append(items, overlay.Item{Title: i18n.Raw(open.File), Do: do})
		}
	}

	return items
}

// rescanQuietly rereads the files. It keeps the result of a save in the status bar, unless there is unsaved text.
func (fc *fileController) rescanQuietly() {
	ws := fc.ws
	fc.queueCmd(func() tea.Msg {
		_, changes, err := ws.Rescan()
		return callbackMsg(func() {
			before := fc.message
			fc.handleRescan(ws, changes, err)
			if err == nil && len(fc.snap.Dirty) == 0 {
				fc.message = before
			}
		})
	})
}

// causeOf returns the place where an instance has failed. Unless the agent has reported a line of a recipe, the place
// is taken from a recent traceback.
func (rc *runController) causeOf(s manager.Status) (place pane.Open, found bool) {
	v := rc.currentView()
	place, found = pane.RecipeOf(rc.snap, s.Component).Cause(s.Failure)

	n, ok := v.Log.LastFrame(s.Path)
	vague := place.Line == 0 || filepath.Ext(place.File) == ".properties"
	if ok && vague && s.Failure.Time.Sub(v.Log.At(n).Time) < time.Minute {
		if frame, _ := rc.project.InnermostFrame(rc.snap, v, n); frame.File != "" {
			return frame, true
		}
	}

	return place, found
}

// readSource calls then with the current text of a file, provided that the file is in the project.
func (fc *fileController) readSource(file string, then func(workspace.Doc)) {
	ws := fc.ws
	fc.queueCmd(func() tea.Msg {
		if err := ws.Contains(file); err != nil {
			return callbackMsg(func() { fc.message = errorStatus(i18n.Errorf("open %s: %w", file, err)) })
		}

		_, changes, rescanErr := ws.Rescan()
		doc, err := ws.Read(file)
		return callbackMsg(func() {
			fc.handleRescan(ws, changes, rescanErr)
			if err != nil {
				fc.message = errorStatus(err)
			} else if fc.ws == ws {
				then(doc)
			}
		})
	})
}

// openSource opens a project file in the editor, and zooms the editor if there is little room.
func (fc *fileController) openSource(o pane.Open) {
	fc.readSource(o.File, func(doc workspace.Doc) {
		fc.showInEditor(pane.Show{File: o.File, Text: doc.Text, Span: spanIn(doc.Text, o), ReadOnly: doc.ReadOnly})
		isEditorNarrow := fc.layout.lens == Run && sizeClassOf(fc.layout.width, fc.layout.height) == mediumScreen
		if isEditorNarrow && !strings.HasPrefix(o.File, "graph/") {
			fc.layout.zoomed = !fc.layout.inLesson // half of the screen is too narrow for code
		}
	})
}

// placeInFocus returns the place of the cursor, of the selected problem or line, or of the selection.
func (m *Model) placeInFocus() pane.Open {
	place := m.declarationOf(m.selection)
	switch s, _ := m.runs.currentView().Status(m.selection.Instance); {
	case m.layout.focus == "logs":
		return m.logsPane().Source()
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
func (m *Model) editExternally() {
	at := m.placeInFocus()
	fc := m.files
	open := func() {
		fc.readSource(at.File, func(doc workspace.Doc) {
			line := cmp.Or(at.Line, 1+strings.Count(doc.Text[:min(at.Span.Start, len(doc.Text))], "\n"))
			fc.runEditor(filepath.Join(fc.ws.Dir(), at.File), line, func() { fc.queueCmd(fc.rescanCmd(fc.ws)) })
		})
	}

	switch {
	case at.File == "":
		m.message = pane.ShowStatus{Text: noPlace}
	case m.snap.Packaged(at.File) != "":
		m.message = pane.ShowStatus{Text: m.snap.Packaged(at.File), Problem: true}
	case m.snap.Dirty[at.File]:
		m.queueCmd(fc.saveFileCmd(at.File, false, func() {
			open()
			if fc.needsPlan(at.File) {
				m.applySavedFiles()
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
	sh.queueCmd(sh.cfg.Exec(cmd, func(err error) tea.Msg {
		return callbackMsg(func() {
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
