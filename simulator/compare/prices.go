package compare

import (
	"cmp"
	"math"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/simulator/weak"
)

// pricePair is what both designs cost at the same place. A price that is not known has no currency.
type pricePair struct{ a, b weak.Price }

// pricePairs returns the places for which at least one design has a price.
func (c *Comparison) pricePairs() (pairs []pricePair) {
	for _, p := range slices.Concat(c.B.Report.Prices, c.A.Report.Prices) {
		isListed := slices.ContainsFunc(pairs, func(pair pricePair) bool { return pair.b.SamePlace(p) })
		if p.Currency != "" && !isListed {
			pairs = append(pairs, pricePair{c.A.priceLike(p), c.B.priceLike(p)})
		}
	}

	return pairs
}

// priceLike returns the price of the design at the place of another price.
func (d *Design) priceLike(other weak.Price) weak.Price {
	if k := slices.IndexFunc(d.Report.Prices, other.SamePlace); k >= 0 {
		return d.Report.Prices[k]
	}
	return weak.Price{Environment: other.Environment, Cloud: other.Cloud, Size: other.Size}
}

func (p pricePair) isComparable() bool {
	return p.a.Currency == p.b.Currency && p.a.Month > 0 && p.b.Month > 0
}

func (p pricePair) isComplete() bool { return p.a.Unknown == 0 && p.b.Unknown == 0 }

// cents returns by how much B costs more in a month.
func (p pricePair) cents() int { return int(math.Round(100*p.b.Month) - math.Round(100*p.a.Month)) }

func (c *Comparison) priceRows() (rows []Row) {
	for _, p := range c.pricePairs() {
		row := Row{Topic: Price, Title: p.b.Title(), A: priceWords(p.a), B: priceWords(p.b), Change: Unknown}
		if p.isComparable() && p.isComplete() {
			row = row.judged(cmp.Compare(p.cents(), 0))
		}
		rows = append(rows, row)
	}

	if rows == nil {
		return []Row{{Topic: Price, Title: "Monthly price", A: unknownCell, B: unknownCell, Change: Unknown}}
	}

	return rows
}

func priceWords(p weak.Price) i18n.Text {
	if p.Currency == "" || (p.Unknown > 0 && p.Month == 0) {
		return unknownCell
	}

	text := i18n.Textf("%.2f %s a month", p.Month, p.Currency)
	if p.Unknown > 0 {
		text = i18n.Textf("more than %.2f %s a month", p.Month, p.Currency)
	}

	if p.Most > p.Month {
		return i18n.Textf("%s, %.2f at the greatest load", text, p.Most)
	}

	return text
}

// costVerdict says which design costs more, at the first place with prices for both. Without such a place, it compares
// the numbers of machines.
func (c *Comparison) costVerdict() []i18n.Text {
	pairs := c.pricePairs()
	k := slices.IndexFunc(pairs, pricePair.isComparable)
	if k < 0 {
		return []i18n.Text{c.machinesVerdict()}
	}

	p := pairs[k]
	amount := math.Abs(float64(p.cents())) / 100
	text := i18n.Textf("Both cost the same %s", p.b.Place())
	if p.cents() > 0 {
		text = i18n.Textf("B costs %.2f %s a month more %s", amount, p.b.Currency, p.b.Place())
	} else if p.cents() < 0 {
		text = i18n.Textf("B costs %.2f %s a month less %s", amount, p.b.Currency, p.b.Place())
	}

	if !p.isComplete() {
		return []i18n.Text{i18n.Textf("%s, apart from the parts without a price.", text)}
	}

	return []i18n.Text{i18n.Textf("%s.", text)}
}

func (c *Comparison) machinesVerdict() i18n.Text {
	switch more := c.B.Machines - c.A.Machines; {
	case more > 0:
		return i18n.Plural(more, "B needs %d more machine, at an unknown price.",
			"B needs %d more machines, at an unknown price.")
	case more < 0:
		return i18n.Plural(-more, "A needs %d more machine, at an unknown price.",
			"A needs %d more machines, at an unknown price.")
	}

	return "Both need the same number of machines."
}

// priceNotes says how to get the prices that are missing, and what may distort the others.
func (c *Comparison) priceNotes() (notes []i18n.Text) {
	pairs := c.pricePairs()
	if pairs == nil {
		return []i18n.Text{weak.NoPriceAdvice(c.B.Report.Environment)}
	}

	for _, p := range pairs {
		switch {
		case !p.isComplete() || p.a.Currency == "" || p.b.Currency == "":
			notes = append(notes, i18n.Textf("Some prices are missing %s; see the files in .roboconf/prices.", p.b.Place()))
		case p.a.Date != p.b.Date || p.a.Currency != p.b.Currency:
			notes = append(notes, i18n.Textf("The designs use different price lists %s: of %s for A, and of %s for B.",
				p.b.Place(), p.a.Date, p.b.Date))
		}
	}

	if slices.ContainsFunc(pairs, func(p pricePair) bool { return p.b.IsEstimate() }) {
		notes = append(notes, "An estimate gives every machine the same size, and leaves out disks and addresses.")
	}

	return notes
}
