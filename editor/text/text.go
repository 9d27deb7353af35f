// Package text implements an editable text buffer.
//
// A buffer has cursors, selections and an undo tree. It is independent of the display.
package text

import (
	"sort"
	"strings"
	"unicode/utf8"

	"github.com/roboconf/workbench/model/source"
)

// The sizes of chunks in bytes. A chunk ends at the first line ending after chunkFull bytes. A chunk shorter than
// chunkSmall is joined with the next chunk.
const (
	chunkFull  = 4096
	chunkSmall = 512
)

// Text is an immutable sequence of bytes that is divided into lines. It is cheap to copy and can be shared between
// goroutines. It may contain any bytes, also invalid UTF-8.
//
// Lines are counted from 0. A line ends with LF; a CR before the LF is part of the line end.
type Text struct {
	// chunks hold whole lines. Every chunk but the last ends with LF, and no chunk is empty.
	chunks []chunk
	// marks holds the position at which each chunk starts, followed by the end of the text. It is nil for the empty
	// text.
	marks []mark
}

// chunk is a piece of a text that consists of whole lines.
type chunk struct {
	text  string
	lines int // the number of line endings in text
}

// mark is a position in a text, as a byte offset and a line number.
type mark struct{ offset, line int }

// New returns the text of a string.
func New(s string) Text {
	var t Text
	return t.joinChunks(nil, splitChunks(s), nil)
}

// splitChunks splits a string into chunks after line ends.
func splitChunks(s string) []chunk {
	chunks := make([]chunk, 0, len(s)/chunkFull+1)
	for len(s) > 0 {
		end := len(s)
		if end > chunkFull {
			if n := strings.IndexByte(s[chunkFull:], '\n'); n >= 0 {
				end = chunkFull + n + 1
			}
		}

		chunks = append(chunks, chunk{s[:end], strings.Count(s[:end], "\n")})
		s = s[end:]
	}

	return chunks
}

// joinChunks builds a text from three lists of chunks. head must be the beginning of t, whose marks are reused.
func (t Text) joinChunks(head, body, tail []chunk) Text {
	n := len(head) + len(body) + len(tail)
	if n == 0 {
		return Text{}
	}

	chunks := make([]chunk, 0, n)
	chunks = append(append(append(chunks, head...), body...), tail...)

	marks := make([]mark, n+1)
	copy(marks, t.marks[:min(len(head)+1, len(t.marks))])
	for i := len(head); i < n; i++ {
		marks[i+1] = mark{marks[i].offset + len(chunks[i].text), marks[i].line + chunks[i].lines}
	}

	return Text{chunks, marks}
}

func (t Text) endMark() mark {
	if len(t.marks) == 0 {
		return mark{}
	}
	return t.marks[len(t.marks)-1]
}

// Len returns the number of bytes.
func (t Text) Len() int { return t.endMark().offset }

// Lines returns the number of lines. A text that ends with a line end has an empty last line.
func (t Text) Lines() int { return t.endMark().line + 1 }

// String returns the whole text.
func (t Text) String() string {
	if len(t.chunks) == 1 {
		return t.chunks[0].text
	}

	var b strings.Builder
	b.Grow(t.Len())
	for _, c := range t.chunks {
		b.WriteString(c.text)
	}

	return b.String()
}

// chunkAt returns the index of the chunk that contains an offset. The end of the text belongs to the last chunk.
func (t Text) chunkAt(offset int) int {
	i := sort.Search(len(t.chunks), func(i int) bool { return t.marks[i+1].offset > offset })
	return min(i, len(t.chunks)-1)
}

// clamp limits an offset to the text.
func (t Text) clamp(offset int) int { return max(0, min(offset, t.Len())) }

// Slice returns the text of a span. Parts outside of the text are left out.
func (t Text) Slice(s source.Span) string {
	s.Start = t.clamp(s.Start)
	s.End = t.clamp(s.End)
	if s.Start >= s.End {
		return ""
	}

	i := t.chunkAt(s.Start)
	from := t.marks[i].offset
	if s.End <= t.marks[i+1].offset {
		return t.chunks[i].text[s.Start-from : s.End-from]
	}

	var b strings.Builder
	b.Grow(s.Len())
	b.WriteString(t.chunks[i].text[s.Start-from:])

	for i++; b.Len() < s.Len(); i++ {
		c := t.chunks[i].text
		b.WriteString(c[:min(len(c), s.Len()-b.Len())])
	}

	return b.String()
}

// byteAt returns the byte at an offset, or 0 outside of the text.
func (t Text) byteAt(offset int) byte {
	if offset < 0 || offset >= t.Len() {
		return 0
	}
	i := t.chunkAt(offset)
	return t.chunks[i].text[offset-t.marks[i].offset]
}

// Line returns a line without its line ending, or "" if there is no such line.
func (t Text) Line(n int) string { return t.Slice(t.LineSpan(n)) }

// LineStart returns the offset at which a line starts. For a number out of range it uses the nearest line.
func (t Text) LineStart(n int) int {
	if n <= 0 {
		return 0
	}

	if n >= t.Lines() {
		n = t.Lines() - 1
	}

	// The n-th line end is in the first chunk with at least n line ends up to its end.
	i := sort.Search(len(t.chunks), func(i int) bool { return t.marks[i+1].line >= n })
	if i == len(t.chunks) {
		return 0
	}

	text := t.chunks[i].text
	at := 0
	for k := t.marks[i].line; k < n; k++ {
		at += strings.IndexByte(text[at:], '\n') + 1
	}

	return t.marks[i].offset + at
}

// LineSpan returns the span of a line without its end.
func (t Text) LineSpan(n int) source.Span {
	s := t.FullLine(n)
	if s.End > s.Start && t.byteAt(s.End-1) == '\n' {
		s.End--
		if s.End > s.Start && t.byteAt(s.End-1) == '\r' {
			s.End--
		}
	}

	return s
}

// FullLine returns the span of a line with its end.
func (t Text) FullLine(n int) source.Span {
	start := t.LineStart(n)
	if n+1 >= t.Lines() {
		return source.Span{Start: start, End: t.Len()}
	}
	return source.Span{Start: start, End: t.LineStart(n + 1)}
}

// LineOf returns the line that contains an offset.
func (t Text) LineOf(offset int) int {
	if len(t.chunks) == 0 || offset <= 0 {
		return 0
	}

	offset = t.clamp(offset)
	i := t.chunkAt(offset)
	return t.marks[i].line + strings.Count(t.chunks[i].text[:offset-t.marks[i].offset], "\n")
}

// Position returns line and column of an offset, both counted from 1, columns in characters.
func (t Text) Position(offset int) source.Position {
	line := t.LineOf(offset)
	before := t.Slice(source.Span{Start: t.LineStart(line), End: offset})
	return source.Position{Line: line + 1, Column: utf8.RuneCountInString(before) + 1}
}

// Offset is the inverse of Position. A line or column that does not exist is replaced by the nearest one.
func (t Text) Offset(p source.Position) int {
	line := max(0, min(p.Line-1, t.Lines()-1))
	at := t.LineStart(line)
	rest := t.Line(line)
	for col := 1; col < p.Column && len(rest) > 0; col++ {
		_, n := utf8.DecodeRuneInString(rest)
		at += n
		rest = rest[n:]
	}

	return at
}

// Replace returns the text with a span replaced. The receiver does not change.
func (t Text) Replace(s source.Span, with string) Text {
	s.Start = t.clamp(s.Start)
	s.End = t.clamp(s.End)
	s.End = max(s.Start, s.End)

	if len(t.chunks) == 0 {
		return New(with)
	}

	first := t.chunkAt(s.Start)
	last := t.chunkAt(s.End)
	body := t.chunks[first].text[:s.Start-t.marks[first].offset] +
		with + t.chunks[last].text[s.End-t.marks[last].offset:]
	for last+1 < len(t.chunks) && (len(body) < chunkSmall || body[len(body)-1] != '\n') {
		last++
		body += t.chunks[last].text
	}

	return t.joinChunks(t.chunks[:first], splitChunks(body), t.chunks[last+1:])
}
