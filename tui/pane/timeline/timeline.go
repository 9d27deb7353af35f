// Package timeline implements the pane that lists the events of a run.
package timeline

import (
	"sort"
	"strings"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/simulator/trace"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
	"github.com/roboconf/workbench/tui/widget"
)

// Pane is the list. Create it with New.
type Pane struct {
	view      *live.View
	trace     *trace.Trace // the trace of the rows
	nextEntry int
	rows      []trace.Entry // entries that match the filter
	// longestPath is the width of the longest path in rows. It only grows, so that columns do not move.
	longestPath int
	list        widget.List
	follow      bool
	filter      string
	typing      bool
	input       widget.Input
	markedEntry int // the marked entry for comparisons, -1 for none
}

// New returns an empty timeline that follows the run.
func New() *Pane { return &Pane{follow: true, markedEntry: -1} }

// ID returns "timeline".
func (p *Pane) ID() string { return "timeline" }

// Typing reports whether the filter has the focus.
func (p *Pane) Typing() bool { return p.typing }

// Title returns the title of the pane, with the filter.
func (p *Pane) Title() i18n.Text {
	if p.filter != "" {
		return i18n.Textf("Timeline /%s %d", p.filter, len(p.rows))
	}
	return "Timeline"
}

// Update handles keys, the mouse, pasted text and new views of the run.
func (p *Pane) Update(msg tea.Msg) []pane.Intent {
	switch msg := msg.(type) {
	case pane.Running:
		p.setView(msg.View)
	case tea.KeyPressMsg:
		return p.handleKey(msg)
	case tea.PasteMsg:
		p.editFilter(msg)
	case tea.MouseWheelMsg:
		p.scroll(pane.WheelRows(msg))
	case tea.MouseClickMsg:
		if p.list.Click(msg.Y) {
			return p.afterMove()
		}
	}

	return nil
}

// afterMove returns the intents for a changed selection. While the user looks at the past, they show the run at the
// selected entry.
func (p *Pane) afterMove() []pane.Intent {
	p.follow = p.list.At == p.list.Len-1 && !p.inPast()
	if p.inPast() {
		return p.goToSelected()
	}
	return p.shareSelection()
}

// goToSelected shows the run at the selected entry and selects the instance of that entry.
func (p *Pane) goToSelected() []pane.Intent {
	e, ok := p.Chosen()
	if !ok {
		return nil
	}
	return append([]pane.Intent{pane.Travel{Entry: e.Seq}}, p.shareSelection()...)
}

func (p *Pane) inPast() bool { return p.view != nil && p.view.Past != nil }

func (p *Pane) handleKey(msg tea.KeyPressMsg) []pane.Intent {
	if intents, ok := pane.Press(p.Actions(), msg.String()); ok {
		return intents
	}

	if p.editFilter(msg) {
		return nil
	}

	if at := p.list.At; p.list.Key(msg.String()) && at != p.list.At {
		return p.afterMove()
	}

	return nil
}

// editFilter passes a message to the filter while the user edits it. It returns false if the message was not used.
func (p *Pane) editFilter(msg tea.Msg) bool {
	if !p.typing || !p.input.Update(msg) {
		return false
	}
	p.refilter(p.input.Text)
	return true
}

func (p *Pane) scroll(n int) {
	p.list.Scroll(n)
	p.follow = p.list.At == p.list.Len-1 && !p.inPast()
}

// setView adds the new entries of a view. A view of another run replaces the list.
func (p *Pane) setView(v *live.View) {
	before := p.view
	p.view = v

	if v == nil || v.Trace != p.trace {
		p.trace = nil
		p.nextEntry = 0
		p.rows = nil
		p.longestPath = 0
		p.follow = true
	}

	if before != nil && (v == nil || v.Trace != before.Trace) {
		p.markedEntry = -1
	}

	if v != nil {
		p.trace = v.Trace
		for ; p.nextEntry < v.Len; p.nextEntry++ {
			if e := v.Trace.At(p.nextEntry); matchesFilter(e, p.filter) {
				p.rows = append(p.rows, e)
				p.longestPath = max(p.longestPath, cell.Width(e.Path))
			}
		}
	}

	returned := before != nil && before.Past != nil && !p.inPast()
	p.follow = (p.follow && !p.inPast()) || returned
	p.syncList()

	if p.inPast() && (before == nil || before.Past == nil || before.Past.Entry != v.Past.Entry) {
		p.list.Select(p.rowAtOrBefore(v.Past.Entry))
	}
}

// syncList adjusts the list to the rows, and selects the last row while the pane follows the run.
func (p *Pane) syncList() {
	p.list.Resize(len(p.rows))
	if p.follow {
		p.list.Select(len(p.rows) - 1)
	}
}

// refilter sets the filter and rebuilds the rows. It keeps the selection, or moves it to the next matching entry.
func (p *Pane) refilter(text string) {
	chosen, some := p.Chosen()
	follow := p.follow
	p.filter = text
	p.trace = nil
	p.setView(p.view)
	p.follow = follow

	if !follow && some {
		p.list.Select(p.rowAtOrAfter(chosen.Seq))
	}
}

// rowAtOrAfter returns the row of an entry, or the row of the next entry that matches the filter.
func (p *Pane) rowAtOrAfter(seq int) int {
	for i, e := range p.rows {
		if e.Seq >= seq {
			return i
		}
	}
	return len(p.rows) - 1
}

// rowAtOrBefore returns the row of the last matching entry up to an entry.
func (p *Pane) rowAtOrBefore(seq int) int {
	row := sort.Search(len(p.rows), func(i int) bool { return p.rows[i].Seq > seq })
	return max(0, row-1)
}

// matchesFilter reports whether an entry matches a filter. The entry must match every word, and no word that starts
// with "!".
func matchesFilter(e trace.Entry, filter string) bool {
	line := ""
	for _, word := range strings.Fields(strings.ToLower(filter)) {
		if line == "" {
			line = strings.ToLower(strings.Join([]string{e.Kind, e.Path, e.From, e.To, e.Text}, " "))
		}

		not := strings.HasPrefix(word, "!") && len(word) > 1
		word = strings.TrimPrefix(word, "!")
		if matchesWord(e, line, word) == not {
			return false
		}
	}

	return true
}

// matchesWord reports whether an entry, whose text is line, matches one word of a filter. A word that starts with
// "kind:" or "state:" only matches that field.
func matchesWord(e trace.Entry, line, word string) bool {
	if kind, ok := strings.CutPrefix(word, "kind:"); ok {
		return strings.HasPrefix(e.Kind, kind)
	}

	if state, ok := strings.CutPrefix(word, "state:"); ok {
		return strings.Contains(strings.ToLower(e.To), state)
	}

	return strings.Contains(line, word)
}

// Chosen returns the selected entry.
func (p *Pane) Chosen() (trace.Entry, bool) {
	if p.list.At >= len(p.rows) {
		return trace.Entry{}, false
	}
	return p.rows[p.list.At], true
}

func (p *Pane) shareSelection() []pane.Intent {
	if e, ok := p.Chosen(); ok && e.Path != "" {
		return []pane.Intent{pane.Select{Instance: e.Path}}
	}
	return nil
}

// Actions returns the actions of the timeline.
func (p *Pane) Actions() []pane.Action {
	if p.typing {
		return []pane.Action{
			{
				ID:    "timeline.keep-filter",
				Key:   "enter",
				Title: "Keep the filter",
				Do: func() []pane.Intent {
					p.typing = false
					return nil
				},
			},
			{ID: "timeline.drop-filter", Key: "esc", Title: "Clear the filter", Do: p.clearFilter},
		}
	}

	e, some := p.Chosen()
	var none, path i18n.Text
	if p.view == nil {
		none = "nothing has run yet; press F5 to run the application"
	}

	entry := none
	if !some {
		entry = pane.FirstReason(none, "there are no entries")
	}

	if !some || e.Path == "" {
		path = pane.FirstReason(none, "this entry is not about an instance")
	}

	to := -1
	compare := i18n.Text("Compare this moment with now")
	if p.markedEntry >= 0 {
		to = p.markedEntry
		compare = "Compare with the marked moment"
	}

	actions := []pane.Action{
		{ID: "timeline.travel", Key: "enter", Title: "Go to this moment", Off: entry, Main: true, Do: p.goToSelected},
		{
			ID:    "timeline.mark",
			Key:   "m",
			Title: "Mark this moment",
			Off:   entry,
			Do:    func() []pane.Intent { return p.toggleMark(e.Seq) },
		},
		{
			ID:    "timeline.compare",
			Key:   "c",
			Title: compare,
			Off:   entry,
			Do:    func() []pane.Intent { return []pane.Intent{pane.Compare{From: e.Seq, To: to}} },
		},
		{
			ID:    "timeline.why",
			Key:   "w",
			Title: "Explain its state",
			Off:   path,
			Do:    func() []pane.Intent { return []pane.Intent{pane.Explain{Path: e.Path}} },
		},
		{
			ID:    "timeline.filter",
			Key:   "/",
			Title: "Filter",
			Off:   none,
			Do: func() []pane.Intent {
				p.typing = true
				p.input.Set(p.filter)
				return nil
			},
		},
		{ID: "timeline.follow", Key: "f", Title: "Follow new lines", Off: none, Do: p.followRun},
	}

	if p.filter != "" {
		actions = append(actions, pane.Action{
			ID:    "timeline.drop-filter",
			Key:   "esc",
			Title: "Clear the filter",
			Do:    p.clearFilter,
		})
	}

	return actions
}

// toggleMark marks an entry for comparisons, or removes the mark if the entry has it.
func (p *Pane) toggleMark(seq int) []pane.Intent {
	if p.markedEntry == seq {
		p.markedEntry = -1
		return []pane.Intent{pane.ShowStatus{Text: "no moment is marked"}}
	}
	p.markedEntry = seq
	return []pane.Intent{pane.ShowStatus{Text: "marked; to compare, select another moment and press c"}}
}

// followRun selects the last entry and returns to the present.
func (p *Pane) followRun() []pane.Intent {
	p.follow = true

	if p.inPast() {
		return []pane.Intent{pane.Travel{Entry: -1}}
	}

	p.syncList()
	return nil
}

func (p *Pane) clearFilter() []pane.Intent {
	p.typing = false
	p.refilter("")
	return nil
}

// Draw draws one line for each entry.
func (p *Pane) Draw(g *cell.Grid, f pane.Frame) {
	w, h := g.Size()
	body := g
	if p.typing {
		x := g.Put(1, h-1, "/", f.Theme.Style(theme.StatusKey))
		field := g.Sub(cell.Rect{X: x, Y: h - 1, W: w - x - 1, H: 1})
		at := p.input.Draw(field, f.Theme, "words, !not, kind:state, state:started")
		if f.Cursor != nil {
			*f.Cursor = pane.Point{X: x + at, Y: h - 1, Show: true}
		}
		body = g.Sub(cell.Rect{W: w, H: h - 1})
	}

	switch {
	case p.view == nil:
		widget.Empty(body, f.Theme, "No run is open.", "Press F5 to run the application.")
	case len(p.rows) == 0 && p.filter != "":
		widget.Empty(body, f.Theme, "No matching entries.", "Press Esc to clear the filter.")
	case len(p.rows) == 0:
		widget.Empty(body, f.Theme, "There are no events yet.", "Press F5 to apply your changes.")
	default:
		p.drawRows(body, f)
	}
}

func (p *Pane) drawRows(g *cell.Grid, f pane.Frame) {
	w, h := g.Size()
	from, to := p.list.Fit(h)
	at := p.columnsFor(w - 1)
	for i := from; i < to; i++ {
		p.drawRow(g, i-from, p.rows[i], at, f.Theme)
		if i == p.list.At && (f.Focused || !p.follow) {
			widget.Row(g, i-from, f.Theme, f.Focused)
		}
	}

	p.list.Bar(g, f.Theme)
}

// columns are the widths of the times and of the paths.
type columns struct{ time, path int }

// The widths that the columns try to keep.
const (
	timeWidth  = 9
	pathWidth  = 10
	eventWidth = 42
)

// columnsFor divides a width between the columns. Times and paths shrink to leave room for the events.
func (p *Pane) columnsFor(w int) columns {
	c := columns{time: timeWidth}
	if w < timeWidth+2+pathWidth+2+eventWidth {
		c.time = len(pane.FormatClock(p.rows[len(p.rows)-1].At)) + 1
	}

	c.path = min(p.longestPath, max(min(w/3, w-c.time-4-eventWidth), pathWidth))
	return c
}

// cutPath shortens a path. It keeps the name of the instance, and the start of the path if there is room.
func cutPath(path string, w int, ellipsis string) string {
	name := path[max(strings.LastIndexByte(path, '/'), 0):]
	if room := w - cell.Width(name); room > 3 {
		return cell.Cut(strings.TrimSuffix(path, name), room, ellipsis) + name
	}
	return cell.CutStart(path, w, ellipsis)
}

// drawRow draws a trace entry on line y: its time, path, event and text. While the user looks at the past, later
// entries are muted.
func (p *Pane) drawRow(g *cell.Grid, y int, e trace.Entry, c columns, t *theme.Theme) {
	w, _ := g.Size()
	w--

	if e.Seq == p.markedEntry {
		g.Put(c.time+1, y, t.Glyphs().ArrowR, t.Style(theme.Link))
	}

	g = g.Sub(cell.Rect{W: w, H: y + 1})
	clock := t.Translate(i18n.Textf("%s", pane.FormatClock(e.At))) // with the decimal sign of the language
	g.Put(max(0, c.time-len(clock)), y, clock, t.Style(theme.Muted))

	x := c.time + 2
	if e.Path != "" {
		g.Put(x, y, cutPath(e.Path, c.path, t.Glyphs().Ellipsis), t.Style(theme.SynName))
		x += c.path + 2
	}

	sign, word, role := eventStyle(t, e)
	g.Put(x, y, sign, t.Style(role))
	x = g.Put(x+2, y, cell.Cut(word, w-x-2, t.Glyphs().Ellipsis), t.Style(role)) + 2

	style := t.Style(theme.Text)
	if e.Problem {
		style = t.Style(theme.Severe)
	}

	if text := t.Translate(e.Words); text != word {
		g.Put(x, y, cell.Cut(text, w-x, t.Glyphs().Ellipsis), style)
	}

	if p.inPast() && e.Seq > p.view.Past.Entry { // after the moment that is shown
		g.Restyle(cell.Rect{Y: y, W: w, H: 1}, func(cell.Style) cell.Style { return t.Style(theme.Muted) })
	}
}

// eventStyle returns the glyph, the word and the colour for an entry, which show its new state or its failure.
func eventStyle(t *theme.Theme, e trace.Entry) (sign, word string, role theme.Role) {
	switch {
	case e.Kind == trace.State && e.Problem && e.To != lifecycle.Problem.String():
		return t.Glyphs().Problem, t.Translate("failed"), theme.StateProblem
	case e.Kind == trace.State:
		style := pane.StyleByName(t, e.To)
		return style.Glyph, style.Word, style.Role
	case e.Problem:
		sign = t.Glyphs().Problem
		role = theme.Severe
	default:
		role = theme.Muted
	}

	if format, ok := recipeEvents[e.To]; ok && e.Kind == trace.Recipe {
		return sign, t.Translate(format, e.From), role
	}

	return sign, t.Translate(KindName(e.Kind)), role
}

var (
	recipeEvents = map[string]i18n.Text{
		trace.Began: "running %s recipe", trace.Ended: "%s recipe finished", trace.Failed: "%s recipe failed",
	}
	kindNames = map[string]i18n.Text{
		trace.Message:   "message",
		trace.Operation: "operation",
		trace.Fault:     "fault",
		trace.Machine:   "machine",
		trace.Note:      "note",
	}
)

// KindName returns the name of a kind of entries.
func KindName(kind string) i18n.Text { return pane.FirstReason(kindNames[kind], i18n.Raw(kind)) }
