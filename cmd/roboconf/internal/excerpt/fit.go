package excerpt

import (
	"strings"

	"github.com/rivo/uniseg"
)

// gutterWidth is the width of the margin before a source line: its number, a bar and a space.
const gutterWidth = 8

// nonBreakingMark temporarily replaces the spaces between words of one colour, so that they are not wrapped. No
// sentence contains this character.
const nonBreakingMark = "\x00"

// wrap breaks a text between words to fit the width. The first line starts at the given column, and the following lines
// begin with indent.
func (e *excerpt) wrap(text string, column int, indent string) string {
	text = shortenLongWords(text)

	if e.options.Width <= len(indent)+minTextWidth {
		return text
	}

	var b strings.Builder
	for i, word := range strings.Split(text, " ") {
		width := uniseg.StringWidth(word)
		switch {
		case i == 0:
		case column+1+width > e.options.Width:
			b.WriteString("\n" + indent)
			column = len(indent)
		default:
			b.WriteByte(' ')
			column++
		}

		b.WriteString(word)
		column += width
	}

	return b.String()
}

// minTextWidth is the number of columns that must be left beside the indentation. With fewer, a text is not wrapped or
// cropped.
const minTextWidth = 20

// cropLine returns the part of a line around the columns [start, end) that fits into room columns, and the position of
// that range in the result. An ellipsis replaces the omitted text.
func cropLine(line string, start, end, room int) (shown string, from, to int) {
	width := uniseg.StringWidth(line)
	if width <= room || room < minTextWidth {
		return line, start, end
	}

	left := 0
	if end > room-1 {
		left = min(max(0, start-room/3), width-room)
	}

	right := left + room

	if left > 0 {
		left++
	}
	if right < width {
		right--
	}

	var b strings.Builder
	shift := 0
	if left > 0 {
		b.WriteString("…")
		shift = left - 1
	}

	column := 0
	for rest, state := line, -1; rest != ""; {
		var cluster string
		var cells int
		cluster, rest, cells, state = uniseg.FirstGraphemeClusterInString(rest, state)
		switch {
		case column >= left && column+cells <= right:
			b.WriteString(cluster)
		case column < left && column+cells > left, column < right && column+cells > right:
			// A wide character crosses the edge.
			b.WriteByte(' ')
		}

		column += cells
	}

	if right < width {
		b.WriteString("…")
	}

	return b.String(), max(start, left) - shift, max(min(end, right), max(start, left)) - shift
}

// shortenLongWords shortens the words of a sentence that are too long to read, such as a name of several megabytes.
func shortenLongWords(sentence string) string {
	const limit = 2000
	if len(sentence) <= limit {
		return sentence
	}

	words := strings.Split(sentence, " ")
	for i, w := range words {
		if len(w) > limit/10 {
			words[i] = strings.ToValidUTF8(w[:limit/10], "") + "…"
		}
	}

	return strings.Join(words, " ")
}
