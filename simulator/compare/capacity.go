package compare

import (
	"cmp"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/simulator/capacity"
)

// rateTolerance is the share by which two predicted rates must differ, because measurements vary.
const rateTolerance = 0.1

const unknownCell i18n.Text = "[[comparison]]unknown"

// capacityRows compares the predicted rates. Without any measurement, one row says that they are unknown.
func (c *Comparison) capacityRows() []Row {
	a, b := c.A.Capacity, c.B.Capacity
	rows := []Row{c.rateRow(HighestRate, "Highest rate", a.Highest, b.Highest, a.HighestWords(), b.HighestWords())}

	if a.Highest != nil || b.Highest != nil {
		rows = append(rows,
			neutralRow(Bottleneck, "First bottleneck", bottleneckWords(a), bottleneckWords(b)),
			c.rateRow(RateAfter, "After a lost machine", a.AfterLoss, b.AfterLoss, a.AfterLossWords(), b.AfterLossWords()))
	}

	if b.Rate > 0 {
		rows = append(rows, c.servesRow())
	}

	return rows
}

func bottleneckWords(p *capacity.Prediction) i18n.Text {
	switch {
	case p.Bottleneck == nil:
		return unknownCell
	case p.Bottleneck.Service == "":
		return p.Bottleneck.Resource()
	}

	return i18n.Textf("%s: %s", p.Bottleneck.Service, p.Bottleneck.Resource())
}

// isCertain reports whether a prediction rests on a current measurement of the production build of every service.
func isCertain(p *capacity.Prediction) bool {
	isStale := func(s capacity.ServicePrediction) bool { return s.Knowledge == capacity.Stale }
	inDevelopment := p.Measured != nil && len(p.Measured.Development) > 0

	return p.Complete && !inDevelopment && !slices.ContainsFunc(p.Services, isStale)
}

// hasSameLoad reports whether both designs were measured with the same requests.
func (c *Comparison) hasSameLoad() bool {
	a, b := c.A.Capacity.Measured, c.B.Capacity.Measured
	return a == nil || b == nil || slices.Equal(a.Requests, b.Requests)
}

// hasSameConditions reports whether the rates come from one load test, or from two that nothing else has slowed down.
func (c *Comparison) hasSameConditions() bool {
	a, b := c.A.Capacity.Measured, c.B.Capacity.Measured
	return a == nil || b == nil || a.Date.Equal(b.Date) || (!a.BusyHost && !b.BusyHost)
}

// rateRow compares two rates, either of which may be nil. It only judges rates that are certain.
func (c *Comparison) rateRow(topic Topic, title i18n.Text, a, b *float64, wordsA, wordsB i18n.Text) Row {
	row := Row{Topic: topic, Title: title, A: wordsA, B: wordsB, Change: Unknown}
	isKnown := func(rate *float64, p *capacity.Prediction) bool { return rate != nil && (*rate == 0 || isCertain(p)) }
	if !isKnown(a, c.A.Capacity) || !isKnown(b, c.B.Capacity) || !c.hasSameLoad() || !c.hasSameConditions() {
		return row
	}

	if c.dependsOnSpeed(a, b) {
		return row
	}

	return row.judged(compareWithin(rateTolerance, *a, *b))
}

// dependsOnSpeed reports whether two rates, which may be nil, would compare differently if the computer had been equally
// fast in both load tests.
func (c *Comparison) dependsOnSpeed(a, b *float64) bool {
	testA, testB := c.A.Capacity.Measured, c.B.Capacity.Measured
	if a == nil || b == nil || testA == nil || testB == nil || testA.Speed.Mean == 0 || testB.Speed.Mean == 0 {
		return false
	}

	atSpeedOfA := *b * (testA.Speed.Mean / testB.Speed.Mean)
	return compareWithin(rateTolerance, *a, atSpeedOfA) != compareWithin(rateTolerance, *a, *b)
}

// answer says whether a design serves the rate that was asked for. A better answer has a higher value.
type answer int

const (
	notKnown answer = iota
	cannotServe
	canServe
)

var answerWords = map[answer]i18n.Text{notKnown: unknownCell, cannotServe: "[[serves]]no"}

func answerOf(p *capacity.Prediction) answer {
	switch {
	case p.Highest != nil && p.Rate > *p.Highest:
		return cannotServe
	case p.Highest != nil && isCertain(p):
		return canServe
	}

	return notKnown
}

func (c *Comparison) servesRow() Row {
	cell := func(p *capacity.Prediction) i18n.Text {
		if answerOf(p) == canServe {
			return i18n.Textf("yes, %.0f%% busy", 100*p.Rate / *p.Highest)
		}
		return answerWords[answerOf(p)]
	}

	row := Row{Topic: ServesRate, A: cell(c.A.Capacity), B: cell(c.B.Capacity), Change: Unknown}
	row.Title = i18n.Textf("Serves %s", capacity.RateWords(&c.B.Capacity.Rate))

	a, b := answerOf(c.A.Capacity), answerOf(c.B.Capacity)
	if a == notKnown || b == notKnown || !c.hasSameConditions() {
		return row
	}

	return row.judged(cmp.Compare(a, b))
}

// capacityVerdict says which design serves more requests, and which one serves the rate that was asked for.
func (c *Comparison) capacityVerdict() (lines []i18n.Text) {
	highest := c.Rows[slices.IndexFunc(c.Rows, func(r Row) bool { return r.Topic == HighestRate })]
	switch highest.Change {
	case Better:
		lines = append(lines, i18n.Textf("B serves more requests: %s instead of %s.", highest.B, highest.A))
	case Worse:
		lines = append(lines, i18n.Textf("B serves fewer requests: %s instead of %s.", highest.B, highest.A))
	case Unknown:
		lines = append(lines, "It is unknown which design serves more requests.")
	default:
		lines = append(lines, "Both serve about the same number of requests.")
	}

	rate := capacity.RateWords(&c.B.Capacity.Rate)
	switch a, b := answerOf(c.A.Capacity), answerOf(c.B.Capacity); {
	case c.B.Capacity.Rate == 0, !c.hasSameConditions():
	case a == canServe && b == canServe:
		lines = append(lines, i18n.Textf("Both can serve %s.", rate))
	case a == cannotServe && b == cannotServe:
		lines = append(lines, i18n.Textf("Neither can serve %s.", rate))
	case a == cannotServe && b == canServe:
		lines = append(lines, i18n.Textf("Only B can serve %s.", rate))
	case a == canServe && b == cannotServe:
		lines = append(lines, i18n.Textf("Only A can serve %s.", rate))
	}

	return lines
}

// capacityNotes returns the notes of both predictions. A note that only concerns one design names it.
func (c *Comparison) capacityNotes() (notes []i18n.Text) {
	a, b := c.A.Capacity.Notes(), c.B.Capacity.Notes()
	if c.A.Capacity.Measured == nil && c.B.Capacity.Measured == nil {
		return []i18n.Text{"To measure the capacity, run roboconf load-test while the lab is running."}
	}

	isIn := func(list []i18n.Text, note i18n.Text) bool {
		return slices.Contains(i18n.Strings(list), note.String())
	}

	for _, note := range a {
		if !isIn(b, note) {
			note = i18n.Textf("%s: %s", "A", note)
		}
		notes = append(notes, note)
	}

	for _, note := range b {
		if !isIn(a, note) {
			notes = append(notes, i18n.Textf("%s: %s", "B", note))
		}
	}

	if !c.hasSameLoad() {
		notes = append(notes, "The designs were measured with different requests. Repeat one load test with the same ones.")
	}

	if !c.hasSameConditions() {
		notes = append(notes, "The rates come from two load tests, and the computer was busy. Repeat them when it is quiet.")
	}

	if c.dependsOnSpeed(c.A.Capacity.Highest, c.B.Capacity.Highest) {
		notes = append(notes, "The computer was faster in one load test than in the other. Repeat both on one quiet computer.")
	}

	return notes
}
