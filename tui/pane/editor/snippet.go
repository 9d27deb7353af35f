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
	stops []stop // in the order in which they are filled in
}

// tabStop is a placeholder of a snippet, with the span of its default text.
type stop struct {
	number int // 0 is the final position
	span   source.Span
}

// parseSnippet parses a text with placeholders. A backslash escapes the next character.
func parseSnippet(s string) snippet {
	var b strings.Builder
	var out snippet
	for i := 0; i < len(s); {
		number, word, end, ok := placeholder(s, i)
		switch {
		case ok:
			from := b.Len()
			b.WriteString(word)
			out.stops = append(out.stops, stop{number, source.Span{Start: from, End: b.Len()}})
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

	if out.stops != nil && !slices.ContainsFunc(out.stops, func(s stop) bool { return s.number == 0 }) {
		// the final position of the cursor
		out.stops = append(out.stops, stop{0, source.Span{Start: b.Len(), End: b.Len()}})
	}

	slices.SortStableFunc(out.stops, func(a, b stop) int { return a.order() - b.order() })
	return out
}

// order returns the sort key of a placeholder; 0 comes last.
func (s stop) order() int {
	if s.number == 0 {
		return 1 << 30
	}
	return s.number
}

// placeholder parses $1, ${1} or ${1:word} at an offset.
func placeholder(s string, i int) (number int, word string, end int, ok bool) {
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
func (s snippet) indented(lineEnd, by string) snippet {
	end := lineEnd + by
	if end == "\n" || !strings.Contains(s.text, "\n") {
		return s
	}

	shift := func(at int) int { return at + (len(end)-1)*strings.Count(s.text[:at], "\n") }
	out := snippet{text: strings.ReplaceAll(s.text, "\n", end)}
	for _, st := range s.stops {
		out.stops = append(out.stops, stop{
			st.number, source.Span{Start: shift(st.span.Start), End: shift(st.span.End)},
		})
	}

	return out
}

// activeSnippet holds the placeholders of an inserted snippet that are still to be filled in. The zero value contains
// none.
type stops struct {
	places []source.Span
	at     int
	size   int // the length of the text at the previous call
}

// activateAt returns the placeholders of a snippet that was inserted at an offset. A snippet without placeholders gets
// one at its end.
func (s snippet) at(offset int) stops {
	var out stops
	for _, st := range s.stops {
		out.places = append(out.places, st.span.Shift(offset))
	}

	if out.places == nil {
		end := offset + len(s.text)
		out.places = []source.Span{{Start: end, End: end}}
	}

	return out
}

// selectCurrent selects the current placeholder. Reaching the last placeholder finishes the snippet.
func (s *stops) show(b *text.Buffer) {
	place := s.places[s.at]
	b.Select(place)
	s.size = b.Text().Len()

	if s.at == len(s.places)-1 {
		*s = stops{}
	}
}

// trackEdit adjusts the placeholders after an edit in the current placeholder. The snippet is finished if the cursor
// has left that placeholder.
func (s *stops) follow(b *text.Buffer) {
	if s.places == nil {
		return
	}

	grown := b.Text().Len() - s.size
	s.size += grown

	now := s.places[s.at]
	for i, p := range s.places {
		if i != s.at && p.Start >= now.End {
			s.places[i] = p.Shift(grown)
		}
	}

	now.End += grown
	s.places[s.at] = now
	if c := b.Cursor().Span(); now.End < now.Start || c.Start < now.Start || c.End > now.End {
		*s = stops{}
	}
}

// next moves to the next placeholder. It returns false if there is none.
func (s *stops) next(b *text.Buffer) bool {
	if s.places == nil {
		return false
	}

	s.at++
	s.show(b)
	return true
}

// overtypeLength returns the length of the text between the current and the next placeholder if the user types exactly
// this text, such as the semicolon of a snippet. The caller then moves over the text instead of inserting it again.
// Otherwise it returns 0.
func (s *stops) past(b *text.Buffer, typed string) int {
	if s.places == nil || s.at+1 >= len(s.places) || !b.Cursor().Empty() {
		return 0
	}

	from := s.places[s.at].End
	to := s.places[s.at+1].Start
	if b.Cursor().Head != from || to < from || typed == "" ||
		b.Text().Slice(source.Span{Start: from, End: to}) != typed {
		return 0
	}

	return to - from
}

// newlineWouldSplit reports whether a line break would delete the current placeholder, or separate it from the rest of
// its line.
func (s *stops) splits(b *text.Buffer) bool {
	place := s.places[s.at]
	cursor := b.Cursor().Span()
	if cursor == place && place.Len() > 0 {
		return true
	}

	rest, _, _ := strings.Cut(s.between(b), "\n")
	return cursor.Len() == 0 && cursor.End == place.End && strings.TrimSpace(rest) != ""
}

// endsLine reports whether only the end of the snippet follows the current placeholder, on the same line.
func (s *stops) endsLine(b *text.Buffer) bool {
	return s.at+2 == len(s.places) && s.places[s.at+1].Start >= s.places[s.at].End &&
		!strings.Contains(s.between(b), "\n")
}

// textToNextStop returns the text between the current placeholder and the next placeholder.
func (s *stops) between(b *text.Buffer) string {
	from := s.places[s.at].End
	return b.Text().Slice(source.Span{Start: from, End: max(from, s.places[s.at+1].Start)})
}
