package rule

import (
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/syntax"
)

// Reading is a quantity of a component that a rule uses, in its scale line or in a Condition. In a line with a mistake,
// the names after the mistake are empty.
type Reading struct{ Quantity, Component Word }

// Operators are the comparison operators of a Condition.
var Operators = []string{">", ">=", "<", "<="}

// aggregationCorrections are corrections of what users write in place of an aggregation.
var aggregationCorrections = map[string]Aggregation{
	"average": Mean, "avg": Mean, "maximum": Max, "minimum": Min, "every": All, "each": All,
}

// addEvent records an event. An event that looks like a Condition must be a valid Condition.
func (p *parser) addEvent(e Word) {
	p.Rule.Events = append(p.Rule.Events, e)

	l := p.newLineReader(e.Span, diag.XRuleCondition)
	first := Aggregation(l.peek(0))
	meant, other := aggregationCorrections[l.peek(0)]
	if !other {
		meant = first
	}

	compares := meant == Mean || strings.ContainsAny(e.Text, "<>") ||
		((meant == Max || meant == Min) && l.wordsBefore("of") > 0)
	if len(l.remaining) < 2 || (strings.Contains(l.peek(0), "(") && isExtensionEvent(e.Text)) ||
		(meant != All && !compares) {
		p.paint(e.Span, syntax.ClassVariable)
		p.addPart(Event, e.Span, "")
		p.Awaited = append(p.Awaited, e)
		return
	}

	w := l.take(1, syntax.ClassKeyword)
	switch {
	case other:
		l.fail(w, diag.Say(`expected "%s", not "%s"`, string(meant), w.Text), string(meant))
	case first == All && !compares:
		l.readAllEvent()
	case first == Mean || first == Max || first == Min:
		l.readComparison()
	default:
		l.fail(w, diag.Say(`expected "mean", "max" or "min", not "%s", as in "%s"`, w.Text, comparisonExample), "")
	}

	l.finishLine()
	p.addPart(Event, e.Span, "") // its text identifies the event, so the formatter keeps it
}

// readAllEvent reads the event after the word all.
func (l *lineReader) readAllEvent() {
	l.example = "all idle"
	w := l.readName(1, syntax.ClassVariable)
	if IsPlatform(w.Text) {
		l.fail(w, diag.Say(`"all" takes the event of a probe, not %s`, w.Text), "")
	}

	if l.finishLine() {
		l.Awaited = append(l.Awaited, w)
	}
}

const comparisonExample = "mean sessions of Web > 200"

// comparisonPattern matches a component, an operator and a number, with or without blanks between them.
var comparisonPattern = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^([^<>=]+?) ?([<>]=?) ?([^<>= ]+)$`)
})

// readComparison reads: QUANTITY of COMPONENT OPERATOR NUMBER.
func (l *lineReader) readComparison() {
	l.example = comparisonExample
	r := Reading{Quantity: l.readName(1, syntax.ClassVariable)}
	l.expect("of", "on", "in", "for")

	if m := comparisonPattern().FindStringSubmatch(strings.Join(wordTexts(l.remaining), " ")); m != nil &&
		l.wordsBefore(Operators...) < 0 {
		l.fail(l.take(len(l.remaining), syntax.ClassBad),
			diag.Say("write blanks around %s", m[2]), strings.Join(m[1:], " "))
	}

	if l.wordsBefore(Operators...) == 0 {
		l.fail(l.remaining[0], diag.Say(`the component is missing before "%s"`, l.remaining[0].Text), "")
	}

	r.Component = l.readName(l.wordsBefore(Operators...), syntax.ClassType)

	if w := l.take(1, syntax.ClassPunct); !slices.Contains(Operators, w.Text) {
		corrections := map[string]string{"=>": ">=", "≥": ">=", "=<": "<=", "≤": "<=", "above": ">", "below": "<"}
		l.fail(w, diag.Say(`expected >, >=, < or <=, not "%s"`, w.Text), corrections[w.Text])
	}

	l.readNumber()
	l.Readings = append(l.Readings, r)
}
