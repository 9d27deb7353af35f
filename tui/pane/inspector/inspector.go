// Package inspector implements the pane with the details of the selected instance.
package inspector

import (
	"cmp"
	"strings"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sanitize"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
	"github.com/roboconf/workbench/tui/widget"
)

// Pane is the inspector. Create it with New.
type Pane struct {
	app  *model.Application // the application in the files
	view *live.View
	path string

	snap    *workspace.Snapshot
	folding live.ServiceCache

	facts      []fact
	rows       []row // one for each line at the current width
	width      int
	theme      *theme.Theme // the theme of the last frame; the rows are in its language
	textColumn int          // column of the texts, after the longest name
	list       widget.List
}

// row is one translated line of a fact.
type row struct {
	fact
	name, text string
}

// fact is one entry of the inspector, either a heading or a value with its label.
type fact struct {
	label, value i18n.Text
	role         theme.Role
	heading      bool
	isState      bool   // the value is the word of a state; Draw adds the glyph
	long         bool   // the value may take several rows
	copyText     string // text for the clipboard; by default, a long value as it is shown
	jumpPath     string // path of the instance that the row refers to
	failedPath   string // path of the instance whose failure the row describes
}

// New returns an empty inspector.
func New() *Pane { return &Pane{} }

// ID returns "inspector".
func (p *Pane) ID() string { return "inspector" }

// Title returns "Inspector".
func (p *Pane) Title() i18n.Text { return "Inspector" }

// Update handles keys, the mouse and notifications from the root model.
func (p *Pane) Update(msg tea.Msg) []pane.Intent {
	switch msg := msg.(type) {
	case pane.Snapshot:
		p.app = msg.Now.Result.App
		p.snap = msg.Now
		p.rebuild()

	case pane.Running:
		if p.view != msg.View {
			p.view = msg.View
			p.rebuild()
		}

	case pane.Selected:
		if msg.Instance != "" && msg.Instance != p.path {
			p.path = msg.Instance
			p.list = widget.List{}
			p.rebuild()
		}

	case tea.KeyPressMsg:
		if intents, ok := pane.Press(p.Actions(), msg.String()); ok {
			return intents
		}
		p.list.Key(msg.String())

	case tea.MouseWheelMsg:
		p.list.Scroll(pane.WheelRows(msg))

	case tea.MouseClickMsg:
		p.list.Click(msg.Y)
	}

	return nil
}

// Actions returns the actions of the instance and of the selected row.
func (p *Pane) Actions() []pane.Action {
	r := row{}
	if p.list.At < len(p.rows) {
		r = p.rows[p.list.At]
	}

	var jump, copied i18n.Text
	if r.jumpPath == "" {
		jump = "this line refers to no other instance"
	}

	if r.copyText == "" {
		copied = "this line has no value"
	}

	enter := pane.Action{ID: "inspector.go", Key: "enter", Title: "Go to the instance in this line", Off: jump}
	enter.Do = func() []pane.Intent { return []pane.Intent{pane.Select{Instance: r.jumpPath}} }

	if r.jumpPath == "" {
		enter = pane.Target{Path: cmp.Or(r.failedPath, p.path), View: p.view}.WithCauseIfFailed(enter)
	}

	return append([]pane.Action{
		enter,
		{
			ID:    "inspector.copy",
			Key:   "c",
			Title: "Copy the value",
			Off:   copied,
			Do:    func() []pane.Intent { return []pane.Intent{pane.Copy{Text: r.copyText}} },
		},
	}, p.target().Actions("inspector")...)
}

// target returns the selected instance as the target of operations, with the reason if they are disabled.
func (p *Pane) target() pane.Target {
	t := pane.Target{Path: p.path, View: p.view}
	_, there := p.view.Status(p.path)
	switch {
	case p.path == "":
		t.Off = "no instance is selected"
	case p.view == nil:
		t.Off = pane.NothingRuns
	case !there:
		t.Off = "your changes are not applied yet; press F5"
	}

	return t
}

// Draw draws the facts, with the names in a column.
func (p *Pane) Draw(g *cell.Grid, f pane.Frame) {
	w, h := g.Size()
	if theme := p.theme; w != p.width || !f.Theme.HasSameLanguage(theme) {
		p.theme = f.Theme
		p.layoutRows(w)
	}

	if len(p.rows) == 0 {
		widget.Empty(g, f.Theme, "No instance is selected.", "Select one in the list or in the diagram.")
		return
	}

	from, to := p.list.Fit(h)
	for i := from; i < to; i++ {
		p.drawRow(g, i-from, p.rows[i], f.Theme)
		if i == p.list.At && f.Focused {
			widget.Row(g, i-from, f.Theme, true)
		}
	}

	p.list.Bar(g, f.Theme)
}

// layoutRows distributes the facts over rows of the given width.
func (p *Pane) layoutRows(width int) {
	const widest = 18 // longer names are shortened
	p.width = width
	p.textColumn = 0
	p.rows = p.rows[:0]

	facts := make([]row, len(p.facts))
	for i, f := range p.facts {
		facts[i] = p.translateFact(f)
	}

	for _, f := range facts {
		if !f.heading {
			p.textColumn = max(p.textColumn, min(cell.Width(f.name), widest)+3)
		}
	}

	for _, f := range facts {
		if !f.long {
			p.rows = append(p.rows, f)
			continue
		}

		for i, part := range cell.Wrap(f.text, max(width-1-p.textColumn, 12)) {
			r := f
			r.text = part
			if i > 0 {
				r.name = ""
			}
			p.rows = append(p.rows, r)
		}
	}

	p.list.Resize(len(p.rows))
}

// translateFact translates a fact. It removes the path of the selected instance from the start of a long value.
func (p *Pane) translateFact(f fact) row {
	r := row{fact: f, name: p.theme.Translate(f.label), text: p.theme.Translate(f.value)}
	if f.long {
		r.text = strings.TrimPrefix(sanitize.Plain(strings.TrimSpace(r.text)), p.path+" ")
	}

	if f.copyText == "" && f.long {
		r.copyText = r.text
	}

	return r
}

// drawRow draws a heading, or a name with its text in the second column, on line y. The row of the state also gets the
// glyph of the instance's current state.
func (p *Pane) drawRow(g *cell.Grid, y int, r row, t *theme.Theme) {
	w, _ := g.Size()
	w--
	more := t.Glyphs().Ellipsis

	if r.heading {
		style := theme.Title
		if r.text != "" { // the selected instance itself
			style = theme.Strong
		}
		x := g.Put(0, y, cell.Cut(r.name, w, more), t.Style(style)) + 2
		g.Put(x, y, cell.Cut(r.text, w-x, more), t.Style(r.role))
		return
	}

	text := r.text
	if r.isState {
		s, _ := p.view.Status(p.path)
		text = pane.InstanceStyle(t, s).Glyph + " " + text
	}

	g.Put(1, y, cell.Cut(r.name, p.textColumn-3, more), t.Style(theme.Muted))
	g.Put(p.textColumn, y, cell.Cut(text, w-p.textColumn, more), t.Style(r.role))
}
