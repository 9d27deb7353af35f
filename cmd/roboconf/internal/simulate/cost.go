package simulate

import (
	"cmp"
	"time"

	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/platform/price"
	"github.com/roboconf/workbench/simulator"
)

// describeCost returns a text that says what the machines of a simulated run would cost in an environment.
func describeCost(h *reach.Host, r *simulator.Report, dir, name string) (i18n.Text, error) {
	e, err := environment.Read(dir, name)
	if err != nil {
		return "", err
	}

	rates, err := h.Platforms().ReadRates(dir, e.Target)
	if err != nil {
		return "", err
	}
	defer rates.Close()

	cost := 0.0
	existed := time.Duration(0)
	unknown := 0
	currency := ""
	for _, m := range r.Machines {
		var bill price.Bill
		rates.Add(&bill, m.Path, m.Component)
		cost += bill.During(m.For)
		existed += m.For
		currency = cmp.Or(currency, bill.Currency)

		if bill.Unknown > 0 || len(bill.Lines) == 0 {
			unknown++
		}
	}

	text := i18n.Textf("machines: %d, for %.1f hours in total", len(r.Machines), existed.Hours())
	if currency != "" {
		text = i18n.Textf("%s, %.2f %s", text, cost, currency)
	}

	if unknown > 0 {
		text = i18n.Textf("%s; the price is unknown or incomplete for %d of them", text, unknown)
	}

	return text, nil
}
