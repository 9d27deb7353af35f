package overlay

import (
	"fmt"
	"strings"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/editor/text"
	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
	"github.com/roboconf/workbench/tui/widget"
)

// Preview shows a list of alternatives, and the changes that the selected alternative would make.
type Preview struct {
	translator
	preview     pane.Preview
	list        widget.List
	rows        []text.Row // the changes of the alternative rowsIndex
	rowsIndex   int        // the index of the alternative in rows; -1 for none
	rowsWidth   int        // the width for which rows were wrapped
	top         int        // the first visible row
	visibleRows int        // number of visible rows in the last frame
}

// NewPreview returns a preview with the first alternative selected.
func NewPreview(l pane.Preview) *Preview {
	p := &Preview{preview: l, rowsIndex: -1}
	p.list.Resize(len(l.Sights))
	return p
}

// Update handles keys: they move the selection, scroll the changes, apply the alternative or cancel.
func (p *Preview) Update(msg tea.Msg) ([]pane.Intent, bool) {
	switch msg := msg.(type) {
	case tea.KeyPressMsg:
		return p.handleKey(msg.String())
	case tea.MouseWheelMsg:
		p.scrollChanges(pane.WheelRows(msg))
	case tea.MouseClickMsg:
		p.list.Click(msg.Y - 1 - p.hintHeight())
	}

	return nil, false
}

// handleKey applies or selects an alternative, scrolls the changes or cancels. It returns the resulting intents, and
// whether the preview closes.
func (p *Preview) handleKey(key string) ([]pane.Intent, bool) {
	switch key {
	case "esc":
		return nil, true
	case "enter":
		return p.applySelected()
	case "pgup":
		p.scrollChanges(-max(p.visibleRows-1, 1))
		return nil, false
	case "pgdown", "space":
		p.scrollChanges(max(p.visibleRows-1, 1))
		return nil, false
	}

	if intents, ok := pane.PressInMenu(p.preview.Options, key); ok {
		return intents, true
	}

	p.list.Key(key)
	return nil, false
}

// applySelected applies the selected alternative and closes the preview, unless the alternative cannot be applied.
func (p *Preview) applySelected() ([]pane.Intent, bool) {
	if p.list.At >= len(p.preview.Sights) || p.preview.Sights[p.list.At].Take == nil {
		return nil, false
	}
	return p.preview.Sights[p.list.At].Take(), true
}

// scrollChanges scrolls the changes.
func (p *Preview) scrollChanges(by int) { p.top = max(0, min(p.top+by, len(p.rows)-p.visibleRows)) }

// Actions returns the actions of the preview.
func (p *Preview) Actions() []pane.Action {
	accept := pane.FirstReason(p.preview.Accept, "Restore it")
	return append([]pane.Action{
		{
			ID:    "preview.take",
			Key:   "enter",
			Title: accept,
			Do: func() []pane.Intent {
				intents, _ := p.applySelected()
				return intents
			},
		},
		{ID: "preview.close", Key: "esc", Title: "Cancel", Do: noIntents},
	}, p.preview.Options...)
}

// hintHeight returns the number of lines of the hint.
func (p *Preview) hintHeight() int {
	if p.preview.Hint == "" {
		return 0
	}
	return 1
}

// Place returns almost the full screen, because texts need space.
func (p *Preview) Place(w, h int) cell.Rect { return centredRect(w, h, min(w-4, 130), h-3) }

// Draw draws the list, and the changes of the selected alternative below it.
func (p *Preview) Draw(g *cell.Grid, f pane.Frame) {
	t := f.Theme
	in := widget.Box(g, t, p.preview.Title)
	w, h := in.Size()
	if p.preview.Hint != "" {
		in.Put(1, 0, cell.Cut(t.Translate(p.preview.Hint), w-2, t.Glyphs().Ellipsis), t.Style(theme.Muted))
	}

	listed := min(len(p.preview.Sights), max(1, h/3))
	p.drawList(in.Sub(cell.Rect{Y: p.hintHeight(), W: w, H: listed}), t)
	rule := p.hintHeight() + listed
	in.Fill(cell.Rect{Y: rule, W: w, H: 1}, t.Glyphs().H, t.Style(theme.Border))

	if (p.rowsIndex != p.list.At || p.rowsWidth != w) && p.list.At < len(p.preview.Sights) {
		p.rows = rowsOf(p.preview.Sights[p.list.At], t, w)
		p.rowsIndex = p.list.At
		p.rowsWidth = w
		p.top = 0
	}

	p.visibleRows = max(0, h-rule-2)
	p.scrollChanges(0)

	body := in.Sub(cell.Rect{Y: rule + 1, W: w, H: p.visibleRows})
	if len(p.rows) == 0 {
		body.Put(1, 0, t.Translate("This is the current text."), t.Style(theme.Muted))
	}

	DrawRows(body, t, p.rows[min(p.top, len(p.rows)):])
	in.Put(1, h-1, cell.Cut(p.keyHints(t), w-2, t.Glyphs().Ellipsis), t.Style(theme.Muted))
}

// The signs of rows that hold sentences instead of lines of a file.
const (
	cautionRow = '!'
	noteRow    = '.'
)

// rowsOf returns the sentences of an alternative, wrapped to a width, followed by the rows of its diff.
func rowsOf(s pane.PreviewItem, t *theme.Theme, w int) (rows []text.Row) {
	add := func(sign byte, first string, sentences []i18n.Text) {
		for _, sentence := range sentences {
			for i, line := range cell.Wrap(t.Translate(sentence), max(w-4, 10)) {
				if i == 0 {
					line = first + line
				} else {
					line = "  " + line
				}
				rows = append(rows, text.Row{Sign: sign, Text: line})
			}
		}
	}

	add(cautionRow, "! ", s.Cautions)
	add(noteRow, "- ", s.Notes)

	if s.Rows == nil {
		return rows
	}

	return append(rows, s.Rows()...)
}

// keyHints returns the last line, which lists the keys.
func (p *Preview) keyHints(t *theme.Theme) string {
	var parts []i18n.Text
	if p.list.At < len(p.preview.Sights) && p.preview.Sights[p.list.At].Take != nil {
		parts = append(parts, "Enter: OK")
	}

	for _, o := range p.preview.Options {
		parts = append(parts, i18n.Join(" ", KeyName(o.Key), o.Title))
	}

	if len(p.rows) > p.visibleRows {
		parts = append(parts, "PgDown: more")
	}

	return t.Translate(i18n.Join("   ", append(parts, "Esc: cancel")...))
}

func (p *Preview) drawList(g *cell.Grid, t *theme.Theme) {
	w, h := g.Size()
	from, to := p.list.Fit(h)
	for i := from; i < to; i++ {
		s := p.preview.Sights[i]
		x := g.Put(1, i-from, cell.Cut(t.Translate(s.Title), w-3, t.Glyphs().Ellipsis), t.Style(theme.Text))
		g.Put(x+2, i-from, cell.Cut(t.Translate(s.Detail), max(0, w-x-4), t.Glyphs().Ellipsis), t.Style(theme.Muted))
		if i == p.list.At {
			widget.Row(g, i-from, t, true)
		}
	}

	p.list.Bar(g, t)
}

// DrawRows draws added and removed lines with their numbers. The signs distinguish them without colours.
func DrawRows(g *cell.Grid, t *theme.Theme, rows []text.Row) {
	w, h := g.Size()
	for y, r := range rows[:min(h, len(rows))] {
		switch r.Sign {
		case cautionRow:
			g.Put(1, y, r.Text, t.Style(theme.Warning))
			continue
		case noteRow:
			g.Put(1, y, r.Text, t.Style(theme.Text))
			continue
		case '~':
			unchanged := i18n.Plural(r.Number, "%d unchanged line", "%d unchanged lines")
			g.Put(7, y, t.Glyphs().Ellipsis+" "+t.Translate(unchanged), t.Style(theme.Muted))
			continue
		}

		role := theme.Muted
		switch r.Sign {
		case '+':
			role = theme.Good
		case '-':
			role = theme.Severe
		}

		g.Put(0, y, fmt.Sprintf("%5d", r.Number), t.Style(theme.Gutter))
		line := strings.ReplaceAll(r.Text, "\t", "    ")
		g.Put(6, y, cell.Cut(string(r.Sign)+" "+line, w-7, t.Glyphs().Ellipsis), t.Style(role))
	}
}
