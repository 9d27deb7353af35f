// Package problems implements the pane that lists findings.
package problems

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
	"github.com/roboconf/workbench/tui/widget"
)

// Pane is the list. Create it with New.
type Pane struct {
	snap         *workspace.Snapshot
	list         widget.List
	detailHeight int // the number of detail lines below the selected problem
	// userSelected is true if the user has selected the problem, with Step or in the list.
	userSelected bool
	// language is the language of the messages.
	language  diag.Language
	fixes     pane.Fixes
	isRunning bool // the application runs
}

// New returns an empty list with messages in a language.
func New(lang diag.Language) *Pane { return &Pane{language: lang} }

// ID returns "problems".
func (p *Pane) ID() string { return "problems" }

// Title returns the title of the pane, with the number of problems.
func (p *Pane) Title() i18n.Text {
	if p.snap == nil || len(p.snap.Problems) == 0 {
		return "Problems"
	}
	return i18n.Textf("Problems %d", len(p.snap.Problems))
}

// Update handles keys, the mouse and new snapshots.
func (p *Pane) Update(msg tea.Msg) []pane.Intent {
	switch msg := msg.(type) {
	case pane.Snapshot:
		p.setSnapshot(msg.Now)
	case pane.Running:
		p.isRunning = msg.View != nil
	case tea.KeyPressMsg:
		if intents, ok := pane.Press(p.Actions(), msg.String()); ok {
			return intents
		}
		p.userSelected = p.list.Key(msg.String()) || p.userSelected
	case tea.MouseWheelMsg:
		p.list.Scroll(pane.WheelRows(msg))
	case tea.MouseClickMsg:
		return p.handleClick(msg.Y)
	}

	return nil
}

// handleClick selects a problem. A click on the selected problem opens it.
func (p *Pane) handleClick(y int) []pane.Intent {
	at := p.list.At
	if below := y - (at - p.list.Top); below > 0 {
		y -= min(below, p.detailHeight)
	}

	if p.list.Click(y) {
		p.userSelected = true
		if p.list.At == at {
			return p.openSelected()
		}
	}

	return nil
}

// setSnapshot updates the list, and keeps the selection if the problem still exists.
func (p *Pane) setSnapshot(snap *workspace.Snapshot) {
	chosen, had := p.Chosen()
	p.snap = snap
	p.list.Resize(len(snap.Problems))

	if !had {
		return
	}

	for i, other := range snap.Problems {
		if other.Code == chosen.Code && other.Place.File == chosen.Place.File &&
			other.Range.Start.Line == chosen.Range.Start.Line {
			p.list.Select(i)
			return
		}
	}

	p.userSelected = false // the problem was fixed, so select the most severe problem
}

// Chosen returns the selected problem.
func (p *Pane) Chosen() (diag.Problem, bool) {
	if p.snap == nil || p.list.At >= len(p.snap.Problems) {
		return diag.Problem{}, false
	}
	return p.snap.Problems[p.list.At], true
}

// Step selects and returns the problem n positions further, with wrap-around. Problems are ordered by severity. The
// first call selects the first problem.
func (p *Pane) Step(n int) (diag.Problem, bool) {
	if p.snap == nil || p.list.Len == 0 {
		return diag.Problem{}, false
	}

	order := make([]int, p.list.Len)
	for i := range order {
		order[i] = i
	}

	slices.SortStableFunc(order, func(a, b int) int {
		return cmp.Compare(p.snap.Problems[a].Level(), p.snap.Problems[b].Level())
	})

	at := slices.Index(order, p.list.At) + n
	if !p.userSelected {
		at = 0
	}

	p.list.Select(order[(at+len(order))%len(order)])
	p.userSelected = true
	return p.Chosen()
}

// Actions returns the actions of the list.
func (p *Pane) Actions() []pane.Action {
	chosen, some := p.Chosen()
	var none i18n.Text
	if !some {
		none = "there is no problem"
	}

	place := none
	fix := none

	if some && chosen.Place.IsZero() {
		place = "this problem has no location in a file"
	}
	if some && len(p.fixes.Titles(p.snap, chosen, p.language)) == 0 {
		fix = "there is no quick fix for this problem"
	}

	return []pane.Action{
		{ID: "problems.open", Key: "enter", Title: "Go to it", Off: place, Main: true, Do: p.openSelected},
		{ID: "problems.fix", Key: "f7", Title: "Quick fix", Off: fix, Do: func() []pane.Intent {
			return pane.OfferFixes(p.fixes.Of(p.snap, chosen, p.language), p.language)
		}},
		pane.EditAction("problems", place),
		{ID: "problems.copy", Key: "c", Title: "Copy", Off: none, Do: func() []pane.Intent {
			text := locale.In(p.language, "%s %s [%s]",
				locationText(chosen), chosen.Message(p.language), string(chosen.Code))
			return []pane.Intent{pane.Copy{Text: text}}
		}},
	}
}

func (p *Pane) openSelected() []pane.Intent {
	chosen, ok := p.Chosen()
	if !ok || chosen.Place.IsZero() {
		return nil
	}

	at, _ := chosen.Spot()
	return []pane.Intent{pane.Open{File: at.File, Span: at.Span}}
}

// Draw draws one line for each problem, with details below the selected one.
func (p *Pane) Draw(g *cell.Grid, f pane.Frame) {
	if p.snap == nil || len(p.snap.Problems) == 0 {
		var next i18n.Text = "Press F5 to run the application."
		if p.isRunning {
			next = ""
		}
		widget.Empty(g, f.Theme, "No problems found.", next)
		return
	}

	w, h := g.Size()
	help := p.detailLines(w, f.Theme)
	p.detailHeight = min(len(help)-1, max(h/2, h-p.list.Len))
	if p.detailHeight < len(help)-1 {
		help[p.detailHeight].text += f.Theme.Glyphs().Ellipsis
	}

	from, to := p.list.Fit(h - p.detailHeight)
	y := 0
	for i := from; i < to; i++ {
		pr := p.snap.Problems[i]
		text := p.oneLineMessage(pr)
		if i == p.list.At && p.detailHeight > 0 {
			text = help[0].text
		}

		drawRow(g, y, pr, text, f.Theme)

		if i == p.list.At {
			widget.Row(g, y, f.Theme, f.Focused)
			for _, line := range help[1 : 1+p.detailHeight] {
				y++
				g.Put(line.x, y, cell.Cut(line.text, w-line.x-1, f.Theme.Glyphs().Ellipsis), f.Theme.Style(line.role))
			}
		}

		y++
	}

	p.list.Bar(g, f.Theme)
}

// line is text at a column.
type line struct {
	x    int
	text string
	role theme.Role
}

// detailLines returns the details of the selected problem, which are the full message, quick fixes and related
// locations. They are aligned with the message only if that leaves them most of the width.
func (p *Pane) detailLines(w int, t *theme.Theme) []line {
	chosen, ok := p.Chosen()
	if !ok {
		return []line{{}}
	}

	x, room := messageColumn(t, w, chosen)
	message := strings.Join(cell.Words(p.oneLineMessage(chosen)), " ")
	lines := []line{{x, cell.Wrap(message, max(room, 10))[0], theme.Text}}

	if x > w/4 {
		x = 3
		room = w - 5
	}

	if rest := strings.TrimSpace(strings.TrimPrefix(message, lines[0].text)); rest != "" {
		for _, part := range cell.Wrap(rest, max(room, 10)) {
			lines = append(lines, line{x, part, theme.Text})
		}
	}

	for _, title := range p.fixes.Titles(p.snap, chosen, p.language) {
		lines = append(lines, line{x, t.Translate("F7: %s", title), theme.Link})
	}

	for _, r := range chosen.Related {
		see := i18n.Textf("see %s:%d %s", r.Place.File, r.Range.Start.Line, r.Message.In(p.language))
		lines = append(lines, line{x, t.Translate(see), theme.Muted})
	}

	return lines
}

// oneLineMessage returns the message of a problem in one line.
func (p *Pane) oneLineMessage(pr diag.Problem) string {
	return strings.ReplaceAll(locale.Finding(p.language, pr).Message(p.language), "\n", " ")
}

// messageColumn returns the column and the width of the message. The code of the problem follows the message if there
// is room.
func messageColumn(t *theme.Theme, w int, pr diag.Problem) (x, room int) {
	x = max(3+cell.Width(t.Translate(locationText(pr)))+2, min(24, w/3))
	room = w - x - 2
	if code := len(pr.Code); room > code+40 {
		room -= code + 2
	}

	return x, room
}

func drawRow(g *cell.Grid, y int, pr diag.Problem, text string, t *theme.Theme) {
	w, _ := g.Size()
	role, sign := Mark(t, pr.Level())
	g.Put(1, y, sign, t.Style(role))
	g.Put(3, y, t.Translate(locationText(pr)), t.Style(theme.Muted))

	x, room := messageColumn(t, w, pr)
	if code := string(pr.Code); room < w-x-2 {
		g.Put(w-len(code)-2, y, code, t.Style(theme.Muted))
	}

	g.Put(x, y, cell.Cut(text, room, t.Glyphs().Ellipsis), t.Style(theme.Text))
}

// Mark returns the colour role and the letter of a level.
func Mark(t *theme.Theme, l diag.Level) (theme.Role, string) {
	switch l {
	case diag.Severe:
		return theme.Severe, t.Glyphs().Severe
	case diag.Warning:
		return theme.Warning, t.Glyphs().Warning
	}
	return theme.Hint, t.Glyphs().Hint
}

func locationText(p diag.Problem) i18n.Text {
	if p.Place.IsZero() {
		return "the application"
	}

	name := p.Place.File
	if at := strings.LastIndexByte(name, '/'); at >= 0 {
		name = name[at+1:]
	}

	_, at := p.Spot()
	return i18n.Raw(fmt.Sprintf("%s:%d:%d", name, at.Start.Line, at.Start.Column))
}
