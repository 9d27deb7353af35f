package tui

import (
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/pane/commands"
	"github.com/roboconf/workbench/tui/pane/editor"
	"github.com/roboconf/workbench/tui/pane/files"
	"github.com/roboconf/workbench/tui/pane/inspector"
	"github.com/roboconf/workbench/tui/pane/instances"
	"github.com/roboconf/workbench/tui/pane/logs"
	"github.com/roboconf/workbench/tui/pane/problems"
	"github.com/roboconf/workbench/tui/pane/promote"
	"github.com/roboconf/workbench/tui/pane/rules"
	"github.com/roboconf/workbench/tui/pane/timeline"
	"github.com/roboconf/workbench/tui/pane/topology"
	"github.com/roboconf/workbench/tui/pane/weakpoints"
)

// paneOrder is the order in which panes receive notices.
var paneOrder = []string{
	"editor", "files", "instances", "inspector", "topology", "problems", weakpoints.ID, "timeline", "rules", "logs",
	"exercise", "promote", "commands",
}

// renewPanes creates the panes of an application. A new pane needs an entry here, in paneOrder and in layout.go.
func (m *Model) renewPanes() {
	editorPane := editor.New(editor.Options{
		Now:      m.cfg.Now,
		Language: m.cfg.Language,
		Manner:   m.prefs.editorPreferences(),
	})
	problemsPane := problems.New(m.cfg.Language)
	m.editor = editorPane
	m.language.problems = problemsPane
	m.diagram = topology.New()
	m.tree = instances.New()
	m.diagram.SetClock(m.cfg.Now)
	m.diagram.SetNoAnimations(m.prefs.isMotionReduced())

	commandsPane, exists := m.panes["commands"] // this pane keeps its list when another application is opened
	if !exists {
		commandsPane = commands.New()
	}

	m.deployPane = promote.New().WithSetup(m.cfg.Setup != nil)
	m.panes = map[string]pane.Pane{}
	for _, p := range []pane.Pane{
		files.New(), editorPane, m.diagram, m.tree, inspector.New(),
		problemsPane, timeline.New(), rules.New(), logs.New(),
		m.deployPane, commandsPane, &weakpoints.Pane{},
	} {
		m.panes[p.ID()] = p
	}
}

func (m *Model) focusedID() string { return m.layout.focus }
