package vim

import (
	"strings"

	"github.com/roboconf/workbench/editor/text"
	"github.com/roboconf/workbench/model/source"
)

// operatorSpan returns the text that an operator applies to at a cursor. linewise is true if it consists of whole
// lines.
func (k *Keys) stretch(g motionText, cursor text.Cursor, c command) (s source.Span, lined, ok bool) {
	at := k.On(g.Text, cursor)
	switch {
	case c.act == chosen:
		return cursor.Span(), k.mode == Lines, true
	case c.act == whole:
		return g.rows(at, g.LineStart(min(g.LineOf(at)+c.times()-1, g.Lines()-1))), true, true
	case len(c.act) == 2 && c.act != "gg":
		return g.object(at, c.act)
	}

	to, ok := k.lead(g, at, c)
	switch {
	case !ok:
		return s, false, false
	case extents[c.act] == lines:
		return g.rows(at, to), true, true
	case extents[c.act] == onto:
		to = g.Next(to)
	case c.act == "w" || c.act == "W":
		to = g.trimmed(at, to, c.op == 'c')
	}

	return source.Span{Start: min(at, to), End: max(at, to)}, false, true
}

// spanOfLines returns the span from the line of one offset to the line of the other.
func (g motionText) rows(a, b int) source.Span {
	return source.Span{Start: g.lineStart(min(a, b)), End: g.FullLine(g.LineOf(max(a, b))).End}
}

// clampWordMotion stops a motion by words at the end of its line, so that it does not reach into the next line. When a
// word is changed, the blanks after it are kept.
func (g motionText) trimmed(at, to int, change bool) int {
	if last := strings.LastIndexByte(g.s[at:to], '\n'); last >= 0 && strings.TrimSpace(g.s[at+last:to]) == "" {
		to = g.lineEnd(at + last)
	}

	for change && g.classAt(at, true) != blank && to > at && g.classAt(g.Prev(to), true) == blank {
		to = g.Prev(to)
	}

	return to
}

// applyOperator applies an operator to the text that it covers at each cursor.
func (k *Keys) operate(b *text.Buffer, c command) Request {
	g := groundOf(b)
	cursors := b.Cursors()
	var spans []text.Cursor
	clip := text.Clip{}
	for _, cursor := range cursors {
		s, lined, ok := k.stretch(g, cursor, c)
		if !ok {
			continue
		}

		if c.op == '<' || c.op == '>' {
			s = g.rows(s.Start, max(s.Start, g.Prev(s.End)))
			lined = true
		}

		part := g.Slice(s)
		clip.Lines = lined
		if lined && !strings.HasSuffix(part, "\n") {
			part += "\n"
		}

		clip.Parts = append(clip.Parts, part)
		spans = append(spans, text.Cursor{Anchor: s.Start, Head: s.End})
	}

	if spans == nil {
		return Nothing
	}

	if c.op != '<' && c.op != '>' {
		k.Clip = clip
	}

	selected := k.selecting()
	k.mode = Normal
	switch {
	case c.op == 'y':
		if !clip.Lines || selected {
			b.SetCursors(starts(spans)...)
		}
		return Copied
	case c.op == 'd' && !clip.Lines:
		b.SetCursors(spans...)
		b.Insert("")
	case c.op == 'd':
		b.SetCursors(spans...)
		b.DeleteLines()
		k.toWords(b)
	case c.op == 'c':
		k.rewrite(b, spans, clip.Lines)
	default:
		k.shift(b, spans, c.op)
	}

	return Nothing
}

// starts returns cursors at the start of spans.
func starts(spans []text.Cursor) []text.Cursor {
	all := make([]text.Cursor, len(spans))
	for i, s := range spans {
		all[i] = text.At(s.Span().Start)
	}
	return all
}

// toWords puts cursors on the first words of their lines.
func (k *Keys) toWords(b *text.Buffer) {
	cursors := b.Cursors()
	g := groundOf(b)
	for i, c := range cursors {
		cursors[i] = text.At(g.firstWord(g.LineOf(c.Head)))
	}

	b.SetCursors(cursors...)
}

// changeSpans deletes spans and starts insert mode there. For whole lines, the indentation of the first line is kept.
func (k *Keys) rewrite(b *text.Buffer, spans []text.Cursor, lined bool) {
	g := groundOf(b)
	for i, s := range spans {
		if lined {
			last := g.LineOf(s.Head)
			if s.Head == g.LineStart(last) && s.Head > s.Anchor {
				last--
			}

			spans[i] = text.Cursor{
				Anchor: min(g.firstWord(g.LineOf(s.Anchor)), g.LineSpan(last).End),
				Head:   g.LineSpan(last).End,
			}
		}
	}

	b.SetCursors(spans...)
	b.Insert("")
	k.mode = Insert
}

// shift indents or dedents lines by one level.
func (k *Keys) shift(b *text.Buffer, rows []text.Cursor, op byte) {
	b.SetCursors(rows...)

	switch {
	case b.Cursor().Empty(): // an empty line at the end of the text
	case op == '>':
		b.Indent()
	default:
		b.Dedent()
	}

	b.SetCursors(starts(b.Cursors())...)
	k.toWords(b)
}
