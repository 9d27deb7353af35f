package overlay

import (
	"slices"
	"strings"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sanitize"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
	"github.com/roboconf/workbench/tui/widget"
)

// Page shows a text, such as help.
type Page struct {
	translator
	title          i18n.Text
	lines          []Line
	rows           []pageRow     // the lines, translated
	initialLines   int           // the number of initial lines; Amend replaces the lines after them
	amendedActions []pane.Action // actions for the lines that Amend added
	enterActions   []pane.Action // see OnEnter
	list           widget.List
	width          int
}

// Line is a line of a page.
type Line struct {
	Text    i18n.Text
	Key     i18n.Text // in a separate column before the text
	Off     bool      // disabled, shown faint
	Heading bool
}

// NewPage returns a page.
func NewPage(title i18n.Text, lines []Line) *Page {
	p := &Page{title: title, lines: lines, initialLines: len(lines)}
	p.translateRows()
	return p
}

// pageRow is a translated line, or a part of one.
type pageRow struct {
	key, text    string
	off, heading bool
}

// translateRows builds the rows from the lines. It removes control sequences, because lines may quote the output of
// recipes.
func (p *Page) translateRows() {
	p.rows = make([]pageRow, len(p.lines))
	for i, l := range p.lines {
		p.rows[i] = pageRow{p.translateText(l.Key), sanitize.Plain(p.translateText(l.Text)), l.Off, l.Heading}
	}
}

// Amend replaces the lines and the actions that follow the initial text of a page.
func (p *Page) Amend(lines []Line, actions ...pane.Action) {
	p.lines = append(p.lines[:p.initialLines:p.initialLines], lines...)
	p.amendedActions = slices.Concat(p.enterActions, actions)
	p.translateRows()
}

// OnEnter sets the action that Enter runs before it closes the page.
func (p *Page) OnEnter(a pane.Action) {
	a.Key = "enter"
	p.enterActions = []pane.Action{a}
	p.amendedActions = append([]pane.Action{a}, p.amendedActions...)
}

// Help returns a page with the actions of each context, and why some are disabled.
func Help(contexts []Context) *Page {
	var lines []Line
	for i, c := range contexts {
		if i > 0 {
			lines = append(lines, Line{})
		}

		lines = append(lines, Line{Text: c.Title, Heading: true})
		for _, a := range c.Actions {
			if a.Key == "" {
				continue
			}

			text := a.Title
			if a.Off != "" {
				text = i18n.Textf("%s  (%s)", text, a.Off)
			}

			lines = append(lines, Line{Key: KeyName(a.Key), Text: text, Off: a.Off != ""})
		}
	}

	return NewPage("Help", lines)
}

// Context is a group of actions, such as a pane.
type Context struct {
	Title   i18n.Text
	Actions []pane.Action
}

// Update scrolls, copies or closes the page.
func (p *Page) Update(msg tea.Msg) ([]pane.Intent, bool) {
	switch msg := msg.(type) {
	case tea.KeyPressMsg:
		switch key := msg.String(); key {
		case "enter":
			intents, _ := pane.Press(p.enterActions, key)
			return intents, true
		case "esc", "q", "Q", "f1":
			return nil, true
		case "c", "C":
			return p.copyText(), true
		case "up", "k":
			p.list.Scroll(-1)
		case "down", "j":
			p.list.Scroll(1)
		case "pgup":
			p.list.Scroll(-10)
		case "pgdown", "space":
			p.list.Scroll(10)
		default:
			return pane.PressInMenu(p.amendedActions, key)
		}
	case tea.MouseWheelMsg:
		p.list.Scroll(pane.WheelRows(msg))
	}

	return nil, false
}

// copyText returns the intent that copies the text of the page to the clipboard.
func (p *Page) copyText() []pane.Intent {
	var b strings.Builder
	for _, l := range p.rows {
		b.WriteString(strings.TrimSpace(l.key+"\t"+l.text) + "\n")
	}
	return []pane.Intent{pane.Copy{Text: b.String()}}
}

// Actions returns the actions of the page.
func (p *Page) Actions() []pane.Action {
	return append([]pane.Action{
		{ID: "page.close", Key: "esc", Title: "Close", Do: noIntents},
		{ID: "page.copy", Key: "c", Title: "Copy the text", Do: p.copyText},
	}, p.amendedActions...)
}

// Place returns a rectangle in the middle, as large as the text.
func (p *Page) Place(w, h int) cell.Rect {
	p.width = min(w-8, 84)

	rows := p.wrappedRows()
	widest := max(cell.Width(p.translateText(p.title)), p.keysWidth())
	for _, r := range rows {
		widest = max(widest, p.keyColumnWidth()+cell.Width(r.text))
	}

	return centredRect(w, h, widest+6, len(rows)+3)
}

// pageKeys are the key hints at the start of the last line of a page.
const pageKeys i18n.Text = "Esc: close, c: copy"

// keysWidth returns the width of the last line.
func (p *Page) keysWidth() int {
	n := cell.Width(p.translateText(pageKeys))
	for _, a := range p.amendedActions {
		n += 4 + cell.Width(p.translateText(KeyName(a.Key))) + cell.Width(p.translateText(a.Title))
	}
	return n
}

// keyColumnWidth returns the width of the column of keys.
func (p *Page) keyColumnWidth() int {
	n := 0
	for _, l := range p.rows {
		if l.key != "" {
			n = max(n, cell.Width(l.key)+3)
		}
	}
	return n
}

// wrappedRows returns the lines, wrapped to the width.
func (p *Page) wrappedRows() []pageRow {
	var rows []pageRow
	for _, l := range p.rows {
		for i, part := range cell.Wrap(l.text, max(p.width-p.keyColumnWidth(), 10)) {
			row := l
			row.text = part
			if i > 0 {
				row.key = ""
			}
			rows = append(rows, row)
		}
	}

	return rows
}

// Draw draws the visible part of the text.
func (p *Page) Draw(g *cell.Grid, f pane.Frame) {
	t := f.Theme
	in := widget.Box(g, t, p.title)
	w, h := in.Size()
	rows := p.wrappedRows()
	p.list.Resize(len(rows))

	body := in.Sub(cell.Rect{W: w, H: h - 1})
	from := p.list.Top

	to := min(len(rows), p.list.Top+h-1)
	p.list.Fit(h - 1)
	for i := from; i < to; i++ {
		r := rows[i]
		style := t.Style(theme.Text)
		switch {
		case r.heading:
			style = t.Style(theme.Strong)
		case r.off:
			style = t.Style(theme.Muted)
		}

		body.Put(2, i-from, r.key, t.Style(theme.Link))
		x := 2
		if !r.heading {
			x += p.keyColumnWidth()
		}

		body.Put(x, i-from, r.text, style)
	}

	p.list.Bar(body, t)
	x := in.Put(2, h-1, t.Translate(pageKeys), t.Style(theme.Muted))
	for _, a := range p.amendedActions {
		x = in.Put(x+3, h-1, t.Translate(KeyName(a.Key)), t.Style(theme.Link))
		x = in.Put(x+1, h-1, t.Translate(a.Title), t.Style(theme.Muted))
	}
}

// Leader lists the keys that can follow the leader key.
type Leader struct{ actions []pane.Action }

// NewLeader returns a list of actions.
func NewLeader(actions []pane.Action) *Leader { return &Leader{actions: actions} }

// Update runs the action of the next key; any other key closes the list.
func (l *Leader) Update(msg tea.Msg) ([]pane.Intent, bool) {
	switch msg := msg.(type) {
	case tea.KeyPressMsg:
		intents, _ := pane.PressInMenu(l.actions, msg.String())
		return intents, true
	case tea.MouseClickMsg:
		return nil, true
	}

	return nil, false
}

// Actions returns the actions of the list.
func (l *Leader) Actions() []pane.Action { return l.actions }

// Place returns a rectangle at the lower edge.
func (l *Leader) Place(w, h int) cell.Rect {
	columns := max(1, (w-2)/leaderColumnWidth)
	return bottomRect(w, h, (len(l.actions)+columns-1)/columns+2)
}

// Name returns the name of an action: its title without the explanation that follows a colon or a question.
func Name(title string) string {
	if question, _, found := strings.Cut(title, "? "); found {
		return question + "?"
	}
	name, _, _ := strings.Cut(title, ": ")
	return strings.TrimSpace(name)
}

const leaderColumnWidth = 26

// Draw draws the actions in columns.
func (l *Leader) Draw(g *cell.Grid, f pane.Frame) {
	t := f.Theme
	in := widget.Box(g, t, "then press")
	w, _ := in.Size()

	columns := max(1, w/leaderColumnWidth)
	rows := (len(l.actions) + columns - 1) / columns
	wide := max(w/columns, leaderColumnWidth)
	x := 1
	for column := range slices.Chunk(l.actions, rows) {
		for y, a := range column {
			style := t.Style(theme.Text)
			if a.Off != "" {
				style = t.Style(theme.Muted)
			}
			at := in.Put(x, y, t.Translate(KeyName(a.Key)), t.Style(theme.Link)) + 1
			in.Put(at, y, cell.Cut(Name(t.Translate(a.Title)), x+wide-1-at, t.Glyphs().Ellipsis), style)
		}
		x += wide
	}
}
