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

// Report shows a text that lays itself out for the width of the screen, such as a table.
type Report struct {
	translator
	title   i18n.Text
	layout  ReportLayout
	actions []pane.Action
	lines   []ReportLine
	width   int // the width for which lines were laid out
	height  int // the number of visible lines in the last frame
	list    widget.List
}

// ReportLine is a line of a report in the user's language.
type ReportLine struct {
	Text string
	Role theme.Role
}

// ReportLayout returns the lines of a report for a width.
type ReportLayout func(width int, translate func(i18n.Text) string) []ReportLine

const (
	maxReportWidth   = 120
	plainReportWidth = 80
	// reportMargin is the number of columns that the border and the padding take.
	reportMargin = 4
)

// NewReport returns a report. Each of the actions closes it.
func NewReport(title i18n.Text, layout ReportLayout, actions ...pane.Action) *Report {
	return &Report{title: title, layout: layout, actions: actions}
}

// Update scrolls, copies or closes the report, or runs one of its actions.
func (r *Report) Update(msg tea.Msg) ([]pane.Intent, bool) {
	switch msg := msg.(type) {
	case tea.KeyPressMsg:
		return r.handleKey(msg.String())
	case tea.MouseWheelMsg:
		r.list.Scroll(pane.WheelRows(msg))
	}

	return nil, false
}

func (r *Report) handleKey(key string) ([]pane.Intent, bool) {
	page := max(r.height-1, 1)
	distances := map[string]int{
		"up": -1, "k": -1, "down": 1, "j": 1, "pgup": -page, "pgdown": page, "space": page,
		"home": -len(r.lines), "end": len(r.lines),
	}

	if distance, scrolls := distances[key]; scrolls {
		r.list.Scroll(distance)
		return nil, false
	}

	if key == "enter" || key == "q" {
		return nil, true
	}

	return pane.PressInMenu(r.Actions(), key)
}

// Actions returns the actions of the report.
func (r *Report) Actions() []pane.Action {
	return append([]pane.Action{
		{ID: "report.close", Key: "esc", Title: "Close", Do: noIntents},
		{ID: "report.copy", Key: "c", Title: "Copy", Do: r.copyText},
	}, r.actions...)
}

func (r *Report) copyText() []pane.Intent {
	var b strings.Builder
	for _, l := range r.layout(plainReportWidth, r.translateText) {
		b.WriteString(l.Text + "\n")
	}
	return []pane.Intent{pane.Copy{Text: b.String()}}
}

// Place returns a rectangle as large as the text. It may take the whole width, because a table needs the room.
func (r *Report) Place(w, h int) cell.Rect {
	if width := min(w, maxReportWidth) - reportMargin; r.lines == nil || width != r.width {
		r.width = width
		r.lines = r.layout(width, r.translateText)
		r.list.Resize(len(r.lines))
	}

	area := centredRect(w, h, w, len(r.lines)+3)
	area.W = min(w, maxReportWidth)
	area.X = (w - area.W) / 2

	return area
}

// Draw draws the visible lines, and the keys below them.
func (r *Report) Draw(g *cell.Grid, f pane.Frame) {
	t := f.Theme
	in := widget.Box(g, t, r.title)
	w, h := in.Size()
	r.height = max(h-1, 0)

	body := in.Sub(cell.Rect{W: w, H: r.height})
	from, to := r.list.Fit(r.height)
	for i := from; i < to; i++ {
		body.Put(1, i-from, r.lines[i].Text, t.Style(r.lines[i].Role))
	}

	r.list.Bar(body, t)

	x := 1
	for _, a := range r.Actions() {
		x = in.Put(x, h-1, t.Translate(KeyName(a.Key)), t.Style(theme.Link))
		x = in.Put(x+1, h-1, t.Translate(a.Title), t.Style(theme.Muted)) + 2
	}
}

// plainText returns the title and the non-empty lines.
func (r *Report) plainText() PlainText {
	text := PlainText{Lines: []i18n.Text{r.title}, Options: r.actions}
	for _, l := range r.layout(plainReportWidth, r.translateText) {
		if l.Text != "" {
			text.Lines = append(text.Lines, i18n.Raw(l.Text))
		}
	}

	return text
}

// handleLine runs the action that the line selects, if there is one, and closes the report.
func (r *Report) handleLine(line string) ([]pane.Intent, bool) {
	if at := Chosen(r.theme, r.actions, line); at >= 0 {
		return pane.PressInMenu(r.actions, r.actions[at].Key)
	}
	return nil, true
}
