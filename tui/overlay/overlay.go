// Package overlay implements the dialogs that open above the panes.
package overlay

import (
	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/tui/pane"
)

// Overlay is a dialog or window above the panes. While it is open, it receives all keys and clicks.
type Overlay interface {
	// Update handles a message; done reports that the overlay closes.
	Update(msg tea.Msg) (intents []pane.Intent, done bool)
	// Place returns its rectangle on a screen of this size.
	Place(w, h int) cell.Rect
	// Draw draws the overlay.
	Draw(g *cell.Grid, f pane.Frame)
	// Actions returns everything that the user can do here.
	Actions() []pane.Action
}

// centredRect returns a rectangle near the middle of the screen, which never covers the last line.
func centredRect(w, h, wantW, wantH int) cell.Rect {
	wantW = max(0, min(wantW, w-2))
	wantH = max(0, min(wantH, h-2))
	return cell.Rect{X: (w - wantW) / 2, Y: min(h, max(1, (h-wantH)/3)), W: wantW, H: wantH}
}

// bottomRect returns a rectangle of full width above the status bar.
func bottomRect(w, h, wantH int) cell.Rect {
	wantH = max(0, min(wantH, h-2))
	return cell.Rect{X: 0, Y: max(0, h-1-wantH), W: w, H: wantH}
}
