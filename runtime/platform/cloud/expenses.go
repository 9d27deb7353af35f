package cloud

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/scalar"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/manager/automation"
	"github.com/roboconf/workbench/runtime/managerd/preferences"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/platform/price"
	"github.com/roboconf/workbench/runtime/target"
)

// warningThreshold is the fraction of the budget or of a quota at which a plan starts to warn.
const warningThreshold = 0.8

// Estimate computes what the machines of an application cost, whether budget and quotas allow the new ones, and how the
// machines reach each other. source is the folder of the application, which contains the price files.
func (c *provider) Estimate(
	ctx context.Context, source string, t *template.Template, exists func(path string) bool,
) (platform.Estimate, error) {
	app, e, partsOf := t.App, &api.Expenses{}, c.partsReader(ctx)
	out := platform.Estimate{Expenses: e, Created: map[string]price.Bill{}, Reach: c.reachability(app)}
	var mostExpensive price.Bill    // the bill of the most expensive machine
	newMachines := map[string]int{} // new machines, by the element that has their target
	for m := range platform.ModelMachines(t) {
		p := c.Properties(m, nil)
		prices, err := pricesFor(e.Bill, source, p["handler"])
		if err != nil {
			return platform.Estimate{}, err
		}

		var one price.Bill
		one.Add(prices, partsOf(p))
		if mostExpensive.Lines == nil || one.Month > mostExpensive.Month {
			mostExpensive = one
		}

		e.Bill.Add(prices, partsOf(p))

		if !exists(m.Path) {
			newMachines[target.ElementOf(c.Target, m.Path, m.Component)]++
			out.Created[m.Path] = one
		}
	}

	err := c.addRefusals(ctx, e, app.Descriptor.Name, newMachines)
	if err == nil && automation.RulesAddMachines(app.Scripts) {
		e.Elastic, err = describeAutoscaling(source, mostExpensive)
	}

	if err != nil {
		return platform.Estimate{}, err
	}

	return out, checkBudget(e, c.Target[target.Budget], len(out.Created))
}

// Bill returns the total cost of the machines with the given properties.
func (c *provider) Bill(ctx context.Context, source string, machines []map[string]string) (b price.Bill, _ error) {
	partsOf := c.partsReader(ctx)
	for _, p := range machines {
		prices, err := pricesFor(b, source, p["handler"])
		if err != nil {
			return b, err
		}
		b.Add(prices, partsOf(p))
	}

	return b, nil
}

// pricesFor reads the prices of a handler. It returns an error if they are not in the currency of the bill b.
func pricesFor(b price.Bill, source, handler string) (price.Table, error) {
	prices, err := price.Read(os.DirFS(source), handler)
	if err == nil && b.Currency != "" && prices.Currency != "" && b.Currency != prices.Currency {
		err = i18n.Errorf("the prices of %s are in %s, others in %s; write all in the same currency",
			handler, prices.Currency, b.Currency)
	}
	return prices, err
}

// partsReader returns a function that lists the billable parts of a machine. The function asks the cloud once for each
// kind of machine. Sizes that cannot be read stay unknown.
func (c *provider) partsReader(ctx context.Context) func(properties map[string]string) []target.Part {
	read := map[string][]target.Part{}
	return func(p map[string]string) []target.Part {
		kind := fmt.Sprint(p)
		if parts, known := read[kind]; known {
			return parts
		}

		read[kind] = c.machines.Parts(p)
		resolved, err := c.Secrets.Resolve(p)
		if reader, reads := target.As[target.PartsReader](c.machines, p); reads && err == nil {
			if parts, err := reader.ReadParts(ctx, resolved); err == nil {
				read[kind] = parts
			}
		}

		return read[kind]
	}
}

// addRefusals adds to e the reasons why new machines would be refused: another manager, a missing agent or an exhausted
// quota. machines counts the new machines by the element that defines their target.
func (c *provider) addRefusals(ctx context.Context, e *api.Expenses, app string, machines map[string]int) error {
	if len(machines) == 0 {
		return nil
	}

	if _, err := c.checkRivals(ctx, app); errors.Is(err, errLeased) {
		e.Refused = append(e.Refused, i18n.FromError(err))
	} else if err != nil {
		return err
	}

	var all quotas
	for element, properties := range target.Each(c.Target) {
		if machines[element] == 0 {
			continue
		}

		properties, err := c.Secrets.Resolve(properties)
		if err != nil {
			return err
		}

		processor, _ := c.machines.Processor(ctx, properties) // Inspect reports a size that does not exist
		// existing hosts are checked by logging in
		if err := c.CheckAgent(ctx, processor); err != nil && c.delegateFor(properties) != c.hosts {
			if text := i18n.FromError(err); !slices.Contains(e.Refused, text) {
				e.Refused = append(e.Refused, text)
			}
		}

		usages, err := c.machines.Usages(ctx, properties)
		if err != nil {
			e.Unread = append(e.Unread, i18n.Textf("warning: the quotas are unknown: %s", err))
		}

		all.add(element, usages, machines[element])
	}

	all.addToExpenses(e)
	return nil
}

// quota is a limit of an account, together with the amount that new machines need.
type quota struct {
	target.Usage
	// element is the element that defines the target. It is "" if all targets of the account share the quota.
	element string
	needed  int
}

type quotas []quota

// add records what a number of new machines in the target of an element need of each quota.
func (all *quotas) add(element string, usages []target.Usage, machines int) {
	for _, u := range usages {
		q := quota{Usage: u, needed: machines * u.Each}
		if u.Account == "" {
			q.element = element
		}

		same := func(o quota) bool { return o.Account == q.Account && o.Name == q.Name && o.element == q.element }
		if i := slices.IndexFunc(*all, same); i < 0 {
			*all = append(*all, q)
		} else {
			q.needed += (*all)[i].needed
			(*all)[i] = q
		}
	}
}

// addToExpenses compares each quota with what the new machines need, and records the result in e.
func (all quotas) addToExpenses(e *api.Expenses) {
	for _, q := range all {
		if q.Limit < 0 {
			continue
		}

		text := i18n.Textf("%s: %d of %d are used, %d more are needed", i18n.FromKey(q.Name), q.Used, q.Limit, q.needed)
		if lacks := q.Used + q.needed - q.Limit; lacks > 0 && q.needed > 0 {
			text = i18n.Textf("%s, %d too many", text, lacks)
			e.Refused = append(e.Refused, text)
		} else if float64(q.Used+q.needed) <= warningThreshold*float64(q.Limit) {
			e.Ample = append(e.Ample, text)
		}

		e.Limits = append(e.Limits, text)
	}
}

// describeAutoscaling says how many machines autonomic rules may add, and what these machines cost at most.
func describeAutoscaling(source string, mostExpensive price.Bill) (i18n.Text, error) {
	p, err := preferences.Read(source)
	if err != nil {
		return "", err
	}

	limits, _, err := p.Limits()
	switch {
	case err != nil:
		return "", err
	case !limits.Limited:
		return "rules may add machines without a limit; autonomic.maximum.vm.number in " +
			preferences.File + " sets one", nil
	case limits.Machines == 1 && mostExpensive.Unknown > 0:
		return "rules may add up to 1 machine, whose cost is unknown", nil
	case limits.Machines == 1:
		return i18n.Textf("rules may add up to 1 machine, for at most %.2f %s more a month",
			mostExpensive.Month, mostExpensive.Currency), nil
	case mostExpensive.Unknown > 0:
		return i18n.Textf("rules may add up to %d machines, whose costs are unknown", limits.Machines), nil
	}

	return i18n.Textf("rules may add up to %d machines, for at most %.2f %s more a month",
		limits.Machines, mostExpensive.Month*float64(limits.Machines), mostExpensive.Currency), nil
}

// checkBudget compares the monthly cost with the budget in text, and adds a refusal or a warning to e. An empty text
// means no budget. A plan without new machines is never refused, because refusing it would save nothing.
func checkBudget(e *api.Expenses, text string, newMachines int) error {
	if text == "" {
		return nil
	}

	maximum, err := scalar.Number(text)
	if err != nil || maximum < 0 {
		return i18n.Errorf("the environment has %s = %q; write a number, in the currency of its prices",
			target.Budget, text)
	}

	share := i18n.Textf("%.2f of a budget of %.2f %s a month",
		e.Bill.Month, maximum, cmp.Or(i18n.Raw(e.Bill.Currency), "(no prices)"))
	if e.Bill.Unknown > 0 {
		share = i18n.Textf("more than %s", share)
	}

	switch {
	case e.Bill.Month > maximum && newMachines > 0:
		e.Refused = append(e.Refused, i18n.Textf("the machines cost %s", share))
	case e.Bill.Month > warningThreshold*maximum, e.Bill.Unknown > 0:
		e.Warning = i18n.Textf("the machines cost %s", share)
	}

	return nil
}
