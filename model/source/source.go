// Package source locates text by byte spans, lines, columns.
package source

import (
	"sort"
	"strings"
	"unicode/utf8"
)

// Span is a half-open range of byte offsets, [Start, End).
// An offset one past the end of a text refers to the line after it (DSL-4).
type Span struct{ Start, End int }

// Len returns the number of bytes in the span.
func (s Span) Len() int { return s.End - s.Start }

// Shift moves the span by n bytes.
func (s Span) Shift(n int) Span { return Span{s.Start + n, s.End + n} }

// Contains reports whether the offset is in the span or at its end, where a cursor can be.
func (s Span) Contains(offset int) bool { return s.Start <= offset && offset <= s.End }

// Trim returns the span without the characters that DSL-5 trims at both ends.
func (s Span) Trim(text string) Span {
	for s.Start < s.End && text[s.Start] <= ' ' {
		s.Start++
	}

	for s.End > s.Start && text[s.End-1] <= ' ' {
		s.End--
	}

	return s
}

// Of returns the text in the span. Parts outside of the text are left out.
func (s Span) Of(text string) string {
	start := max(0, min(s.Start, len(text)))
	end := max(0, min(s.End, len(text)))
	if start >= end {
		return ""
	}

	return text[start:end]
}

// Place is a span in a file. The zero value means "no place".
type Place struct {
	// File is relative to the application's folder, with slashes.
	File string
	Span Span
}

// IsZero reports whether there is no place.
func (p Place) IsZero() bool { return p.File == "" }

// Position is a line and a column, both counted from 1; a column counts characters (code points).
type Position struct{ Line, Column int }

// Range is a start and an end position; the end is exclusive.
type Range struct{ Start, End Position }

// Edit replaces the text of a span.
type Edit struct {
	Place Place
	With  string
}

// Lines converts offsets of one text to positions, and back. It is immutable.
type Lines struct {
	text   string
	starts []int // offset of the first byte of each line
}

// NewLines indexes a text. A line ends with LF (DSL-3).
func NewLines(text string) *Lines {
	starts := make([]int, 1, strings.Count(text, "\n")+1)
	for i := 0; ; {
		n := strings.IndexByte(text[i:], '\n')
		if n < 0 {
			return &Lines{text: text, starts: starts}
		}
		i += n + 1
		starts = append(starts, i)
	}
}

// Edited returns the same as NewLines(text). head and tail are the numbers of bytes at both ends that the new text
// has in common with the old one.
func (l *Lines) Edited(text string, head, tail int) *Lines {
	delta := len(text) - len(l.text)
	kept := sort.SearchInts(l.starts, head+1)
	settled := sort.SearchInts(l.starts, len(l.text)-tail+1)

	starts := append(make([]int, 0, len(l.starts)+8), l.starts[:kept]...)
	for i := head; i < len(text)-tail; i++ {
		if text[i] == '\n' {
			starts = append(starts, i+1)
		}
	}

	for _, s := range l.starts[max(kept, settled):] {
		starts = append(starts, s+delta)
	}

	return &Lines{text: text, starts: starts}
}

// Count returns the number of lines; a text that ends with LF has an empty last line.
func (l *Lines) Count() int { return len(l.starts) }

// Line returns the number, from 1, of the line that contains the offset. For an offset past the end it returns the
// line of an error at the end of the file (DSL-4).
func (l *Lines) Line(offset int) int {
	if offset > len(l.text) {
		if last := l.starts[len(l.starts)-1]; last == len(l.text) {
			return len(l.starts)
		}
		return len(l.starts) + 1
	}
	return sort.Search(len(l.starts), func(i int) bool { return l.starts[i] > offset })
}

// Start returns the offset of the first byte of a line, counted from 1. A line number out of range is clamped to the
// range.
func (l *Lines) Start(line int) int {
	return l.starts[max(0, min(line-1, len(l.starts)-1))]
}

// Span returns the span of a line, counted from 1, without its line end.
func (l *Lines) Span(line int) Span {
	start := l.Start(line)
	end := len(l.text)
	if line < len(l.starts) {
		end = l.starts[max(line, 1)] - 1
	}

	for end > start && l.text[end-1] == '\r' {
		end--
	}

	return Span{start, end}
}

// Position returns the line and the column of an offset.
func (l *Lines) Position(offset int) Position {
	line := l.Line(offset)
	if line > len(l.starts) || offset > len(l.text) {
		return Position{line, 1}
	}
	return Position{line, 1 + utf8.RuneCountInString(l.text[l.starts[line-1]:max(offset, 0)])}
}

// Range returns the positions of both ends of a span.
func (l *Lines) Range(s Span) Range { return Range{l.Position(s.Start), l.Position(s.End)} }

// Offset is the inverse of Position; a column beyond the end of the line returns its end.
func (l *Lines) Offset(p Position) int {
	s := l.Span(p.Line)
	at := s.Start
	for col := 1; col < p.Column && at < s.End; col++ {
		_, n := utf8.DecodeRuneInString(l.text[at:s.End])
		at += n
	}

	return at
}
