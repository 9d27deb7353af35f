package text

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/rivo/uniseg"

	"github.com/roboconf/workbench/model/source"
)

// TabWidth is the number of columns between two tab stops.
const TabWidth = 4

// graphemeLookback is how many bytes before an offset are searched for the start of a grapheme.
const graphemeLookback = 256

// Next returns the offset after the grapheme that starts at an offset. A line end is one grapheme.
func (t Text) Next(offset int) int {
	if offset >= t.Len() {
		return t.Len()
	}

	a := t.byteAt(offset)
	b := t.byteAt(offset + 1)
	switch {
	case a == '\r' && b == '\n':
		return offset + 2
	case a < utf8.RuneSelf && b < utf8.RuneSelf:
		return offset + 1
	}

	rest := t.Slice(source.Span{Start: offset, End: min(offset+graphemeLookback, t.FullLine(t.LineOf(offset)).End)})
	cluster, _, _, _ := uniseg.FirstGraphemeClusterInString(rest, -1)
	return offset + len(cluster)
}

// Prev returns the offset of the grapheme that ends at an offset.
func (t Text) Prev(offset int) int {
	if offset <= 0 {
		return 0
	}

	a := t.byteAt(offset - 2)
	b := t.byteAt(offset - 1)
	switch {
	case a == '\r' && b == '\n':
		return offset - 2
	case a < utf8.RuneSelf && b < utf8.RuneSelf:
		return offset - 1
	}

	start := t.LineStart(t.LineOf(offset - 1))
	for from := max(start, offset-graphemeLookback); ; from++ {
		if from <= start || (t.byteAt(from) < utf8.RuneSelf && t.byteAt(from-1) < utf8.RuneSelf) ||
			offset-from < utf8.UTFMax {
			return from + lastCluster(t.Slice(source.Span{Start: from, End: offset}))
		}
	}
}

// lastCluster returns the offset of the last grapheme of a text.
func lastCluster(s string) int {
	at := 0
	state := -1
	for {
		var cluster, rest string
		cluster, rest, _, state = uniseg.FirstGraphemeClusterInString(s[at:], state)
		if rest == "" {
			return at
		}
		at += len(cluster)
	}
}

// displayWidth returns the width in columns of a text that starts at the beginning of a line.
func displayWidth(s string) int {
	col := 0
	for len(s) > 0 {
		n, w := measureFirstChar(s, col)
		s = s[n:]
		col += w
	}
	return col
}

// measureFirstChar returns the size in bytes and the width in columns of the first character of s, when it is displayed
// at the column col.
func measureFirstChar(s string, col int) (bytes, width int) {
	if s[0] == '\t' {
		return 1, TabWidth - col%TabWidth
	}
	if s[0] < utf8.RuneSelf && (len(s) == 1 || s[1] < utf8.RuneSelf) {
		return 1, 1
	}

	cluster, _, width, _ := uniseg.FirstGraphemeClusterInString(s, -1)
	return len(cluster), max(width, 1)
}

// offsetAtColumn returns the offset of the character at a column of a line, or the end of the line for a column beyond
// it.
func offsetAtColumn(line string, column int) int {
	at := 0
	col := 0
	for at < len(line) {
		n, w := measureFirstChar(line[at:], col)
		if col+w > column {
			return at
		}
		at += n
		col += w
	}

	return at
}

// charClass is a group of characters that a move by words skips together.
type charClass uint8

const (
	classBlank charClass = iota
	classWord
	classPunctuation
	classLineEnd
)

func classOf(r rune) charClass {
	switch {
	case r == '\n' || r == '\r':
		return classLineEnd
	case unicode.IsSpace(r):
		return classBlank
	case r == '_' || unicode.IsLetter(r) || unicode.IsDigit(r) || unicode.IsMark(r):
		return classWord
	}

	return classPunctuation
}

func (t Text) classAfter(offset int) charClass {
	r, _ := utf8.DecodeRuneInString(t.Slice(source.Span{Start: offset, End: offset + utf8.UTFMax}))
	return classOf(r)
}

// wordRight returns the end of the word at or after an offset. From the end of a line it returns the start of the next
// line.
func (t Text) wordRight(offset int) int {
	if t.classAfter(offset) == classLineEnd {
		return t.Next(offset)
	}

	for offset < t.Len() && t.classAfter(offset) == classBlank {
		offset = t.Next(offset)
	}

	return t.runRight(offset)
}

// wordLeft returns the start of the word at or before an offset. From the start of a line it returns the end of the
// previous line.
func (t Text) wordLeft(offset int) int {
	if p := t.Prev(offset); p < offset && t.classAfter(p) == classLineEnd {
		return p
	}

	for p := t.Prev(offset); p < offset && t.classAfter(p) == classBlank; p = t.Prev(offset) {
		offset = p
	}

	return t.runLeft(offset)
}

// runRight returns the end of the run of characters of one class that starts at an offset.
func (t Text) runRight(offset int) int {
	c := t.classAfter(offset)
	for offset < t.Len() && c != classLineEnd && t.classAfter(offset) == c {
		offset = t.Next(offset)
	}
	return offset
}

// runLeft returns the start of the run of characters of one class that ends at an offset.
func (t Text) runLeft(offset int) int {
	p := t.Prev(offset)
	c := t.classAfter(p)
	for p < offset && c != classLineEnd && t.classAfter(p) == c {
		offset = p
		p = t.Prev(p)
	}

	return offset
}

// WordAt returns the word that contains an offset or ends there. Runs of blanks or of punctuation count as words.
func (t Text) WordAt(offset int) source.Span {
	offset = t.clamp(offset)
	after := t.classAfter(offset)
	if (offset == t.Len() || after != classWord) && offset > 0 && t.classAfter(t.Prev(offset)) == classWord {
		return source.Span{Start: t.runLeft(offset), End: offset}
	}
	if offset == t.Len() || after == classLineEnd {
		return source.Span{Start: offset, End: offset}
	}

	end := t.runRight(offset)
	return source.Span{Start: t.runLeft(end), End: end}
}

// Indent returns the run of blanks at the start of a line.
func (t Text) Indent(line int) string {
	s := t.Line(line)
	return s[:len(s)-len(strings.TrimLeft(s, " \t"))]
}
