package tui

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/pane/editor"
)

// sessionState is the stored state of a session: open files and layout. Fields may be added, but not changed; missing
// ones have their default value.
type sessionState struct {
	Format   int               `json:"format"` // 1 if missing
	Lens     Lens              `json:"lens,omitempty"`
	Explorer *bool             `json:"explorer,omitempty"`
	Focus    string            `json:"focus,omitempty"`
	Shown    map[string]string `json:"shown,omitempty"`
	Sizes    map[string]int    `json:"sizes,omitempty"`
	Files    []editor.Opened   `json:"files,omitempty"`
	// Open is the environment that was open last, where "" stands for the lab.
	Open *string `json:"open,omitempty"`
}

// sessionFormat is the version of the stored state.
const sessionFormat = 1

// currentState returns the state to store. A simulation ends when the terminal exits, so its lens is not stored.
func (ss *sessions) sessionState() sessionState {
	d := sessionState{
		Format: sessionFormat,
		Lens:   ss.layout.lens,
		Focus:  ss.layout.focus,
		Shown:  maps.Clone(ss.layout.shown),
		Sizes:  maps.Clone(ss.layout.sizes),
		Files:  ss.editor.Opened(),
	}

	if sizeOf(ss.layout.w, ss.layout.h) == wide {
		d.Explorer = &ss.layout.explorer
	}

	last := ss.runs.lastOpen
	isLast := func(l Lab) bool { return last != nil && l.Environment == *last }
	if ss.runs.lab != nil || slices.ContainsFunc(ss.runs.deployedIn, isLast) {
		d.Open = last
	}

	isPromoteEmpty := d.Lens == Promote && d.Open == nil
	isRunLost := ss.runs.kind() != live.Deployment && d.Lens == Run
	if isPromoteEmpty || isRunLost {
		d.Lens = Design
		d.Focus = "editor"
	}

	return d
}

// prepareSave returns a function that saves the session, which the caller runs outside the event loop. It returns nil
// if sessions are not stored.
func (ss *sessions) saveWork() func() error {
	if ss.cfg.SaveSession == nil || ss.ws == nil {
		return nil
	}

	dir := ss.ws.Dir()
	cfg := ss.cfg
	data, err := json.Marshal(ss.sessionState())
	return func() error {
		if err != nil {
			return err
		}
		if cfg.LoadSession != nil && readSession(cfg.LoadSession(dir)).isNewer() {
			return nil // do not replace the session of a newer version; the user was told when it was opened
		}

		return cfg.SaveSession(dir, data)
	}
}

// saveState saves the session in the background.
func (ss *sessions) saveState() {
	if work := ss.saveWork(); work != nil {
		ss.later(func() tea.Msg {
			if err := work(); err != nil {
				return outcome(func() { ss.message = problem(err) })
			}
			return nil
		})
	}
}

// loadSessionState returns the stored session of a folder. It returns the zero value if there is none or the settings
// disable it.
func loadedState(cfg Config, dir string) (d sessionState) {
	if cfg.LoadSession == nil || cfg.Preferences["session"] == "fresh" {
		return d
	}
	return readSession(cfg.LoadSession(dir))
}

// readSession decodes a stored session. For a newer format, it returns only the version.
func readSession(data []byte) (d sessionState) {
	if err := json.Unmarshal(data, &d); err != nil {
		return sessionState{} // an unreadable session is ignored
	}

	if d.isNewer() {
		return sessionState{Format: d.Format}
	}

	return d
}

// isNewer reports whether a newer version of the program has stored the session.
func (d sessionState) isNewer() bool { return d.Format > sessionFormat }

// loadState reads the stored session in the background, and restores it.
func (ss *sessions) loadState(ws *workspace.Workspace) {
	cfg := ss.cfg
	cfg.Preferences = maps.Clone(ss.cfg.Preferences)
	ss.later(func() tea.Msg {
		d := loadedState(cfg, ws.Dir())
		return outcome(func() {
			if ss.ws == ws {
				ss.restore(d)
			}
		})
	})
}

// restoreState restores the layout and opens the files of a session. Files that no longer exist are skipped.
func (ss *sessions) restore(d sessionState) {
	if d.isNewer() {
		ss.message = pane.ShowStatus{
			Text:    "the last session was saved by a newer version of roboconf: it is not restored, and not replaced",
			Problem: true,
		}
	}

	if d.Shown == nil {
		return
	}

	maps.Copy(ss.layout.shown, d.Shown)
	clear(ss.layout.sizes)
	maps.Copy(ss.layout.sizes, d.Sizes)

	if d.Explorer != nil {
		ss.layout.explorer = *d.Explorer
	}

	ws := ss.ws

	then := func() {
		if d.Lens == Promote {
			ss.runs.lens(Promote, "promote")
			ss.runs.runPreflight()
		} else if d.Lens <= Run {
			ss.layout.lens = d.Lens
		}

		if !ss.layout.lesson { // the exercise keeps the focus, so that n and h do not reach a file
			ss.focus(cmp.Or(d.Focus, "editor"))
		}
	}

	var texts []pane.Show
	for _, f := range d.Files {
		text, known := ss.text(f.File)
		if !known {
			ss.later(ss.reopen(ws, d.Files, then))
			return
		}
		texts = append(texts, pane.Show{File: f.File, Text: text})
	}

	ss.reopened(d.Files, texts, then)
}

// readSessionFiles returns a command that reads the files of a session and then opens them. It is needed because not
// all files are part of the model.
func (ss *sessions) reopen(ws *workspace.Workspace, files []editor.Opened, then func()) tea.Cmd {
	return func() tea.Msg {
		var there []editor.Opened
		var texts []pane.Show
		for _, f := range files {
			if doc, err := ws.Read(f.File); err == nil {
				there = append(there, f)
				texts = append(texts, pane.Show{File: f.File, Text: doc.Text, ReadOnly: doc.ReadOnly})
			}
		}

		return outcome(func() {
			if ss.ws == ws {
				ss.reopened(there, texts, then)
			}
		})
	}
}

// openSessionFiles opens the files of a session in the editor at their stored places, and calls then. texts contains
// the text of each file.
func (ss *sessions) reopened(files []editor.Opened, texts []pane.Show, then func()) {
	if len(files) > 0 { // the graph is already open, but may have been closed in the stored session
		ss.editor.Update(pane.Moved{Gone: []string{ss.firstFile()}})
	}

	front := 0
	for i, s := range texts {
		ss.doAll(ss.editor.Update(s))
		ss.doAll(ss.editor.Return(files[i]))
		if files[i].Front {
			front = i
		}
	}

	if len(texts) > 0 {
		ss.notify(texts[front])
	}

	then()
}
