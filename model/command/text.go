package command

import (
	"strings"

	"github.com/roboconf/workbench/model/source"
)

// mappedText is a part of a line after lines were joined and variables replaced, with the position in the file of each
// of its bytes.
type mappedText struct {
	// s is what the parser reads. The bytes of parameters and events are masked in it, so that they are never taken for
	// syntax. raw is the real text, with the same offsets.
	s, raw string
	// spans holds the position in the file of each byte.
	spans []source.Span
	// emptyOffset is the position in the file of an empty text.
	emptyOffset int
}

// value is the text of a variable, in the masked and the raw form of a mappedText.
type value struct{ s, raw string }

// maskByte stands for a byte that has no meaning for the parser.
const maskByte = '\x01'

// literalValue returns a value that is read like the text of a script.
func literalValue(s string) value { return value{s, s} }

// opaqueValue returns a value that is never read as syntax. Its slashes stay visible, because it may be a path.
func opaqueValue(raw string) value {
	s := []byte(raw)
	for i, c := range s {
		if c != '/' {
			s[i] = maskByte
		}
	}
	return value{string(s), raw}
}

// Part is a piece of an instruction with its position in the file. The value of a variable has the position of the
// variable.
type Part struct {
	Text string
	Span source.Span
}

func isBlank(c byte) bool { return c == ' ' || ('\t' <= c && c <= '\r') }

// slice returns a part of the text.
func (t mappedText) slice(start, end int) mappedText {
	here := t.emptyOffset
	switch {
	case start < len(t.spans):
		here = t.spans[start].Start
	case len(t.spans) > 0:
		here = t.spans[len(t.spans)-1].End
	}

	return mappedText{t.s[start:end], t.raw[start:end], t.spans[start:end], here}
}

// pathStart returns where a path can start, or -1 if there is none. A variable that is not replaced may be a path.
func (t mappedText) pathStart() int {
	slash := strings.IndexByte(t.s, '/')
	if open := strings.Index(t.s, "$("); open >= 0 && (slash < 0 || open < slash) {
		return open
	}
	return slash
}

func (t mappedText) sliceFrom(start int) mappedText { return t.slice(start, len(t.s)) }

func (t mappedText) span() source.Span {
	if len(t.spans) == 0 {
		return source.Span{Start: t.emptyOffset, End: t.emptyOffset}
	}
	return source.Span{Start: t.spans[0].Start, End: t.spans[len(t.spans)-1].End}
}

func (t mappedText) trim() mappedText {
	start := 0
	end := len(t.s)
	for start < end && isBlank(t.s[start]) {
		start++
	}

	for end > start && isBlank(t.s[end-1]) {
		end--
	}

	return t.slice(start, end)
}

// part returns the trimmed text with its place. Invalid bytes are replaced.
func (t mappedText) part() Part {
	t = t.trim()
	return Part{strings.ToValidUTF8(t.raw, "?"), t.span()}
}

// split returns the real pieces of the text around a separator that is not part of a masked value.
func (t mappedText) split(separator string) (pieces []string) {
	at := 0
	for piece := range strings.SplitSeq(t.s, separator) {
		pieces = append(pieces, t.raw[at:at+len(piece)])
		at += len(piece) + len(separator)
	}
	return pieces
}

// cutKeyword removes a keyword and the blanks before it from the start of the text; letter case does not matter
// (CMD-6).
func (t mappedText) cutKeyword(name string) (word, rest mappedText, ok bool) {
	start := 0
	for start < len(t.s) && isBlank(t.s[start]) {
		start++
	}

	end := start + len(name)
	if end > len(t.s) || !strings.EqualFold(t.s[start:end], name) || (end < len(t.s) && !isBlank(t.s[end])) {
		return mappedText{}, t, false
	}

	return t.slice(start, end), t.sliceFrom(end), true
}

// findSeparator returns the offset of the first or last keyword between blanks, or at the end of the text (CMD-16). It
// returns -1 if there is none.
func (t mappedText) findSeparator(name string, last bool) int {
	found := -1
	for i := 1; i+len(name) <= len(t.s); i++ {
		end := i + len(name)
		if isBlank(t.s[i-1]) && strings.EqualFold(t.s[i:end], name) && (end == len(t.s) || isBlank(t.s[end])) {
			found = i
			if !last {
				break
			}
		}
	}

	return found
}

// lastLooseKeyword returns the last offset of a keyword, which need not be preceded by a blank. It returns -1 if there
// is none.
func (t mappedText) lastLooseKeyword(name string) int {
	for i := len(t.s) - len(name); i >= 0; i-- {
		end := i + len(name)
		if strings.EqualFold(t.s[i:end], name) && (end == len(t.s) || isBlank(t.s[end])) {
			return i
		}
	}
	return -1
}

// variableSpans returns the spans of all $(...) in the text, both nested and enclosing ones.
func (t mappedText) variableSpans() (found []source.Span) {
	end := 0 // This is the end of the previous variable. A variable that starts inside it ends there too.
	for at := 0; ; {
		n := strings.Index(t.s[at:], "$(")
		if n < 0 {
			return found
		}

		start := at + n
		if start >= end {
			length := strings.IndexByte(t.s[start:], ')')
			if length < 0 {
				return found
			}
			end = start + length + 1
		}

		found = append(found, source.Span{Start: start, End: end})
		at = start + 2
	}
}

// outermostSpans leaves out the variables that start inside another one.
func outermostSpans(variables []source.Span) (kept []source.Span) {
	end := 0
	for _, v := range variables {
		if v.Start >= end {
			kept = append(kept, v)
			end = v.End
		}
	}

	return kept
}

// replaceVariables replaces variables by their values. lookup returns false for an unknown name, and names are at most
// limit bytes long. Values are not searched for variables again (CMD-30).
func (t mappedText) replaceVariables(limit int, lookup func(name string, at source.Span) (value, bool)) mappedText {
	var out mappedText
	var b, raw strings.Builder
	at := 0
	for _, v := range t.variableSpans() {
		if v.Start < at || v.Len() > limit+len("$()") {
			continue
		}

		span := t.slice(v.Start, v.End).span()
		given, known := lookup(t.s[v.Start+2:v.End-1], span)
		if !known {
			continue
		}

		b.WriteString(t.s[at:v.Start] + given.s)
		raw.WriteString(t.raw[at:v.Start] + given.raw)

		out.spans = append(out.spans, t.spans[at:v.Start]...)
		for range len(given.s) {
			out.spans = append(out.spans, span)
		}

		at = v.End
	}

	if at == 0 {
		return t
	}

	out.s = b.String() + t.s[at:]
	out.raw = raw.String() + t.raw[at:]
	out.emptyOffset = t.span().End
	out.spans = append(out.spans, t.spans[at:]...)

	return out
}
