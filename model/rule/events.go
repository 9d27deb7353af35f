package rule

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

const (
	perInstance = "for each instance"
	and         = "and"
	or          = "or"
)

// parseEvents parses the text between when and then: one event, or several joined by words or line breaks (RUL-8,
// RUL-20).
func (p *parser) parseEvents(when source.Span, to int) {
	at := when.End
	if end := p.matchWords(at, to, perInstance); end >= 0 {
		s := p.trim(at, end)
		p.paint(s, syntax.ClassKeyword)
		p.addPart(PerInstance, s, perInstance)
		p.Rule.PerInstance = true
		p.report(diag.XRuleExtension, s, diag.Detail{Kind: diag.KindValue, Text: perInstance})
		at = end
	}

	if p.trim(at, to).Len() == 0 {
		p.report(diag.RuleEmptyWhen, when)
		return
	}

	joints, ok := p.splitEvents(at, to)
	if !ok {
		return
	}

	p.Rule.Any = strings.EqualFold(joints, or)

	for i, e := range p.Rule.Events {
		_, condition := ConditionOf(e.Text)
		if i > 0 || (len(p.Rule.Events) == 1 && (condition || isExtensionEvent(e.Text))) {
			p.report(diag.XRuleExtension, e.Span, diag.Detail{Kind: diag.KindValue, Text: e.Text})
		}
	}
}

// splitEvents splits the text into events and returns the word that joins them.
func (p *parser) splitEvents(at, to int) (by string, ok bool) {
	var name source.Span // the event that is being read
	var joint source.Span
	flush := func() {
		if name.Len() > 0 {
			p.addEvent(Word{p.textWithoutComments(name), name})
		}
		name = source.Span{}
	}

	for s := p.nextWord(at); s.Len() > 0 && s.Start < to; s = p.nextWord(s.End) {
		if name.Len() > 0 && strings.Contains(p.withoutComments[name.End:s.Start], "\n") {
			flush()
		}

		word := strings.ToLower(p.wordText(s))
		if word != and && word != or {
			if by == or && joint.Len() == 0 && name.Len() == 0 && len(p.Rule.Events) > 0 {
				p.reportSyntaxError(s) // a line break has the meaning of "and"
				return by, false
			}

			if name.Len() == 0 {
				if len(p.Rule.Events) > 0 && by == "" {
					by = and
				}
				name.Start = s.Start
				joint = source.Span{}
			}

			name.End = s.End
			continue
		}

		flush()

		if len(p.Rule.Events) == 0 || joint.Len() > 0 || (by != "" && by != word) {
			p.reportSyntaxError(s)
			return by, false
		}

		by = word
		joint = s
		p.paint(s, syntax.ClassKeyword)
		p.addPart(Joint, s, word)
	}

	flush()

	if joint.Len() > 0 {
		p.reportSyntaxError(joint)
		return by, false
	}

	return by, true
}

// isExtensionEvent reports whether only this tool can raise the event: @name, or name(text).
func isExtensionEvent(event string) bool {
	return strings.HasPrefix(event, "@") || (strings.Contains(event, "(") && strings.HasSuffix(event, ")"))
}

// checkPeriods reports a missing sleep period, and a time window that is missing or too short (RUL-20).
func (p *parser) checkPeriods() {
	r := &p.Rule
	ours := func(found diag.Problem) bool {
		return found.Code == diag.XRuleExtension || found.Code == diag.XRuleCondition
	}
	if r.SleepPeriod == 0 && !slices.ContainsFunc(p.Problems, ours) { // the hint is for other tools
		p.report(diag.XRuleWithoutSleep, p.Header)
	}

	switch {
	case r.TimeWindow == 0:
		p.report(diag.XRuleWindowTooShort, r.windowSpan)
	case r.TimeWindow < 0 && r.Occurrences > 0:
		p.report(diag.XRuleWindowTooShort, r.occurrencesSpan)
	case r.TimeWindow < 0 && len(r.Events) > 1:
		p.report(diag.XRuleWindowTooShort, r.Events[1].Span)
	}
}

// recordAttributeSpan stores the positions of attributes that are checked together.
func (r *Rule) recordAttributeSpan(key string, s source.Span) {
	switch key {
	case "time window is":
		r.windowSpan = s
	case "occurrences is":
		r.occurrencesSpan = s
	}
}
