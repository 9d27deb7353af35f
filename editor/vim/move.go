package vim

import (
	"github.com/roboconf/workbench/editor/text"
)

// motionTarget extends motionText.motionTarget with j and k, and with the motions that repeat a character search.
func (k *Keys) motionTarget(txt motionText, at int, c command) (int, bool) {
	switch c.action {
	case "f", "F", "t", "T":
		k.lastSearch = c

	case ";", ",":
		again := k.lastSearch
		if again.action == "" {
			return at, false
		}

		if c.action == "," {
			again.action = map[string]string{"f": "F", "F": "f", "t": "T", "T": "t"}[again.action]
		}

		again.count = c.count
		return txt.findChar(at, again, true)

	case "j":
		return txt.LineStart(min(txt.LineOf(at)+c.repeatCount(), txt.Lines()-1)), true

	case "k":
		return txt.LineStart(max(txt.LineOf(at)-c.repeatCount(), 0)), true
	}

	return txt.motionTarget(at, c)
}

// moveCursors moves every cursor, or the end of every selection.
func (k *Keys) moveCursors(b *text.Buffer, c command) {
	if c.action == "j" || c.action == "k" {
		k.moveVertically(b, c)
		return
	}

	cursors := b.Cursors()
	txt := newMotionText(b)
	for i, cursor := range cursors {
		at := k.CharOffset(txt.Text, cursor)

		if len(c.action) == 2 && c.action != "gg" {
			if s, linewise, ok := txt.textObject(at, c.action); ok && s.Len() > 0 {
				cursors[i] = text.Cursor{Anchor: s.Start, Head: s.End}
				if linewise {
					k.mode = Lines
				}
			}
			continue
		}

		if to, ok := k.motionTarget(txt, at, c); ok {
			if line := txt.LineSpan(txt.LineOf(to)); to == line.End && line.Len() > 0 {
				to = txt.Prev(to)
			}
			cursors[i] = k.moveCursorTo(txt, text.Cursor{Anchor: cursor.Anchor, Head: cursor.Head}, to)
		}
	}

	b.SetCursors(cursors...)
}

// moveCursorTo moves a cursor to another character. A selection keeps its start.
func (k *Keys) moveCursorTo(txt motionText, c text.Cursor, to int) text.Cursor {
	if !k.isSelecting() {
		c.Anchor = to
		c.Head = to
		return c
	}

	from := c.Anchor
	if c.Head < c.Anchor {
		from = txt.Prev(from)
	}

	return k.selectRange(txt, c, from, to)
}

// selectRange selects the text from one character to another, both included. In the mode Lines it selects their whole
// lines.
func (k *Keys) selectRange(txt motionText, c text.Cursor, from, to int) text.Cursor {
	rows := txt.spanOfLines(from, to)
	switch down := to >= from; {
	case k.mode == Lines && down:
		c.Anchor = rows.Start
		c.Head = rows.End
	case k.mode == Lines:
		c.Anchor = rows.End
		c.Head = rows.Start
	case down:
		c.Anchor = from
		c.Head = txt.Next(to)
	default:
		c.Anchor = txt.Next(from)
		c.Head = to
	}

	return c
}

// moveVertically moves every cursor up or down. Each keeps its column if the line is long enough.
func (k *Keys) moveVertically(b *text.Buffer, c command) {
	txt := newMotionText(b)
	before := b.Cursors()
	on := make([]text.Cursor, len(before))
	for i, cursor := range before {
		on[i] = cursor
		on[i].Head = k.CharOffset(txt.Text, cursor)
		on[i].Anchor = on[i].Head
	}

	first := txt.LineOf(on[0].Head)
	last := txt.LineOf(on[len(on)-1].Head)
	n := min(c.repeatCount(), txt.Lines()-1-last)
	if c.action == "k" {
		n = -min(c.repeatCount(), first)
	}

	b.SetCursors(on...)
	b.MoveLines(n, false)
	after := b.Cursors()

	if !k.isSelecting() {
		return
	}

	if len(after) != len(before) {
		b.SetCursors(before...)
		return
	}

	for i := range after {
		to := after[i].Head
		after[i].Anchor = before[i].Anchor
		after[i].Head = before[i].Head
		after[i] = k.moveCursorTo(txt, after[i], to)
	}

	b.SetCursors(after...)
}

// toggleVisual starts to select characters or lines. If the editor is already in that mode, it ends the selection.
func (k *Keys) toggleVisual(b *text.Buffer, mode Mode) {
	if k.mode == mode {
		k.endSelection(b)
		return
	}

	cursors := b.Cursors()
	txt := newMotionText(b)
	for i, c := range cursors {
		from := c.Anchor
		to := k.CharOffset(txt.Text, c)

		if c.Head < c.Anchor {
			from = txt.Prev(from)
		}

		was := k.mode
		k.mode = mode
		cursors[i] = k.selectRange(txt, c, from, to)
		k.mode = was
	}

	k.mode = mode
	b.SetCursors(cursors...)
}
