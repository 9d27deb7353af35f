package cell

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/charmbracelet/x/ansi"
)

// ascii contains each 7-bit character at its own index, so that cells share its memory.
var ascii = func() string {
	var b [128]byte
	for i := range b {
		b[i] = byte(i)
	}
	return string(b[:])
}()

// unprintablePlaceholder replaces characters that must not reach a terminal: control characters, invalid bytes, and
// marks that change the writing direction. It is ASCII, because every terminal supports that.
const unprintablePlaceholder = "?"

// nextGrapheme returns the first grapheme of a text, its representation on the screen, and its width.
func nextGrapheme(text string) (part, shown string, width int) {
	if text == "" {
		return "", "", 0
	}

	if b := text[0]; b >= ' ' && b < 0x7f && isFirstByteStandalone(text) {
		return text[:1], text[:1], 1
	}

	r, n := utf8.DecodeRuneInString(text)
	if r == '\t' {
		return text[:n], " ", 1
	}
	if !isPrintable(r) {
		return text[:n], unprintablePlaceholder, 1
	}

	cluster, width := ansi.FirstGraphemeCluster(text, ansi.WcWidth)
	for i, r := range cluster {
		if !isPrintable(r) { // invalid bytes may be part of a cluster
			cluster = cluster[:i]
			return cluster, cluster, ansi.WcWidth.StringWidth(cluster)
		}
	}

	return cluster, cluster, width
}

// Prepare builds the table of character widths, which go-runewidth would otherwise build during the first frame. It can
// run in another goroutine while an application is loaded.
func Prepare() { Width("─") }

// isPrintable reports whether a character can safely be sent to a terminal.
func isPrintable(r rune) bool {
	return r >= ' ' && (r < 0x7f || r >= 0xa0) && r != utf8.RuneError && !isBidiControl(r)
}

// isBidiControl reports whether a character changes the writing direction.
func isBidiControl(r rune) bool {
	return (r >= 0x202a && r <= 0x202e) || (r >= 0x2066 && r <= 0x2069) || r == 0x200e || r == 0x200f
}

// Width returns the number of columns of a text.
func Width(text string) int {
	w := 0
	for len(text) > 0 {
		if b := text[0]; b >= ' ' && b < 0x7f && isFirstByteStandalone(text) {
			w++
			text = text[1:]
			continue
		}

		part, _, n := nextGrapheme(text)
		w += n
		text = text[len(part):]
	}

	return w
}

// Graphemes calls yield with each grapheme of a text: its byte offset, its text and its width. The editor uses it to
// place its cursor where Put draws.
func Graphemes(text string, yield func(offset int, grapheme string, width int) bool) {
	for at := 0; at < len(text); {
		part, _, width := nextGrapheme(text[at:])
		if !yield(at, part, width) {
			return
		}
		at += len(part)
	}
}

// Cut shortens a text to w columns. If it removes something, the result ends with tail.
func Cut(text string, w int, tail string) string {
	if Width(text) <= w {
		return text
	}

	room := w - Width(tail)
	if room < 0 {
		return Cut(tail, max(w, 0), "")
	}

	end := 0
	Graphemes(text, func(offset int, g string, width int) bool {
		room -= width
		if room < 0 {
			return false
		}

		end = offset + len(g)
		return true
	})

	return text[:end] + tail
}

// CutStart shortens a text to w columns by removing its start. If it removes something, the result starts with head.
func CutStart(text string, w int, head string) string {
	excess := Width(text) - w
	if excess <= 0 {
		return text
	}

	excess += Width(head)
	start := len(text)
	Graphemes(text, func(offset int, _ string, width int) bool {
		if excess <= 0 {
			start = offset
			return false
		}
		excess -= width
		return true
	})

	return Cut(head, max(w, 0), "") + text[start:]
}

// Wrap splits a text into lines of at most w columns, between words if possible.
func Wrap(text string, w int) []string {
	if w <= 0 {
		return nil
	}

	var lines []string
	for _, line := range strings.Split(text, "\n") {
		lines = append(lines, wrapLine(line, w)...)
	}

	return lines
}

// Words splits a text at the spaces where a line may break. It does not split at a no-break space, nor at the spaces
// that French puts before : ; ? ! and inside of « ».
func Words(text string) (words []string) {
	isBlank := func(r rune) bool { return unicode.IsSpace(r) && r != '\u00a0' && r != '\u202f' }
	for word := range strings.FieldsFuncSeq(text, isBlank) {
		if last := len(words) - 1; last >= 0 && areInseparable(words[last], word) {
			words[last] += " " + word
		} else {
			words = append(words, word)
		}
	}

	return words
}

// areInseparable reports whether a line must not break between two words.
func areInseparable(before, after string) bool {
	return strings.HasSuffix(before, "«") || strings.Trim(after, ":;?!»,.)") == ""
}

// wrapLine wraps one line. It repeats the indentation on the following lines.
func wrapLine(text string, w int) []string {
	words := Words(text)
	indent := text[:len(text)-len(strings.TrimLeft(text, " "))]
	if len(indent) > w/2 {
		indent = ""
	}

	lines := []string(nil)
	line := indent
	for i, word := range words {
		if i > 0 && Width(line)+1+Width(word) > w {
			lines = append(lines, line)
			line = indent
		}

		if line != indent {
			line += " "
		}

		line += word
		for Width(line) > w {
			head := Cut(line, w, "")
			if head == "" {
				break
			}
			lines = append(lines, head)
			line = indent + line[len(head):]
		}
	}

	return append(lines, line)
}
