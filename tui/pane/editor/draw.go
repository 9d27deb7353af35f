package editor

import (
	"fmt"
	"path"
	"strings"

	"github.com/roboconf/workbench/editor/text"
	"github.com/roboconf/workbench/editor/vim"
	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
)

// screenLayout holds the positions in the last frame, which are needed to interpret the mouse.
type screenLayout struct {
	hasTabBar bool // the first row contains tabs
	tabs      []tabExtent
	gutter    cell.Rect
	text      cell.Rect
	rows      int   // number of rows of text
	lines     []row // contents of each row
}

// tabExtent is the range of columns that a tab occupies in the first row.
type tabExtent struct{ from, to, tab int }

// frame is the state while one frame is drawn.
type frame struct {
	pane.Frame
	g *cell.Grid
	t *tab
}

func (f *frame) style(r theme.Role) cell.Style { return f.Theme.Style(r) }

// Draw draws the visible text with tabs, gutter, completions, the explanation of a problem and the search bar.
func (p *Pane) Draw(g *cell.Grid, fr pane.Frame) {
	w, h := g.Size()
	f := &frame{fr, g, p.currentTab()}
	g.Fill(g.Bounds(), " ", f.style(theme.Text))
	if f.t == nil {
		p.layout = screenLayout{}
		p.drawEmpty(f)
		return
	}

	if !fr.Focused {
		p.completer.close() // completions are only useful while the user types here
	}

	was := p.layout.text

	p.layout = screenLayout{hasTabBar: len(p.tabs) > 1, tabs: p.layout.tabs[:0], lines: p.layout.lines[:0]}
	top := 0
	if p.layout.hasTabBar {
		p.drawTabs(f)
		top = 1
	}

	bottom := p.drawFooter(f, top)
	gutter := len(fmt.Sprint(max(f.t.buf.Text().Lines(), 10))) + 2
	p.layout.rows = max(0, bottom-top)
	p.layout.gutter = cell.Rect{X: 0, Y: top, W: gutter, H: p.layout.rows}

	p.layout.text = cell.Rect{X: gutter, Y: top, W: max(0, w-gutter), H: p.layout.rows}
	if p.layout.text != was && p.isCursorVisible(f.t, was.H) { // keep the cursor visible when the pane gets smaller
		f.t.needsScroll = true
	}

	if f.t.needsScroll {
		f.t.needsScroll = false
		p.scrollToCursor(f.t)
	}

	f.t.top = max(0, min(f.t.top, f.t.buf.Text().Lines()-1))
	p.layoutRows(f.t)
	p.drawText(f)
	p.drawGutter(f)
	p.drawCompletion(f)

	if h > 0 && fr.Focused && fr.Cursor != nil && !p.finder.open && !p.askingConflict {
		p.placeTerminalCursor(f)
	}
}

// isCursorVisible reports whether the line of the cursor is inside a window of the given height.
func (p *Pane) isCursorVisible(t *tab, rows int) bool {
	line := t.buf.Text().LineOf(t.buf.Cursor().Head)
	return t.top <= line && line < t.top+rows
}

// drawEmpty explains how to open a file.
func (p *Pane) drawEmpty(f *frame) {
	w, h := f.g.Size()
	for i, text := range []i18n.Text{"No file is open.", "Press ^O to open one."} {
		line := cell.Cut(f.Theme.Translate(text), w, f.Theme.Glyphs().Ellipsis)
		f.g.Put((w-cell.Width(line))/2, max(0, h/2-1)+i, line, f.style(theme.Muted))
	}
}

// drawTabs draws the bar of open files, with an ellipsis for the tabs that do not fit. It records the extent of each
// tab in p.layout for mouse clicks.
func (p *Pane) drawTabs(f *frame) {
	w, _ := f.g.Size()
	more := f.Theme.Glyphs().Ellipsis
	x := 0
	first := p.firstTab(f, w)
	if first > 0 {
		x = f.g.Put(0, 0, more, f.style(theme.Muted))
	}

	for i := first; i < len(p.tabs); i++ {
		name := p.tabName(f, i)
		last := i == len(p.tabs)-1
		cut := x+cell.Width(name) > w || (!last && x+cell.Width(name+more)+1 > w)
		if cut { // the ellipsis also stands for the tabs that follow
			name = cell.Cut(name+more, w-x, more)
		}

		style := f.style(theme.Muted)
		if i == p.activeTab {
			style = f.Theme.On(f.style(theme.Strong), theme.CursorLine)
		}

		to := f.g.Put(x, 0, name, style)
		p.layout.tabs = append(p.layout.tabs, tabExtent{x, to, i})

		if cut {
			break
		}

		x = f.g.Put(to, 0, f.Theme.Glyphs().V, f.style(theme.Border))
	}
}

func (p *Pane) tabName(f *frame, i int) string {
	t := p.tabs[i]
	name := path.Base(t.file)
	if folder := p.distinguishingFolder(i); folder != "" {
		name += " (" + folder + ")"
	}

	if p.isDirty(t.file) {
		return " " + name + " " + f.Theme.Glyphs().Dirty + " "
	}

	return " " + name + " "
}

// distinguishingFolder returns the folder that distinguishes a tab from other tabs with the same file name. For recipes
// that is the folder of their component. It returns "" if the file name is unique.
func (p *Pane) distinguishingFolder(tab int) string {
	folders := func(file string) []string { return strings.Split(path.Dir(file), "/") }
	own := folders(p.tabs[tab].file)
	best := ""
	for i, other := range p.tabs {
		if i == tab || path.Base(other.file) != path.Base(p.tabs[tab].file) {
			continue
		}

		theirs := folders(other.file)
		for n := 1; n <= len(own); n++ {
			if folder := own[len(own)-n]; n > len(theirs) || theirs[len(theirs)-n] != folder {
				best = folder
				break
			}
		}
	}

	return best
}

// firstTab returns the index of the first tab to draw, so that the current tab is visible.
func (p *Pane) firstTab(f *frame, width int) int {
	mark := cell.Width(f.Theme.Glyphs().Ellipsis) // on each side where tabs are left out
	first := p.activeTab
	total := min(len(p.tabs)-1-p.activeTab, 1) * mark
	for ; first >= 0; first-- {
		total += cell.Width(p.tabName(f, first)) + 1
		if total+min(first, 1)*mark > width {
			break
		}
	}

	return min(first+1, p.activeTab)
}

// scrollToCursor scrolls as little as possible to show the cursor, or centres it if it is far away.
func (p *Pane) scrollToCursor(t *tab) {
	head := t.buf.Cursor().Head
	if t.scrollTarget.Len() > 0 {
		head = t.scrollTarget.End
		t.scrollTarget = source.Span{}
	}

	s := t.buf.Text()
	line := s.LineOf(head)
	rows := p.layout.rows

	if p.wrap {
		p.revealWrapped(t, line, columnAt(s.Line(line), head-s.LineStart(line)))
		return
	}

	switch {
	case line < t.top-rows || line >= t.top+2*rows:
		t.top = line - rows/2
	case line < t.top:
		t.top = line
	case line >= t.top+rows:
		t.top = line - rows + 1
	}

	const margin = 4
	before := s.Slice(source.Span{Start: s.LineStart(line), End: head})

	column := columnAt(before, len(before))
	width := p.layout.text.W
	if column < t.left {
		t.left = max(0, column-margin)
	}
	if column >= t.left+width-1 { // the last column may have the mark of a cut line
		t.left = column - width + 1 + min(margin, width/2)
	}
	if column < width-1 && t.left <= margin {
		t.left = 0
	}
}

// placeTerminalCursor sets the position of the terminal's cursor.
func (p *Pane) placeTerminalCursor(f *frame) {
	head := f.t.buf.Cursor().Head
	if p.vim != nil {
		head = p.vim.CharOffset(f.t.buf.Text(), f.t.buf.Cursor())
	}

	x, y, ok := p.cellOf(f.t, head)
	*f.Cursor = pane.Point{
		X:    x,
		Y:    y,
		Show: ok && p.layout.text.Contains(x, y),
		Bar:  p.vim != nil && p.vim.Mode() == vim.Insert,
	}
}

// drawGutter draws the line numbers and the most severe problem of each line.
func (p *Pane) drawGutter(f *frame) {
	r := p.layout.gutter
	g := f.g.Sub(r)
	s := f.t.buf.Text()
	now := s.LineOf(f.t.buf.Cursor().Head)
	for y, row := range p.layout.lines {
		if !row.first {
			continue
		}

		style := f.style(theme.Gutter)
		if row.line == now {
			style = f.style(theme.Strong)
		}

		g.Put(1, y, fmt.Sprintf("%*d", r.W-2, row.line+1), style)
	}

	for y, row := range p.layout.lines {
		if !row.first {
			continue
		}

		worst := diag.Hint + 1
		for _, d := range p.problemsInLine(f.t, row.line) {
			worst = min(worst, d.Level())
		}

		if worst <= diag.Hint {
			g.Put(0, y, levelSign(f.Theme.Glyphs(), worst), f.style(levelRole(worst)))
		}
	}
}

// drawFooter draws the rows below the text and returns the row where the text ends.
func (p *Pane) drawFooter(f *frame, top int) int {
	w, h := f.g.Size()
	bottom := h
	if p.finder.open && bottom-1 > top {
		bottom--
		p.finder.draw(p, f, bottom)
	}

	if c := p.pendingConflict(); c != nil && bottom-1 > top {
		bottom = f.drawWrappedBar(top, bottom, theme.Warning, p.conflictQuestion())
	}

	if f.t.readOnly != "" && bottom-1 > top {
		bottom = f.drawWrappedBar(top, bottom, theme.Muted, f.t.readOnly)
	}

	d, ok := p.currentProblem()
	if !ok || p.pendingConflict() != nil || p.completer.isOpen() {
		return bottom // the problems of a line are not shown while a name in it is incomplete
	}

	lines := limitLines(cell.Wrap(d.Message(p.options.Language), max(10, w-3)), 3, f.Theme.Glyphs().Ellipsis)
	if titles := p.fixTitles(); len(titles) > 0 {
		lines = append(lines, f.Theme.Translate("F7: %s", titles[0]))
	}

	if bottom-len(lines) < top+3 {
		lines = lines[:max(0, min(len(lines), bottom-top-3))]
	}

	bottom -= len(lines)
	role := levelRole(d.Level())
	for i, line := range lines {
		f.drawBar(bottom+i, theme.Text, "  "+line)
		if i == 0 {
			f.g.Put(0, bottom, levelSign(f.Theme.Glyphs(), d.Level()), f.Theme.On(f.style(role), theme.CursorLine))
		}
	}

	return bottom
}

// limitLines returns at most n lines. If it drops lines, it marks the last line with more.
func limitLines(lines []string, n int, more string) []string {
	if len(lines) <= n {
		return lines
	}

	lines = lines[:n]
	lines[n-1] += more
	return lines
}

// conflictQuestion returns the question that asks the user how to handle a change on disk.
func (p *Pane) conflictQuestion() i18n.Text {
	switch removed := p.pendingConflict().Removed; {
	case removed && p.askingConflict:
		return "Deleted on disk: [k]eep mine  [t]ake theirs  Esc: later"
	case removed:
		return "Deleted on disk; your text is kept here.  Esc: choose"
	case p.askingConflict:
		return "Changed on disk: [k]eep mine  [t]ake theirs  [m]erge  [c]ompare  Esc: later"
	}

	return "Changed on disk; your text is kept here.  Esc: choose"
}

// drawWrappedBar draws a text in up to three rows above bottom, and returns the first of these rows.
func (f *frame) drawWrappedBar(top, bottom int, r theme.Role, text i18n.Text) int {
	w, _ := f.g.Size()
	s := f.Theme.Translate(text)
	lines := []string{s}
	if cell.Width(s) > w-1 {
		lines = limitLines(cell.Wrap(s, max(10, w-2)), min(3, bottom-1-top), f.Theme.Glyphs().Ellipsis)
	}

	bottom -= len(lines)
	for i, line := range lines {
		f.drawBar(bottom+i, r, " "+line)
	}

	return bottom
}

// drawBar draws a row that spans the pane.
func (f *frame) drawBar(y int, r theme.Role, s string) {
	w, _ := f.g.Size()
	style := f.Theme.On(f.style(r), theme.CursorLine)
	f.g.Fill(cell.Rect{X: 0, Y: y, W: w, H: 1}, " ", style)
	f.g.Put(0, y, cell.Cut(s, w, f.Theme.Glyphs().Ellipsis), style)
}

// draw draws the search bar.
func (f *finder) draw(p *Pane, fr *frame, y int) {
	w, _ := fr.g.Size()
	style := fr.Theme.On(fr.style(theme.Text), theme.CursorLine)
	key := fr.Theme.On(fr.style(theme.StatusKey), theme.CursorLine)
	fr.drawBar(y, theme.Text, "")

	width := max(8, (w-34)/2)
	x := f.drawField(fr, f.queryField, !f.inReplaceField, fr.g.Put(0, y, fr.Theme.Translate(" Find "), key), y, width)
	if f.replacing {
		x = fr.g.Put(x, y, fr.Theme.Translate(" with "), key)
		x = f.drawField(fr, f.replaceField, f.inReplaceField, x, y, width)
	}

	x = fr.g.Put(x+1, y, fr.Theme.Translate(f.matchCountText(p.currentTab())), style)
	letters := "^L aA"
	if f.matchCase {
		letters = "^L Aa!"
	}

	hint := fr.Theme.Translate("  %s  Enter next  F3  Esc", letters)
	if f.replacing {
		hint = fr.Theme.Translate("  %s  Tab field  ^R all  Esc", letters)
	}
	if x+cell.Width(hint) <= w {
		fr.g.Put(x, y, hint, fr.Theme.On(fr.style(theme.Muted), theme.CursorLine))
	}
}

// drawField draws a text field, scrolled so that its cursor is visible, and returns the column after it.
func (f *finder) drawField(fr *frame, field *text.Buffer, focused bool, x, y, width int) int {
	s := field.String()
	c := field.Cursor()
	style := fr.Theme.On(fr.style(theme.Text), theme.SelectionFaint)
	area := fr.g.Sub(cell.Rect{X: x, Y: y, W: width, H: 1})
	area.Fill(area.Bounds(), " ", style)

	left := max(0, cell.Width(s[:c.Head])-width+1)
	area.Put(-left, 0, s, style)

	if focused && !c.Empty() {
		from := cell.Width(s[:c.Span().Start]) - left
		to := cell.Width(s[:c.Span().End]) - left
		area.Restyle(cell.Rect{X: from, Y: 0, W: to - from, H: 1}, func(o cell.Style) cell.Style {
			return fr.Theme.On(o, theme.Selection)
		})
	}

	if focused && fr.Focused && fr.Cursor != nil {
		*fr.Cursor = pane.Point{X: x + cell.Width(s[:c.Head]) - left, Y: y, Show: true}
	}

	return x + width
}
