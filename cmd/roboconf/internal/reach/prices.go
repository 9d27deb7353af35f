package reach

import (
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/platform/price"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/simulator/weak"
)

// maxEstimates is the number of machine sizes of each cloud for which a price is estimated.
const maxEstimates = 3

// Prices returns what an application costs in the environment of a report, according to the stored prices. For a report
// about the lab, it returns the costs in all environments that have prices, or else estimates. It sends no request.
func (h *Host) Prices(dir string, s *weak.Subject, r *weak.Report) (list []weak.Price) {
	files := os.DirFS(dir)
	if r.Environment != "" {
		return h.PricesIn(dir, files, r.Environment, s, r)
	}

	for _, name := range environment.List(dir) {
		if p := h.environmentPrice(dir, files, name, s.App, r.Capacities); p.Currency != "" {
			list = append(list, p)
		}
	}

	if list == nil {
		return estimates(files, s.MachineCount())
	}

	return list
}

// PricesIn returns what the application with the given files costs in an environment that is declared in dir. For the
// environment "", it returns estimates. It sends no request.
func (h *Host) PricesIn(dir string, files fs.FS, name string, s *weak.Subject, r *weak.Report) []weak.Price {
	if name == "" {
		return estimates(files, s.MachineCount())
	}
	return []weak.Price{h.environmentPrice(dir, files, name, s.App, r.Capacities)}
}

// estimates returns what some machines cost if all have the same size, for the cheapest sizes with a stored price.
func estimates(files fs.FS, machines int) (list []weak.Price) {
	for _, handler := range config.Names(files, config.Prices) {
		table, _ := price.Read(files, handler) // a file with errors has no prices, and roboconf check reports it
		sizes := table.MachinePrices()

		for _, m := range sizes[:min(len(sizes), maxEstimates)] {
			month := m.Month * float64(machines)
			list = append(list, weak.Price{
				Cloud: strings.TrimSpace(strings.TrimPrefix(handler, "iaas-") + " " + m.Place),
				Size:  m.Size, Month: month, Most: month, Currency: table.Currency, Date: m.Date,
			})
		}
	}

	return list
}

// environmentPrice returns the monthly cost of an application in one environment. The price is unknown if the files of
// the environment have errors, which roboconf check reports.
func (h *Host) environmentPrice(
	dir string, files fs.FS, name string, app *model.Application, scales []weak.Capacity,
) weak.Price {
	var bill, maximum price.Bill
	switch e, err := environment.Read(dir, name); {
	// The bills stay empty.
	case err != nil:
	case e.OneServer():
		bill.Add(h.pricedParts(files, e.Server, true))
	default:
		bill, maximum = h.machineBills(files, e, app, slices.Clone(scales))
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
	files fs.FS, e environment.Environment, app *model.Application, scales []weak.Capacity,
) (bill, maximum price.Bill) {
	p, err := h.Platforms().ForEnvironment(e.Target)
	if _, missing := fs.Stat(files, price.Folder); err != nil || missing != nil {
		return bill, maximum
	}

	provider := p.Open(platform.Deployment{Target: e.Target})
	defer provider.Close()

	targets, _ := template.Targets(files, app.Graph)
	for m := range platform.ModelMachines(&template.Template{App: app, Targets: targets}) {
		table, parts := h.pricedParts(files, provider.Properties(m, nil), false)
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
func (h *Host) pricedParts(files fs.FS, machine map[string]string, oneServer bool) (price.Table, []target.Part) {
	kind, _ := targetkeys.Find(machine["handler"])
	if !kind.IsCloud() {
		return price.Table{}, nil
	}

	handler := h.NewHandler(kind.Name)
	if open, ok := handler.(interface{ Close() }); ok {
		defer open.Close()
	}

	table, err := price.Read(files, kind.Name)
	priced, ok := handler.(target.Priced)
	if err != nil || !ok {
		return price.Table{}, nil
	}

	if oneServer {
		machine = target.ServerMachine(handler, machine)
	}

	return table, priced.Parts(machine)
}
