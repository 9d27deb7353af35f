package editor

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/tui/theme"
)

// lineHighlighter highlights a text line by line. It keeps state between lines, for example for an open string.
type lineHighlighter interface {
	// highlightLine appends the highlights of the line l, which starts at the offset at.
	highlightLine(highlights []highlight, l string, at int) []highlight
}

// highlightByLine returns the highlights for a range of the text. The whole text is highlighted once for each version.
func (t *tab) highlightByLine(window source.Span, s lineHighlighter) []highlight {
	if version := t.buf.Version() + 1; t.highlights.version != version {
		t.highlights.wholeText = highlightText(t.highlights.wholeText[:0], t.buf.String(), s)
		t.highlights.version = version
	}

	all := t.highlights.wholeText
	first, _ := slices.BinarySearchFunc(all, window.Start, func(a highlight, at int) int { return a.span.End - at })
	last, _ := slices.BinarySearchFunc(all, window.End, func(a highlight, at int) int { return a.span.Start - at })

	return all[first:max(first, last)]
}

// highlightText appends the highlights of a whole text.
func highlightText(highlights []highlight, text string, s lineHighlighter) []highlight {
	at := 0
	for l := range strings.Lines(text) {
		highlights = s.highlightLine(highlights, strings.TrimRight(l, "\r\n"), at)
		at += len(l)
	}
	return highlights
}

// appendHighlight appends a highlight for the bytes from up to to of the line that starts at the offset at. It ignores
// an empty range.
func appendHighlight(highlights []highlight, at, from, to int, role theme.Role) []highlight {
	if from == to {
		return highlights
	}
	return append(highlights, highlight{source.Span{Start: at + from, End: at + to}, role})
}

// propertiesHighlighter highlights the names, punctuation, values and references in properties files.
type propertiesHighlighter struct {
	continued bool // the previous line ends with a continuation
}

// highlightLine appends the highlights of one line of a properties file.
func (s *propertiesHighlighter) highlightLine(highlights []highlight, l string, at int) []highlight {
	body := strings.TrimLeft(l, " \t")
	start := len(l) - len(body)
	goesOn := s.continued
	s.continued = (len(l)-len(strings.TrimRight(l, `\`)))%2 == 1
	switch {
	case goesOn:
		return highlightWithVariables(highlights, l, at, start, len(l), theme.SynValue)
	case body == "":
		return highlights
	case strings.IndexByte("#!;", body[0]) >= 0:
		s.continued = false
		return appendHighlight(highlights, at, start, len(l), theme.SynComment)
	case body[0] == '[':
		return appendHighlight(highlights, at, start, len(l), theme.SynType)
	}

	i := strings.IndexAny(body, "=: \t")
	if i < 0 {
		return appendHighlight(highlights, at, start, len(l), theme.SynProperty)
	}

	highlights = appendHighlight(highlights, at, start, start+i, theme.SynProperty)
	value := strings.TrimLeft(body[i:], " \t")
	if value != "" && (value[0] == '=' || value[0] == ':') {
		sign := len(l) - len(value)
		highlights = appendHighlight(highlights, at, sign, sign+1, theme.SynPunct)
		value = value[1:]
	}

	return highlightWithVariables(highlights, l, at, len(l)-len(value), len(l), theme.SynValue)
}

// highlightWithVariables highlights a part of a line with a role, and the variables in it as variables.
func highlightWithVariables(highlights []highlight, l string, at, from, to int, role theme.Role) []highlight {
	for j := from; j < to; j++ {
		if l[j] == '\\' {
			j++
			continue
		}

		if l[j] != '$' {
			continue
		}

		end := min(expansionEnd(l, j), to)
		if end == j+1 {
			continue
		}

		highlights = appendHighlight(appendHighlight(highlights, at, from, j, role), at, j, end, theme.SynVariable)
		from = end
		j = end - 1
	}

	return appendHighlight(highlights, at, from, to, role)
}

// shellKeywords are the reserved words of shells, and builtins that change the shell's own state.
var shellKeywords = map[string]bool{
	"if":       true,
	"then":     true,
	"else":     true,
	"elif":     true,
	"fi":       true,
	"for":      true,
	"while":    true,
	"until":    true,
	"do":       true,
	"done":     true,
	"case":     true,
	"esac":     true,
	"in":       true,
	"function": true,
	"select":   true,
	"time":     true,
	"return":   true,
	"exit":     true,
	"local":    true,
	"export":   true,
	"readonly": true,
	"declare":  true,
	"set":      true,
	"unset":    true,
	"shift":    true,
	"source":   true,
	"trap":     true,
	"eval":     true,
	"exec":     true,
	"break":    true,
	"continue": true,
}

// shellHighlighter highlights shell scripts.
type shellHighlighter struct {
	quote    byte      // the quote of a string that continues from the previous line; 0 if there is none
	heredocs []heredoc // here-documents that start after this line
}

// heredoc is a here-document.
type heredoc struct {
	delimiter string
	stripTabs bool // tabs before the end word are ignored (<<-)
	raw       bool // variables are not expanded
}

// highlightLine appends the highlights of one line of a shell script.
func (s *shellHighlighter) highlightLine(highlights []highlight, l string, at int) []highlight {
	if len(s.heredocs) > 0 {
		return s.highlightHeredocLine(highlights, l, at)
	}

	i := 0
	if s.quote != 0 {
		highlights, i = s.highlightString(highlights, l, at, 0, 0)
	}

	for i < len(l) {
		c := l[i]
		end := i + 1
		switch {
		case c == '#' && (i == 0 || strings.IndexByte(" \t;(&|", l[i-1]) >= 0):
			return appendHighlight(highlights, at, i, len(l), theme.SynComment)
		case c == '\\':
			end = min(i+2, len(l))
		case c == '\'' || c == '"':
			s.quote = c
			highlights, end = s.highlightString(highlights, l, at, i, i+1)
		case c == '$':
			end = expansionEnd(l, i)
			highlights = appendHighlight(highlights, at, i, end, theme.SynVariable)
		case strings.HasPrefix(l[i:], "<<"):
			end = s.parseHeredocStart(l, i)
			highlights = appendHighlight(highlights, at, i, end, theme.SynPunct)
		case strings.IndexByte("|&;()<>{}[]", c) >= 0:
			highlights = appendHighlight(highlights, at, i, end, theme.SynPunct)
		case isWordByte(c):
			end = wordEnd(l, i)
			highlights = highlightShellWord(highlights, l, at, i, end)
		}

		i = end
	}

	return highlights
}

// highlightString highlights a quoted string that starts at from, and whose contents start at contentStart. It returns
// the end of the string, or the end of the line if the string continues.
func (s *shellHighlighter) highlightString(
	highlights []highlight, l string, at, from, contentStart int,
) ([]highlight, int) {
	end := len(l)
	quote := s.quote
	for j := contentStart; j < len(l); j++ {
		if l[j] == '\\' && quote == '"' {
			j++
		} else if l[j] == quote {
			end = j + 1
			s.quote = 0
			break
		}
	}

	if quote == '\'' {
		return appendHighlight(highlights, at, from, end, theme.SynString), end
	}

	return highlightWithVariables(highlights, l, at, from, end, theme.SynString), end
}

// parseHeredocStart parses << and the delimiter of a here-document, records the here-document, and returns the offset
// after the delimiter. It ignores <<< and the shift operator.
func (s *shellHighlighter) parseHeredocStart(l string, i int) int {
	if strings.HasPrefix(l[i:], "<<<") {
		return i + 3
	}

	d := heredoc{}
	j := i + 2
	d.stripTabs = j < len(l) && l[j] == '-'
	if d.stripTabs {
		j++
	}

	for j < len(l) && l[j] == ' ' {
		j++
	}

	for j < len(l) && strings.IndexByte(`'"\`, l[j]) >= 0 {
		d.raw = true
		j++
	}

	end := wordEnd(l, j)
	d.delimiter = l[j:end]
	if d.delimiter == "" || d.delimiter[0] <= '9' || strings.Contains(l[:i], "((") {
		return i + 2
	}

	if end < len(l) && strings.IndexByte(`'"`, l[end]) >= 0 {
		end++
	}

	s.heredocs = append(s.heredocs, d)
	return end
}

func (s *shellHighlighter) highlightHeredocLine(highlights []highlight, l string, at int) []highlight {
	d := s.heredocs[0]
	last := l
	if d.stripTabs {
		last = strings.TrimLeft(l, "\t")
	}

	switch {
	case last == d.delimiter:
		s.heredocs = s.heredocs[1:]
		return appendHighlight(highlights, at, len(l)-len(last), len(l), theme.SynPunct)
	case d.raw:
		return appendHighlight(highlights, at, 0, len(l), theme.SynString)
	}

	return highlightWithVariables(highlights, l, at, 0, len(l), theme.SynString)
}

// highlightShellWord highlights the word l[i:end] if it is a keyword or the name in an assignment.
func highlightShellWord(highlights []highlight, l string, at, i, end int) []highlight {
	switch {
	case shellKeywords[l[i:end]]:
		return appendHighlight(highlights, at, i, end, theme.SynKeyword)
	case end < len(l) && l[end] == '=' && (i == 0 || l[i-1] == ' ' || l[i-1] == '\t'):
		return appendHighlight(highlights, at, i, end, theme.SynProperty)
	}
	return highlights
}

// expansionEnd returns the end of the $name, ${...} or $( at an offset. A lone $ ends after itself.
func expansionEnd(l string, i int) int {
	switch rest := l[i+1:]; {
	case rest == "":
		return i + 1
	case rest[0] == '{':
		if n := strings.IndexByte(rest, '}'); n >= 0 {
			return i + 1 + n + 1
		}
		return len(l)
	case strings.IndexByte("?!#@*$-0123456789", rest[0]) >= 0:
		return i + 2
	}

	return wordEnd(l, i+1)
}

func isWordByte(c byte) bool {
	return c == '_' || ('a' <= c && c <= 'z') || ('A' <= c && c <= 'Z') || ('0' <= c && c <= '9')
}

func wordEnd(l string, i int) int {
	for i < len(l) && isWordByte(l[i]) {
		i++
	}
	return i
}
