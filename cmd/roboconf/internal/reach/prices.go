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

// Prices returns what an application costs in the environment of a report, by the stored prices. For the lab, it
// returns those of all environments that have some. It sends no request.
func (h *Host) Prices(dir string, s *weak.Subject, r *weak.Report) (list []weak.Price) {
	if r.Environment != "" {
		return []weak.Price{h.price(dir, r.Environment, s.App, r.Capacities)}
	}

	for _, name := range environment.List(dir) {
		if p := h.price(dir, name, s.App, r.Capacities); p.Currency != "" {
			list = append(list, p)
		}
	}

	return list
}

// price is unknown if the files have mistakes, which check reports.
func (h *Host) price(dir, name string, app *model.Application, scales []weak.Capacity) weak.Price {
	var bill, maximum price.Bill
	switch e, err := environment.Read(dir, name); {
	case err != nil:
	case e.OneServer():
		bill.Add(h.partsOf(dir, e.Server, true))
	default:
		bill, maximum = h.machineBills(dir, e, app, slices.Clone(scales))
	}

	p := weak.Price{Environment: name, Month: bill.Month, Most: max(bill.Month, maximum.Month)}
	p.Currency = bill.Currency
	p.Date = bill.Date
	p.Unknown = bill.Unknown

	return p
}

// machineBills returns the bill of the declared machines, and that with all the copies that scales add.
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
		table, parts := h.partsOf(dir, provider.Properties(m, nil), false)
		bill.Add(table, parts)
		maximum.Add(table, parts)

		for _, i := range model.Walk([]*model.Instance{model.Find(app.Instances, m.Path)}) {
			for k := range scales { // a scale copies the first machine of its component
				for c := &scales[k]; c.Component == i.Component && c.Declared < c.Reached; c.Declared++ {
					maximum.Add(table, parts)
				}
			}
		}
	}

	return bill, maximum
}

// partsOf returns the parts of a machine of a cloud, with their prices.
func (h *Host) partsOf(dir string, machine map[string]string, oneServer bool) (price.Table, []target.Part) {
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
