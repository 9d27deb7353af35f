package topology

import (
	"regexp"
	"strings"

	"github.com/roboconf/workbench/diagram"
)

// filter selects boxes by words, all of which must match. A word matches a part of the path, the name or the
// component; "state:started" matches a state, "re:^/app" is a regular expression for the path, and "!" inverts a
// word.
type filter struct {
	text       string // as the user typed it
	words      []filterTerm
	usesStates bool // the result depends on the states of instances
}

type filterTerm struct {
	negated bool
	isState bool
	text    string
	re      *regexp.Regexp
}

// parseFilter parses a filter of words that are separated by blanks. The prefix "!" negates a word, "state:" matches
// states, and "re:" begins a regular expression. A word with an invalid regular expression is ignored.
func parseFilter(text string) filter {
	f := filter{text: strings.TrimSpace(text)}
	for _, field := range strings.Fields(text) {
		w := filterTerm{text: strings.ToLower(field)}
		w.text, w.negated = strings.CutPrefix(w.text, "!")
		w.text, w.isState = strings.CutPrefix(w.text, "state:")
		f.usesStates = f.usesStates || w.isState

		if expr, ok := strings.CutPrefix(strings.TrimPrefix(field, "!"), "re:"); ok {
			re, err := regexp.Compile(expr)
			if err != nil {
				continue // the word is incomplete
			}
			w.re = re
		}

		f.words = append(f.words, w)
	}

	return f
}

// match reports whether the filter selects a box. state is the word for the state of the box, or "" if it is not
// running.
func (f filter) match(n diagram.Node, state string) bool {
	for _, w := range f.words {
		if w.match(n, state) == w.negated {
			return false
		}
	}
	return true
}

func (w filterTerm) match(n diagram.Node, state string) bool {
	switch {
	case w.re != nil:
		return w.re.MatchString(n.ID)
	case w.isState:
		return strings.HasPrefix(strings.ReplaceAll(state, " ", "-"), w.text)
	}

	for _, text := range []string{n.ID, n.Name, n.Kind} {
		if strings.Contains(strings.ToLower(text), w.text) {
			return true
		}
	}

	return false
}
