package protocol

import (
	"sort"
	"strings"
	"unicode/utf8"

	"github.com/roboconf/workbench/model/source"
)

// Encoding is the unit of the column of a position.
type Encoding string

// The encodings. Clients that negotiate none use UTF16.
const (
	UTF8  Encoding = "utf-8"
	UTF16 Encoding = "utf-16"
	UTF32 Encoding = "utf-32"
)

// Agree selects one of the encodings that the client offers in order of preference. UTF-8 always wins, because it needs
// no conversion.
func Agree(offered []Encoding) Encoding {
	choice := UTF16
	for i := len(offered) - 1; i >= 0; i-- {
		switch offered[i] {
		case UTF8:
			return UTF8
		case UTF16, UTF32:
			choice = offered[i]
		}
	}

	return choice
}

// Text converts between offsets and positions of a text. It is immutable. Lines end with LF, CR LF or CR alone, as in
// the protocol.
type Text struct {
	text     string
	starts   []int // offset of the first byte of each line
	encoding Encoding
}

// NewText indexes a text.
func NewText(text string, e Encoding) *Text {
	starts := make([]int, 1, strings.Count(text, "\n")+1)
	return &Text{text: text, starts: appendLineStarts(starts, text, 0), encoding: e}
}

// appendLineStarts appends the offsets at which the lines of a text start. The text itself begins at the offset at.
func appendLineStarts(starts []int, text string, at int) []int {
	for i := 0; ; {
		n := strings.IndexByte(text[i:], '\n')
		line := text[i:]
		if n >= 0 {
			line = text[i : i+n]
		}

		for j := strings.IndexByte(line, '\r'); j >= 0; {
			if n < 0 || j < n-1 { // the CR before a LF is part of the same line end
				starts = append(starts, at+i+j+1)
			}

			next := strings.IndexByte(line[j+1:], '\r')
			if next < 0 {
				break
			}

			j += next + 1
		}

		if n < 0 {
			return starts
		}

		i += n + 1
		starts = append(starts, at+i)
	}
}

// String returns the text.
func (t *Text) String() string { return t.text }

// Lines returns the number of lines. A text that ends with a line ending has an empty last line.
func (t *Text) Lines() int { return len(t.starts) }

// lineOf returns the number, from 0, of the line that holds an offset.
func (t *Text) lineOf(offset int) int {
	return sort.Search(len(t.starts), func(i int) bool { return t.starts[i] > offset }) - 1
}

// lineSpan returns the span of a line without its end.
func (t *Text) lineSpan(line int) source.Span {
	s := source.Span{Start: t.starts[line], End: len(t.text)}

	if line+1 == len(t.starts) {
		return s
	}

	s.End = t.starts[line+1] - 1
	if t.text[s.End] == '\n' && s.End > s.Start && t.text[s.End-1] == '\r' {
		s.End--
	}

	return s
}

// Position returns the position of an offset. For an offset inside a line ending or a character, it returns the
// position before that line ending or character.
func (t *Text) Position(offset int) Position {
	offset = t.runeStart(max(0, min(offset, len(t.text))))
	line := t.lineOf(offset)
	s := t.lineSpan(line)
	return Position{uint32(line), t.countUnits(t.text[s.Start:min(offset, s.End)])}
}

// runeStart returns the start of the character that contains an offset.
func (t *Text) runeStart(offset int) int {
	for at := offset; at >= 0 && offset-at < utf8.UTFMax && at < len(t.text); at-- {
		if utf8.RuneStart(t.text[at]) {
			if _, size := utf8.DecodeRuneInString(t.text[at:]); at+size > offset {
				return at
			}
			break
		}
	}

	return offset
}

// countUnits returns the length of a text in the units of the encoding.
func (t *Text) countUnits(s string) uint32 {
	switch t.encoding {
	case UTF8:
		return uint32(len(s))
	case UTF32:
		return uint32(utf8.RuneCountInString(s))
	}

	n := uint32(0)
	for _, r := range s { // an invalid byte counts as one
		n += utf16Length(r)
	}

	return n
}

func utf16Length(r rune) uint32 {
	if r >= 0x10000 {
		return 2
	}
	return 1
}

// Offset is the inverse of Position. A column after the end of its line means that end, a line after the end of the
// text means the end of the text, and a column inside a character means the start of the character.
func (t *Text) Offset(p Position) int {
	if int64(p.Line) >= int64(len(t.starts)) {
		return len(t.text)
	}

	s := t.lineSpan(int(p.Line))

	if t.encoding == UTF8 {
		return t.runeStart(s.Start + int(min(int64(p.Character), int64(s.Len()))))
	}

	at := s.Start
	count := uint32(0)
	for at < s.End && count < p.Character {
		r, size := utf8.DecodeRuneInString(t.text[at:s.End])
		units := uint32(1)
		if t.encoding == UTF16 {
			units = utf16Length(r)
		}

		if count+units > p.Character {
			break
		}

		at += size
		count += units
	}

	return at
}

// Range returns the positions of a span.
func (t *Text) Range(s source.Span) Range {
	return Range{t.Position(s.Start), t.Position(max(s.Start, s.End))}
}

// Span is the inverse of Range. Ends in the wrong order are swapped.
func (t *Text) Span(r Range) source.Span {
	start := t.Offset(r.Start)
	end := t.Offset(r.End)
	return source.Span{Start: min(start, end), End: max(start, end)}
}

// Replace returns the text with a span replaced. Only the lines around it are indexed again.
func (t *Text) Replace(s source.Span, with string) *Text {
	first := max(0, t.lineOf(s.Start)-1)
	last := t.lineOf(s.End) + 2
	text := t.text[:s.Start] + with + t.text[s.End:]
	shift := len(text) - len(t.text)
	from := t.starts[first]

	to := len(text)
	if last < len(t.starts) {
		to = t.starts[last] + shift
	}

	starts := make([]int, first+1, len(t.starts)+strings.Count(with, "\n")+1)
	copy(starts, t.starts)
	starts = appendLineStarts(starts, text[from:to], from)
	for i := last + 1; i < len(t.starts); i++ {
		starts = append(starts, t.starts[i]+shift)
	}

	return &Text{text: text, starts: starts, encoding: t.encoding}
}

// Rows splits a span into one range for each line, without line endings. Empty lines are left out.
func (t *Text) Rows(s source.Span) []Range {
	first := t.lineOf(t.runeStart(s.Start))
	last := t.lineOf(max(s.Start, min(s.End, len(t.text))))
	if first == last {
		return []Range{t.Range(s)}
	}

	var rows []Range
	for line := first; line <= last; line++ {
		row := t.lineSpan(line)
		row.Start = max(row.Start, s.Start)
		row.End = min(row.End, s.End)
		if row.Len() > 0 {
			rows = append(rows, t.Range(row))
		}
	}

	return rows
}

// EndOf returns the end of a line, counted from 0, or the end of the text if there is no such line.
func (t *Text) EndOf(line uint32) Position {
	if int64(line) >= int64(len(t.starts)) {
		return t.Position(len(t.text))
	}
	return t.Position(t.lineSpan(int(line)).End)
}
