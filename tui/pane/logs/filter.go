package logs

import (
	"regexp"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/tui/live"
)

// filter selects lines by a regular expression that ignores case; "!" inverts it.
type filter struct {
	text    string
	match   func(string) bool // nil matches everything
	not     bool
	problem i18n.Text // why the regular expression is invalid; the plain text is used then
}

func parse(text string) filter {
	f := filter{text: text}
	rest, not := strings.CutPrefix(text, "!")
	if rest == "" {
		return f
	}
	f.not = not
	if regexp.QuoteMeta(rest) == rest { // searching for plain text is ten times as fast
		f.match = holding(rest)
		return f
	}
	expression, err := regexp.Compile("(?i)" + rest)
	if err != nil {
		f.problem = "not a valid regular expression: searching for the plain text"
		f.match = holding(rest)
		return f
	}
	f.match = expression.MatchString
	return f
}

// holding returns a function that searches a text and ignores case.
func holding(text string) func(string) bool {
	if text[0] >= 0x80 {
		return regexp.MustCompile("(?i)" + regexp.QuoteMeta(text)).MatchString
	}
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

// passes reports whether a line matches. The filter also applies to the path.
func (p *Pane) passes(l live.Line) bool {
	if p.only && p.selected != "" && l.Path != p.selected && !strings.HasPrefix(l.Path, p.selected+"/") {
		return false
	}
	f := p.filter
	return f.match == nil || f.match(l.Text) != f.not || !f.not && (f.match(l.Path) || f.match(l.Source))
}
