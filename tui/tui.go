// Package tui is the terminal application: it lays out panes, routes messages to them, executes their intents.
package tui

import (
	"context"
	"errors"
	"os/exec"
	"time"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/editor/autosave"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/environment/setup"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/compare/designs"
	"github.com/roboconf/workbench/simulator/weak"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/overlay"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/pane/editor"
	"github.com/roboconf/workbench/tui/session"
	"github.com/roboconf/workbench/tui/settings"
)

// Sample is an application that the welcome screen offers.
type Sample struct {
	Name  string
	Title i18n.Text
	// Open returns a folder with a copy of the sample, which may be changed.
	Open func() (dir string, err error)
}

// Recent is an application that the user has opened or deployed.
type Recent struct {
	Dir string
	// Running lists the environments in which a manager runs the application. Unknown lists the environments in which
	// it is deployed but no manager answers. The name "" stands for the lab.
	Running, Unknown []string
}

// Config configures a terminal. The zero value opens the welcome screen without samples.
type Config struct {
	// Workspace is the application to open. If it is nil, the welcome screen is shown.
	Workspace *workspace.Workspace
	// Group contains all open applications, including Workspace. It may be nil if there are no others.
	Group   *workspace.Group
	Samples []Sample
	// Create creates a new application in a folder that does not exist. Nil disables this.
	Create func(dir string) error
	// CreateEmpty creates an application without software in a folder that has other files. Nil disables this.
	CreateEmpty func(dir string) error
	// Projects converts Compose files and Dockerfiles. Nil disables this.
	Projects *Projects
	// Recent lists the applications for the welcome screen; it may take a moment. Remember adds an opened one. Both
	// may be nil.
	Recent   func() []Recent
	Remember func(dir string) error
	// Course contains the exercises. It may be nil.
	Course *Course
	// LoadCourse reads the exercises when they are first needed, if Course is nil.
	LoadCourse func() *Course
	// Tour introduces new users to the workbench. It may be nil.
	Tour    *Tour
	Version string
	// Language is the language of the terminal.
	Language diag.Language
	// Seed is the seed of the simulations.
	Seed uint64
	// Getenv returns environment variables. If it is nil, no variables are set.
	Getenv func(string) string
	// Now returns the current time. If it is nil, the clock stands still.
	Now func() time.Time
	// After returns a command that sends the message of make after d. The default is tea.Tick.
	After func(d time.Duration, make func(time.Time) tea.Msg) tea.Cmd
	// Labs are the ways to run an application on real machines; without any, only simulations are possible.
	Labs []Lab
	// Environment returns the lab for an environment that Preflight has reported. It may be nil if there are no
	// environments.
	Environment func(name string) Lab
	// Preflight reports where the application of a folder can be deployed, which requirements are missing, and the
	// plan. It changes nothing. Nil disables this.
	Preflight func(ctx context.Context, dir string) (live.Preflight, error)
	// Setup returns the object that adds and removes the environments of the application in a folder. Nil disables
	// this.
	Setup func(dir string) setup.Application
	// Moves moves those environments to other places. The zero value disables this.
	Moves Moves
	// Deployments returns where the application of a folder is deployed. It changes nothing. Nil disables this.
	Deployments func(ctx context.Context, dir string) []Deployment
	// DeploymentsEvery is the time between two calls of Deployments while the title bar names a deployment. Zero
	// disables these calls.
	DeploymentsEvery time.Duration
	// Health reports the requirements of the workbench on this host. It changes nothing. Nil disables this.
	Health func(ctx context.Context) []api.Requirement
	// WaitForUpdate waits for the next update of a lab. The default is Listen.
	WaitForUpdate func(live.Lab) tea.Cmd
	// PrepareLab is called when the user may soon choose a lab. It may take a moment, and may be nil.
	PrepareLab func()
	// Record is a recorded run that is shown at startup. It may be nil.
	Record *Record
	// Browse opens an address in a browser. If it is nil, the address is only shown.
	Browse func(url string) error
	// Copy copies a text to the clipboard of this host; it may take long. If it is nil or fails, only the clipboard
	// of the terminal is used.
	Copy func(text string) error
	// Exec runs a program in the terminal, then sends the message of then. The default is tea.ExecProcess.
	Exec func(cmd *exec.Cmd, then func(error) tea.Msg) tea.Cmd
	// Preferences contains the user's stored choices by name. SavePreference stores one choice. If it is nil, choices
	// are not stored.
	Preferences    map[string]string
	SavePreference func(name, value string) error
	// Autosave stores unsaved text in case the program crashes. Nil disables this.
	Autosave *autosave.Store
	// Settings is the user's settings file. WaitForSettings waits for its next change. If it is nil, the file is read
	// only once.
	Settings        Settings
	WaitForSettings func() tea.Cmd
	// LoadSession returns what SaveSession stored for a folder: open files and layout. Nil disables this.
	LoadSession func(dir string) []byte
	SaveSession func(dir string, desk []byte) error
	// Watch waits for the next change in a folder. If it is nil, the folder is not watched.
	Watch func(ws *workspace.Workspace) tea.Cmd
	// ReadLimits returns the limits that the preferences in a folder set for rules. If it is nil, there are no limits.
	ReadLimits func(dir string) (manager.SetLimits, error)
	// WeakPoints starts the analysis of weak points at startup. Otherwise it starts when they are first shown.
	WeakPoints bool
	// Prices returns what the application of a folder costs, without sending a request. It is nil if prices are not
	// known.
	Prices func(dir string, s *weak.Subject, r *weak.Report) []weak.Price
	// PricesIn is like Prices, for the designs of a comparison.
	PricesIn designs.PriceFunc
	// Reopen is only set in a preview build, which lacks the clients of clouds. It arranges for the complete program to
	// open a folder after this one has quit. The workbench offers that in place of promotion.
	Reopen func(dir string) error
	// NewWorld creates a simulation. The default is simulator.New.
	NewWorld func(app *model.Application, o simulator.Options) session.World
}

// Model is the root of the terminal. It arranges the panes, and routes messages and intents. Only its event loop may
// use it.
type Model struct {
	*shared
	prefs         *preferences
	jobs          *jobRunner
	files         *fileController
	edits         *editController
	language      *languageController
	runs          *runController
	weak          *weakPointController
	capacity      *capacityController
	sessions      *sessionController
	apps          *appController
	lessons       *lessonController
	welcomeScreen *welcomeScreen
	parts         []part                 // the parts that execute intents
	actions       []func() []pane.Action // the global actions of each part, in the order of the help

	slots     []slot
	overlays  []overlay.Overlay
	mousePane string        // the pane in which a mouse button was pressed
	border    draggedBorder // the border that the user drags with the mouse

	frameScheduled bool
	lastFrameTime  time.Time
	frame          string
	cursor         *tea.Cursor
}

// editorPane is the interface between the root and the editor.
type editorPane interface {
	pane.Pane
	pane.PlaceProvider
	Inserting() bool
	Opened() []editor.Opened
	Return(o editor.Opened) []pane.Intent
	Turn(t editor.Turn) (now string, then []pane.Intent, done bool)
}

// New returns a terminal and connects its parts.
func New(cfg Config) *Model { return newModel(cfg, false) }

// newModel is like New. If plain is set, the terminal has no screen.
func newModel(cfg Config, plain bool) *Model {
	if cfg.Getenv == nil {
		cfg.Getenv = func(string) string { return "" }
	}
	if cfg.Now == nil {
		cfg.Now = func() time.Time { return time.Time{} }
	}
	if cfg.After == nil {
		cfg.After = func(d time.Duration, make func(time.Time) tea.Msg) tea.Cmd { return tea.Tick(d, make) }
	}
	if cfg.NewWorld == nil {
		cfg.NewWorld = func(app *model.Application, o simulator.Options) session.World { return simulator.New(app, o) }
	}

	if cfg.WaitForUpdate == nil {
		cfg.WaitForUpdate = Listen
	}
	if cfg.Copy == nil {
		cfg.Copy = func(string) error { return errors.ErrUnsupported }
	}
	if cfg.Exec == nil {
		cfg.Exec = func(cmd *exec.Cmd, then func(error) tea.Msg) tea.Cmd { return tea.ExecProcess(cmd, then) }
	}
	if cfg.Preferences == nil {
		cfg.Preferences = map[string]string{}
	}

	if cfg.Group == nil {
		cfg.Group = &workspace.Group{}
	}

	m := &Model{}
	m.createParts(cfg)
	m.plain = plain
	m.layout = layoutParams{explorerOpen: true, shown: map[string]string{}, sizes: map[string]int{}}
	m.prefs.loadSettings(cfg.Settings)
	m.layout.setFocus(m.firstPane())

	if cfg.Workspace == nil {
		m.welcomeScreen.show()
	} else {
		m.showApplication(cfg.Workspace)
		m.sessions.restoreState(loadSessionState(cfg, cfg.Workspace.Dir()))
		if cfg.Record != nil {
			m.runs.showRecord(*cfg.Record)
		}
	}

	if problems := m.prefs.settingsProblems(); len(problems) > 0 {
		m.prefs.reportProblems(problems)
	}

	m.lessons.openAtStart()

	if p := cfg.Projects; p != nil && p.Offered != "" {
		m.apps.offerInit(p.Offered)
	}

	return m
}

// showApplication switches to another application. It recreates all panes and resets all parts.
func (m *Model) showApplication(ws *workspace.Workspace) {
	m.sessions.switchDrafts(ws)
	m.ws = ws
	m.overlays = nil
	m.selection = pane.Selected{}
	m.apps.welcome = nil

	for _, p := range m.parts {
		p.reset()
	}

	m.renewPanes()
	m.layout.lens = Design
	m.layout.zoomed = false
	m.layout.explorerOpen = sizeClassOf(m.layout.width, m.layout.height) == wideScreen
	m.lessons.renewExercisePane()
	m.recordCommand("opened the application", ws.Dir())
	m.apps.addToRecent(ws.Dir())
	m.setSnapshot(ws.Snapshot())
	m.prefs.bindKeys()

	if first := m.firstFile(); first != "" {
		m.dispatch(pane.Open{File: first})
	}

	m.layout.textOpen = false
	m.focusPane(m.firstPane())

	if m.layout.focus == "topology" {
		m.dispatchAll(m.diagram.SelectEntry())
	}

	m.runs.findDeployments(nil)

	if ws.Project() != ws.Dir() {
		m.runs.indexProjectFiles()
	}

	m.apps.showAddHint()
	m.updateLayout()
}

// firstPane returns the pane on which an application opens.
func (m *Model) firstPane() string {
	if m.plain || m.cfg.Preferences[settings.OpenName] == "text" {
		return "editor"
	}
	return "topology"
}

// setSnapshot sends a new snapshot to all panes, and compares the run with it.
func (m *Model) setSnapshot(snap *workspace.Snapshot) {
	m.snap = snap
	if m.runs.run != nil {
		m.runs.run.Compare(snap.Result.App)
		m.runs.showRun()
	}
	m.notifyPanes(pane.Snapshot{Now: snap})
}

// notifyPanes sends a notice to all panes.
func (m *Model) notifyPanes(notice tea.Msg) {
	for _, id := range paneOrder {
		if p := m.panes[id]; p != nil {
			m.dispatchAll(p.Update(notice))
		}
	}
}

// Shutdown cancels running work and saves the session. The caller calls it after the event loop has ended.
func (m *Model) Shutdown() {
	m.weak.reset()
	m.capacity.reset()

	if m.jobs.current != nil {
		m.jobs.current.cancel()
	}

	if work := m.sessions.prepareSave(); work != nil {
		work()
	}
}
