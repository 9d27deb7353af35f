package overlay

import (
	"slices"
	"strings"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
	"github.com/roboconf/workbench/tui/widget"
)

// Dialog asks the user to choose an option.
type Dialog struct {
	translator
	title        i18n.Text
	texts        []i18n.Text
	confirmKey   string   // a key equivalent to Enter
	translated   []string // the translated texts
	lines        []string // the wrapped lines
	width        int      // width of the screen for which they were wrapped
	options      []pane.Action
	list         widget.List
	top          int // the first visible line
	visibleLines int // number of visible lines in the last frame
}

// NewChoice returns a dialog with options; Esc cancels.
func NewChoice(c pane.Choose) *Dialog {
	d := &Dialog{title: c.Title, confirmKey: c.Again, texts: c.Lines, options: c.Options}
	d.setLanguage(nil)
	d.list.Resize(len(c.Options))
	d.list.Select(c.At)
	return d
}

// NewConfirm returns a yes/no dialog that lists No first or, if c.Name is set, a dialog in which the user must type
// that name.
func NewConfirm(c pane.Confirm) Overlay {
	if c.Name != "" {
		return newNamed(c)
	}

	at := 0
	if c.Yes {
		at = 1
	}

	return NewChoice(pane.Choose{Title: c.Title, Lines: c.Lines, At: at, Options: []pane.Action{
		{ID: "confirm.no", Key: "n", Title: "No", Do: noIntents},
		{ID: "confirm.yes", Key: "y", Title: "Yes", Do: c.Then},
	}})
}

// Update handles keys and clicks. It returns the intents of a chosen option, and whether the dialog closes.
func (d *Dialog) Update(msg tea.Msg) ([]pane.Intent, bool) {
	switch msg := msg.(type) {
	case tea.KeyPressMsg:
		return d.handleKey(msg.String())
	case tea.MouseClickMsg:
		if d.list.Click(msg.Y - min(d.linesAboveOptions(), d.visibleLines+1) - 1) {
			return d.chooseSelected()
		}
	}

	return nil, false
}

// handleKey chooses an option, moves the selection, scrolls the text or cancels. It returns the intents of a chosen
// option, and whether the dialog closes.
func (d *Dialog) handleKey(key string) ([]pane.Intent, bool) {
	switch key {
	case "esc":
		return nil, true
	case "enter", d.confirmKey:
		return d.chooseSelected()
	case "pgup", "pgdown":
		d.scrollPage(key == "pgdown")
		return nil, false
	}

	if intents, ok := pane.PressInMenu(d.options, d.optionKey(key)); ok {
		return intents, true
	}

	d.list.Key(key)
	return nil, false
}

// shownKey returns the key that is shown for an option. In French, "o" stands for Oui unless another option has that
// key.
func (d *Dialog) shownKey(key string) string {
	taken := slices.ContainsFunc(d.options, func(o pane.Action) bool { return o.Key == "o" })
	if key == "y" && !taken && d.theme.Language() == diag.French {
		return "o"
	}
	return key
}

// optionKey is the inverse of shownKey, so both keys work.
func (d *Dialog) optionKey(pressed string) string {
	if pressed == d.shownKey("y") {
		return "y"
	}
	return pressed
}

// chooseSelected runs the selected option and closes the dialog. For a disabled option, it reports the reason and keeps
// the dialog open.
func (d *Dialog) chooseSelected() ([]pane.Intent, bool) {
	if d.list.At >= len(d.options) {
		return nil, true
	}

	o := d.options[d.list.At]
	if o.Off != "" {
		return []pane.Intent{pane.Disabled(o.Title, o.Off)}, false
	}

	return o.Do(), true
}

// Actions returns the options.
func (d *Dialog) Actions() []pane.Action {
	return append([]pane.Action{
		{
			ID:    "dialog.choose",
			Key:   "enter",
			Title: "Choose",
			Do: func() []pane.Intent {
				intents, _ := d.chooseSelected()
				return intents
			},
		},
		{ID: "dialog.close", Key: "esc", Title: "Cancel", Do: noIntents},
	}, d.options...)
}

// linesAboveOptions returns the number of lines above the options, assuming that the whole text fits.
func (d *Dialog) linesAboveOptions() int {
	if len(d.lines) == 0 {
		return 0
	}
	return len(d.lines) + 1
}

// scrollPage scrolls the lines by a page.
func (d *Dialog) scrollPage(down bool) {
	by := max(d.visibleLines-1, 1)
	if !down {
		by = -by
	}
	d.top = max(0, min(d.top+by, len(d.lines)-d.visibleLines))
}

// Place returns a rectangle near the middle.
func (d *Dialog) Place(w, h int) cell.Rect {
	d.wrapLines(w)
	widest := cell.Width(d.translateText(d.title)) + 6
	for _, l := range d.lines {
		widest = max(widest, cell.Width(l)+4)
	}

	keys := d.keyColumnWidth()
	for _, o := range d.options {
		widest = max(widest, cell.Width(strings.TrimSpace(d.translateText(o.Title)+" "+d.translateText(o.Off)))+keys+6)
	}

	return centredRect(w, h, max(widest, 36), d.linesAboveOptions()+len(d.options)+2)
}

// keyColumnWidth returns the width of the column that shows the keys of the options.
func (d *Dialog) keyColumnWidth() int {
	width := 3
	for _, o := range d.options {
		width = max(width, cell.Width(d.translateText(KeyName(o.Key))))
	}

	return width
}

// wrapLines wraps the lines for the width of the screen.
func (d *Dialog) wrapLines(w int) {
	if w == d.width {
		return
	}

	d.width = w
	d.lines = nil
	for _, l := range d.translated {
		if maximum := w - 6; cell.Width(l) > maximum {
			d.lines = append(d.lines, wrapColumns(l, maximum)...)
		} else {
			d.lines = append(d.lines, l)
		}
	}
}

// Draw draws the lines and the options.
func (d *Dialog) Draw(g *cell.Grid, f pane.Frame) {
	t := f.Theme
	in := widget.Box(g, t, d.title)
	w, h := in.Size()

	above := d.drawLines(in, f.Theme)
	rows := in.Sub(cell.Rect{Y: above, W: w, H: h - above})
	_, rh := rows.Size()
	titleX := d.keyColumnWidth() + 3
	from, to := d.list.Fit(rh)
	for i := from; i < to; i++ {
		o := d.options[i]
		rows.Put(2, i-from, t.Translate(KeyName(d.shownKey(o.Key))), t.Style(theme.Link))
		x := rows.Put(titleX, i-from, cell.Cut(t.Translate(o.Title), w-titleX, t.Glyphs().Ellipsis), t.Style(theme.Text))
		rows.Put(x+1, i-from, cell.Cut(t.Translate(o.Off), w-x-1, t.Glyphs().Ellipsis), t.Style(theme.Muted))
		if i == d.list.At {
			widget.Row(rows, i-from, t, true)
		}
	}
}

// drawLines draws the lines that fit above the options, followed by the number of hidden lines. It returns the height
// that it used.
func (d *Dialog) drawLines(in *cell.Grid, t *theme.Theme) int {
	w, h := in.Size()
	d.visibleLines = min(len(d.lines), max(h-len(d.options)-1, 0))
	if d.visibleLines == 0 {
		return 0
	}

	d.top = min(d.top, len(d.lines)-d.visibleLines)
	for y, l := range d.lines[d.top : d.top+d.visibleLines] {
		in.Put(1, y, cell.Cut(l, w-2, t.Glyphs().Ellipsis), t.Style(theme.Text))
	}

	if more := len(d.lines) - d.visibleLines; more > 0 {
		in.Put(1, d.visibleLines, t.Translate("%d more: PgUp, PgDn", more), t.Style(theme.Muted))
	}

	return d.visibleLines + 1
}

// Prompt asks for a line of text.
type Prompt struct {
	translator
	ask   pane.Ask
	input widget.Input
}

// NewPrompt returns a prompt. The first typed character replaces the proposed text, unless that text ends with a space,
// which makes it the beginning of the answer.
func NewPrompt(a pane.Ask) *Prompt {
	p := &Prompt{ask: a}
	if a.Start || strings.HasSuffix(a.Text, " ") {
		p.input.Set(a.Text)
	} else {
		p.input.Propose(a.Text)
	}
	return p
}

// Update handles keys and pasted text. It returns the intents for a submitted answer, and whether the prompt closes.
func (p *Prompt) Update(msg tea.Msg) ([]pane.Intent, bool) {
	if key, ok := msg.(tea.KeyPressMsg); ok {
		switch key.String() {
		case "esc":
			return nil, true
		case "enter":
			return p.submit()
		}
	}

	p.input.Update(msg)
	return nil, false
}

// submit passes the typed text to the callback and closes the prompt. It ignores an empty text.
func (p *Prompt) submit() ([]pane.Intent, bool) {
	if p.input.Text == "" {
		return nil, false
	}
	return p.ask.Then(p.input.Text), true
}

// Actions returns the actions of the prompt.
func (p *Prompt) Actions() []pane.Action {
	return []pane.Action{
		{
			ID:    "prompt.answer",
			Key:   "enter",
			Title: "OK",
			Do: func() []pane.Intent {
				intents, _ := p.submit()
				return intents
			},
		},
		{ID: "prompt.close", Key: "esc", Title: "Cancel", Do: noIntents},
	}
}

// Place returns a rectangle near the middle.
func (p *Prompt) Place(w, h int) cell.Rect {
	return centredRect(w, h, max(cell.Width(p.translateText(p.ask.Title))+8, 56), 5)
}

// Draw draws the field.
func (p *Prompt) Draw(g *cell.Grid, f pane.Frame) {
	in := widget.Box(g, f.Theme, p.ask.Title)
	w, _ := in.Size()
	at := p.input.Draw(in.Sub(cell.Rect{X: 1, Y: 1, W: w - 2, H: 1}), f.Theme, p.ask.Hint)
	if f.Cursor != nil {
		*f.Cursor = pane.Point{X: 2 + at, Y: 2, Show: true}
	}

	in.Put(1, 2, f.Theme.Translate("Enter: OK, Esc: cancel"), f.Theme.Style(theme.Muted))
}
