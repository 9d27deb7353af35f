package vim

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/roboconf/workbench/editor/text"
)

// motionText is a text in which motions are computed.
type motionText struct {
	text.Text
	s string // the whole text as one string
}

func newMotionText(b *text.Buffer) motionText { return motionText{b.Text(), b.String()} }

// charClass is a class of characters. Words end where the class changes.
type charClass uint8

const (
	classBlank charClass = iota
	classWord
	classPunctuation
)

// classAt returns the class of the character at an offset. For big words, all characters but blanks have the same
// class.
func (txt motionText) classAt(at int, big bool) charClass {
	r, _ := utf8.DecodeRuneInString(txt.s[at:])
	switch {
	case at >= len(txt.s) || unicode.IsSpace(r):
		return classBlank
	case big || r == '_' || unicode.IsLetter(r) || unicode.IsDigit(r) || unicode.IsMark(r):
		return classWord
	}

	return classPunctuation
}

// isEmptyLine reports whether an empty line starts at an offset.
func (txt motionText) isEmptyLine(at int) bool {
	return at < len(txt.s) && (at == 0 || txt.s[at-1] == '\n') &&
		(txt.s[at] == '\n' || strings.HasPrefix(txt.s[at:], "\r\n"))
}

// wordRight returns the start of the next word. An empty line counts as a word.
func (txt motionText) wordRight(at int, big bool) int {
	if c := txt.classAt(at, big); c != classBlank {
		for at < len(txt.s) && txt.classAt(at, big) == c {
			at = txt.Next(at)
		}
	} else if at < len(txt.s) {
		at = txt.Next(at)
	}

	for at < len(txt.s) && txt.classAt(at, big) == classBlank && !txt.isEmptyLine(at) {
		at = txt.Next(at)
	}

	return at
}

// wordLeft returns the start of the current word, or of the previous word.
func (txt motionText) wordLeft(at int, big bool) int {
	at = txt.Prev(at)
	for at > 0 && txt.classAt(at, big) == classBlank && !txt.isEmptyLine(at) {
		at = txt.Prev(at)
	}

	for c := txt.classAt(at, big); at > 0 && c != classBlank && txt.classAt(txt.Prev(at), big) == c; {
		at = txt.Prev(at)
	}

	return at
}

// wordEnd returns the last character of the current word, or of the next word.
func (txt motionText) wordEnd(at int, big bool) int {
	at = txt.Next(at)
	for at < len(txt.s) && txt.classAt(at, big) == classBlank {
		at = txt.Next(at)
	}

	for c := txt.classAt(at, big); at < len(txt.s) && c != classBlank && txt.classAt(txt.Next(at), big) == c; {
		at = txt.Next(at)
	}

	return at
}

// lineStart and lineEnd return the ends of the line that contains an offset.
func (txt motionText) lineStart(at int) int { return txt.LineStart(txt.LineOf(at)) }
func (txt motionText) lineEnd(at int) int   { return txt.LineSpan(txt.LineOf(at)).End }

// firstNonBlank returns the offset of the first non-blank character of a line.
func (txt motionText) firstNonBlank(line int) int { return txt.LineStart(line) + len(txt.Indent(line)) }

// findChar returns the n-th occurrence of a character in the line, starting at an offset. For t and T it returns the
// offset next to the occurrence. If the search is repeated, an occurrence directly next to the cursor is skipped.
func (txt motionText) findChar(at int, c command, repeated bool) (int, bool) {
	start := txt.lineStart(at)
	end := txt.lineEnd(at)

	right := c.action == "f" || c.action == "t"
	beside := c.action == "t" || c.action == "T"
	from := at
	if repeated && beside {
		from = txt.Prev(at)
		if right {
			from = txt.Next(at)
		}
	}

	for range c.repeatCount() {
		i := -1
		if right {
			next := min(txt.Next(from), end)
			i = absoluteIndex(next, strings.Index(txt.s[next:end], c.arg))
		} else {
			i = absoluteIndex(start, strings.LastIndex(txt.s[start:max(from, start)], c.arg))
		}

		if i < 0 {
			return at, false
		}

		from = i
	}

	switch {
	case beside && right:
		from = txt.Prev(from)
	case beside:
		from = txt.Next(from)
	}

	return from, true
}

// absoluteIndex converts an index in the text after an offset to an index in the whole text. -1 stays -1.
func absoluteIndex(offset, found int) int {
	if found < 0 {
		return -1
	}
	return offset + found
}

// bracketPairs lists each opening bracket with its closing bracket.
const bracketPairs = "(){}[]<>"

// matchingBracket returns the bracket that matches the bracket at an offset.
func (txt motionText) matchingBracket(at int) (int, bool) {
	i := strings.IndexByte(bracketPairs, txt.s[at])
	if i < 0 {
		return at, false
	}

	direction := 1 - 2*(i%2)
	depth := 0
	for n := at; n >= 0 && n < len(txt.s); n += direction {
		switch txt.s[n] {
		case bracketPairs[i]:
			depth++
		case bracketPairs[i^1]:
			depth--
			if depth == 0 {
				return n, true
			}
		}
	}

	return at, false
}

// matchNextBracket finds the first bracket of the line from an offset on, and returns its matching bracket.
func (txt motionText) matchNextBracket(at int) (int, bool) {
	i := strings.IndexAny(txt.s[at:txt.lineEnd(at)], "(){}[]")
	if i < 0 {
		return at, false
	}
	return txt.matchingBracket(at + i)
}

// paragraphBoundary returns the next or previous empty line after a paragraph.
func (txt motionText) paragraphBoundary(at, direction int) int {
	line := txt.LineOf(at)
	filled := false
	for ; line >= 0 && line < txt.Lines(); line += direction {
		empty := strings.TrimSpace(txt.Line(line)) == ""
		if empty && filled {
			return txt.LineStart(line)
		}
		filled = filled || !empty
	}

	if direction < 0 {
		return 0
	}

	return txt.Len()
}

// extent defines how much text an operator affects with a motion.
type extent uint8

const (
	extentExclusive extent = iota // up to the target, but not including it
	extentInclusive               // including the character at the target
	extentLinewise                // whole lines
)

// extents lists the motions that are not exclusive.
var extents = map[string]extent{
	"e":  extentInclusive,
	"E":  extentInclusive,
	"%":  extentInclusive,
	"f":  extentInclusive,
	"t":  extentInclusive,
	"j":  extentLinewise,
	"k":  extentLinewise,
	"G":  extentLinewise,
	"gg": extentLinewise,
}

// motionTarget returns the target of a motion, or false if there is none.
func (txt motionText) motionTarget(at int, c command) (int, bool) {
	switch c.action {
	case "0":
		return txt.lineStart(at), true
	case "^":
		return txt.firstNonBlank(txt.LineOf(at)), true
	case "$":
		return txt.lineEnd(txt.LineStart(min(txt.LineOf(at)+c.repeatCount()-1, txt.Lines()-1))), true
	case "G", "gg":
		line := c.count - 1
		if c.count == 0 && c.action == "G" {
			line = txt.Lines() - 1
		}
		return txt.firstNonBlank(max(0, min(line, txt.Lines()-1))), true
	case "%":
		return txt.matchNextBracket(at)
	case "f", "F", "t", "T":
		return txt.findChar(at, c, false)
	}

	to := at
	for range c.repeatCount() {
		next := txt.motionStep(to, c.action)
		if next == to {
			break
		}
		to = next
	}

	return to, true
}

// motionStep returns the target of one step of a motion that can be repeated.
func (txt motionText) motionStep(at int, act string) int {
	switch act {
	case "h":
		return max(txt.Prev(at), txt.lineStart(at))
	case "l":
		return min(txt.Next(at), txt.lineEnd(at))
	case "w", "W":
		return txt.wordRight(at, act == "W")
	case "b", "B":
		return txt.wordLeft(at, act == "B")
	case "e", "E":
		return txt.wordEnd(at, act == "E")
	case "{":
		return txt.paragraphBoundary(at, -1)
	case "}":
		return txt.paragraphBoundary(at, 1)
	}

	return at
}
