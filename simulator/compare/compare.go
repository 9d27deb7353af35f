// Package compare sets the analyses of two designs side by side.
//
// The designs are called A and B. Every change is seen from A: "better" means that B is better.
package compare

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/simulator/capacity"
	"github.com/roboconf/workbench/simulator/weak"
)

// Design is one version of an application, with the results of its analyses.
type Design struct {
	Label    i18n.Text            `json:"label"`            // what the design was read from
	Commit   string               `json:"commit,omitempty"` // only set for a revision
	Machines int                  `json:"machines"`
	Services *services.Map        `json:"-"`
	Report   *weak.Report         `json:"weakPoints"`
	Capacity *capacity.Prediction `json:"capacity"`
}

// Comparison is the result of comparing two designs.
type Comparison struct {
	A       *Design     `json:"a"`
	B       *Design     `json:"b"`
	Rows    []Row       `json:"rows"`
	Verdict []i18n.Text `json:"verdict"`
	// Notes say what is unknown or assumed, and what to do about it.
	Notes []i18n.Text `json:"notes"`
}

// Topic is what a row is about.
type Topic string

// The topics.
const (
	WeakPoints  Topic = "weak-points"
	Machines    Topic = "machines"
	Replicas    Topic = "replicas"
	Price       Topic = "price"
	HighestRate Topic = "highest-rate"
	Bottleneck  Topic = "bottleneck"
	RateAfter   Topic = "rate-after-loss"
	ServesRate  Topic = "serves-rate"
	Outage      Topic = "outage"
	Data        Topic = "data"
)

// Change says how B differs from A.
type Change string

// The changes.
const (
	Same      Change = "same"
	Better    Change = "better"
	Worse     Change = "worse"
	Different Change = "different" // neither better nor worse
	Unknown   Change = "unknown"
)

// Row is one fact about both designs.
type Row struct {
	Topic   Topic     `json:"topic"`
	Service string    `json:"service,omitempty"` // its name in B, if B has it
	Loss    weak.Kind `json:"loss,omitempty"`    // only set for Outage and Data
	Title   i18n.Text `json:"title"`
	A       i18n.Text `json:"a"`
	B       i18n.Text `json:"b"`
	Change  Change    `json:"change"`

	isMinor    bool // it is only shown if it differs
	isOneSided bool // only one design has the part that is lost
	isSevere   bool // in both designs, the loss needs a user or destroys data
}

// Of compares two designs. The given notes come before its own.
func Of(a, b *Design, notes ...i18n.Text) *Comparison {
	c := &Comparison{A: a, B: b}
	pairs := matchServices(a.Services, b.Services)
	c.Rows = slices.Concat(c.sizeRows(pairs), c.priceRows(), c.capacityRows(), c.lossRows(pairs))
	c.Verdict = slices.Concat(c.resilienceVerdict(), c.capacityVerdict(), c.costVerdict())
	c.Notes = slices.Concat(notes, c.capacityNotes(), c.priceNotes(), c.guessNotes())

	return c
}

// sizeRows compares the numbers of weak points, machines and replicas. None of them is better or worse in itself: a
// design with fewer services also has fewer weak points.
func (c *Comparison) sizeRows(pairs []servicePair) []Row {
	weakPoints := func(d *Design) i18n.Text {
		return i18n.Textf("%d of %d losses", d.Report.Weak(), len(d.Report.Losses))
	}

	rows := []Row{
		neutralRow(WeakPoints, "Weak points", weakPoints(c.A), weakPoints(c.B)),
		neutralRow(Machines, "Machines", number(c.A.Machines), number(c.B.Machines)),
	}

	replicas := func(s *services.Service) i18n.Text {
		if s == nil {
			return "[[replicas]]none"
		}
		return number(len(s.Copies))
	}

	for _, p := range pairs {
		row := neutralRow(Replicas, i18n.Textf("Replicas of %s", p.label()), replicas(p.a), replicas(p.b))
		row.Service = p.name()
		row.isMinor = true
		rows = append(rows, row)
	}

	return rows
}

func number(n int) i18n.Text { return i18n.Raw(strconv.Itoa(n)) }

// neutralRow returns a row whose cells can only be equal or different.
func neutralRow(topic Topic, title, a, b i18n.Text) Row {
	return Row{Topic: topic, Title: title, A: a, B: b}.judged(0)
}

// judged returns the row with its Change. order is negative if B is better, and positive if it is worse.
func (r Row) judged(order int) Row {
	switch {
	case order < 0:
		r.Change = Better
	case order > 0:
		r.Change = Worse
	case r.A.String() != r.B.String():
		r.Change = Different
	default:
		r.Change = Same
	}

	return r
}

// compareWithin is like cmp.Compare, but returns 0 if the numbers differ by at most a share of the greater one.
func compareWithin(share, x, y float64) int {
	if max(x, y)-min(x, y) <= share*max(x, y) {
		return 0
	}
	return cmp.Compare(x, y)
}
