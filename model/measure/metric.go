package measure

import (
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/roboconf/workbench/model/scalar"
)

// Metric is a quantity of the handler prometheus, such as sum(rate(requests{code=~"5.."}[1m])). The notation is a part
// of PromQL (Prometheus, "Querying basics").
type Metric struct {
	// Aggregate is sum, avg, max or min, or "" to consider each series separately.
	Aggregate string
	// Function is rate or increase, or "" for the current value.
	Function string
	// Window is the period of the function. Zero means the time since the previous check.
	Window   time.Duration
	Name     string
	Matchers []Matcher
}

// Matcher selects series by a label.
type Matcher struct {
	Label   string
	pattern *regexp.Regexp
	negated bool
}

// Matches reports whether a series is selected. A missing label counts as an empty one.
func (m *Metric) Matches(labels map[string]string) bool {
	for _, l := range m.Matchers {
		if l.pattern.MatchString(labels[l.Label]) == l.negated {
			return false
		}
	}
	return true
}

var (
	aggregateCall = regexp.MustCompile(`^(sum|avg|max|min)\s*\(\s*(.+?)\s*\)$`)
	functionCall  = regexp.MustCompile(`^(rate|increase)\s*\(\s*(.+?)\s*(\[[^\[\]"]*\])?\s*\)$`)
	selector      = regexp.MustCompile(`^([\pL_:][\pL\d_:.-]*)\s*(?:\{\s*(.*)\})?$`)
	labelMatcher  = regexp.MustCompile(`^([\pL\d_.-]+)\s*(=~|!~|!=|=)\s*("(?:\\.|[^"\\])*")[\s,]*`)
)

// ParseMetric parses a metric. If it is not valid, wrong is the part of the text with the mistake.
func ParseMetric(text string) (m Metric, wrong string, ok bool) {
	if call := aggregateCall.FindStringSubmatch(text); call != nil {
		m.Aggregate = call[1]
		text = call[2]
	}

	if call := functionCall.FindStringSubmatch(text); call != nil {
		window, err := scalar.Duration(strings.Trim(call[3], "[]"))
		if call[3] != "" && (err != nil || window <= 0) {
			return m, call[3], false
		}
		m.Function = call[1]
		m.Window = window
		text = call[2]
	}

	parts := selector.FindStringSubmatch(text)
	if parts == nil {
		return m, text, false
	}

	m.Name = parts[1]
	text = parts[2]
	for text != "" {
		parts = labelMatcher.FindStringSubmatch(text)
		if parts == nil {
			return m, text, false
		}

		pattern, err := labelPattern(parts[2], parts[3])
		if err != nil {
			return m, parts[3], false
		}

		m.Matchers = append(m.Matchers, Matcher{Label: parts[1], pattern: pattern, negated: parts[2][0] == '!'})
		text = text[len(parts[0]):]
	}

	return m, "", true
}

// labelPattern compiles the quoted value of a matcher. It must match the whole label.
func labelPattern(operator, quoted string) (*regexp.Regexp, error) {
	value, err := strconv.Unquote(quoted)
	if err != nil { // The value has a single backslash, as in \d.
		value = quoted[1 : len(quoted)-1]
	}

	if !strings.HasSuffix(operator, "~") {
		value = regexp.QuoteMeta(value)
	}

	return regexp.Compile("^(?s:" + value + ")$")
}
