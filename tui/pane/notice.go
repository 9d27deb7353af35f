package pane

import (
	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/tui/live"
)

// The notices that the root sends to panes through Update. A pane ignores those that it does not need.
type (
	// Snapshot is the current application, after an edit, a save or a change on disk.
	Snapshot struct{ Now *workspace.Snapshot }
	// Running is the current state of the run; View is nil if nothing is running.
	Running struct{ View *live.View }
	// Selected is the current selection.
	Selected struct{ Instance, Type string }
	// Show asks the editor to show a file at a place. Text includes unsaved changes; an editor that already has the
	// file open keeps its own text. ReadOnly is the reason why the text cannot be changed, or "" if it can.
	Show struct {
		File, Text string
		Span       source.Span
		ReadOnly   i18n.Text
	}
	// Reveal asks the explorer to select a file or a folder.
	Reveal struct{ Path string }
	// Replace asks the editor to replace the text of a file in one undo step. If the replacement is part of a change to
	// several files, Act is the number of that change, and the editor tells the root when the step is undone. Otherwise
	// Act is zero.
	Replace struct {
		File, Text string
		Act        int
	}
	// ShowFileHistory asks the editor to list earlier versions of the current file.
	ShowFileHistory struct{}
	// EditorSettings contains the user's editing preferences.
	EditorSettings struct {
		Wrap bool // wrap long lines
		Vim  bool // vim keys
	}
	// Disk reports which files have changed on disk.
	Disk struct{ Changes []workspace.Change }
	// Moved reports which files were renamed or deleted.
	Moved struct {
		Moves []source.Move
		Gone  []string
	}
	// Saved reports that a file was saved with this text.
	Saved struct{ File, Text string }
)

// StateProvider is a pane with text for the left of the status bar, such as "Ln 13 Col 12".
type StateProvider interface{ State() i18n.Text }

// NoteProvider is a pane with a note at the right of its title, such as "zoom 2".
type NoteProvider interface{ Note() i18n.Text }

// PlaceProvider is a pane with a cursor or selection in a file.
type PlaceProvider interface{ Place() source.Place }

// WheelRows returns how many rows a mouse wheel event scrolls: 3 downwards, -3 upwards, and 0 in other directions.
func WheelRows(m tea.MouseWheelMsg) int {
	switch m.Button {
	case tea.MouseWheelUp:
		return -3
	case tea.MouseWheelDown:
		return 3
	}
	return 0
}
