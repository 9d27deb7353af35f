package tui

import (
	"strings"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/tui/overlay"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/pane/instances"
	"github.com/roboconf/workbench/tui/pane/topology"
	"github.com/roboconf/workbench/tui/theme"
)

// The terminal consists of parts, each with one job and its own state. A part uses shared and the parts in its fields.
// For everything else it uses the interfaces below, which the root implements. Later parts in this list depend on
// earlier ones.
//
//	preferences   settings, keys, theme
//	jobs          long tasks
//	texts         open, save, compare with the disk
//	edits         changes of several files as one step, undo
//	language      completion, rename, search, problems
//	runs          simulations and deployments, their past, what-if
//	sessions      autosave, stored sessions
//	applications  open a folder, switch between open ones, add packages
//	weakPoints    what the loss of each part does, fixes
//	lessons       exercises, tour
//	firstScreen   samples

// display shows and focuses panes and overlays.
type display interface {
	push(l overlay.Overlay)
	drop(l overlay.Overlay)
	top() overlay.Overlay
	focus(id string)
	focusedID() string
	lens(l Lens, focus string)
}

// dispatcher executes intents and sends notices to panes.
type dispatcher interface {
	do(intent pane.Intent)
	doAll(intents []pane.Intent)
	notify(notice tea.Msg)
	everywhere() []pane.Action
}

// opener changes what the terminal shows: another application, another snapshot of it, another selection.
type opener interface {
	open(ws *workspace.Workspace)
	refresh(snap *workspace.Snapshot)
	selects(s pane.Selected)
}

// follower applies saved or changed files to the run.
type follower interface {
	applySaved()
	followsSources() bool
	followText()
}

// part is the interface between the root and a part.
type part interface {
	// carryOut executes an intent that the part is responsible for, and returns false for others.
	carryOut(intent pane.Intent) bool
	// forget resets the state that belonged to the previous application.
	forget()
}

// shared is the state that all parts read.
type shared struct {
	display
	dispatcher
	opener
	follower

	cfg     Config
	plain   bool              // there is no screen
	clip    func(text string) // used instead of a clipboard if set
	ws      *workspace.Workspace
	snap    *workspace.Snapshot
	sel     pane.Selected
	message pane.ShowStatus // the message in the status bar
	th      *theme.Theme
	cmds    []tea.Cmd // commands for the event loop

	panes   map[string]pane.Pane
	editor  editorPane
	picture *topology.Pane
	tree    *instances.Pane

	layout     arrangement
	grid       *cell.Grid
	clickAreas []clickArea // clickable areas outside of panes
	dirty      bool        // the frame must be drawn again
}

// connect creates the parts.
func (m *Model) connect(cfg Config) {
	s := &shared{display: m, dispatcher: m, opener: m, follower: m, cfg: cfg, dirty: true}
	m.shared = s
	m.prefs = &preferences{shared: s, dark: true, mouse: true}
	m.jobs = &jobs{shared: s, prefs: m.prefs}
	m.texts = &texts{shared: s}
	m.edits = &edits{shared: s, jobs: m.jobs, texts: m.texts}
	m.language = &language{shared: s, texts: m.texts, edits: m.edits}
	m.runs = &runs{shared: s, prefs: m.prefs, jobs: m.jobs, texts: m.texts, edits: m.edits}
	m.sessions = &sessions{shared: s, edits: m.edits, runs: m.runs}
	m.apps = &applications{shared: s, texts: m.texts, runs: m.runs, sessions: m.sessions}
	m.weak = &weakPoints{shared: s, apps: m.apps, runs: m.runs}
	m.lessons = &lessons{shared: s, prefs: m.prefs, runs: m.runs, apps: m.apps, weak: m.weak}
	m.runs.askToLeave = m.lessons.askToLeave
	m.first = &firstScreen{shared: s, sessions: m.sessions, apps: m.apps, lessons: m.lessons}
	m.parts = []part{m.texts, m.edits, m.language, m.runs, m.apps, m.weak, m.lessons}

	m.actions = []func() []pane.Action{
		m.workActions, m.apps.addActions, m.apps.initActions,
		m.language.languageActions, m.screenActions, m.runs.runActions,
		m.runs.closeActions, m.runs.environmentActions, m.runs.reloadActions, m.runs.rolloutActions, m.runs.timeActions,
		m.lessons.learnActions, m.lessons.tourActions, m.textActions,
		m.prefs.editorPreferenceActions, m.personalActions,
		m.serviceActions, m.lessons.classActions,
	}
}

// applySaved and followText forward the calls to the part for runs.
func (m *Model) applySaved() { m.runs.applySaved() }
func (m *Model) followText() { m.runs.followText() }

// declaration returns the position of the name in an object's declaration.
func (sh *shared) declaration(s pane.Selected) source.Place {
	app := sh.snap.Result.App
	if in := model.Find(app.Instances, s.Instance); s.Instance != "" && in != nil {
		return in.Place(in.NameSpan)
	}

	if c := app.Graph.Component(s.Type); c != nil {
		return c.Place(c.Origin.Name)
	}

	if f := app.Graph.Facet(s.Type); f != nil {
		return f.Place(f.Origin.Name)
	}

	return source.Place{}
}

// firstFile returns the file that the editor shows first: the entry point of the graph.
func (sh *shared) firstFile() string {
	d := sh.snap.Result.App.Descriptor
	for _, name := range []string{"graph/" + d.GraphEntry, "main.graph", d.GraphEntry} {
		if _, ok := sh.snap.Result.Files[name]; ok {
			return name
		}
	}

	for _, name := range sh.snap.All {
		if _, ok := sh.snap.Result.Files[name]; ok {
			return name
		}
	}

	return ""
}

// later adds a command for the event loop.
func (sh *shared) later(cmd tea.Cmd) {
	if cmd != nil {
		sh.cmds = append(sh.cmds, cmd)
	}
}

// text returns the text of a file of the model, including unsaved changes.
func (sh *shared) text(file string) (string, bool) {
	if f := sh.snap.Result.Files[file]; f != nil {
		return f.Text, true
	}
	return "", false
}

// querySnapshot returns the snapshot for language queries.
func (sh *shared) querySnapshot() langquery.Snapshot { return sh.snap.QuerySnapshot(sh.cfg.Language) }

// unsaved lists the files whose changes are lost because the input has ended.
func (s *speech) unsaved() {
	if s.p.m.ws == nil || len(s.p.m.snap.Dirty) == 0 {
		return
	}
	s.p.report("Not saved, so lost: %s", strings.Join(s.p.m.unsaved(), ", "))
	s.print()
}

// problem returns the message for an error.
func problem(err error) pane.ShowStatus {
	return pane.ShowStatus{Text: i18n.FromError(err), Problem: true}
}

// withUserKeys finishes a text that names keys, which the user may have changed.
func (pf *preferences) withUserKeys(text i18n.Text) i18n.Text {
	return i18n.Raw(pf.withKeyNames(pf.th.Translate(text)))
}
