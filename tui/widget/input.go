package widget

import (
	"strings"
	"unicode"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/tui/theme"
)

// Input is a text field with one line. The zero value is empty.
type Input struct {
	Text    string
	cursor  int // offset of the cursor in bytes, at a grapheme boundary
	scrollX int // the first visible column
	// isProposed is true if the first typed character replaces the text.
	isProposed bool
}

// Set replaces the text, with the cursor at its end.
func (i *Input) Set(text string) {
	i.Text = text
	i.cursor = len(text)
	i.isProposed = false
}

// Propose sets a text that the first typed character replaces. Moving the cursor keeps it.
func (i *Input) Propose(text string) {
	i.Set(text)
	i.isProposed = text != ""
}

// Update applies a key or a paste to the text. It returns false if it did not use the message.
func (i *Input) Update(msg tea.Msg) bool {
	switch msg := msg.(type) {
	case tea.PasteMsg:
		i.insert(strings.Join(strings.Fields(msg.Content), " "))
		return true
	case tea.KeyPressMsg:
		return i.handleKey(msg)
	}

	return false
}

// handleKey moves the cursor, deletes or inserts text, and reports whether the key is an editing key. Backspace and
// Delete clear a proposed text entirely.
func (i *Input) handleKey(msg tea.KeyPressMsg) bool {
	if key := msg.String(); i.isProposed && (key == "backspace" || key == "delete") {
		i.Set("")
		return true
	}

	if msg.Text == "" {
		i.isProposed = false
	}

	switch msg.String() {
	case "left":
		i.cursor -= len(i.graphemeBefore())

	case "right":
		i.cursor += len(i.graphemeAfter())

	case "home", "ctrl+a":
		i.cursor = 0

	case "end":
		i.cursor = len(i.Text)

	case "backspace":
		n := len(i.graphemeBefore())
		i.Text = i.Text[:i.cursor-n] + i.Text[i.cursor:]
		i.cursor -= n

	case "delete":
		i.Text = i.Text[:i.cursor] + i.Text[i.cursor+len(i.graphemeAfter()):]

	case "ctrl+u":
		i.Text = i.Text[i.cursor:]
		i.cursor = 0

	case "ctrl+w":
		head := strings.TrimRightFunc(i.Text[:i.cursor], unicode.IsSpace)
		cut := strings.LastIndexFunc(head, unicode.IsSpace) + 1
		i.Text = i.Text[:cut] + i.Text[i.cursor:]
		i.cursor = cut

	default:
		if msg.Text == "" {
			return false
		}
		i.insert(msg.Text)
	}

	return true
}

func (i *Input) insert(text string) {
	if i.isProposed {
		i.Set("")
	}
	i.Text = i.Text[:i.cursor] + text + i.Text[i.cursor:]
	i.cursor += len(text)
}

// graphemeBefore returns the grapheme to the left of the cursor.
func (i *Input) graphemeBefore() string {
	last := ""
	cell.Graphemes(i.Text[:i.cursor], func(_ int, g string, _ int) bool {
		last = g
		return true
	})
	return last
}

func (i *Input) graphemeAfter() string {
	first := ""
	cell.Graphemes(i.Text[i.cursor:], func(_ int, g string, _ int) bool {
		first = g
		return false
	})
	return first
}

// Draw draws the field and returns the column of the cursor. hint is shown while the field is empty.
func (i *Input) Draw(g *cell.Grid, t *theme.Theme, hint i18n.Text) int {
	w, _ := g.Size()
	at := cell.Width(i.Text[:i.cursor])
	if at < i.scrollX {
		i.scrollX = at
	}
	if at >= i.scrollX+w {
		i.scrollX = at - w + 1
	}

	if i.Text == "" {
		g.Put(0, 0, cell.Cut(t.Translate(hint), w, t.Glyphs().Ellipsis), t.Style(theme.Muted))
		return 0
	}

	style := t.Style(theme.Text)
	if i.isProposed {
		style = t.On(style, theme.Selection)
	}

	text, ellipsis := i.Text, t.Glyphs().Ellipsis
	if end := i.scrollX + w; at < end-cell.Width(ellipsis) { // the mark must not hide the character at the cursor
		text = cell.Cut(text, end, ellipsis)
	}

	g.Put(-i.scrollX, 0, text, style)
	return at - i.scrollX
}
