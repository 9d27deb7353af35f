package present

import (
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
)

// LogFilter selects lines by a case-insensitive regular expression. A leading "!" inverts it. The zero value selects
// all lines.
type LogFilter struct {
	Text    string
	Problem i18n.Text // why the regular expression is invalid; the plain text is used then

	expression *regexp.Regexp
	match      func(string) bool
	isInverted bool
}

// ParseLogFilter returns the filter for what a user has typed.
func ParseLogFilter(text string) LogFilter {
	f := LogFilter{Text: text}

	rest, not := strings.CutPrefix(strings.ToValidUTF8(text, "\ufffd"), "!")
	if rest == "" {
		return f
	}

	var err error
	f.expression, err = regexp.Compile("(?i)" + rest)
	if err != nil {
		f.Problem = "not a valid regular expression: searching for the plain text"
		f.expression, _ = regexp.Compile("(?i)" + regexp.QuoteMeta(rest)) // nil for a text of megabytes
	}

	// A search for plain text is ten times as fast as the regular expression.
	f.isInverted = not
	f.match = containsFoldMatcher(rest)
	if f.expression != nil && (rest[0] >= 0x80 || (err == nil && regexp.QuoteMeta(rest) != rest)) {
		f.match = f.expression.MatchString
	}

	return f
}

// Passes reports whether a line is selected. Its labels, such as its path, can select it too, but not exclude it.
func (f LogFilter) Passes(text string, labels ...string) bool {
	return f.match == nil || f.match(text) != f.isInverted || (!f.isInverted && slices.ContainsFunc(labels, f.match))
}

// Matches returns the start and the end of each match in a text, in bytes.
func (f LogFilter) Matches(text string) [][]int {
	if f.expression == nil || f.isInverted {
		return nil
	}
	return slices.DeleteFunc(f.expression.FindAllStringIndex(text, -1), func(m []int) bool { return m[0] == m[1] })
}

// containsFoldMatcher returns a function that reports whether a line contains text, ignoring case. text must begin with
// an ASCII character.
func containsFoldMatcher(text string) func(string) bool {
	first := strings.ToLower(text[:1]) + strings.ToUpper(text[:1])
	return func(line string) bool {
		for {
			at := strings.IndexAny(line, first)
			if at < 0 || len(line)-at < len(text) {
				return false
			}
			if strings.EqualFold(line[at:at+len(text)], text) {
				return true
			}
			line = line[at+1:]
		}
	}
}
