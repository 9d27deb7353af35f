package vim

import (
	"strings"

	"github.com/roboconf/workbench/model/source"
)

// textObject returns the span of a text object such as iw or a{ at an offset. whole is true if it consists of whole
// lines.
func (g motionText) object(at int, act string) (s source.Span, whole, ok bool) {
	around := act[0] == 'a'
	switch kind := act[1]; kind {
	case 'w', 'W':
		return g.wordObject(at, kind == 'W', around), false, true
	case '"', '\'', '`':
		s, ok = g.quoted(at, kind, around)
		return s, false, ok
	case 'b':
		return g.bracketed(at, '(', around)
	case 'B':
		return g.bracketed(at, '{', around)
	default:
		return g.bracketed(at, pairs[strings.IndexByte(pairs, kind)&^1], around)
	}
}

// wordObject returns the word at an offset, or the blanks there. With around, it includes the blanks after it, or
// before it if there are none.
func (g motionText) wordObject(at int, big, around bool) source.Span {
	start := g.lineStart(at)
	end := g.lineEnd(at)
	from, to := g.run(min(at, end), start, end, big)

	if !around {
		return source.Span{Start: from, End: to}
	}

	if _, next := g.run(to, to, end, big); next > to && (g.classAt(to, big) == blank || g.classAt(from, big) == blank) {
		return source.Span{Start: from, End: next}
	}

	for from > start && g.classAt(g.Prev(from), big) == blank && strings.TrimSpace(g.s[start:from]) != "" {
		from = g.Prev(from)
	}

	return source.Span{Start: from, End: to}
}

// run returns the characters of one class around an offset, within a line.
func (g motionText) run(at, start, end int, big bool) (from, to int) {
	c := g.classAt(at, big)
	for from = at; from > start && g.classAt(g.Prev(from), big) == c; {
		from = g.Prev(from)
	}

	for to = at; to < end && g.classAt(to, big) == c; {
		to = g.Next(to)
	}

	return from, to
}

// quotedObject returns the quoted string at an offset, or else the next quoted string in the line.
func (g motionText) quoted(at int, quote byte, around bool) (source.Span, bool) {
	start := g.lineStart(at)
	end := g.lineEnd(at)
	open := -1
	for i := start; i < end; i++ {
		switch {
		case g.s[i] == '\\':
			i++

		case g.s[i] != quote:

		case open < 0:
			open = i

		case i >= at:
			if !around {
				return source.Span{Start: open + 1, End: i}, true
			}

			to := i + 1
			for to < end && (g.s[to] == ' ' || g.s[to] == '\t') {
				to++
			}

			return source.Span{Start: open, End: to}, true

		default:
			open = -1
		}
	}

	return source.Span{}, false
}

// bracketObject returns the text between the brackets around an offset. If the text fills whole lines, the span
// consists of these lines.
func (g motionText) bracketed(at int, open byte, around bool) (s source.Span, whole, ok bool) {
	shut := pairs[strings.IndexByte(pairs, open)+1]
	depth := 0
	for from := min(at, len(g.s)-1); from >= 0; from-- {
		switch {
		case g.s[from] == shut && from != at:
			depth++

		case g.s[from] == open && depth > 0:
			depth--

		case g.s[from] == open:
			to, found := g.partner(from)
			if !found {
				return s, false, false
			}

			if around {
				return source.Span{Start: from, End: to + 1}, false, true
			}

			first := g.LineOf(from)
			last := g.LineOf(to)
			own := strings.TrimSpace(g.s[from+1:g.lineEnd(from)]) == "" && g.firstWord(last) == to
			if own && last > first+1 {
				return source.Span{Start: g.LineStart(first + 1), End: g.LineStart(last)}, true, true
			}

			return source.Span{Start: from + 1, End: to}, false, true
		}
	}

	return s, false, false
}
