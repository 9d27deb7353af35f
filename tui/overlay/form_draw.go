package overlay

import (
	"strings"
	"unicode/utf8"

	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
	"github.com/roboconf/workbench/tui/widget"
)

const (
	formWidth = 96
	// formTextMinHeight is the minimum number of lines below the rows, for the text or for the choices.
	formTextMinHeight = 6
)

// Place returns a rectangle in the upper middle, which does not move when the content changes.
func (f *Form) Place(w, h int) cell.Rect {
	const frame = 4 // the border, the rule and the line with the keys
	text := max(formTextMinHeight, len(f.wrappedText(min(formWidth, w-2)-4)))
	r := centredRect(w, h, formWidth, len(f.content.Fields)+1+text+frame)
	r.Y = min(1+max(h-24, 0)/4, max(h-1-r.H, 0))
	return r
}

func (f *Form) wrappedText(w int) (lines []string) {
	for _, text := range f.content.Lines {
		for line := range strings.Lines(f.translateText(text)) {
			lines = append(lines, cell.Wrap(strings.TrimSuffix(line, "\n"), max(w, 10))...)
		}
	}
	return lines
}

// Draw draws the rows, then the text or the choices, then the keys.
func (f *Form) Draw(g *cell.Grid, frame pane.Frame) {
	t := frame.Theme
	in := widget.Box(g, t, f.title)
	w, h := in.Size()
	rows := len(f.content.Fields) + 1
	f.shownRows = max(min(rows, h-2-formTextMinHeight), min(rows, h/2))
	f.drawRows(in.Sub(cell.Rect{W: w, H: f.shownRows}), frame)
	in.Fill(cell.Rect{Y: f.shownRows, W: w, H: 1}, t.Glyphs().H, t.Style(theme.Border))

	below := in.Sub(cell.Rect{Y: f.shownRows + 1, W: w, H: max(h-f.shownRows-2, 0)})
	if f.edit != nil {
		f.drawEdit(below, t)
	} else {
		f.drawText(below, t)
	}

	in.Put(1, h-1, cell.Cut(t.Translate(f.keyHints()), w-2, t.Glyphs().Ellipsis), t.Style(theme.Muted))
}

// keyHints returns the line that says what the keys do on the selected row.
func (f *Form) keyHints() i18n.Text {
	switch field := f.selectedField(); {
	case f.edit != nil && f.edit.isListOpen():
		return "Up, Down: choose  Enter: OK  Tab: next field  Esc: back"
	case f.edit != nil:
		return "Tab, Down: next field  Up: previous  Enter: OK  Esc: back"
	case field.Link:
		return "Tab, Down: next field  Up: previous  Enter: open  Esc: cancel"
	case field.Single:
		return "Tab, Down: next field  Left, Right: change  Enter: list  Esc: cancel"
	case len(field.Choices) > 0:
		return "Tab, Down: next field  Up: previous  Enter: list  Esc: cancel"
	case field.ID != "":
		return "Tab, Down: next field  Up: previous  Enter: change  Esc: cancel"
	}

	return "Enter: OK  Up, Shift+Tab: previous field  Esc: cancel"
}

// drawRows draws the visible fields and the button of the form, and scrolls the selected row into view. If a field is
// being edited, it also sets the cursor of the frame.
func (f *Form) drawRows(g *cell.Grid, frame pane.Frame) {
	t := frame.Theme
	w, h := g.Size()

	column := 0
	for _, field := range f.content.Fields {
		column = max(column, cell.Width(t.Translate(field.Label))+3)
	}

	f.list.Resize(len(f.content.Fields) + 1)
	from, to := f.list.Fit(h)
	for i := from; i < to; i++ {
		y := i - from
		selected := i == f.list.At
		if i == len(f.content.Fields) {
			g.Put(1, y, cell.Cut("[ "+t.Translate(f.buttonTitle())+" ]", w-2, t.Glyphs().Ellipsis), t.Style(theme.Link))
		} else if field := f.content.Fields[i]; selected && f.edit != nil {
			g.Put(1, y, t.Translate(field.Label), t.Style(theme.Strong))
			at := f.edit.drawInput(g.Sub(cell.Rect{X: column, Y: y, W: w - column - 1, H: 1}), t)
			if frame.Cursor != nil {
				*frame.Cursor = pane.Point{X: 1 + column + at, Y: 1 + y, Show: true}
			}
			continue
		} else {
			f.drawField(g.Sub(cell.Rect{Y: y, W: w - 1, H: 1}), t, field, column)
		}

		if selected {
			widget.Row(g, y, t, true)
		}
	}

	f.list.Bar(g, t)
}

// drawField draws the label of a field, and from the given column its value and detail, or its hint if it is empty. An
// invalid field gets a problem mark.
func (f *Form) drawField(g *cell.Grid, t *theme.Theme, field Field, column int) {
	w, _ := g.Size()
	g.Put(1, 0, t.Translate(field.Label), t.Style(theme.Text))

	x := column
	if field.ID == f.content.Wrong && !f.waiting {
		x = g.Put(x, 0, t.Glyphs().Problem, t.Style(theme.Severe)) + 1
	}

	detail := field.Detail
	role := theme.Strong
	if field.Link {
		role = theme.Link
	}

	if field.Value == "" {
		detail = field.Hint
	} else {
		x = g.Put(x, 0, cell.Cut(field.Value, w-x, t.Glyphs().Ellipsis), t.Style(role)) + 2
	}

	g.Put(x, 0, cell.Cut(t.Translate(detail), max(w-x, 0), t.Glyphs().Ellipsis), t.Style(theme.Muted))
}

// drawInput draws what is typed, and returns the column of the cursor.
func (e *fieldEdit) drawInput(g *cell.Grid, t *theme.Theme) int {
	if !e.Secret {
		return e.input.Draw(g, t, "")
	}

	var masked widget.Input
	masked.Set(strings.Repeat("*", utf8.RuneCountInString(e.input.Text)))
	return masked.Draw(g, t, "")
}

// drawText draws the explanatory lines of the content. They are outdated while the form waits.
func (f *Form) drawText(g *cell.Grid, t *theme.Theme) {
	if f.waiting {
		return
	}

	w, h := g.Size()
	role := theme.Text
	if f.content.Failed && !f.content.Empty {
		role = theme.Severe
	}

	lines := f.wrappedText(w - 2)
	if len(lines) > h && h > 1 { // keep the end of an error, which tells how to fix it
		lines = append(append(lines[:h/2:h/2], t.Glyphs().Ellipsis), lines[len(lines)-(h-h/2-1):]...)
	}

	for y, line := range lines {
		g.Put(1, y, line, t.Style(role))
	}
}

// drawEdit draws the hint and the choices of the field that is being edited.
func (f *Form) drawEdit(g *cell.Grid, t *theme.Theme) {
	e := f.edit
	w, h := g.Size()
	y := 0
	for _, line := range cell.Wrap(t.Translate(e.Hint), max(w-2, 10)) {
		g.Put(1, y, line, t.Style(theme.Muted))
		y++
	}

	rows := g.Sub(cell.Rect{Y: y, W: w, H: max(h-y, 0)})
	from, to := e.list.Fit(max(h-y, 0))
	for i := from; i < to; i++ {
		x := rows.Put(3, i-from, cell.Cut(e.choices[i].Value, w-5, t.Glyphs().Ellipsis), t.Style(theme.Text)) + 2
		rows.Put(x, i-from, cell.Cut(t.Translate(e.choices[i].Detail), max(w-x-2, 0), t.Glyphs().Ellipsis),
			t.Style(theme.Muted))
		if e.picked && e.choosing && i == e.list.At {
			widget.Row(rows, i-from, t, true)
		}
	}

	e.list.Bar(rows, t)
}
