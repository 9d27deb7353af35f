package probe

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/roboconf/workbench/model/measure"
	"github.com/roboconf/workbench/model/scalar"
)

// The parts of what a section asks for.
type (
	Measure    = measure.Measure
	Condition  = measure.Condition
	Comparison = measure.Comparison
)

// Checks returns the valid sections.
func (f *File) Checks() (list []measure.Check) {
	for i := range f.Sections {
		if s := &f.Sections[i]; s.Valid {
			list = append(list, s.Check())
		}
	}
	return list
}

// isFalsy is the comparison that is true for values that are empty, 0 or false.
var isFalsy = Comparison{Operator: "=", Value: "0"}

var operators = []string{"==", "=", "!=", ">=", ">", "<=", "<"}

// quantities maps a handler to the names that it accepts in conditions. The other handlers accept the names that they
// find at the source.
var quantities = map[string][]string{
	"exec":    {"exit", "output"},
	"process": {"alive", "dead", "count", "cpu", "memory"},
	"system":  {"value"},
	"tcp":     {"connects", "refuses", "latency_ms"},
}

// Quantities returns the names that a handler accepts in conditions, nil if they depend on the source.
func Quantities(handler string) []string { return slices.Clone(quantities[handler]) }

// parseCondition parses NAME [OPERATOR VALUE], then options: for, every and within with a duration, clear with an
// operator and a value. It returns the value of every separately. complete is false if no value follows the operator.
func parseCondition(handler, text string) (c Condition, every time.Duration, complete bool) {
	for options := map[string]*time.Duration{"for": &c.For, "every": &every, "within": &c.Within}; ; {
		rest, word, d := cutDuration(text)
		if into := options[strings.ToLower(word)]; into != nil && *into == 0 && d > 0 {
			*into = d
			text = rest
			continue
		}

		rest, last := cutLastWord(text)
		rest, word = cutLastWord(rest)
		rest, clear := cutLastWord(rest)
		if !strings.EqualFold(clear, "clear") || !slices.Contains(operators, word) || c.Clear.Operator != "" {
			break
		}

		c.Clear = Comparison{Operator: word, Value: unquote(last)}
		text = rest
	}

	c.Name = unquote(text)
	at := 0
	if strings.HasPrefix(text, `"`) { // operators in quotes are part of the name
		at = strings.Index(text[1:], `"`) + 1
	} else if handler == "prometheus" {
		at = len(metricWithLabelsPattern.FindString(text))
	}

	for at < len(text) {
		word, rest := cutFirstWord(text[at:])
		if name := strings.TrimSpace(text[:at]); name != "" && slices.Contains(operators, word) {
			c.Name = unquote(name)
			c.Operator = word
			c.Value = unquote(rest)
			if rest == "" {
				return c, every, false
			}
			break
		}

		at = len(text) - len(rest)
	}

	return c, every, true
}

// metricWithLabelsPattern matches a metric up to the end of its labels, which have operators of their own.
var metricWithLabelsPattern = regexp.MustCompile(`^[^"{<>=]*\{([^"}]|"(\\.|[^"\\])*")*\}`)

// cutLastWord splits off the last word.
func cutLastWord(s string) (rest, word string) {
	s = strings.TrimRight(s, blanks)
	at := strings.LastIndexAny(s, blanks) + 1
	return strings.TrimRight(s[:at], blanks), s[at:]
}

const blanks = " \t\n\v\f\r"

// unquote removes the double quotes around a text.
func unquote(s string) string {
	if len(s) >= 2 && s[0] == '"' && s[len(s)-1] == '"' {
		return s[1 : len(s)-1]
	}
	return s
}

// hasValidClearThreshold reports whether the threshold that clears the event is on the other side of the threshold that
// raises it. Otherwise one value could do both.
func hasValidClearThreshold(c Condition) bool {
	if c.Clear.Operator == "" {
		return true
	}

	high, errHigh := strconv.ParseFloat(c.Value, 64)
	low, errLow := strconv.ParseFloat(c.Clear.Value, 64)
	if errHigh != nil || errLow != nil {
		return strings.Contains(c.Value+c.Clear.Value, "{{") // an unknown parameter
	}

	switch {
	case strings.HasPrefix(c.Operator, ">") && strings.HasPrefix(c.Clear.Operator, "<"):
		return low < high || (low == high && (c.Operator == ">" || c.Clear.Operator == "<"))
	case strings.HasPrefix(c.Operator, "<") && strings.HasPrefix(c.Clear.Operator, ">"):
		return low > high || (low == high && (c.Operator == "<" || c.Clear.Operator == ">"))
	}

	return false
}

// setCondition stores the condition of the content in m. Its options take precedence over the attributes of the header.
func setCondition(m *Measure, c Condition, every time.Duration) {
	if c.For == 0 {
		c.For = m.For
	}
	if every > 0 {
		m.Every = every
	}

	m.Condition = c
}

// isAttribute reports whether a pair of words is an attribute of a header: every 5s, timeout 2s, for 1m, on change.
func isAttribute(name, value string) bool { return setAttribute(new(Measure), name, value) }

// setAttribute applies an attribute of a header to m. It returns false if the words are not an attribute.
func setAttribute(m *Measure, name, value string) bool {
	d, err := scalar.Duration(value)
	switch name {
	case "on":
		m.OnChange = true
		return value == "change"
	case "every":
		m.Every = d
	case "timeout":
		m.Timeout = d
	case "for":
		m.For = d
	default:
		return false
	}

	return err == nil && d > 0
}
