// Package pane defines the interface of the panes of the terminal.
package pane

import (
	"io"
	"strings"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator/scenario"
	"github.com/roboconf/workbench/tui/theme"
)

// Pane is one part of the screen. It owns its state and does not refer to other panes; the root routes messages.
type Pane interface {
	// ID is a stable name, such as "files" or "editor".
	ID() string
	// Title is shown in the border.
	Title() i18n.Text
	// Update handles a key or mouse message for this pane (with coordinates relative to its inner area), or a notice
	// of this package. It does no I/O.
	Update(msg tea.Msg) []Intent
	// Draw draws the inner area.
	Draw(g *cell.Grid, f Frame)
	// Actions returns everything that the user can do here. Help, palette, status bar and documentation use it.
	Actions() []Action
}

// Frame contains the parameters of Draw.
type Frame struct {
	Theme   *theme.Theme
	Focused bool
	// Cursor is set by the focused pane to show the terminal's cursor, relative to its inner area.
	Cursor *Point
}

// Point is the position and the appearance of the cursor.
type Point struct {
	X, Y int
	Show bool
	Bar  bool // the cursor is a bar before the cell, not a block on it
}

// Action is something that the user can do. A disabled action stays visible with its reason.
type Action struct {
	ID string // such as "topology.zoom-in"
	// Key is in Bubble Tea's notation, such as "ctrl+s" or "f5". It is "" if only the palette offers the action.
	Key   string
	Title i18n.Text // the name that users see, such as "Zoom in"
	// Off is the reason why the action is disabled, or "" if it is enabled.
	Off i18n.Text
	Do  func() []Intent
	// Main makes the status bar show the key first, even if there is little room.
	Main bool
	// Brief is a one-word title for the status bar in the Run lens. If any action of the pane has one, the status bar
	// leaves out the other letter keys.
	Brief i18n.Text
	// DesignBrief is like Brief, but for the Design lens.
	DesignBrief i18n.Text
	// Keywords are other words by which the palette finds the action.
	Keywords i18n.Text
}

// AddComponent is the ID of the action of the root that adds a package or an application.
const AddComponent = "app.add"

// Intent is a request of a pane to the root, as plain data.
type Intent any

// The intents.
type (
	// Open shows a file, with the cursor at a place.
	Open struct {
		File string
		Span source.Span
		// Line is used instead of Span unless it is 0. The first line is 1.
		Line int
	}
	// Select selects an object in all panes: an instance path or a type name.
	Select struct{ Instance, Type string }
	// Edited reports that the text of a file changed in the editor.
	Edited struct{ File, Text string }
	// UndoToggled reports that an undo or redo in the editor affected one file of a change to several files. The root
	// then updates the other files.
	UndoToggled struct {
		Act int
		On  bool // true for redo, false for undo
	}
	// Rebased reports which version on disk the unsaved text is based on, after the editor has merged it or the user
	// has chosen it. Gone means that the file no longer exists. The root calls workspace.Rebase, so that saving can
	// replace this version.
	Rebased struct {
		File, Base string
		Gone       bool
	}
	// Revert discards the unsaved text of a file, so that the version on disk is used, even if the file no longer
	// exists. The root calls workspace.Revert; the editor keeps the text in its history.
	Revert struct{ File string }
	// Save saves a file, or all files if File is empty.
	Save struct{ File string }
	// Operate requests an operation from the run.
	Operate struct{ Op manager.Op }
	// OperateAll requests several operations with a single confirmation.
	OperateAll struct{ Ops []manager.Op }
	// Break injects a fault into the run, or ends one.
	Break struct{ Fault fault.Fault }
	// Load sets what the probes of a simulation measure.
	Load struct{ Load scenario.Load }
	// Shell opens a shell on a machine or in an instance.
	Shell struct{ Path string }
	// Browse opens the address of an instance in the browser. If Service is set or Path is empty, it opens the address
	// of the application.
	Browse struct {
		Path    string
		Service bool
	}
	// Ask opens a dialog with a text field. Then receives the answer.
	Ask struct {
		Title, Hint i18n.Text
		Text        string
		// Start means that Text is the beginning of the answer, so typing does not replace it.
		Start bool
		Then  func(answer string) []Intent
	}
	// Confirm opens a yes/no dialog. The default is no, unless Yes is set because nothing can be lost. If Name is set,
	// the user has to type it instead.
	Confirm struct {
		Title i18n.Text
		Lines []i18n.Text
		Yes   bool
		Name  string
		Then  func() []Intent
	}
	// ReadLog shows the output of an instance and of everything below it. If Service is set, it shows the output of all
	// replicas of the instance's service.
	ReadLog struct {
		Path    string
		Service bool
	}
	// Write writes a file for the user, and asks before it replaces one.
	Write struct {
		File string
		Data func(w io.Writer) error
	}
	// Read shows a text in a window.
	Read struct{ Title, Text i18n.Text }
	// Explain shows why an instance is not started.
	Explain struct{ Path string }
	// Copy copies text to the clipboard.
	Copy struct{ Text string }
	// ShowStatus shows a short message in the status bar.
	ShowStatus struct {
		Text    i18n.Text
		Problem bool
		// Cause is the intent that opens the place of the problem. It may be nil.
		Cause Intent
	}
	// KeyHandled reports that the pane handled a key without any request. The root then does not handle Esc itself.
	KeyHandled struct{}
	// Choose opens a dialog with options. Enter chooses the option with the index At, and so does the key named by
	// Again. Esc cancels.
	Choose struct {
		Title   i18n.Text
		Lines   []i18n.Text
		Options []Action
		At      int
		Again   string
	}
	// Focus focuses a pane by ID.
	Focus struct{ Pane string }
	// Act runs an action of the root by ID, such as "run.start".
	Act struct{ ID string }
	// ApplyFix applies a quick fix.
	ApplyFix struct{ Fix diag.Fix }
	// Travel shows the run after an entry of its trace; a negative entry returns to the present.
	Travel struct{ Entry int }
	// Compare shows the differences between two entries of the trace; a negative To is the present.
	Compare struct{ From, To int }
	// CopyInstance adds a copy of an instance, with everything below it, to the text and to a running simulation.
	CopyInstance struct{ Path, Name string }
	// DeleteInstance removes an instance, with everything below it, from the text and from a running simulation.
	DeleteInstance struct{ Path string }
)

// Press runs the action that is bound to key and returns its intents. For a disabled action it returns a status message
// with the reason. The second result reports whether any action has this key.
func Press(actions []Action, key string) ([]Intent, bool) {
	for _, a := range actions {
		if a.Key != key || key == "" {
			continue
		}
		if a.Off != "" {
			return []Intent{Disabled(a.Title, a.Off)}, true
		}
		return a.Do(), true
	}

	return nil, false
}

// PressInMenu is like Press, but it ignores the case of a letter if no option has exactly that key.
func PressInMenu(options []Action, key string) ([]Intent, bool) {
	if intents, ok := Press(options, key); ok {
		return intents, true
	}

	for _, o := range options {
		if strings.EqualFold(o.Key, key) {
			return Press(options, o.Key)
		}
	}

	return nil, false
}
