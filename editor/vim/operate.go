package vim

import (
	"strings"

	"github.com/roboconf/workbench/editor/text"
	"github.com/roboconf/workbench/model/source"
)

// operatorSpan returns the text that an operator applies to at a cursor. linewise is true if it consists of whole
// lines.
func (k *Keys) operatorSpan(txt motionText, cursor text.Cursor, c command) (s source.Span, linewise, ok bool) {
	at := k.CharOffset(txt.Text, cursor)
	switch {
	case c.action == actSelection:
		return cursor.Span(), k.mode == Lines, true
	case c.action == actWholeLines:
		return txt.spanOfLines(at, txt.LineStart(min(txt.LineOf(at)+c.repeatCount()-1, txt.Lines()-1))), true, true
	case len(c.action) == 2 && c.action != "gg":
		return txt.textObject(at, c.action)
	}

	to, ok := k.motionTarget(txt, at, c)
	switch {
	case !ok:
		return s, false, false
	case extents[c.action] == extentLinewise:
		return txt.spanOfLines(at, to), true, true
	case extents[c.action] == extentInclusive:
		to = txt.Next(to)
	case c.action == "w" || c.action == "W":
		to = txt.clampWordMotion(at, to, c.op == 'c')
	}

	return source.Span{Start: min(at, to), End: max(at, to)}, false, true
}

// spanOfLines returns the span from the line of one offset to the line of the other.
func (txt motionText) spanOfLines(a, b int) source.Span {
	return source.Span{Start: txt.lineStart(min(a, b)), End: txt.FullLine(txt.LineOf(max(a, b))).End}
}

// clampWordMotion stops a motion by words at the end of its line, so that it does not reach into the next line. When a
// word is changed, the blanks after it are kept.
func (txt motionText) clampWordMotion(at, to int, change bool) int {
	if last := strings.LastIndexByte(txt.s[at:to], '\n'); last >= 0 && strings.TrimSpace(txt.s[at+last:to]) == "" {
		to = txt.lineEnd(at + last)
	}

	for change && txt.classAt(at, true) != classBlank && to > at && txt.classAt(txt.Prev(to), true) == classBlank {
		to = txt.Prev(to)
	}

	return to
}

// applyOperator applies an operator to the text that it covers at each cursor.
func (k *Keys) applyOperator(b *text.Buffer, c command) Request {
	txt := newMotionText(b)
	cursors := b.Cursors()
	var spans []text.Cursor
	clip := text.Clip{}
	for _, cursor := range cursors {
		s, linewise, ok := k.operatorSpan(txt, cursor, c)
		if !ok {
			continue
		}

		if c.op == '<' || c.op == '>' {
			s = txt.spanOfLines(s.Start, max(s.Start, txt.Prev(s.End)))
			linewise = true
		}

		part := txt.Slice(s)
		clip.Lines = linewise
		if linewise && !strings.HasSuffix(part, "\n") {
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

	selected := k.isSelecting()
	k.mode = Normal
	switch {
	case c.op == 'y':
		if !clip.Lines || selected {
			b.SetCursors(cursorsAtStarts(spans)...)
		}
		return Copied
	case c.op == 'd' && !clip.Lines:
		b.SetCursors(spans...)
		b.Insert("")
	case c.op == 'd':
		b.SetCursors(spans...)
		b.DeleteLines()
		k.moveToFirstNonBlank(b)
	case c.op == 'c':
		k.changeSpans(b, spans, clip.Lines)
	default:
		k.shiftLines(b, spans, c.op)
	}

	return Nothing
}

// cursorsAtStarts returns cursors at the start of spans.
func cursorsAtStarts(spans []text.Cursor) []text.Cursor {
	all := make([]text.Cursor, len(spans))
	for i, s := range spans {
		all[i] = text.At(s.Span().Start)
	}
	return all
}

// moveToFirstNonBlank puts cursors on the first words of their lines.
func (k *Keys) moveToFirstNonBlank(b *text.Buffer) {
	cursors := b.Cursors()
	txt := newMotionText(b)
	for i, c := range cursors {
		cursors[i] = text.At(txt.firstNonBlank(txt.LineOf(c.Head)))
	}

	b.SetCursors(cursors...)
}

// changeSpans deletes spans and starts insert mode there. For whole lines, the indentation of the first line is kept.
func (k *Keys) changeSpans(b *text.Buffer, spans []text.Cursor, linewise bool) {
	txt := newMotionText(b)
	for i, s := range spans {
		if linewise {
			last := txt.LineOf(s.Head)
			if s.Head == txt.LineStart(last) && s.Head > s.Anchor {
				last--
			}

			spans[i] = text.Cursor{
				Anchor: min(txt.firstNonBlank(txt.LineOf(s.Anchor)), txt.LineSpan(last).End),
				Head:   txt.LineSpan(last).End,
			}
		}
	}

	b.SetCursors(spans...)
	b.Insert("")
	k.mode = Insert
}

// shiftLines indents or dedents lines by one level.
func (k *Keys) shiftLines(b *text.Buffer, rows []text.Cursor, op byte) {
	b.SetCursors(rows...)

	switch {
	case b.Cursor().Empty(): // an empty line at the end of the text
	case op == '>':
		b.Indent()
	default:
		b.Dedent()
	}

	b.SetCursors(cursorsAtStarts(b.Cursors())...)
	k.moveToFirstNonBlank(b)
}
