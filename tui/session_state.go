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
func (sc *sessionController) currentState() sessionState {
	state := sessionState{
		Format: sessionFormat,
		Lens:   sc.layout.lens,
		Focus:  sc.layout.focus,
		Shown:  maps.Clone(sc.layout.shown),
		Sizes:  maps.Clone(sc.layout.sizes),
		Files:  sc.editor.Opened(),
	}

	if sizeClassOf(sc.layout.width, sc.layout.height) == wideScreen {
		state.Explorer = &sc.layout.explorerOpen
	}

	last := sc.runs.lastOpen
	isLast := func(l Lab) bool { return last != nil && l.Environment == *last }
	if sc.runs.lab != nil || slices.ContainsFunc(sc.runs.deployedIn, isLast) {
		state.Open = last
	}

	isPromoteEmpty := state.Lens == Promote && state.Open == nil
	isRunLost := sc.runs.kind() != live.Deployment && state.Lens == Run
	if isPromoteEmpty || isRunLost {
		state.Lens = Design
		state.Focus = sc.layout.designPane
	}

	return state
}

// prepareSave returns a function that saves the session, which the caller runs outside the event loop. It returns nil
// if sessions are not stored.
func (sc *sessionController) prepareSave() func() error {
	if sc.cfg.SaveSession == nil || sc.ws == nil {
		return nil
	}

	dir := sc.ws.Dir()
	cfg := sc.cfg
	data, err := json.Marshal(sc.currentState())
	return func() error {
		if err != nil {
			return err
		}
		if cfg.LoadSession != nil && decodeSession(cfg.LoadSession(dir)).isNewer() {
			return nil // do not replace the session of a newer version; the user was told when it was opened
		}

		return cfg.SaveSession(dir, data)
	}
}

// saveState saves the session in the background.
func (sc *sessionController) saveState() {
	if work := sc.prepareSave(); work != nil {
		sc.queueCmd(func() tea.Msg {
			if err := work(); err != nil {
				return callbackMsg(func() { sc.message = errorStatus(err) })
			}
			return nil
		})
	}
}

// loadSessionState returns the stored session of a folder. It returns the zero value if there is none or the settings
// disable it.
func loadSessionState(cfg Config, dir string) (state sessionState) {
	if cfg.LoadSession == nil || cfg.Preferences["session"] == "fresh" {
		return state
	}
	return decodeSession(cfg.LoadSession(dir))
}

// decodeSession decodes a stored session. For a newer format, it returns only the version.
func decodeSession(data []byte) (state sessionState) {
	if err := json.Unmarshal(data, &state); err != nil {
		return sessionState{} // an unreadable session is ignored
	}

	if state.isNewer() {
		return sessionState{Format: state.Format}
	}

	return state
}

// isNewer reports whether a newer version of the program has stored the session.
func (d sessionState) isNewer() bool { return d.Format > sessionFormat }

// loadState reads the stored session in the background, and restores it.
func (sc *sessionController) loadState(ws *workspace.Workspace) {
	cfg := sc.cfg
	cfg.Preferences = maps.Clone(sc.cfg.Preferences)
	sc.queueCmd(func() tea.Msg {
		d := loadSessionState(cfg, ws.Dir())
		return callbackMsg(func() {
			if sc.ws == ws {
				sc.restoreState(d)
			}
		})
	})
}

// restoreState restores the layout and opens the files of a session. Files that no longer exist are skipped.
func (sc *sessionController) restoreState(state sessionState) {
	if state.isNewer() {
		sc.message = pane.ShowStatus{
			Text:    "the last session was saved by a newer version of roboconf: it is not restored, and not replaced",
			Problem: true,
		}
	}

	if state.Shown == nil {
		return
	}

	maps.Copy(sc.layout.shown, state.Shown)
	clear(sc.layout.sizes)
	maps.Copy(sc.layout.sizes, state.Sizes)

	if state.Explorer != nil {
		sc.layout.explorerOpen = *state.Explorer
	}

	ws := sc.ws

	then := func() {
		if state.Lens == Promote {
			sc.runs.switchLens(Promote, "promote")
			sc.runs.runPreflight()
		} else if state.Lens <= Run {
			sc.layout.lens = state.Lens
		}

		if !sc.layout.inLesson { // the exercise keeps the focus, so that n and h do not reach a file
			sc.focusPane(cmp.Or(state.Focus, sc.layout.designPane))
		}
	}

	var texts []pane.Show
	for _, f := range state.Files {
		text, known := sc.modelText(f.File)
		if !known {
			sc.queueCmd(sc.readSessionFiles(ws, state.Files, then))
			return
		}
		texts = append(texts, pane.Show{File: f.File, Text: text})
	}

	sc.openSessionFiles(state.Files, texts, then)
}

// readSessionFiles returns a command that reads the files of a session and then opens them. It is needed because not
// all files are part of the model.
func (sc *sessionController) readSessionFiles(ws *workspace.Workspace, files []editor.Opened, then func()) tea.Cmd {
	return func() tea.Msg {
		var existing []editor.Opened
		var texts []pane.Show
		for _, f := range files {
			if doc, err := ws.Read(f.File); err == nil {
				existing = append(existing, f)
				texts = append(texts, pane.Show{File: f.File, Text: doc.Text, ReadOnly: doc.ReadOnly})
			}
		}

		return callbackMsg(func() {
			if sc.ws == ws {
				sc.openSessionFiles(existing, texts, then)
			}
		})
	}
}

// openSessionFiles opens the files of a session in the editor at their stored places, and calls then. texts contains
// the text of each file.
func (sc *sessionController) openSessionFiles(files []editor.Opened, texts []pane.Show, then func()) {
	if len(files) > 0 { // the graph is already open, but may have been closed in the stored session
		sc.editor.Update(pane.Moved{Gone: []string{sc.firstFile()}})
	}

	front := 0
	for i, s := range texts {
		sc.dispatchAll(sc.editor.Update(s))
		sc.dispatchAll(sc.editor.Return(files[i]))
		if files[i].Front {
			front = i
		}
	}

	if len(texts) > 0 {
		sc.notifyPanes(texts[front])
	}

	then()
}
