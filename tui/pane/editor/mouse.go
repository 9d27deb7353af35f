package editor

import (
	"time"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/editor/text"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/tui/pane"
)

// doubleClick is the maximum time between the clicks of a double click.
const doubleClick = 500 * time.Millisecond

// click describes the last press of a mouse button.
type click struct {
	x, y  int
	times int // 1 places the cursor, 2 selects a word, 3 a line
	when  time.Time
	down  bool
	first source.Span // the selection made by the first press, which dragging extends
}

func (p *Pane) mouse(msg tea.MouseMsg) []pane.Intent {
	m := msg.Mouse()
	if p.complete.open() {
		_, click := msg.(tea.MouseClickMsg)
		_, wheel := msg.(tea.MouseWheelMsg)
		if intents, done := p.completeMouse(m, click, wheel); done {
			return intents
		}
	}

	switch msg.(type) {
	case tea.MouseWheelMsg:
		return p.wheel(m)
	case tea.MouseReleaseMsg:
		p.click.down = false
	case tea.MouseMotionMsg:
		if p.click.down {
			return p.drag(m)
		}
	case tea.MouseClickMsg:
		return p.press(m)
	}

	return nil
}

func (p *Pane) wheel(m tea.Mouse) []pane.Intent {
	t := p.tab()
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
		return p.scroll(-lines)
	case m.Button == tea.MouseWheelDown:
		return p.scroll(lines)
	}

	return nil
}

func (p *Pane) press(m tea.Mouse) []pane.Intent {
	for _, s := range p.shape.tabs {
		if m.Y == 0 && p.shape.strip && m.X >= s.from && m.X < s.to {
			p.at = s.tab
			p.choose = false
			if m.Button == tea.MouseMiddle {
				return p.close()
			}
			return p.selected(p.tabs[s.tab])
		}
	}

	if p.tab() == nil || m.Button != tea.MouseLeft ||
		(!p.shape.text.Contains(m.X, m.Y) && !p.shape.gutter.Contains(m.X, m.Y)) {
		return nil
	}

	now := p.options.Now()
	if m.X == p.click.x && m.Y == p.click.y && p.click.times < 3 && now.Sub(p.click.when) <= doubleClick {
		p.click.times++
	} else {
		p.click.times = 1
	}

	if p.shape.gutter.Contains(m.X, m.Y) {
		p.click.times = 3
	}

	p.click.x = m.X
	p.click.y = m.Y
	p.click.when = now
	p.click.down = true

	return p.act(func(t *tab) {
		at := p.offset(t, m.X, m.Y)

		if m.Mod.Contains(tea.ModShift) {
			c := text.Cursor{Anchor: t.buf.Cursor().Anchor, Head: at}
			p.click.first = source.Span{Start: c.Anchor, End: c.Anchor}
			t.buf.SetCursors(c)
			return
		}

		p.click.first = p.unit(t, at)
		t.buf.Select(p.click.first)
	})
}

// spanForClick returns the span that the current click selects at an offset. It is empty, a word or a line, depending
// on the number of clicks.
func (p *Pane) unit(t *tab, at int) source.Span {
	switch p.click.times {
	case 2:
		return t.buf.Text().WordAt(at)
	case 3:
		return t.buf.Text().FullLine(t.buf.Text().LineOf(at))
	}
	return source.Span{Start: at, End: at}
}

// drag extends the selection, and scrolls beyond the upper or lower edge.
func (p *Pane) drag(m tea.Mouse) []pane.Intent {
	return p.act(func(t *tab) {
		at := p.offset(t, m.X, m.Y)
		first := p.click.first
		to := p.unit(t, at)
		if at < first.Start {
			t.buf.SetCursors(text.Cursor{Anchor: first.End, Head: to.Start})
			return
		}

		t.buf.SetCursors(text.Cursor{Anchor: first.Start, Head: max(first.End, to.End)})
	})
}

// offsetAtCell returns the offset of the text at a screen cell. Cells above and below the window map to the text
// outside of the window.
func (p *Pane) offset(t *tab, x, y int) int {
	s := t.buf.Text()
	rows := p.shape.lines

	x -= p.shape.text.X
	y -= p.shape.text.Y

	top := spot{t.top, t.skip}
	at := p.walk(t, top, y)
	switch {
	case y < 0 && at == p.walk(t, top, y+1):
		return 0
	case y >= len(rows) && at == p.walk(t, top, y-1):
		return s.Len()
	case p.wrap:
		return p.inRow(t, at, x)
	}

	return s.LineStart(at.line) + offsetAt(s.Line(at.line), x+t.left)
}
