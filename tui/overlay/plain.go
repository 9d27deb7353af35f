package overlay

import (
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
)

// PlainText is the text form of an overlay, for the plain mode.
type PlainText struct {
	Lines []i18n.Text // the title is first
	// Options are the choices. The user selects one by its key, or by its number if it has no key.
	Options []pane.Action
	// Field reports that the overlay accepts any line of text. An empty line stands for Text.
	Field bool
	Text  string
}

// plainOverlay is an overlay that provides its own text for the plain mode, and handles the lines that the user types.
type plainOverlay interface {
	plainText() PlainText
	handleLine(line string) (intents []pane.Intent, done bool)
}

// PlainTextOf returns the text form of an overlay. If the overlay does not provide one, the text is taken from its
// drawing.
func PlainTextOf(o Overlay, t *theme.Theme) PlainText {
	if a, ok := o.(plainOverlay); ok {
		return a.plainText()
	}

	area := o.Place(100, 60)
	g := cell.New(area.W, area.H)
	o.Draw(g, pane.Frame{Theme: t})

	return PlainText{Lines: i18n.RawAll(Lines(g)), Options: o.Actions()}
}

// Answer sends a typed line to an overlay. done is true if the overlay closes.
func Answer(o Overlay, line string) (intents []pane.Intent, done bool) {
	if a, ok := o.(plainOverlay); ok {
		return a.handleLine(line)
	}

	at := Chosen(nil, o.Actions(), line)
	if at < 0 {
		return nil, line == ""
	}

	a := o.Actions()[at]
	return a.Do(), a.Key == "esc"
}

// Chosen returns the index of the option that a line selects by key, number, or title in either language. It returns -1
// if there is none.
func Chosen(t *theme.Theme, options []pane.Action, line string) int {
	for i, o := range options {
		titled := strings.EqualFold(t.Translate(o.Title), line) || strings.EqualFold(o.Title.String(), line)
		if titled || (o.Key != "" && strings.EqualFold(o.Key, line)) {
			return i
		}
	}

	if n, err := strconv.Atoi(line); err == nil && n >= 1 && n <= len(options) {
		return n - 1
	}

	return -1
}

// Lines returns the text of a drawing, without empty lines, and with two spaces between columns.
func Lines(g *cell.Grid) []string {
	var lines []string
	for line := range strings.SplitSeq(g.Plain(), "\n") {
		var columns []string
		for part := range strings.SplitSeq(line, "  ") {
			part = strings.TrimSpace(part)
			if part != "" {
				columns = append(columns, part)
			}
		}

		if columns != nil {
			lines = append(lines, strings.Join(columns, "  "))
		}
	}

	return lines
}

// plainText returns the title, the text and the options.
func (d *Dialog) plainText() PlainText {
	return PlainText{Lines: append([]i18n.Text{d.title}, i18n.RawAll(d.lines)...), Options: d.options}
}

// handleLine runs the option that the line selects. An empty line cancels the dialog.
func (d *Dialog) handleLine(line string) ([]pane.Intent, bool) {
	at := Chosen(d.theme, d.options, d.optionKey(line))
	if at < 0 {
		return nil, line == ""
	}

	d.list.Select(at)
	return d.chooseSelected()
}

// plainText returns the question, its hint and the proposed answer.
func (p *Prompt) plainText() PlainText {
	return PlainText{Lines: []i18n.Text{p.ask.Title, p.ask.Hint}, Field: true, Text: p.ask.Text}
}

// handleLine submits the line as the answer. An empty line submits the proposed answer, or cancels the prompt if there
// is none.
func (p *Prompt) handleLine(line string) ([]pane.Intent, bool) {
	if line == "" {
		line = p.ask.Text
	}

	if line == "" {
		return nil, true
	}

	return p.ask.Then(line), true
}

// plainText returns the title and the non-empty rows.
func (p *Page) plainText() PlainText {
	h := PlainText{Lines: []i18n.Text{p.title}}
	for _, l := range p.rows {
		if text := strings.TrimRight(l.key+"  "+l.text, " "); text != "" {
			h.Lines = append(h.Lines, i18n.Raw(strings.TrimPrefix(text, "  ")))
		}
	}
	return h
}

// handleLine closes the page, whatever the line is.
func (p *Page) handleLine(string) ([]pane.Intent, bool) { return nil, true }

// plainText lists the matching items.
func (p *Palette) plainText() PlainText {
	const limit = 20
	h := PlainText{Lines: []i18n.Text{p.title, p.hint}, Field: true}
	for _, it := range p.matches[:min(len(p.matches), limit)] {
		h.Options = append(h.Options, pane.Action{Title: i18n.Join("  ", it.Title, it.Detail), Off: it.Off})
	}

	return h
}

// handleLine runs the item with the typed number, or filters the items by the typed text. A single match is run
// immediately, and an empty line closes the palette.
func (p *Palette) handleLine(line string) ([]pane.Intent, bool) {
	if line == "" {
		return nil, true
	}

	if n, err := strconv.Atoi(line); err == nil && n >= 1 && n <= len(p.matches) {
		p.list.Select(n - 1)
		return p.chooseSelected()
	}

	p.input.Set(line)
	p.refreshMatches()

	if len(p.matches) == 1 {
		return p.chooseSelected()
	}

	return nil, false
}

// plainText lists the actions that can follow the leader key.
func (l *Leader) plainText() PlainText {
	return PlainText{Lines: []i18n.Text{"then press"}, Options: l.actions}
}

// handleLine runs the action with the typed key, if there is one, and closes the list.
func (l *Leader) handleLine(line string) ([]pane.Intent, bool) {
	intents, _ := pane.PressInMenu(l.actions, line)
	return intents, true
}

// plainText describes the selected alternative, and lists the other alternatives and the actions as options.
func (p *Preview) plainText() PlainText {
	h := PlainText{Lines: []i18n.Text{p.preview.Title, p.preview.Hint}}
	for i, s := range p.preview.Sights {
		h.Options = append(h.Options, pane.Action{Title: i18n.Join("  ", s.Title, s.Detail)})

		if i != p.list.At {
			continue
		}

		h.Lines = slices.Concat(h.Lines, []i18n.Text{h.Options[i].Title}, s.Cautions, s.Notes)

		if s.Rows == nil {
			continue
		}

		for _, r := range s.Rows() {
			if r.Sign == '+' || r.Sign == '-' {
				h.Lines = append(h.Lines, i18n.Textf("%d %c %s", r.Number, r.Sign, r.Text))
			}
		}
	}

	h.Options = append(h.Options, p.Actions()...)
	return h
}

// handleLine selects the alternative with the typed number, or runs the typed action. An empty line closes the preview.
func (p *Preview) handleLine(line string) ([]pane.Intent, bool) {
	options := p.plainText().Options
	switch at := Chosen(p.theme, options, line); {
	case at < 0:
		return nil, line == ""
	case at < len(p.preview.Sights):
		p.list.Select(at)
		return nil, false
	default:
		return p.handleKey(options[at].Key)
	}
}
