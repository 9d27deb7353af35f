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
	"github.com/roboconf/workbench/tui/pane/promote"
	"github.com/roboconf/workbench/tui/pane/topology"
	"github.com/roboconf/workbench/tui/theme"
)

// The terminal consists of parts, each with one job and its own state. A part uses shared and the parts in its fields.
// For everything else it uses the interfaces below, which the root implements. Later parts in this list depend on
// earlier ones.
//
//	preferences          settings, keys and theme
//	jobRunner            long tasks
//	fileController       opening and saving files, comparing them with the disk
//	editController       changes to several files as one step, undo
//	languageController   completion, rename, search and problems
//	runController        simulations and deployments, their past, what-if experiments
//	sessionController    autosave and stored sessions
//	appController        opening folders, switching between them, adding packages
//	weakPointController  the effect of losing each part of the application, and fixes
//	capacityController   load tests, and the capacity that follows from them
//	comparisonController the price of the design, and another design beside it
//	lessonController     exercises and the tour
//	welcomeScreen        recent applications and samples

// display shows and focuses panes and overlays.
type display interface {
	pushOverlay(l overlay.Overlay)
	closeOverlay(l overlay.Overlay)
	topOverlay() overlay.Overlay
	focusPane(id string)
	focusedID() string
	showLens(l Lens)
	switchLens(l Lens, focus string)
}

// dispatcher executes intents and sends notices to panes.
type dispatcher interface {
	dispatch(intent pane.Intent)
	dispatchAll(intents []pane.Intent)
	notifyPanes(notice tea.Msg)
	defaultGlobalActions() []pane.Action
}

// opener changes what the terminal shows: the application, its snapshot or the selection.
type opener interface {
	showApplication(ws *workspace.Workspace)
	setSnapshot(snap *workspace.Snapshot)
	setSelection(s pane.Selected)
}

// runUpdater applies saved or changed files to the run.
type runUpdater interface {
	applySavedFiles()
	labFollowsSources() bool
	applyModelToRun()
}

// part is the interface between the root and a part.
type part interface {
	// handleIntent executes an intent that the part is responsible for. It returns false for other intents.
	handleIntent(intent pane.Intent) bool
	// reset clears the state that belonged to the previous application.
	reset()
}

// shared is the state that all parts read.
type shared struct {
	display
	dispatcher
	opener
	runUpdater

	cfg Config
	// plain is true in the plain mode, which has no screen.
	plain bool
	// clipboard is called instead of copying to the system clipboard, unless it is nil.
	clipboard func(text string)
	ws        *workspace.Workspace
	snap      *workspace.Snapshot
	selection pane.Selected
	message   pane.ShowStatus // the message in the status bar
	theme     *theme.Theme
	cmds      []tea.Cmd // commands for the event loop to run

	panes      map[string]pane.Pane
	editor     editorPane
	diagram    *topology.Pane
	tree       *instances.Pane
	deployPane *promote.Pane

	layout      layoutParams
	grid        *cell.Grid
	clickAreas  []clickArea // clickable areas outside of panes
	needsRedraw bool        // the frame must be drawn again
}

// createParts creates the parts and connects them to each other.
func (m *Model) createParts(cfg Config) {
	s := &shared{display: m, dispatcher: m, opener: m, runUpdater: m, cfg: cfg, needsRedraw: true}
	m.shared = s
	m.prefs = &preferences{shared: s, dark: true, mouse: true}
	m.jobs = &jobRunner{shared: s, prefs: m.prefs}
	m.files = &fileController{shared: s}
	m.edits = &editController{shared: s, jobs: m.jobs, files: m.files}
	m.language = &languageController{shared: s, files: m.files, edits: m.edits}
	m.runs = &runController{shared: s, prefs: m.prefs, jobs: m.jobs, files: m.files, edits: m.edits}
	m.sessions = &sessionController{shared: s, edits: m.edits, runs: m.runs}
	m.apps = &appController{shared: s, files: m.files, runs: m.runs, sessions: m.sessions}
	m.weak = &weakPointController{shared: s, apps: m.apps, runs: m.runs}
	m.capacity = &capacityController{shared: s, files: m.files, runs: m.runs, weak: m.weak}
	m.lessons = &lessonController{shared: s, prefs: m.prefs, runs: m.runs, apps: m.apps, weak: m.weak}
	m.runs.askToLeave = m.lessons.askToLeave
	m.welcomeScreen = &welcomeScreen{shared: s, sessions: m.sessions, apps: m.apps, lessons: m.lessons}
	m.parts = []part{m.files, m.edits, m.language, m.runs, m.apps, m.weak, m.lessons}

	comparisons := &comparisonController{shared: s, jobs: m.jobs, apps: m.apps}
	m.actions = []func() []pane.Action{
		m.workspaceActions,
		m.apps.addActions,
		m.apps.initActions,
		m.language.languageActions,
		m.screenActions,
		m.runs.runActions,
		m.runs.closeActions,
		m.runs.environmentActions,
		m.runs.reloadActions,
		m.runs.rolloutActions,
		m.runs.timeActions,
		m.lessons.learnActions,
		m.lessons.tourActions,
		m.textActions,
		m.prefs.editorPreferenceActions,
		m.settingsActions,
		m.serviceActions,
		comparisons.actions,
		m.lessons.classActions,
		m.capacity.paletteActions,
	}
}

// applySavedFiles and applyModelToRun forward the calls to the run controller.
func (m *Model) applySavedFiles() { m.runs.applySavedFiles() }
func (m *Model) applyModelToRun() { m.runs.applyModelToRun() }

// declarationOf returns the position of the name in the declaration of an instance or a type. The result is zero if no
// file declares it.
func (sh *shared) declarationOf(s pane.Selected) source.Place {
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

// queueCmd adds a command that Bubble Tea runs in the background after the current message. A nil command is ignored.
func (sh *shared) queueCmd(cmd tea.Cmd) {
	if cmd != nil {
		sh.cmds = append(sh.cmds, cmd)
	}
}

// modelText returns the text of a file of the model, including unsaved changes.
func (sh *shared) modelText(file string) (string, bool) {
	if f := sh.snap.Result.Files[file]; f != nil {
		return f.Text, true
	}
	return "", false
}

// querySnapshot returns the snapshot for language queries.
func (sh *shared) querySnapshot() langquery.Snapshot { return sh.snap.QuerySnapshot(sh.cfg.Language) }

// printUnsavedFiles lists the files whose changes are lost because the input has ended.
func (s *plainLoop) printUnsavedFiles() {
	if s.plain.model.ws == nil || len(s.plain.model.snap.Dirty) == 0 {
		return
	}
	s.plain.printf("Not saved, so lost: %s", strings.Join(s.plain.model.unsavedFiles(), ", "))
	s.flushOutput()
}

// errorStatus returns the status bar message for an error.
func errorStatus(err error) pane.ShowStatus {
	return pane.ShowStatus{Text: i18n.FromError(err), Problem: true}
}

// translateWithUserKeys translates a text, and replaces the default keys that it names with the user's keys.
func (pf *preferences) translateWithUserKeys(text i18n.Text) i18n.Text {
	return i18n.Raw(pf.withKeyNames(pf.theme.Translate(text)))
}
