package vim

import (
	"strings"

	"github.com/roboconf/workbench/model/source"
)

// textObject returns the span of a text object such as iw or a{ at an offset. whole is true if it consists of whole
// lines.
func (txt motionText) textObject(at int, act string) (s source.Span, whole, ok bool) {
	around := act[0] == 'a'
	switch kind := act[1]; kind {
	case 'w', 'W':
		return txt.wordObject(at, kind == 'W', around), false, true
	case '"', '\'', '`':
		s, ok = txt.quotedObject(at, kind, around)
		return s, false, ok
	case 'b':
		return txt.bracketObject(at, '(', around)
	case 'B':
		return txt.bracketObject(at, '{', around)
	default:
		return txt.bracketObject(at, bracketPairs[strings.IndexByte(bracketPairs, kind)&^1], around)
	}
}

// wordObject returns the word at an offset, or the blanks there. With around, it includes the blanks after it, or
// before it if there are none.
func (txt motionText) wordObject(at int, big, around bool) source.Span {
	start := txt.lineStart(at)
	end := txt.lineEnd(at)
	from, to := txt.classRun(min(at, end), start, end, big)

	if !around {
		return source.Span{Start: from, End: to}
	}

	if _, next := txt.classRun(to, to, end, big); next > to &&
		(txt.classAt(to, big) == classBlank || txt.classAt(from, big) == classBlank) {
		return source.Span{Start: from, End: next}
	}

	for from > start && txt.classAt(txt.Prev(from), big) == classBlank && strings.TrimSpace(txt.s[start:from]) != "" {
		from = txt.Prev(from)
	}

	return source.Span{Start: from, End: to}
}

// classRun returns the characters of one class around an offset, within a line.
func (txt motionText) classRun(at, start, end int, big bool) (from, to int) {
	c := txt.classAt(at, big)
	for from = at; from > start && txt.classAt(txt.Prev(from), big) == c; {
		from = txt.Prev(from)
	}

	for to = at; to < end && txt.classAt(to, big) == c; {
		to = txt.Next(to)
	}

	return from, to
}

// quotedObject returns the quoted string at an offset, or else the next quoted string in the line.
func (txt motionText) quotedObject(at int, quote byte, around bool) (source.Span, bool) {
	start := txt.lineStart(at)
	end := txt.lineEnd(at)
	open := -1
	for i := start; i < end; i++ {
		switch {
		case txt.s[i] == '\\':
			i++

		case txt.s[i] != quote:

		case open < 0:
			open = i

		case i >= at:
			if !around {
				return source.Span{Start: open + 1, End: i}, true
			}

			to := i + 1
			for to < end && (txt.s[to] == ' ' || txt.s[to] == '\t') {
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
func (txt motionText) bracketObject(at int, open byte, around bool) (s source.Span, whole, ok bool) {
	shut := bracketPairs[strings.IndexByte(bracketPairs, open)+1]
	depth := 0
	for from := min(at, len(txt.s)-1); from >= 0; from-- {
		switch {
		case txt.s[from] == shut && from != at:
			depth++

		case txt.s[from] == open && depth > 0:
			depth--

		case txt.s[from] == open:
			to, found := txt.matchingBracket(from)
			if !found {
				return s, false, false
			}

			if around {
				return source.Span{Start: from, End: to + 1}, false, true
			}

			first := txt.LineOf(from)
			last := txt.LineOf(to)
			own := strings.TrimSpace(txt.s[from+1:txt.lineEnd(from)]) == "" && txt.firstNonBlank(last) == to
			if own && last > first+1 {
				return source.Span{Start: txt.LineStart(first + 1), End: txt.LineStart(last)}, true, true
			}

			return source.Span{Start: from + 1, End: to}, false, true
		}
	}

	return s, false, false
}
