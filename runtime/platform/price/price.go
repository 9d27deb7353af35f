// Package price computes what the machines of clouds cost.
//
// Prices are in files of the application, because every account has its own. Users write them, or fetch them from the
// provider. A part without a price counts as unknown, never as free.
package price

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/model/scalar"
	"github.com/roboconf/workbench/runtime/target"
)

// Folder is the folder with a price file for each handler, such as iaas-ec2.properties.
const Folder = config.Prices

// hoursPerMonth is the length of a month in bills. It is a twelfth of the 8760 hours of a year.
const hoursPerMonth = 730

// Table holds the prices of a handler.
type Table struct {
	Date       string // the date of the prices, such as 2026-12-01
	Currency   string
	prices     map[string]float64
	fetchDates map[string]string // the dates of the prices that Store wrote, by key
}

// Read reads the prices of a handler from the files of an application. Without a file, every price is unknown.
func Read(files fs.FS, handler string) (Table, error) {
	v, err := config.PricesOf(files, handler)
	if errors.Is(err, fs.ErrNotExist) {
		return Table{}, nil
	}

	if err == nil {
		err = properties.Err(v.Problems)
	}

	if err != nil {
		return Table{}, i18n.Errorf("read prices: %w", err)
	}

	t := Table{Date: v.Map[config.KeyDate], Currency: v.Map[config.KeyCurrency], prices: map[string]float64{}}
	for key, value := range v.Map {
		if price, err := scalar.Number(value); err == nil { // the other values are the date and the currency
			t.prices[key] = price
		}
	}

	t.fetchDates = map[string]string{}
	for key, f := range findFetchedPrices(v.File) {
		t.fetchDates[key] = f.date
	}

	return t, nil
}

// findKey returns the most specific key that has a price for a part.
func (t Table) findKey(p target.Part) (key string, known bool) {
	kind := string(p.Kind)
	for _, key := range []string{p.Place + "." + kind + "." + p.Name, kind + "." + p.Name, p.Place + "." + kind, kind} {
		if _, known := t.prices[key]; known {
			return key, true
		}
	}
	return "", false
}

// monthlyCost returns what a part costs in a month, and the date of that price. The date is "" if the cost is unknown.
func (t Table) monthlyCost(p target.Part) (cost float64, date string) {
	key, known := t.findKey(p)
	amount := hoursPerMonth
	if p.Kind == target.PartVolume {
		amount = p.GB
	}

	if !known || amount == 0 {
		return 0, ""
	}

	return t.prices[key] * float64(amount), cmp.Or(t.fetchDates[key], t.Date)
}

// MachinePrice is what one machine of a size costs in a month, without its disks and addresses.
type MachinePrice struct {
	Place, Size string // either is "" if the price applies to all
	Month       float64
	Date        string
}

// MachinePrices returns the prices of all machines in the table, the lowest first.
func (t Table) MachinePrices() (list []MachinePrice) {
	for _, key := range slices.Sorted(maps.Keys(t.prices)) {
		place, size, isMachine := strings.Cut("."+key+".", "."+string(target.PartMachine)+".")
		if isMachine {
			list = append(list, MachinePrice{
				Place: strings.Trim(place, "."),
				Size:  strings.Trim(size, "."),
				Month: t.prices[key] * hoursPerMonth,
				Date:  cmp.Or(t.fetchDates[key], t.Date),
			})
		}
	}

	slices.SortStableFunc(list, func(a, b MachinePrice) int { return cmp.Compare(a.Month, b.Month) })
	return list
}

// Bill is what an application costs in a month.
type Bill struct {
	Month    float64 `json:"month"`
	Currency string  `json:"currency,omitempty"`
	Date     string  `json:"date,omitempty"` // the date of the oldest price
	Unknown  int     `json:"unknown"`        // how many parts have no price
	Lines    []Line  `json:"lines"`
}

// Line is the entry of a bill for one kind of part.
type Line struct {
	What    i18n.Text `json:"what"`
	Count   int       `json:"count"`
	Month   float64   `json:"month"` // the monthly cost of all these parts
	Unknown bool      `json:"unknown,omitempty"`
}

// During returns the cost for the duration t.
func (b Bill) During(t time.Duration) float64 { return b.Month * t.Hours() / hoursPerMonth }

// Add adds the parts of a machine to the bill, at the prices of t.
func (b *Bill) Add(t Table, parts []target.Part) {
	if t.Date != "" {
		b.Currency = t.Currency
		b.Date = cmp.Or(b.Date, t.Date)
	}

	for _, p := range parts {
		what := Describe(p)

		cost, date := t.monthlyCost(p)
		known := date != ""
		first := !slices.ContainsFunc(b.Lines, func(l Line) bool { return !l.Unknown })
		if !known {
			b.Unknown++
		} else if first || date < b.Date {
			b.Date = date
		}

		b.Month += cost
		at := slices.IndexFunc(b.Lines, func(l Line) bool {
			return l.What.String() == what.String() && l.Unknown != known
		})
		if at < 0 {
			at = len(b.Lines)
			b.Lines = append(b.Lines, Line{What: what, Unknown: !known})
		}

		b.Lines[at].Count++
		b.Lines[at].Month += cost
	}
}

// Describe names a part, with its size.
func Describe(p target.Part) i18n.Text {
	kind := i18n.Raw(string(p.Kind)) // the other kinds are the same in French
	if p.Kind == target.PartAddress {
		kind = "address"
	}

	what := i18n.Join(" ", kind, i18n.Raw(p.Name))

	if p.GB > 0 {
		return i18n.Textf("%s, %d GB", what, p.GB)
	}

	return what
}

// String says what all parts cost in an hour and in a month. It returns "" if nothing costs money.
func (b Bill) String() string { return b.Until(0).String() }

// Until is like String, but also says what the parts cost in the time that is left, unless that time is 0.
func (b Bill) Until(left time.Duration) i18n.Text {
	hour := formatAmount(b.During(time.Hour))
	month := fmt.Sprintf("%.2f", b.Month)
	rest := formatAmount(b.During(left))
	switch { // whole sentences, because they are translated
	case len(b.Lines) == 0:
		return ""
	case b.Date == "" || (b.Unknown > 0 && b.Month == 0):
		return "costs are unknown"
	case b.Unknown > 0 && left > 0:
		return i18n.Textf("costs more than %v %v an hour, %v a month, %v until it expires",
			hour, b.Currency, month, rest)
	case b.Unknown > 0:
		return i18n.Textf("costs more than %v %v an hour, %v a month", hour, b.Currency, month)
	case left > 0:
		return i18n.Textf("costs %v %v an hour, %v a month, %v until it expires", hour, b.Currency, month, rest)
	}

	return i18n.Textf("costs %v %v an hour, %v a month", hour, b.Currency, month)
}

// formatAmount formats money. A small amount gets a third decimal, so that it does not look free.
func formatAmount(money float64) string {
	if money > 0 && money < 0.1 {
		return fmt.Sprintf("%.3f", max(money, 0.001))
	}
	return fmt.Sprintf("%.2f", money)
}

// Details lists the parts that have a price with the date of the prices, then the other parts.
func (b Bill) Details() (lines []i18n.Text) {
	var priced, unknown []i18n.Text
	for _, l := range b.Lines {
		if text := i18n.Textf("%d × %s", l.Count, l.What); l.Unknown {
			unknown = append(unknown, text)
		} else {
			priced = append(priced, text)
		}
	}

	if priced != nil {
		lines = append(lines, i18n.Textf("prices of %s: %s", b.Date, i18n.Join("; ", priced...)))
	}
	if unknown != nil {
		lines = append(lines, i18n.Textf("without a price: %s", i18n.Join("; ", unknown...)))
	}

	return lines
}

// Sum says what all parts cost together.
func (b Bill) Sum() i18n.Text {
	switch {
	case b.Date == "":
		return "price unknown"
	case b.Unknown > 0:
		return i18n.Textf("more than %.2f %s a month", b.Month, b.Currency)
	}
	return i18n.Textf("%.2f %s a month", b.Month, b.Currency)
}
