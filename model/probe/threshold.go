package probe

import (
	"cmp"
	"math"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/measure"
	"github.com/roboconf/workbench/model/source"
)

// checkThreshold returns true if an agent can compare a measured value with the value of the condition. Otherwise it
// adds a finding. Only numbers can be compared by size, and a number never equals a text.
func (f *File) checkThreshold(handler string, m Measure, line Word) bool {
	c := m.Comparison
	check := measure.Check{Handler: handler, Measure: m}

	text := strings.TrimSpace(c.Value)
	if c.Operator == "" || strings.Contains(text, "{{") {
		return true
	}

	if _, ok := parseThreshold(text); ok {
		f.checkThresholdRange(check, c, line)
		f.checkThresholdRange(check, m.Clear, line)
		return true
	}

	at := Word{c.Value, f.valueSpan(c, line)}

	if strings.ContainsAny(c.Operator, "<>") || check.Numeric() {
		return f.reportInvalidContent(at,
			diag.Say(`"%s" is not a number such as 80 or 1.5, without unit or comment`, c.Value))
	}

	digits := strings.TrimLeft(text, "+-.")
	if digits != "" && '0' <= digits[0] && digits[0] <= '9' && !strings.Contains(line.Text, `"`+c.Value+`"`) {
		f.report(diag.XProbeComparesText, at, diag.Detail{Kind: diag.KindValue, Text: c.Value})
	}

	return true
}

// parseThreshold parses a threshold as the agent does.
func parseThreshold(text string) (float64, bool) {
	n, err := strconv.ParseFloat(strings.TrimSpace(text), 64)
	return n, err == nil && !math.IsNaN(n)
}

// checkThresholdRange reports a threshold that no measured value can reach or pass.
func (f *File) checkThresholdRange(check measure.Check, c Comparison, line Word) {
	n, ok := parseThreshold(c.Value)
	if !ok || !check.Numeric() || check.Handler == "prometheus" {
		return
	}

	maximum, reason := maxMeasurable(check)
	if n < 0 || n > maximum || (n == 0 && c.Operator == "<") || (n == maximum && c.Operator == ">") {
		at := Word{c.Value, f.valueSpan(c, line)}
		f.report(diag.XProbeRange, at, diag.Detail{
			Kind: diag.KindValue,
			Text: c.Operator + " " + c.Value,
		}).Reason = reason
	}
}

// maxMeasurable returns the greatest value that a numeric check can measure, and its range in words.
func maxMeasurable(c measure.Check) (float64, diag.Phrase) {
	resource, _ := cutFirstWord(c.Source)
	switch c.Handler + " " + c.Name {
	case "system value":
		if resource != "load" {
			return 100, diag.Say("%s is a percentage, from 0 to 100", resource)
		}
	case "rest latency_ms", "tcp latency_ms":
		limit := cmp.Or(c.Timeout, measure.DefaultTimeout)
		return float64(limit.Milliseconds() + 1), diag.Say("the timeout ends the check after %s", limit.String())
	case "exec exit":
		return 255, diag.Say("%s is from 0 to %s", c.Name, "255")
	case "rest status":
		return 999, diag.Say("%s is from 0 to %s", c.Name, "999")
	case "process alive", "process dead", "tcp connects", "tcp refuses":
		return 1, diag.Say("%s is 0 or 1", c.Name)
	}

	return math.Inf(1), diag.Say("%s is never negative", c.Name)
}

// valueSpan returns where the value of a comparison is written: the span of the value itself, or of the first parameter
// after the operator.
func (f *File) valueSpan(c Comparison, line Word) source.Span {
	written := line.Span.Of(f.Text())
	operator := strings.LastIndex(written, " "+c.Operator+" ") + 1
	if i := strings.Index(written[operator:], c.Value); i >= 0 && c.Value != "" {
		start := line.Span.Start + operator + i
		return source.Span{Start: start, End: start + len(c.Value)}
	}

	for _, m := range f.Mentions {
		if m.Span.Start >= line.Span.Start+operator && m.Span.End <= line.Span.End {
			return m.Span
		}
	}

	return line.Span
}
