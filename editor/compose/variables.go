package compose

import (
	"errors"
	"regexp"
	"strings"

	"github.com/compose-spec/compose-go/v2/template"

	"github.com/roboconf/workbench/internal/i18n"
)

// The variables that Compose itself reads or sets.
const (
	ProjectVariable  = "COMPOSE_PROJECT_NAME"
	ProfilesVariable = "COMPOSE_PROFILES"
)

var variableName = regexp.MustCompile(`^\$\{?([A-Za-z_][A-Za-z0-9_]*)`)

// substitute replaces the variables in a text (compose-spec, 12-interpolation.md). included holds the variables of an
// included file. A required variable without a value becomes empty, because its value is only needed for a plan.
func (r *reader) substitute(text string, included template.Mapping) (string, error) {
	if n := nestingDepth(text); n > maxNesting {
		return "", i18n.Errorf("a variable has defaults in defaults, %d deep, and at most %d are read", n, maxNesting)
	}

	values := func(name string) (string, bool) {
		if value, known := r.lookupVariable(name); known || name == "PWD" {
			return value, true
		}

		value, known := included(name)
		if known && name != ProjectVariable {
			r.includeOnlyVars[name] = true
		}

		return value, known
	}

	return template.SubstituteWithOptions(text, values, template.WithoutLogging, template.WithReplacementFunction(
		func(part string, values template.Mapping, c *template.Config) (string, error) {
			rest := ""
			if end := endOfVariable(part); end > 0 {
				rest = part[end:]
				part = part[:end]
			}

			value, applied, err := template.DefaultReplacementAppliedFunc(part, values, c)
			_, required := errors.AsType[*template.MissingRequiredError](err)
			isMissing := required || (err == nil && !applied)
			if name := variableName.FindStringSubmatch(part); name != nil && isMissing {
				r.missingVars[name[1]] = r.missingVars[name[1]] || required
				value = ""
				err = nil
			}

			if err == nil && rest != "" {
				rest, err = r.substitute(rest, included)
			}

			return value + rest, err
		}))
}

// hasVariable reports whether a text has a dollar sign that is not escaped.
func hasVariable(text string) bool { return strings.Contains(strings.ReplaceAll(text, "$$", ""), "$") }

// escapeDollars escapes the dollar signs in a text, so that they do not start variables.
func escapeDollars(text string) string { return strings.ReplaceAll(text, "$", "$$") }

// splitAtColons splits a text at the colons that are not inside ${...}.
func splitAtColons(text string) (parts []string) {
	start := 0
	for i := 0; i < len(text); i++ {
		switch {
		case strings.HasPrefix(text[i:], "${"):
			i += max(endOfVariable(text[i:])-1, 0)
		case text[i] == ':':
			parts = append(parts, text[start:i])
			start = i + 1
		}
	}

	return append(parts, text[start:])
}

// maxNesting limits how deep variables may be nested in defaults, because the library reads all inner variables again
// at each level.
const maxNesting = 50

// nestingDepth returns the greatest depth of nested variables in a text.
func nestingDepth(text string) (maximum int) {
	depth := 0
	for i := range len(text) {
		switch {
		case text[i] == '{' && i > 0 && text[i-1] == '$':
			depth++
			maximum = max(maximum, depth)
		case text[i] == '}' && depth > 0:
			depth--
		}
	}

	return maximum
}

// endOfVariable returns the index after the first ${...} in a text, or 0. The library's pattern would extend the
// variable to the last brace.
func endOfVariable(text string) int {
	depth := 0
	for i, c := range text {
		switch c {
		case '{':
			depth++
		case '}':
			depth--
			if depth == 0 {
				return i + 1
			}
		}
	}

	return 0
}
