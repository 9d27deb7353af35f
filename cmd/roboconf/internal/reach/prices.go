package reach

import (
	"os"
	"slices"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/platform/price"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/simulator/weak"
)

// Prices returns what an application costs in the environment of a report, according to the stored prices. For a report
// about the lab, it returns the costs in all environments that have prices. It sends no request.
func (h *Host) Prices(dir string, s *weak.Subject, r *weak.Report) (list []weak.Price) {
	if r.Environment != "" {
		return []weak.Price{h.environmentPrice(dir, r.Environment, s.App, r.Capacities)}
	}

	for _, name := range environment.List(dir) {
		if p := h.environmentPrice(dir, name, s.App, r.Capacities); p.Currency != "" {
			list = append(list, p)
		}
	}

	return list
}

// environmentPrice returns the monthly cost of an application in one environment. The price is unknown if the files of
// the environment have errors, which roboconf check reports.
func (h *Host) environmentPrice(dir, name string, app *model.Application, scales []weak.Capacity) weak.Price {
	var bill, maximum price.Bill
	switch e, err := environment.Read(dir, name); {
	// The bills stay empty.
	case err != nil:
	case e.OneServer():
		bill.Add(h.pricedParts(dir, e.Server, true))
	default:
		bill, maximum = h.machineBills(dir, e, app, slices.Clone(scales))
	}

	p := weak.Price{Environment: name, Month: bill.Month, Most: max(bill.Month, maximum.Month)}
	p.Currency = bill.Currency
	p.Date = bill.Date
	p.Unknown = bill.Unknown

	return p
}

// machineBills returns the bill for the declared machines, and the bill that also includes all replicas that scaling
// adds. It modifies scales.
func (h *Host) machineBills(
	dir string, e environment.Environment, app *model.Application, scales []weak.Capacity,
) (bill, maximum price.Bill) {
	p, err := h.Platforms().ForEnvironment(e.Target)
	if _, missing := os.Stat(dir + "/" + price.Folder); err != nil || missing != nil {
		return bill, maximum
	}

	provider := p.Open(platform.Deployment{Target: e.Target})
	defer provider.Close()

	targets, _ := template.Targets(os.DirFS(dir), app.Graph)
	for m := range platform.ModelMachines(&template.Template{App: app, Targets: targets}) {
		table, parts := h.pricedParts(dir, provider.Properties(m, nil), false)
		bill.Add(table, parts)
		maximum.Add(table, parts)

		for _, i := range model.Walk([]*model.Instance{model.Find(app.Instances, m.Path)}) {
			for k := range scales { // scaling replicates the first machine of a component
				for c := &scales[k]; c.Component == i.Component && c.Declared < c.Reached; c.Declared++ {
					maximum.Add(table, parts)
				}
			}
		}
	}

	return bill, maximum
}

// pricedParts returns the price table of the cloud of a machine, and the parts of the machine that are billed. Both are
// empty if the machine is not in a cloud or no prices are stored.
func (h *Host) pricedParts(dir string, machine map[string]string, oneServer bool) (price.Table, []target.Part) {
	kind, _ := targetkeys.Find(machine["handler"])
	if !kind.IsCloud() {
		return price.Table{}, nil
	}

	handler := h.NewHandler(kind.Name)
	if open, ok := handler.(interface{ Close() }); ok {
		defer open.Close()
	}

	table, err := price.Read(os.DirFS(dir), kind.Name)
	priced, ok := handler.(target.Priced)
	if err != nil || !ok {
		return price.Table{}, nil
	}

	if oneServer {
		machine = target.ServerMachine(handler, machine)
	}

	return table, priced.Parts(machine)
}
