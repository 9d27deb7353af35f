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

// otherAggregations are corrections of what users write in place of an aggregation.
var otherAggregations = map[string]Aggregation{
	"average": Mean, "avg": Mean, "maximum": Max, "minimum": Min, "every": All, "each": All,
}

// addEvent records an event. An event that looks like a Condition must be a valid Condition.
func (p *parser) event(e Word) {
	p.Rule.Events = append(p.Rule.Events, e)

	l := p.line(e.Span, diag.XRuleCondition)
	first := Aggregation(l.peek(0))
	meant, other := otherAggregations[l.peek(0)]
	if !other {
		meant = first
	}

	compares := meant == Mean || strings.ContainsAny(e.Text, "<>") ||
		((meant == Max || meant == Min) && l.until("of") > 0)
	if len(l.left) < 2 || (strings.Contains(l.peek(0), "(") && isOurs(e.Text)) || (meant != All && !compares) {
		p.paint(e.Span, syntax.ClassVariable)
		p.part(Event, e.Span, "")
		p.Awaited = append(p.Awaited, e)
		return
	}

	w := l.take(1, syntax.ClassKeyword)
	switch {
	case other:
		l.fail(w, diag.Say(`expected "%s", not "%s"`, string(meant), w.Text), string(meant))
	case first == All && !compares:
		l.allEvent()
	case first == Mean || first == Max || first == Min:
		l.comparison()
	default:
		l.fail(w, diag.Say(`expected "mean", "max" or "min", not "%s", as in "%s"`, w.Text, comparisonForm), "")
	}

	l.done()
	p.part(Event, e.Span, "") // its text identifies the event, so the formatter keeps it
}

// allEvent reads the event after the word all.
func (l *line) allEvent() {
	l.form = "all idle"
	w := l.name(1, syntax.ClassVariable)
	if IsPlatform(w.Text) {
		l.fail(w, diag.Say(`"all" takes the event of a probe, not %s`, w.Text), "")
	}

	if l.done() {
		l.Awaited = append(l.Awaited, w)
	}
}

const comparisonForm = "mean sessions of Web > 200"

// compared matches a component, an operator and a number, with or without blanks between them.
var compared = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^([^<>=]+?) ?([<>]=?) ?([^<>= ]+)$`) })

// comparison reads: QUANTITY of COMPONENT OPERATOR NUMBER.
func (l *line) comparison() {
	l.form = comparisonForm
	r := Reading{Quantity: l.name(1, syntax.ClassVariable)}
	l.expect("of", "on", "in", "for")

	if m := compared().FindStringSubmatch(strings.Join(texts(l.left), " ")); m != nil && l.until(Operators...) < 0 {
		l.fail(l.take(len(l.left), syntax.ClassBad), diag.Say("write blanks around %s", m[2]), strings.Join(m[1:], " "))
	}

	if l.until(Operators...) == 0 {
		l.fail(l.left[0], diag.Say(`the component is missing before "%s"`, l.left[0].Text), "")
	}

	r.Component = l.name(l.until(Operators...), syntax.ClassType)

	if w := l.take(1, syntax.ClassPunct); !slices.Contains(Operators, w.Text) {
		corrections := map[string]string{"=>": ">=", "≥": ">=", "=<": "<=", "≤": "<=", "above": ">", "below": "<"}
		l.fail(w, diag.Say(`expected >, >=, < or <=, not "%s"`, w.Text), corrections[w.Text])
	}

	l.number()
	l.Readings = append(l.Readings, r)
}
