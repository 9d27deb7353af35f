package overlay

import (
	"strings"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
	"github.com/roboconf/workbench/tui/widget"
)

// Named is a dialog that the user confirms by typing a name.
type Named struct {
	*Dialog   // its options are Enter and Esc
	name      string
	input     widget.Input
	onConfirm func() []pane.Intent
}

func newNamed(c pane.Confirm) *Named {
	n := &Named{name: c.Name, onConfirm: c.Then}
	n.Dialog = NewChoice(pane.Choose{Title: c.Title, Lines: c.Lines, Options: []pane.Action{
		{
			ID:    "confirm.name",
			Key:   "enter",
			Title: i18n.Textf("To confirm, type %s", c.Name),
			Do: func() []pane.Intent {
				intents, _ := n.submit()
				return intents
			},
		},
		{ID: "dialog.close", Key: "esc", Title: "Cancel", Do: noIntents},
	}})

	return n
}

// Update handles keys and pasted text. Its second result is true if the dialog closes.
func (n *Named) Update(msg tea.Msg) ([]pane.Intent, bool) {
	if key, ok := msg.(tea.KeyPressMsg); ok {
		switch key.String() {
		case "enter":
			return n.submit()
		case "esc", "pgup", "pgdown":
			return n.Dialog.Update(msg)
		}
	}

	n.input.Update(msg)
	return nil, false
}

// submit confirms the dialog if the user has typed the right name.
func (n *Named) submit() ([]pane.Intent, bool) {
	if strings.TrimSpace(n.input.Text) != n.name {
		return []pane.Intent{pane.ShowStatus{Text: n.options[0].Title}}, false
	}
	return n.onConfirm(), true
}

// Actions returns the options.
func (n *Named) Actions() []pane.Action { return n.options }

// Draw draws the lines and the field.
func (n *Named) Draw(g *cell.Grid, f pane.Frame) {
	in := widget.Box(g, f.Theme, n.title)
	w, _ := in.Size()
	y := n.drawLines(in, f.Theme)
	in.Put(1, y, f.Theme.Translate(n.options[0].Title), f.Theme.Style(theme.Strong))

	at := n.input.Draw(in.Sub(cell.Rect{X: 1, Y: y + 1, W: w - 2, H: 1}), f.Theme, "Enter: OK, Esc: cancel")
	if f.Cursor != nil {
		*f.Cursor = pane.Point{X: 2 + at, Y: y + 2, Show: true}
	}
}

// plainText returns the text of the dialog, followed by the request to type the name.
func (n *Named) plainText() PlainText {
	return PlainText{Lines: append(n.Dialog.plainText().Lines, n.options[0].Title), Field: true}
}

// handleLine submits the line as the name. An empty line cancels the dialog.
func (n *Named) handleLine(line string) ([]pane.Intent, bool) {
	if line == "" {
		return nil, true
	}
	n.input.Set(line)
	return n.submit()
}
