package deployment

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/scalar"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd"
	"github.com/roboconf/workbench/runtime/managerd/preferences"
	"github.com/roboconf/workbench/runtime/plan"
	"github.com/roboconf/workbench/runtime/platform/price"
	"github.com/roboconf/workbench/runtime/target"
)

// expenses are those of a plan, with the bill of each new machine by its path.
type expenses struct {
	api.Expenses
	created map[string]price.Bill
}

// total returns the expenses for clients; nil if there are none.
func (e *expenses) total() *api.Expenses {
	if e == nil {
		return nil
	}
	return &e.Expenses
}

// nearly is the part of the budget from which on a plan warns.
const nearly = 0.8

// expenses returns what the machines of an application will cost and take; nil if they are not from clouds.
func (f *Record) expenses(ctx context.Context, where infrastructure, app *model.Application, now managerd.App) (*expenses, error) {
	clouds, is := where.(*cloud)
	if !is {
		return nil, nil
	}
	e := expenses{created: map[string]price.Bill{}}
	var dearest price.Bill             // of one machine
	total, more := 0, map[string]int{} // new machines, by the element that has their target
	for path, i := range model.Walk(app.Instances) {
		if !app.Graph.IsMachine(app.Graph.Component(i.Component)) {
			continue
		}
		m := manager.Machine{Path: path, Component: i.Component, Properties: i.Data}
		p := where.properties([]string{""}, f.Recipes, m)
		prices, err := price.Read(os.DirFS(f.Source), p["handler"])
		if err != nil {
			return nil, err
		}
		if e.Bill.Currency != "" && prices.Currency != "" && e.Bill.Currency != prices.Currency {
			return nil, fmt.Errorf("the prices of %s are in %s, others in %s; write all in the same currency", p["handler"], prices.Currency, e.Bill.Currency)
		}
		var one price.Bill
		one.Add(prices, clouds.machines.Parts(p))
		if dearest.Lines == nil || one.Month > dearest.Month {
			dearest = one
		}
		e.Bill.Add(prices, clouds.machines.Parts(p))
		if st, _ := now.Status(path); st.MachineID == "" {
			more[target.ElementOf(f.Target, path, i.Component)]++
			total++
			e.created[path] = one
		}
	}
	if total > 0 {
		if _, err := f.checkRivals(ctx, clouds, f.Name); errors.Is(err, errLeased) {
			e.Refused = append(e.Refused, err.Error())
		} else if err != nil {
			return nil, err
		}
	}
	missing, err := f.missingAgents(ctx, clouds, more)
	if err != nil {
		return nil, err
	}
	e.Refused = append(e.Refused, missing...)
	if err := e.quotas(ctx, clouds, f.Target, more); err != nil {
		return nil, err
	}
	if manager.RulesAddMachines(app.Scripts) {
		if e.Elastic, err = f.elastic(dearest); err != nil {
			return nil, err
		}
	}
	return &e, e.budget(f.Target[target.Budget], total)
}

// elastic says how many machines rules may add, and what these cost at most.
func (f *Record) elastic(dearest price.Bill) (string, error) {
	p, err := preferences.Read(f.Source)
	if err != nil {
		return "", err
	}
	limits, _, err := p.Limits()
	switch {
	case err != nil:
		return "", err
	case !limits.Limited:
		return "rules may add machines without a limit; autonomic.maximum.vm.number in " + preferences.File + " sets one", nil
	case limits.Machines == 1 && dearest.Unknown > 0:
		return "rules may add up to 1 machine, whose cost is unknown", nil
	case limits.Machines == 1:
		return fmt.Sprintf("rules may add up to 1 machine, for at most %.2f %s more a month",
			dearest.Month, dearest.Currency), nil
	case dearest.Unknown > 0:
		return fmt.Sprintf("rules may add up to %d machines, whose costs are unknown", limits.Machines), nil
	}
	return fmt.Sprintf("rules may add up to %d machines, for at most %.2f %s more a month", limits.Machines, dearest.Month*float64(limits.Machines), dearest.Currency), nil
}

// quotas compares the quotas of all targets with what new machines take. Targets of one account share them. The machines are counted by the element that has
// their target.
func (e *expenses) quotas(ctx context.Context, clouds *cloud, environment map[string]string, machines map[string]int) error {
	type quota struct{ account, element, name string }
	var order []quota
	all, needed := map[quota]target.Usage{}, map[quota]int{}
	for element, properties := range target.Each(environment) {
		if machines[element] == 0 {
			continue
		}
		properties, err := ResolveSecrets(properties)
		if err != nil {
			return err
		}
		usages, err := clouds.machines.Usages(ctx, properties)
		if err != nil {
			return fmt.Errorf("read the quotas of %s: %w", properties["handler"], err)
		}
		for _, u := range usages {
			q := quota{account: u.Account, name: u.Name}
			if u.Account == "" {
				q.element = element
			}
			if _, known := all[q]; !known {
				order = append(order, q)
			}
			all[q] = u
			needed[q] += machines[element] * u.Each
		}
	}
	for _, q := range order {
		u, more := all[q], needed[q]
		if u.Limit < 0 {
			continue
		}
		text := fmt.Sprintf("%s: %d of %d are used, %d more are needed", u.Name, u.Used, u.Limit, more)
		if lacks := u.Used + more - u.Limit; lacks > 0 && more > 0 {
			text += fmt.Sprintf(", %d too many", lacks)
			e.Refused = append(e.Refused, text)
		}
		e.Limits = append(e.Limits, text)
	}
	return nil
}

// budget compares the costs of a month with a limit; "" for none. A plan without new machines is not refused: it would not cost less then.
func (e *expenses) budget(text string, machines int) error {
	if text == "" {
		return nil
	}
	most, err := scalar.Number(text)
	if err != nil || most < 0 {
		return fmt.Errorf("the environment has %s = %q; write a number, in the currency of its prices", target.Budget, text)
	}
	share := fmt.Sprintf("%.2f of a budget of %.2f %s a month", e.Bill.Month, most, cmp.Or(e.Bill.Currency, "(no prices)"))
	if e.Bill.Unknown > 0 {
		share = "more than " + share
	}
	switch {
	case e.Bill.Month > most && machines > 0:
		e.Refused = append(e.Refused, "the machines cost "+share)
	case e.Bill.Month > nearly*most, e.Bill.Unknown > 0:
		e.Warning = "the machines cost " + share
	}
	return nil
}

// priceOf returns the bill of the machine that a step creates; nil for other steps. A machine is created when it is started.
func (e *expenses) priceOf(kind plan.Kind, path string) *price.Bill {
	if e == nil || kind != plan.Start {
		return nil
	}
	if b := e.created[path]; len(b.Lines) > 0 {
		return &b
	}
	return nil
}

// priced adds a price to the line of a step.
func priced(line string, b *price.Bill) string {
	if b == nil {
		return line
	}
	return line + "  " + b.Sum()
}

// lines describes the expenses for users.
func (e *expenses) lines() (lines []string) {
	if e == nil {
		return nil
	}
	if text := e.Bill.String(); text != "" {
		lines = append(lines, text)
	}
	if e.Elastic != "" {
		lines = append(lines, e.Elastic)
	}
	lines = append(lines, e.Limits...)
	for _, why := range e.Refused {
		if !slices.Contains(e.Limits, why) {
			lines = append(lines, "refused: "+why)
		}
	}
	if e.Warning != "" {
		lines = append(lines, e.Warning)
	}
	return lines
}

// refuse returns an error if new machines cannot be created.
func (c Plan) refuse() error {
	return api.Plan{Blockers: c.Blockers, Expenses: c.Expenses.total()}.Blocked()
}
