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
	projectVariable  = "COMPOSE_PROJECT_NAME"
	profilesVariable = "COMPOSE_PROFILES"
)

var variableName = regexp.MustCompile(`^\$\{?([A-Za-z_][A-Za-z0-9_]*)`)

// substitute replaces the variables of a text (compose-spec, 12-interpolation.md). included has those of an included
// file. A required variable without a value is empty, because its value is only needed for a plan.
func (r *reader) substitute(text string, included template.Mapping) (string, error) {
	if n := nesting(text); n > deepest {
		return "", i18n.Errorf("a variable has defaults in defaults, %d deep, and at most %d are read", n, deepest)
	}

	values := func(name string) (string, bool) {
		if value, known := r.lookup(name); known || name == "PWD" {
			return value, true
		}

		value, known := included(name)
		if known && name != projectVariable {
			r.foreign[name] = true
		}

		return value, known
	}

	return template.SubstituteWithOptions(text, values, template.WithoutLogging, template.WithReplacementFunction(
		func(part string, values template.Mapping, c *template.Config) (string, error) {
			rest := ""
			if end := closing(part); end > 0 {
				rest = part[end:]
				part = part[:end]
			}

			value, applied, err := template.DefaultReplacementAppliedFunc(part, values, c)
			_, required := errors.AsType[*template.MissingRequiredError](err)
			if name := variableName.FindStringSubmatch(part); name != nil && (required || (err == nil && !applied)) {
				r.missing[name[1]] = r.missing[name[1]] || required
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

// literal escapes the dollar signs of a text that has no variables.
func literal(text string) string { return strings.ReplaceAll(text, "$", "$$") }

// splitOutside splits a text at the colons that are not inside of ${...}.
func splitOutside(text string) (parts []string) {
	start := 0
	for i := 0; i < len(text); i++ {
		switch {
		case strings.HasPrefix(text[i:], "${"):
			i += max(closing(text[i:])-1, 0)
		case text[i] == ':':
			parts = append(parts, text[start:i])
			start = i + 1
		}
	}

	return append(parts, text[start:])
}

// deepest limits how deep variables may be nested in defaults, because the library reads all inner ones again for each
// level.
const deepest = 50

// nesting returns the greatest depth of nested variables in a text.
func nesting(text string) (maximum int) {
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

// closing returns the end of the first ${...} of a text. The pattern of the library would extend it to the last brace.
func closing(text string) int {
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
