package editor

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/tui/theme"
)

// lineHighlighter highlights a text line by line. It keeps state between lines, for example for an open string.
type scheme interface {
	// highlightLine appends the highlights of the line l, which starts at the offset at.
	line(tints []tint, l string, at int) []tint
}

// highlightByLine returns the highlights for a range of the text. The whole text is highlighted once for each version.
func (t *tab) lines(window source.Span, s scheme) []tint {
	if version := t.buf.Version() + 1; t.highlights.version != version {
		t.highlights.all = painted(t.highlights.all[:0], t.buf.String(), s)
		t.highlights.version = version
	}

	all := t.highlights.all
	first, _ := slices.BinarySearchFunc(all, window.Start, func(a tint, at int) int { return a.span.End - at })
	last, _ := slices.BinarySearchFunc(all, window.End, func(a tint, at int) int { return a.span.Start - at })

	return all[first:max(first, last)]
}

// highlightText appends the highlights of a whole text.
func painted(tints []tint, text string, s scheme) []tint {
	at := 0
	for l := range strings.Lines(text) {
		tints = s.line(tints, strings.TrimRight(l, "\r\n"), at)
		at += len(l)
	}
	return tints
}

// appendHighlight appends a highlight for the bytes from up to to of the line that starts at the offset at. It ignores
// an empty range.
func mark(tints []tint, at, from, to int, role theme.Role) []tint {
	if from == to {
		return tints
	}
	return append(tints, tint{source.Span{Start: at + from, End: at + to}, role})
}

// propertiesHighlighter highlights the names, punctuation, values and references in properties files.
type sheet struct {
	goesOn bool // the previous line ends with a continuation
}

// highlightLine appends the highlights of one line of a properties file.
func (s *sheet) line(tints []tint, l string, at int) []tint {
	body := strings.TrimLeft(l, " \t")
	start := len(l) - len(body)
	goesOn := s.goesOn
	s.goesOn = (len(l)-len(strings.TrimRight(l, `\`)))%2 == 1
	switch {
	case goesOn:
		return expanded(tints, l, at, start, len(l), theme.SynValue)
	case body == "":
		return tints
	case strings.IndexByte("#!;", body[0]) >= 0:
		s.goesOn = false
		return mark(tints, at, start, len(l), theme.SynComment)
	case body[0] == '[':
		return mark(tints, at, start, len(l), theme.SynType)
	}

	i := strings.IndexAny(body, "=: \t")
	if i < 0 {
		return mark(tints, at, start, len(l), theme.SynProperty)
	}

	tints = mark(tints, at, start, start+i, theme.SynProperty)
	value := strings.TrimLeft(body[i:], " \t")
	if value != "" && (value[0] == '=' || value[0] == ':') {
		sign := len(l) - len(value)
		tints = mark(tints, at, sign, sign+1, theme.SynPunct)
		value = value[1:]
	}

	return expanded(tints, l, at, len(l)-len(value), len(l), theme.SynValue)
}

// highlightWithVariables highlights a part of a line with a role, and the variables in it as variables.
func expanded(tints []tint, l string, at, from, to int, role theme.Role) []tint {
	for j := from; j < to; j++ {
		if l[j] == '\\' {
			j++
			continue
		}

		if l[j] != '$' {
			continue
		}

		end := min(expansion(l, j), to)
		if end == j+1 {
			continue
		}

		tints = mark(mark(tints, at, from, j, role), at, j, end, theme.SynVariable)
		from = end
		j = end - 1
	}

	return mark(tints, at, from, to, role)
}

// shellWords are the reserved words of shells, and builtins that change the shell's own state.
var shellWords = map[string]bool{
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

// script highlights shell scripts.
type script struct {
	quote byte      // the quote of a string that continues from the previous line; 0 if there is none
	here  []heredoc // here-documents that start after this line
}

// heredoc is a here-document.
type heredoc struct {
	end  string
	tabs bool // tabs before the end word are ignored (<<-)
	raw  bool // variables are not expanded
}

// highlightLine appends the highlights of one line of a shell script.
func (s *script) line(tints []tint, l string, at int) []tint {
	if len(s.here) > 0 {
		return s.documentLine(tints, l, at)
	}

	i := 0
	if s.quote != 0 {
		tints, i = s.text(tints, l, at, 0, 0)
	}

	for i < len(l) {
		c := l[i]
		end := i + 1
		switch {
		case c == '#' && (i == 0 || strings.IndexByte(" \t;(&|", l[i-1]) >= 0):
			return mark(tints, at, i, len(l), theme.SynComment)
		case c == '\\':
			end = min(i+2, len(l))
		case c == '\'' || c == '"':
			s.quote = c
			tints, end = s.text(tints, l, at, i, i+1)
		case c == '$':
			end = expansion(l, i)
			tints = mark(tints, at, i, end, theme.SynVariable)
		case strings.HasPrefix(l[i:], "<<"):
			end = s.announced(l, i)
			tints = mark(tints, at, i, end, theme.SynPunct)
		case strings.IndexByte("|&;()<>{}[]", c) >= 0:
			tints = mark(tints, at, i, end, theme.SynPunct)
		case wordByte(c):
			end = wordEnd(l, i)
			tints = shellWord(tints, l, at, i, end)
		}

		i = end
	}

	return tints
}

// highlightString highlights a quoted string that starts at from, and whose contents start at contentStart. It returns
// the end of the string, or the end of the line if the string continues.
func (s *script) text(tints []tint, l string, at, from, letters int) ([]tint, int) {
	end := len(l)
	quote := s.quote
	for j := letters; j < len(l); j++ {
		if l[j] == '\\' && quote == '"' {
			j++
		} else if l[j] == quote {
			end = j + 1
			s.quote = 0
			break
		}
	}

	if quote == '\'' {
		return mark(tints, at, from, end, theme.SynString), end
	}

	return expanded(tints, l, at, from, end, theme.SynString), end
}

// parseHeredocStart parses << and the delimiter of a here-document, records the here-document, and returns the offset
// after the delimiter. It ignores <<< and the shift operator.
func (s *script) announced(l string, i int) int {
	if strings.HasPrefix(l[i:], "<<<") {
		return i + 3
	}

	d := heredoc{}
	j := i + 2
	d.tabs = j < len(l) && l[j] == '-'
	if d.tabs {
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
	d.end = l[j:end]
	if d.end == "" || d.end[0] <= '9' || strings.Contains(l[:i], "((") {
		return i + 2
	}

	if end < len(l) && strings.IndexByte(`'"`, l[end]) >= 0 {
		end++
	}

	s.here = append(s.here, d)
	return end
}

func (s *script) documentLine(tints []tint, l string, at int) []tint {
	d := s.here[0]
	last := l
	if d.tabs {
		last = strings.TrimLeft(l, "\t")
	}

	switch {
	case last == d.end:
		s.here = s.here[1:]
		return mark(tints, at, len(l)-len(last), len(l), theme.SynPunct)
	case d.raw:
		return mark(tints, at, 0, len(l), theme.SynString)
	}

	return expanded(tints, l, at, 0, len(l), theme.SynString)
}

// highlightShellWord highlights the word l[i:end] if it is a keyword or the name in an assignment.
func shellWord(tints []tint, l string, at, i, end int) []tint {
	switch {
	case shellWords[l[i:end]]:
		return mark(tints, at, i, end, theme.SynKeyword)
	case end < len(l) && l[end] == '=' && (i == 0 || l[i-1] == ' ' || l[i-1] == '\t'):
		return mark(tints, at, i, end, theme.SynProperty)
	}
	return tints
}

// expansionEnd returns the end of the $name, ${...} or $( at an offset. A lone $ ends after itself.
func expansion(l string, i int) int {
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

func wordByte(c byte) bool {
	return c == '_' || ('a' <= c && c <= 'z') || ('A' <= c && c <= 'Z') || ('0' <= c && c <= '9')
}

func wordEnd(l string, i int) int {
	for i < len(l) && wordByte(l[i]) {
		i++
	}
	return i
}
