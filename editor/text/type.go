package text

import (
	"strings"

	"github.com/roboconf/workbench/model/source"
)

// Type replaces every selection by typed text. A closing bracket on an empty line gets the indentation of the line that
// opened the block.
func (b *Buffer) Type(s string) bool {
	return b.editAtCursors(typing, func(c Cursor) cursorEdit {
		span := c.Span()
		if s == "}" && c.Empty() {
			if line := b.text.LineOf(span.Start); strings.Trim(b.text.Slice(source.Span{
				Start: b.text.LineStart(line),
				End:   span.Start,
			}), " \t") == "" {
				return replacement(source.Span{Start: b.text.LineStart(line), End: span.End}, b.closingIndent(line)+s)
			}
		}

		return replacement(span, s)
	})
}

// closingIndent returns the indentation for a closing bracket that is alone on a line.
func (b *Buffer) closingIndent(line int) string {
	depth := 1
	for n := line - 1; n >= 0 && n > line-10_000; n-- {
		switch code := stripComment(b.text.Line(n)); {
		case strings.HasSuffix(code, "{"):
			depth--
		case strings.HasPrefix(code, "}"):
			depth++
		}

		if depth == 0 {
			return b.text.Indent(n)
		}
	}

	return strings.TrimSuffix(b.text.Indent(line), b.indentUnit)
}

// stripComment returns a line without surrounding blanks and without a comment that follows a blank.
func stripComment(line string) string {
	for i := range len(line) {
		if line[i] == '#' && (i == 0 || line[i-1] == ' ' || line[i-1] == '\t') {
			line = line[:i]
			break
		}
	}
	return strings.TrimSpace(line)
}

// Newline inserts a line end at every cursor. The new line gets the same indentation, and one level more after an
// opening bracket. A closing bracket right after the cursor moves to its own line.
func (b *Buffer) Newline() bool {
	return b.editAtCursors(ungrouped, func(c Cursor) cursorEdit {
		span := c.Span()
		line := b.text.LineOf(span.Start)

		before := b.text.Slice(source.Span{Start: b.text.LineStart(line), End: span.Start})
		indent := before[:len(before)-len(strings.TrimLeft(before, " \t"))]
		if !strings.HasSuffix(stripComment(before), "{") {
			return replacement(span, b.eol+indent)
		}

		with := b.eol + indent + b.indentUnit
		stand := len(with)

		if b.text.byteAt(span.End) == '}' {
			with += b.eol + indent
		}

		return cursorEdit{span, with, stand, stand}
	})
}

// Insert replaces every selection by a text, as one undo step. The text gets the line endings of the buffer.
func (b *Buffer) Insert(s string) bool {
	s = b.convertLineEndings(s)
	return b.editAtCursors(ungrouped, func(c Cursor) cursorEdit { return replacement(c.Span(), s) })
}

// convertLineEndings converts the line endings of a text to the line ending of the buffer. A lone CR also counts as a
// line ending, because terminals paste it.
func (b *Buffer) convertLineEndings(s string) string {
	if strings.Contains(s, "\r") {
		s = strings.ReplaceAll(strings.ReplaceAll(s, "\r\n", "\n"), "\r", "\n")
	}

	if b.eol == "\n" {
		return s
	}

	return strings.ReplaceAll(s, "\n", b.eol)
}

// Backspace deletes the selections, or the character before each cursor.
func (b *Buffer) Backspace() bool { return b.erase(b.text.Prev) }

// Delete deletes the selections, or the character after each cursor.
func (b *Buffer) Delete() bool { return b.erase(b.text.Next) }

// BackspaceWord deletes the selections, or the text back to the start of the word.
func (b *Buffer) BackspaceWord() bool { return b.erase(b.text.wordLeft) }

// DeleteWord deletes the selections, or the text up to the end of the word.
func (b *Buffer) DeleteWord() bool { return b.erase(b.text.wordRight) }

// erase deletes the selections, or the text between each cursor and the offset that to returns for it.
func (b *Buffer) erase(to func(int) int) bool {
	return b.editAtCursors(erasing, func(c Cursor) cursorEdit {
		if c.Empty() {
			c.Anchor = to(c.Head)
		}
		return replacement(c.Span(), "")
	})
}

// Clip is copied text, one part for each cursor.
type Clip struct {
	Parts []string
	Lines bool // the parts are whole lines, because nothing was selected
}

// String returns the clip as one text.
func (c Clip) String() string {
	if c.Lines {
		return strings.Join(c.Parts, "")
	}
	return strings.Join(c.Parts, "\n")
}

// Copy returns the selections, or the whole lines of the cursors if nothing is selected.
func (b *Buffer) Copy() Clip {
	var clip Clip
	for _, c := range b.cursors {
		if !c.Empty() {
			clip.Parts = append(clip.Parts, b.text.Slice(c.Span()))
		}
	}

	if len(clip.Parts) > 0 {
		return clip
	}

	clip.Lines = true

	for _, r := range b.touchedLines() {
		part := b.text.Slice(b.spanOfLines(r))
		if !strings.HasSuffix(part, "\n") {
			part += b.eol
		}
		clip.Parts = append(clip.Parts, part)
	}

	return clip
}

// Cut copies like Copy, then deletes the copied text.
func (b *Buffer) Cut() Clip {
	clip := b.Copy()
	if clip.Lines {
		b.DeleteLines()
		return clip
	}

	b.editAtCursors(ungrouped, func(c Cursor) cursorEdit { return replacement(c.Span(), "") })
	return clip
}

// Paste replaces the selections by a clip: one part for each cursor if the numbers are equal, otherwise the whole clip
// at each. Whole lines are inserted above the line of a cursor without selection.
func (b *Buffer) Paste(clip Clip) bool {
	i := -1
	return b.editAtCursors(ungrouped, func(c Cursor) cursorEdit {
		i++
		s := b.convertLineEndings(clip.String())
		if len(clip.Parts) == len(b.cursors) {
			s = b.convertLineEndings(clip.Parts[i])
		}

		if !clip.Lines || !c.Empty() {
			return replacement(c.Span(), s)
		}

		start := b.text.LineStart(b.text.LineOf(c.Head))
		stand := c.Head - start + len(s)
		return cursorEdit{spanOf(start, 0), s, stand, stand}
	})
}
