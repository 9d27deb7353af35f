// Package price computes what the machines of clouds cost.
//
// Prices are in files that users write, because every account has its own. What has no price is unknown, never free.
package price

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/model/scalar"
	"github.com/roboconf/workbench/runtime/target"
)

// Folder has a file for each handler, such as iaas-ec2.properties.
const Folder = config.Prices

// hours is how long a month is in bills: a year has 8760 hours.
const hours = 730

// Table are the prices of a handler.
type Table struct {
	Date     string // of the prices: 2026-12-01
	Currency string
	prices   map[string]float64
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
		return Table{}, fmt.Errorf("read prices: %w", err)
	}
	t := Table{Date: v.Map[config.KeyDate], Currency: v.Map[config.KeyCurrency], prices: map[string]float64{}}
	for key, value := range v.Map {
		if price, err := scalar.Number(value); err == nil { // the other values are the date and the currency
			t.prices[key] = price
		}
	}
	return t, nil
}

// month returns what a part costs in a month.
func (t Table) month(p target.Part) (cost float64, known bool) {
	kind := string(p.Kind)
	for _, key := range []string{p.Place + "." + kind + "." + p.Name, kind + "." + p.Name, p.Place + "." + kind, kind} {
		price, there := t.prices[key]
		switch {
		case !there:
		case p.Kind == target.PartVolume:
			return price * float64(p.GB), true
		default:
			return price * hours, true
		}
	}
	return 0, false
}

// Bill is what an application costs in a month.
type Bill struct {
	Month    float64 `json:"month"`
	Currency string  `json:"currency,omitempty"`
	Date     string  `json:"date,omitempty"` // of the prices
	Unknown  int     `json:"unknown"`        // how many parts have no price
	Lines    []Line  `json:"lines"`
}

// Line is a kind of part.
type Line struct {
	What    string  `json:"what"`
	Count   int     `json:"count"`
	Month   float64 `json:"month"` // of all
	Unknown bool    `json:"unknown,omitempty"`
}

// During returns the costs of a shorter time than a month.
func (b Bill) During(t time.Duration) float64 { return b.Month * t.Hours() / hours }

// Add adds the parts of a machine.
func (b *Bill) Add(t Table, parts []target.Part) {
	if t.Date != "" {
		b.Currency, b.Date = t.Currency, t.Date
	}
	for _, p := range parts {
		what := strings.TrimSpace(string(p.Kind) + " " + p.Name)
		if p.GB > 0 {
			what += fmt.Sprintf(", %d GB", p.GB)
		}
		cost, known := t.month(p)
		if !known {
			b.Unknown++
		}
		b.Month += cost
		at := slices.IndexFunc(b.Lines, func(l Line) bool { return l.What == what && l.Unknown != known })
		if at < 0 {
			at = len(b.Lines)
			b.Lines = append(b.Lines, Line{What: what, Unknown: !known})
		}
		b.Lines[at].Count++
		b.Lines[at].Month += cost
	}
}

// String describes the bill in one line; "" if nothing costs money.
func (b Bill) String() string {
	if len(b.Lines) == 0 {
		return ""
	}
	var parts []string
	for _, l := range b.Lines {
		text := fmt.Sprintf("%d × %s %.2f", l.Count, l.What, l.Month)
		if l.Unknown {
			text = fmt.Sprintf("%d × %s unknown", l.Count, l.What)
		}
		parts = append(parts, text)
	}
	if b.Date == "" {
		return "costs are unknown: " + strings.Join(parts, ", ")
	}
	return fmt.Sprintf("costs %s with the prices of %s: %s", b.Sum(), b.Date, strings.Join(parts, ", "))
}

// Sum says what all parts cost together.
func (b Bill) Sum() string {
	switch {
	case b.Date == "":
		return "price unknown"
	case b.Unknown > 0:
		return fmt.Sprintf("more than %.2f %s a month", b.Month, b.Currency)
	}
	return fmt.Sprintf("%.2f %s a month", b.Month, b.Currency)
}
