package editor

import (
	"time"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/editor/text"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/tui/pane"
)

// doubleClickInterval is the maximum time between the clicks of a double click.
const doubleClickInterval = 500 * time.Millisecond

// click describes the last press of a mouse button.
type click struct {
	x, y           int
	count          int // 1 places the cursor, 2 selects a word, 3 a line
	when           time.Time
	down           bool
	firstSelection source.Span // the selection made by the first press, which dragging extends
}

// handleMouse scrolls, clicks or drags in the editor, and returns the resulting intents. An open completion list gets
// the event first.
func (p *Pane) handleMouse(msg tea.MouseMsg) []pane.Intent {
	m := msg.Mouse()
	if p.completer.isOpen() {
		_, click := msg.(tea.MouseClickMsg)
		_, wheel := msg.(tea.MouseWheelMsg)
		if intents, done := p.handleCompletionMouse(m, click, wheel); done {
			return intents
		}
	}

	switch msg.(type) {
	case tea.MouseWheelMsg:
		return p.handleWheel(m)
	case tea.MouseReleaseMsg:
		p.lastClick.down = false
	case tea.MouseMotionMsg:
		if p.lastClick.down {
			return p.handleDrag(m)
		}
	case tea.MouseClickMsg:
		return p.handleMousePress(m)
	}

	return nil
}

// handleWheel scrolls the text by three lines, or sideways by four cells with Shift or a horizontal wheel. Wrapped text
// does not scroll sideways.
func (p *Pane) handleWheel(m tea.Mouse) []pane.Intent {
	t := p.currentTab()
	if t == nil {
		return nil
	}

	const lines, cells = 3, 4
	switch sideways := m.Mod.Contains(tea.ModShift); {
	// wrapped lines need no horizontal scrolling
	case p.wrap && (sideways || m.Button == tea.MouseWheelLeft || m.Button == tea.MouseWheelRight):
	case m.Button == tea.MouseWheelLeft || (m.Button == tea.MouseWheelUp && sideways):
		t.left = max(0, t.left-cells)
	case m.Button == tea.MouseWheelRight || (m.Button == tea.MouseWheelDown && sideways):
		t.left += cells
	case m.Button == tea.MouseWheelUp:
		return p.scrollWindow(-lines)
	case m.Button == tea.MouseWheelDown:
		return p.scrollWindow(lines)
	}

	return nil
}

// handleMousePress activates a clicked tab, and closes it for the middle button. In the text, a left click places the
// cursor, repeated clicks select more, and Shift extends the selection. A click in the gutter counts as a triple click.
func (p *Pane) handleMousePress(m tea.Mouse) []pane.Intent {
	for _, s := range p.layout.tabs {
		if m.Y == 0 && p.layout.hasTabBar && m.X >= s.from && m.X < s.to {
			p.activeTab = s.tab
			p.askingConflict = false
			if m.Button == tea.MouseMiddle {
				return p.closeTab()
			}
			return p.shareSelection(p.tabs[s.tab])
		}
	}

	if p.currentTab() == nil || m.Button != tea.MouseLeft ||
		(!p.layout.text.Contains(m.X, m.Y) && !p.layout.gutter.Contains(m.X, m.Y)) {
		return nil
	}

	now := p.options.Now()
	if m.X == p.lastClick.x && m.Y == p.lastClick.y && p.lastClick.count < 3 &&
		now.Sub(p.lastClick.when) <= doubleClickInterval {
		p.lastClick.count++
	} else {
		p.lastClick.count = 1
	}

	if p.layout.gutter.Contains(m.X, m.Y) {
		p.lastClick.count = 3
	}

	p.lastClick.x = m.X
	p.lastClick.y = m.Y
	p.lastClick.when = now
	p.lastClick.down = true

	return p.withTab(func(t *tab) {
		at := p.offsetAtCell(t, m.X, m.Y)

		if m.Mod.Contains(tea.ModShift) {
			c := text.Cursor{Anchor: t.buf.Cursor().Anchor, Head: at}
			p.lastClick.firstSelection = source.Span{Start: c.Anchor, End: c.Anchor}
			t.buf.SetCursors(c)
			return
		}

		p.lastClick.firstSelection = p.spanForClick(t, at)
		t.buf.Select(p.lastClick.firstSelection)
	})
}

// spanForClick returns the span that the current click selects at an offset. It is empty, a word or a line, depending
// on the number of clicks.
func (p *Pane) spanForClick(t *tab, at int) source.Span {
	switch p.lastClick.count {
	case 2:
		return t.buf.Text().WordAt(at)
	case 3:
		return t.buf.Text().FullLine(t.buf.Text().LineOf(at))
	}
	return source.Span{Start: at, End: at}
}

// handleDrag extends the selection, and scrolls beyond the upper or lower edge.
func (p *Pane) handleDrag(m tea.Mouse) []pane.Intent {
	return p.withTab(func(t *tab) {
		at := p.offsetAtCell(t, m.X, m.Y)
		first := p.lastClick.firstSelection
		to := p.spanForClick(t, at)
		if at < first.Start {
			t.buf.SetCursors(text.Cursor{Anchor: first.End, Head: to.Start})
			return
		}

		t.buf.SetCursors(text.Cursor{Anchor: first.Start, Head: max(first.End, to.End)})
	})
}

// offsetAtCell returns the offset of the text at a screen cell. Cells above and below the window map to the text
// outside of the window.
func (p *Pane) offsetAtCell(t *tab, x, y int) int {
	s := t.buf.Text()
	rows := p.layout.lines

	x -= p.layout.text.X
	y -= p.layout.text.Y

	top := rowPos{t.top, t.skippedRows}
	at := p.advanceRows(t, top, y)
	switch {
	case y < 0 && at == p.advanceRows(t, top, y+1):
		return 0
	case y >= len(rows) && at == p.advanceRows(t, top, y-1):
		return s.Len()
	case p.wrap:
		return p.offsetInRow(t, at, x)
	}

	return s.LineStart(at.line) + offsetAt(s.Line(at.line), x+t.left)
}
