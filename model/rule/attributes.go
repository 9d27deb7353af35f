package rule

import (
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/scalar"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// attribute describes one kind of attribute that a rule can have before the word when.
type attribute struct {
	name string
	// hasNumber is true if a whole number follows the name.
	hasNumber bool
	// unit may follow the number.
	unit string
	// isExtension is true if only this tool supports the attribute (RUL-20).
	isExtension bool
	set         func(r *Rule, n int)
	// limit is set if a component follows the number, up to the end of the line.
	limit func(r *Rule) *Limit
}

// attributes lists the valid attributes, each identified by its first words.
var attributes = []attribute{
	{"sleep period is", true, "s", false, func(r *Rule, n int) { r.SleepPeriod = n }, nil},
	{"time window is", true, "s", false, func(r *Rule, n int) { r.TimeWindow = n }, nil},
	{"occurrences is", true, "", true, func(r *Rule, n int) { r.Occurrences = n }, nil},
	{"on-sleep: drop", false, "", true, func(r *Rule, _ int) { r.OnSleep = Drop }, nil},
	{"on-sleep:drop", false, "", true, func(r *Rule, _ int) { r.OnSleep = Drop }, nil},
	{"on-sleep: defer", false, "", true, func(r *Rule, _ int) { r.OnSleep = Defer }, nil},
	{"on-sleep:defer", false, "", true, func(r *Rule, _ int) { r.OnSleep = Defer }, nil},
	{"until settled", false, "", true, func(r *Rule, _ int) { r.Settled = true }, nil},
	{"at most", true, "", true, func(r *Rule, n int) { r.Most.Count = n }, func(r *Rule) *Limit { return &r.Most }},
	{"at least", true, "", true, func(r *Rule, n int) { r.Least.Count = n }, func(r *Rule) *Limit { return &r.Least }},
}

// parseAttributes parses the text between the name and when. In an incomplete rule the first text that is not an
// attribute is the error.
func (p *parser) parseAttributes(from, to int, unfinished bool) {
	given := map[string]source.Span{}
	for at := p.trim(from, to).Start; at < to && p.nextWord(at).Len() > 0 && p.nextWord(at).Start < to; {
		a, n, end := p.matchAttribute(at, to)
		at = p.skipBlanks(at)
		if end < 0 {
			end = p.unknownTextEnd(at, to)
			span := p.trim(at, end)
			p.paint(span, syntax.ClassBad)
			p.addPart(Unrecognized, span, "")

			if unfinished {
				p.reportSyntaxError(span)
				return
			}

			p.report(diag.XRuleUnknownAttribute, span, diag.Detail{
				Kind: diag.KindUnrecognized,
				Text: p.textWithoutComments(span),
			})
			at = end
			continue
		}

		span := source.Span{Start: at, End: end}
		p.paint(span, syntax.ClassProperty)
		p.addAttributePart(a, n, span)
		p.applyAttribute(a, n, span, given)
		at = end
	}
}

// applyAttribute applies an attribute to the rule, and records it in seen. Only the first occurrence is used (RUL-5),
// and a repetition is reported.
func (p *parser) applyAttribute(a *attribute, n int, span source.Span, seen map[string]source.Span) {
	key, _, _ := strings.Cut(a.name, ":")
	if first, again := seen[key]; again {
		found := p.report(diag.XRuleUnknownAttribute, span, diag.Detail{
			Kind: diag.KindUnrecognized,
			Text: p.textWithoutComments(span),
		})
		found.Related = []diag.Related{{Place: p.Place(first), Message: diag.Say("this one is used")}}
		return
	}

	seen[key] = span
	a.set(&p.Rule, n)

	if a.limit != nil {
		a.limit(&p.Rule).Component = p.limitComponent(a, span)
	}
	if a.isExtension || p.nonSecondsDuration(a, span) != "" {
		p.report(diag.XRuleExtension, span, diag.Detail{Kind: diag.KindValue, Text: p.textWithoutComments(span)})
	}

	p.Rule.recordAttributeSpan(key, span)
}

// unknownTextEnd returns the end of an unknown text: the end of its line, or the start of an attribute.
func (p *parser) unknownTextEnd(at, to int) int {
	end := min(to, p.restOfLine(at).End)
	for s := p.nextWord(p.nextWord(at).End); s.Len() > 0 && s.Start < end; s = p.nextWord(s.End) {
		if _, _, stop := p.matchAttribute(s.Start, to); stop >= 0 {
			return s.Start
		}
	}
	return end
}

// matchAttribute recognises an attribute at an offset; end is -1 if there is none.
func (p *parser) matchAttribute(at, to int) (a *attribute, n, end int) {
	for i := range attributes {
		a = &attributes[i]
		end = p.matchWords(at, to, a.name)
		if end < 0 {
			continue
		}
		if !a.hasNumber {
			return a, 0, end
		}

		if seconds, stop := p.parsePeriod(a, end, to); stop >= 0 {
			return a, seconds, stop
		}

		number := p.nextWord(end)
		text := p.wordText(number)
		if a.unit != "" && len(text) > 1 {
			text = strings.TrimSuffix(strings.ToLower(text), a.unit)
		}

		value, err := strconv.ParseInt(text, 10, 32)
		if err != nil || value < 0 || text[0] == '+' || number.End > to {
			return nil, 0, -1
		}

		if a.limit != nil {
			if name := p.trim(number.End, max(number.End, min(to, p.restOfLine(number.End).End))); name.Len() > 0 {
				return a, int(value), name.End
			}
			return nil, 0, -1
		}

		if unit := p.matchWords(number.End, to, a.unit); a.unit != "" && unit >= 0 {
			return a, int(value), unit
		}

		return a, int(value), number.End
	}

	return nil, 0, -1
}

// parsePeriod parses the duration of an attribute, such as 2m or 1 h 30 min; end is -1 if there is none of whole
// seconds.
func (p *parser) parsePeriod(a *attribute, at, to int) (seconds, end int) {
	var words []string
	var ends []int
	for s := p.nextWord(at); a.unit != "" && s.Len() > 0 &&
		s.End <= to && len(words) < scalar.MaxWords; s = p.nextWord(s.End) {
		words = append(words, p.wordText(s))
		ends = append(ends, s.End)
	}

	d, n := scalar.Leading(words)
	if n == 0 || d%time.Second != 0 || d/time.Second > math.MaxInt32 || words[0][0] == '+' {
		return 0, -1
	}

	return int(d / time.Second), ends[n-1]
}

// nonSecondsDuration returns the duration of an attribute as it is written, or "" if it is written as a whole number of
// seconds. The historical platform reads only that form.
func (p *parser) nonSecondsDuration(a *attribute, s source.Span) string {
	if a.unit == "" {
		return ""
	}

	var words []string
	for w := p.nextWord(p.matchWords(s.Start, s.End, a.name)); w.Len() > 0 && w.End <= s.End; w = p.nextWord(w.End) {
		words = append(words, p.wordText(w))
	}

	if _, err := strconv.Atoi(strings.TrimSuffix(strings.ToLower(strings.Join(words, "")), a.unit)); err == nil {
		return ""
	}

	return strings.Join(words, " ")
}

// limitComponent returns the component that follows the number of a limit.
func (p *parser) limitComponent(a *attribute, limit source.Span) Word {
	number := p.nextWord(p.matchWords(limit.Start, limit.End, a.name))
	name := p.trim(number.End, limit.End)
	return Word{p.textWithoutComments(name), name}
}

// matchWords returns the end of a sequence of words at an offset, or -1 if it is not there.
func (p *parser) matchWords(at, to int, sequence string) int {
	for name := range strings.FieldsSeq(sequence) {
		s := p.nextWord(at)
		if s.End > to || !strings.EqualFold(p.wordText(s), name) {
			return -1
		}
		at = s.End
	}

	return at
}
