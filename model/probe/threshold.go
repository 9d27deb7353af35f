package probe

import (
	"math"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
)

// threshold reports whether an agent can compare with the value of a comparison in a line. Only numbers have a size.
func (f *File) threshold(c Comparison, line Word) bool {
	text := strings.TrimSpace(c.Value)
	n, err := strconv.ParseFloat(text, 64) // as the agent reads it
	if c.Operator == "" || err == nil && !math.IsNaN(n) || strings.Contains(text, "{{") {
		return true
	}
	at := Word{c.Value, f.valueSpan(c, line)}
	if strings.ContainsAny(c.Operator, "<>") {
		p := f.report(diag.XProbeInvalidContent, at, diag.Detail{Kind: diag.KindValue, Text: c.Value})
		need := diag.Say("%s needs a number such as 80 or 1.5, without unit or comment", c.Operator)
		p.Related = []diag.Related{{Place: p.Place, Message: need}}
		return false
	}
	digits := strings.TrimLeft(text, "+-.")
	if digits != "" && '0' <= digits[0] && digits[0] <= '9' && !strings.Contains(line.Text, `"`+c.Value+`"`) {
		f.report(diag.XProbeComparesText, at, diag.Detail{Kind: diag.KindValue, Text: c.Value})
	}
	return true
}

// valueSpan returns where the value of a comparison is written: itself, or the first parameter after the operator.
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
