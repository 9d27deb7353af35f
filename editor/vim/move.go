package vim

import (
	"github.com/roboconf/workbench/editor/text"
)

// motionTarget extends motionText.motionTarget with j and k, and with the motions that repeat a character search.
func (k *Keys) lead(g motionText, at int, c command) (int, bool) {
	switch c.act {
	case "f", "F", "t", "T":
		k.search = c

	case ";", ",":
		again := k.search
		if again.act == "" {
			return at, false
		}

		if c.act == "," {
			again.act = map[string]string{"f": "F", "F": "f", "t": "T", "T": "t"}[again.act]
		}

		again.count = c.count
		return g.search(at, again, true)

	case "j":
		return g.LineStart(min(g.LineOf(at)+c.times(), g.Lines()-1)), true

	case "k":
		return g.LineStart(max(g.LineOf(at)-c.times(), 0)), true
	}

	return g.lead(at, c)
}

// move moves every cursor, or the end of every selection.
func (k *Keys) move(b *text.Buffer, c command) {
	if c.act == "j" || c.act == "k" {
		k.rows(b, c)
		return
	}

	cursors := b.Cursors()
	g := groundOf(b)
	for i, cursor := range cursors {
		at := k.On(g.Text, cursor)

		if len(c.act) == 2 && c.act != "gg" {
			if s, lined, ok := g.object(at, c.act); ok && s.Len() > 0 {
				cursors[i] = text.Cursor{Anchor: s.Start, Head: s.End}
				if lined {
					k.mode = Lines
				}
			}
			continue
		}

		if to, ok := k.lead(g, at, c); ok {
			if line := g.LineSpan(g.LineOf(to)); to == line.End && line.Len() > 0 {
				to = g.Prev(to)
			}
			cursors[i] = k.reach(g, text.Cursor{Anchor: cursor.Anchor, Head: cursor.Head}, to)
		}
	}

	b.SetCursors(cursors...)
}

// reach moves a cursor to another character. A selection keeps its start.
func (k *Keys) reach(g motionText, c text.Cursor, to int) text.Cursor {
	if !k.selecting() {
		c.Anchor = to
		c.Head = to
		return c
	}

	from := c.Anchor
	if c.Head < c.Anchor {
		from = g.Prev(from)
	}

	return k.spanning(g, c, from, to)
}

// selectRange selects the text from one character to another, both included. In the mode Lines it selects their whole
// lines.
func (k *Keys) spanning(g motionText, c text.Cursor, from, to int) text.Cursor {
	rows := g.rows(from, to)
	switch down := to >= from; {
	case k.mode == Lines && down:
		c.Anchor = rows.Start
		c.Head = rows.End
	case k.mode == Lines:
		c.Anchor = rows.End
		c.Head = rows.Start
	case down:
		c.Anchor = from
		c.Head = g.Next(to)
	default:
		c.Anchor = g.Next(from)
		c.Head = to
	}

	return c
}

// rows moves every cursor up or down. Each keeps its column if the line is long enough.
func (k *Keys) rows(b *text.Buffer, c command) {
	g := groundOf(b)
	before := b.Cursors()
	on := make([]text.Cursor, len(before))
	for i, cursor := range before {
		on[i] = cursor
		on[i].Head = k.On(g.Text, cursor)
		on[i].Anchor = on[i].Head
	}

	first := g.LineOf(on[0].Head)
	last := g.LineOf(on[len(on)-1].Head)
	n := min(c.times(), g.Lines()-1-last)
	if c.act == "k" {
		n = -min(c.times(), first)
	}

	b.SetCursors(on...)
	b.MoveLines(n, false)
	after := b.Cursors()

	if !k.selecting() {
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
		after[i] = k.reach(g, after[i], to)
	}

	b.SetCursors(after...)
}

// toggleVisual starts to select characters or lines. If the editor is already in that mode, it ends the selection.
func (k *Keys) selects(b *text.Buffer, mode Mode) {
	if k.mode == mode {
		k.single(b)
		return
	}

	cursors := b.Cursors()
	g := groundOf(b)
	for i, c := range cursors {
		from := c.Anchor
		to := k.On(g.Text, c)

		if c.Head < c.Anchor {
			from = g.Prev(from)
		}

		was := k.mode
		k.mode = mode
		cursors[i] = k.spanning(g, c, from, to)
		k.mode = was
	}

	k.mode = mode
	b.SetCursors(cursors...)
}
