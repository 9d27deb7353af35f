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

func groundOf(b *text.Buffer) motionText { return motionText{b.Text(), b.String()} }

// class is a class of characters. Words end where the class changes.
type class uint8

const (
	blank class = iota
	word
	sign
)

// classAt returns the class of the character at an offset. For big words, all characters but blanks have the same
// class.
func (g motionText) classAt(at int, big bool) class {
	r, _ := utf8.DecodeRuneInString(g.s[at:])
	switch {
	case at >= len(g.s) || unicode.IsSpace(r):
		return blank
	case big || r == '_' || unicode.IsLetter(r) || unicode.IsDigit(r) || unicode.IsMark(r):
		return word
	}

	return sign
}

// emptyLine reports whether an empty line starts at an offset.
func (g motionText) emptyLine(at int) bool {
	return at < len(g.s) && (at == 0 || g.s[at-1] == '\n') && (g.s[at] == '\n' || strings.HasPrefix(g.s[at:], "\r\n"))
}

// wordRight returns the start of the next word. An empty line counts as a word.
func (g motionText) wordRight(at int, big bool) int {
	if c := g.classAt(at, big); c != blank {
		for at < len(g.s) && g.classAt(at, big) == c {
			at = g.Next(at)
		}
	} else if at < len(g.s) {
		at = g.Next(at)
	}

	for at < len(g.s) && g.classAt(at, big) == blank && !g.emptyLine(at) {
		at = g.Next(at)
	}

	return at
}

// wordLeft returns the start of the current word, or of the previous word.
func (g motionText) wordLeft(at int, big bool) int {
	at = g.Prev(at)
	for at > 0 && g.classAt(at, big) == blank && !g.emptyLine(at) {
		at = g.Prev(at)
	}

	for c := g.classAt(at, big); at > 0 && c != blank && g.classAt(g.Prev(at), big) == c; {
		at = g.Prev(at)
	}

	return at
}

// wordEnd returns the last character of the current word, or of the next word.
func (g motionText) wordEnd(at int, big bool) int {
	at = g.Next(at)
	for at < len(g.s) && g.classAt(at, big) == blank {
		at = g.Next(at)
	}

	for c := g.classAt(at, big); at < len(g.s) && c != blank && g.classAt(g.Next(at), big) == c; {
		at = g.Next(at)
	}

	return at
}

// lineStart and lineEnd return the ends of the line that contains an offset.
func (g motionText) lineStart(at int) int { return g.LineStart(g.LineOf(at)) }
func (g motionText) lineEnd(at int) int   { return g.LineSpan(g.LineOf(at)).End }

// firstWord returns the offset of the first non-blank character of a line.
func (g motionText) firstWord(line int) int { return g.LineStart(line) + len(g.Indent(line)) }

// findChar returns the n-th occurrence of a character in the line, starting at an offset. For t and T it returns the
// offset next to the occurrence. If the search is repeated, an occurrence directly next to the cursor is skipped.
func (g motionText) search(at int, c command, again bool) (int, bool) {
	start := g.lineStart(at)
	end := g.lineEnd(at)

	right := c.act == "f" || c.act == "t"
	beside := c.act == "t" || c.act == "T"
	from := at
	if again && beside {
		from = g.Prev(at)
		if right {
			from = g.Next(at)
		}
	}

	for range c.times() {
		i := -1
		if right {
			next := min(g.Next(from), end)
			i = after(next, strings.Index(g.s[next:end], c.arg))
		} else {
			i = after(start, strings.LastIndex(g.s[start:max(from, start)], c.arg))
		}

		if i < 0 {
			return at, false
		}

		from = i
	}

	switch {
	case beside && right:
		from = g.Prev(from)
	case beside:
		from = g.Next(from)
	}

	return from, true
}

// absoluteIndex converts an index in the text after an offset to an index in the whole text. -1 stays -1.
func after(offset, found int) int {
	if found < 0 {
		return -1
	}
	return offset + found
}

// bracketPairs lists each opening bracket with its closing bracket.
const pairs = "(){}[]<>"

// matchingBracket returns the bracket that matches the bracket at an offset.
func (g motionText) partner(at int) (int, bool) {
	i := strings.IndexByte(pairs, g.s[at])
	if i < 0 {
		return at, false
	}

	way := 1 - 2*(i%2)
	depth := 0
	for n := at; n >= 0 && n < len(g.s); n += way {
		switch g.s[n] {
		case pairs[i]:
			depth++
		case pairs[i^1]:
			depth--
			if depth == 0 {
				return n, true
			}
		}
	}

	return at, false
}

// matchNextBracket finds the first bracket of the line from an offset on, and returns its matching bracket.
func (g motionText) match(at int) (int, bool) {
	i := strings.IndexAny(g.s[at:g.lineEnd(at)], "(){}[]")
	if i < 0 {
		return at, false
	}
	return g.partner(at + i)
}

// paragraph returns the next or previous empty line after a paragraph.
func (g motionText) paragraph(at, way int) int {
	line := g.LineOf(at)
	filled := false
	for ; line >= 0 && line < g.Lines(); line += way {
		empty := strings.TrimSpace(g.Line(line)) == ""
		if empty && filled {
			return g.LineStart(line)
		}
		filled = filled || !empty
	}

	if way < 0 {
		return 0
	}

	return g.Len()
}

// extent defines how much text an operator affects with a motion.
type extent uint8

const (
	before extent = iota // up to the target, but not including it
	onto                 // including the character at the target
	lines                // whole lines
)

// extents lists the motions that are not exclusive.
var extents = map[string]extent{
	"e":  onto,
	"E":  onto,
	"%":  onto,
	"f":  onto,
	"t":  onto,
	"j":  lines,
	"k":  lines,
	"G":  lines,
	"gg": lines,
}

// motionTarget returns the target of a motion, or false if there is none.
func (g motionText) lead(at int, c command) (int, bool) {
	switch c.act {
	case "0":
		return g.lineStart(at), true
	case "^":
		return g.firstWord(g.LineOf(at)), true
	case "$":
		return g.lineEnd(g.LineStart(min(g.LineOf(at)+c.times()-1, g.Lines()-1))), true
	case "G", "gg":
		line := c.count - 1
		if c.count == 0 && c.act == "G" {
			line = g.Lines() - 1
		}
		return g.firstWord(max(0, min(line, g.Lines()-1))), true
	case "%":
		return g.match(at)
	case "f", "F", "t", "T":
		return g.search(at, c, false)
	}

	to := at
	for range c.times() {
		next := g.step(to, c.act)
		if next == to {
			break
		}
		to = next
	}

	return to, true
}

// step returns the target of one step of a motion that can be repeated.
func (g motionText) step(at int, act string) int {
	switch act {
	case "h":
		return max(g.Prev(at), g.lineStart(at))
	case "l":
		return min(g.Next(at), g.lineEnd(at))
	case "w", "W":
		return g.wordRight(at, act == "W")
	case "b", "B":
		return g.wordLeft(at, act == "B")
	case "e", "E":
		return g.wordEnd(at, act == "E")
	case "{":
		return g.paragraph(at, -1)
	case "}":
		return g.paragraph(at, 1)
	}

	return at
}
