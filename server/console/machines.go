package console

import (
	"context"
	"fmt"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/target"
)

// costsPage returns the page with the monthly costs of the existing machines.
func (p presenter) costsPage(ctx context.Context) ([]api.Section, error) {
	bill, advice, err := p.Costs(ctx)
	if len(bill.Lines) == 0 {
		return []api.Section{
			{Note: p.Translate("No machine of this application is in a cloud that charges for it.")},
		}, err
	}

	record := p.Current()

	total := api.Card{
		Title: p.Translate("All machines"),
		Lines: p.translateAll(append([]i18n.Text{bill.Until(0)}, advice...)...),
	}

	total.Facts = nonEmptyFacts(p.fact("Monthly budget", record.Target[target.Budget]),
		p.fact("Date of the prices", bill.Date),
		p.timeFact("Machines expire", record.RecordedStatus().Expires))

	parts := api.Card{Title: p.Translate("Monthly costs of the parts")}
	for _, l := range bill.Lines {
		amount := fmt.Sprintf("%.2f %s", l.Month, bill.Currency)
		if l.Unknown {
			amount = p.Translate("costs are unknown")
		}
		parts.Facts = append(parts.Facts, p.fact(i18n.Textf("%d × %s", l.Count, l.What), amount))
	}

	note := p.Translate("An estimate for the machines that exist now, from the prices in the files of the application.")
	return []api.Section{{Note: note, Cards: []api.Card{total, parts}}}, err
}

// driftPage returns the page that lists the changes that were made to the machines outside of roboconf.
func (p presenter) driftPage(ctx context.Context) ([]api.Section, error) {
	list, err := p.Drifts(ctx)
	section := sectionOf("", list, p.driftCard)
	if len(list) == 0 {
		section.Note = p.Translate("No drift: the machines are as they were made.")
	}

	return []api.Section{section}, err
}

// driftCard returns the card for one drift, with the actions that resolve it.
func (p presenter) driftCard(d api.Drift) api.Card {
	card := api.Card{Title: d.Path, Badges: []api.Badge{p.badge(api.ToneWaiting, present.DriftSubject(d))}}
	card.Facts = []api.Fact{
		p.fact("Expected", p.Translate(present.DriftValue(d.Want))),
		p.fact("Actual", p.Translate(present.DriftValue(d.Has))),
	}

	for _, choice := range d.Choices() {
		a := map[string]actionSpec{
			api.DriftRepair:  {title: "Repair"},
			api.DriftReplace: {title: "Replace", warning: warnDelete},
			api.DriftAccept:  {title: "Accept"},
		}[choice]
		a.command = p.commandLine("drift", "--"+choice, d.Path)
		card.Acts = append(card.Acts, newAction(p, api.PostDrift, api.DriftRequest{Drift: d, Choice: choice}, a))
	}

	return card
}
