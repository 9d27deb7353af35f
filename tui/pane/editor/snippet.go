package editor

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/text"
	"github.com/roboconf/workbench/model/source"
)

// snippet is a text with placeholders such as ${1:name}. They are filled in by number, and $0 comes last.
type snippet struct {
	text  string
	stops []tabStop // in the order in which they are filled in
}

// tabStop is a placeholder of a snippet, with the span of its default text.
type tabStop struct {
	number int // 0 is the final position
	span   source.Span
}

// parseSnippet parses a text with placeholders. A backslash escapes the next character.
func parseSnippet(s string) snippet {
	var b strings.Builder
	var out snippet
	for i := 0; i < len(s); {
		number, word, end, ok := parsePlaceholder(s, i)
		switch {
		case ok:
			from := b.Len()
			b.WriteString(word)
			out.stops = append(out.stops, tabStop{number, source.Span{Start: from, End: b.Len()}})
			i = end
		case s[i] == '\\' && i+1 < len(s):
			b.WriteByte(s[i+1])
			i += 2
		default:
			b.WriteByte(s[i])
			i++
		}
	}

	out.text = b.String()

	if out.stops != nil && !slices.ContainsFunc(out.stops, func(s tabStop) bool { return s.number == 0 }) {
		// the final position of the cursor
		out.stops = append(out.stops, tabStop{0, source.Span{Start: b.Len(), End: b.Len()}})
	}

	slices.SortStableFunc(out.stops, func(a, b tabStop) int { return a.sortKey() - b.sortKey() })
	return out
}

// sortKey returns the sort key of a placeholder; 0 comes last.
func (s tabStop) sortKey() int {
	if s.number == 0 {
		return 1 << 30
	}
	return s.number
}

// parsePlaceholder parses $1, ${1} or ${1:word} at an offset.
func parsePlaceholder(s string, i int) (number int, word string, end int, ok bool) {
	if s[i] != '$' || i+1 >= len(s) {
		return 0, "", 0, false
	}

	braces := s[i+1] == '{'
	at := i + 1
	if braces {
		at++
	}

	from := at
	for at < len(s) && '0' <= s[at] && s[at] <= '9' && at-from < 4 {
		number = number*10 + int(s[at]-'0')
		at++
	}

	switch {
	case at == from:
		return 0, "", 0, false
	case !braces:
		return number, "", at, true
	}

	close := strings.IndexByte(s[at:], '}')
	if close < 0 {
		return 0, "", 0, false
	}

	word = strings.TrimPrefix(s[at:at+close], ":")
	return number, word, at + close + 1, true
}

// indented returns the snippet with indent added to all lines except the first, and with lineEnd as its line ending.
func (s snippet) indented(lineEnd, indent string) snippet {
	end := lineEnd + indent
	if end == "\n" || !strings.Contains(s.text, "\n") {
		return s
	}

	shift := func(at int) int { return at + (len(end)-1)*strings.Count(s.text[:at], "\n") }
	out := snippet{text: strings.ReplaceAll(s.text, "\n", end)}
	for _, st := range s.stops {
		out.stops = append(out.stops, tabStop{
			st.number, source.Span{Start: shift(st.span.Start), End: shift(st.span.End)},
		})
	}

	return out
}

// activeSnippet holds the placeholders of an inserted snippet that are still to be filled in. The zero value contains
// none.
type activeSnippet struct {
	placeholders []source.Span
	current      int
	textLen      int // the length of the text at the previous call
}

// activateAt returns the placeholders of a snippet that was inserted at an offset. A snippet without placeholders gets
// one at its end.
func (s snippet) activateAt(offset int) activeSnippet {
	var out activeSnippet
	for _, st := range s.stops {
		out.placeholders = append(out.placeholders, st.span.Shift(offset))
	}

	if out.placeholders == nil {
		end := offset + len(s.text)
		out.placeholders = []source.Span{{Start: end, End: end}}
	}

	return out
}

// selectCurrent selects the current placeholder. Reaching the last placeholder finishes the snippet.
func (s *activeSnippet) selectCurrent(b *text.Buffer) {
	place := s.placeholders[s.current]
	b.Select(place)
	s.textLen = b.Text().Len()

	if s.current == len(s.placeholders)-1 {
		*s = activeSnippet{}
	}
}

// trackEdit adjusts the placeholders after an edit in the current placeholder. The snippet is finished if the cursor
// has left that placeholder.
func (s *activeSnippet) trackEdit(b *text.Buffer) {
	if s.placeholders == nil {
		return
	}

	grown := b.Text().Len() - s.textLen
	s.textLen += grown

	now := s.placeholders[s.current]
	for i, p := range s.placeholders {
		if i != s.current && p.Start >= now.End {
			s.placeholders[i] = p.Shift(grown)
		}
	}

	now.End += grown
	s.placeholders[s.current] = now
	if c := b.Cursor().Span(); now.End < now.Start || c.Start < now.Start || c.End > now.End {
		*s = activeSnippet{}
	}
}

// next moves to the next placeholder. It returns false if there is none.
func (s *activeSnippet) next(b *text.Buffer) bool {
	if s.placeholders == nil {
		return false
	}

	s.current++
	s.selectCurrent(b)
	return true
}

// overtypeLength returns the length of the text between the current and the next placeholder if the user types exactly
// this text, such as the semicolon of a snippet. The caller then moves over the text instead of inserting it again.
// Otherwise it returns 0.
func (s *activeSnippet) overtypeLength(b *text.Buffer, typed string) int {
	if s.placeholders == nil || s.current+1 >= len(s.placeholders) || !b.Cursor().Empty() {
		return 0
	}

	from := s.placeholders[s.current].End
	to := s.placeholders[s.current+1].Start
	if b.Cursor().Head != from || to < from || typed == "" ||
		b.Text().Slice(source.Span{Start: from, End: to}) != typed {
		return 0
	}

	return to - from
}

// newlineWouldSplit reports whether a line break would delete the current placeholder, or separate it from the rest of
// its line.
func (s *activeSnippet) newlineWouldSplit(b *text.Buffer) bool {
	place := s.placeholders[s.current]
	cursor := b.Cursor().Span()
	if cursor == place && place.Len() > 0 {
		return true
	}

	rest, _, _ := strings.Cut(s.textToNextStop(b), "\n")
	return cursor.Len() == 0 && cursor.End == place.End && strings.TrimSpace(rest) != ""
}

// endsLine reports whether only the end of the snippet follows the current placeholder, on the same line.
func (s *activeSnippet) endsLine(b *text.Buffer) bool {
	return s.current+2 == len(s.placeholders) && s.placeholders[s.current+1].Start >= s.placeholders[s.current].End &&
		!strings.Contains(s.textToNextStop(b), "\n")
}

// textToNextStop returns the text between the current placeholder and the next placeholder.
func (s *activeSnippet) textToNextStop(b *text.Buffer) string {
	from := s.placeholders[s.current].End
	return b.Text().Slice(source.Span{Start: from, End: max(from, s.placeholders[s.current+1].Start)})
}
