package setup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/platform/price"
	"github.com/roboconf/workbench/runtime/target"
)

// fetchTimeout limits the wait for prices, because an environment works without them.
const fetchTimeout = 30 * time.Second

// quote describes what the machines of one handler cost.
type quote struct {
	handler   string
	oneServer bool
	machines  [][]target.Part // the billed parts of each machine
	modelErr  error           // why the machines are not known
	canFetch  bool            // the provider publishes prices
	prices    target.Prices
	err       error // why prices are missing
}

// quoteProposal returns what the model would cost on a target.
func (a Application) quoteProposal(
	ctx context.Context, handler target.Proposer, k Kind, settings []target.Setting, oneServer bool,
) quote {
	keys := map[string]string{"handler": k.Handler, target.ConnectKey: target.ConnectSSH}
	secrets := map[string]string{}
	for _, s := range settings {
		if s.Secret {
			secrets[s.Key] = s.Value
		} else {
			keys[s.Key] = s.Value
		}
	}

	keys, err := a.Resolve("", keys)
	if err != nil {
		return quote{handler: k.Handler, err: err}
	}

	maps.Copy(keys, secrets)
	return a.fetchQuote(ctx, handler, k.Handler, keys, oneServer)
}

// fetchQuote determines the machines of those targets of an environment that use the named handler, and fetches their
// prices.
func (a Application) fetchQuote(
	ctx context.Context, handler target.Proposer, name string, targets map[string]string, oneServer bool,
) quote {
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()

	q := quote{handler: name, oneServer: oneServer}
	reader := partsReader{handler, map[string][]target.Part{}}

	var machines []map[string]string
	if oneServer {
		machines = append(machines, target.ServerMachine(handler, targets))
	} else {
		machines, q.modelErr = a.Machines(targets)
	}

	for _, m := range machines {
		if strings.EqualFold(m["handler"], name) {
			q.machines = append(q.machines, reader.partsOf(ctx, m))
		}
	}

	fetcher, ok := handler.(target.PriceFetcher)
	q.canFetch = ok
	if !ok {
		return q
	}

	q.prices.Of = map[target.Part]float64{}
	for _, keys := range target.Each(targets) {
		if !strings.EqualFold(keys["handler"], name) {
			continue
		}

		parts := q.unpricedParts(typicalParts(handler, keys))
		if parts == nil {
			continue
		}

		found, err := fetcher.FetchPrices(ctx, keys, parts)
		maps.Copy(q.prices.Of, found.Of)
		q.prices.Currency = cmp.Or(q.prices.Currency, found.Currency)
		q.err = cmp.Or(q.err, err)
	}

	return q
}

// typicalParts returns the billed parts of a machine of a target, including a volume, so that the price is known if a
// volume is added later.
func typicalParts(handler target.Proposer, keys map[string]string) []target.Part {
	priced, ok := handler.(target.Priced)
	if !ok {
		return nil
	}

	if attacher, ok := handler.(target.VolumeAttacher); ok {
		keys = maps.Clone(keys)
		attacher.AddVolume(keys, "data", 10)
	}

	return priced.Parts(keys)
}

// unpricedParts returns the parts that have no price yet, among the typical parts of a target and the parts of the
// machines in the same place.
func (q quote) unpricedParts(typical []target.Part) (parts []target.Part) {
	for _, p := range slices.Concat(slices.Concat(q.machines...), typical) {
		_, known := q.prices.Of[p]
		here := slices.ContainsFunc(typical, func(u target.Part) bool { return u.Place == p.Place })
		if here && !known && !slices.Contains(parts, p) {
			parts = append(parts, p)
		}
	}

	return parts
}

// partsReader determines the billed parts of machines, and asks the handler only once for equal machines.
type partsReader struct {
	handler target.Proposer
	known   map[string][]target.Part // keyed by the formatted properties
}

// partsOf returns the billed parts of a machine with the given properties, and caches them. It prefers the parts that
// the handler reads through ReadParts, and falls back to the result of Parts if that fails. It returns nil if the
// handler offers neither.
func (r partsReader) partsOf(ctx context.Context, machine map[string]string) []target.Part {
	id := fmt.Sprint(machine)
	if parts, known := r.known[id]; known {
		return parts
	}

	if priced, ok := r.handler.(target.Priced); ok {
		r.known[id] = priced.Parts(machine)
	}

	if reader, ok := r.handler.(target.PartsReader); ok {
		if parts, err := reader.ReadParts(ctx, machine); err == nil { // otherwise their sizes stay unknown
			r.known[id] = parts
		}
	}

	return r.known[id]
}

// billOf returns what the machines cost, using the prices that the price file will have.
func (a Application) billOf(q quote) (price.Bill, error) {
	table, err := price.Read(a.files(), q.handler)
	if err == nil {
		table, err = table.With(q.prices, a.Now())
	}

	var bill price.Bill
	for _, parts := range q.machines {
		bill.Add(table, parts)
	}

	return bill, err
}

// describeQuote returns the lines that say what the machines cost, and why prices are missing.
func (a Application) describeQuote(q quote) []string {
	bill, err := a.billOf(q)
	lines := []string{a.describeBill(q, bill)}
	switch unknown := bill.Unknown > 0 || len(bill.Lines) == 0; {
	case err != nil:
		lines = append(lines, a.pricesNotStoredError(q, err).Error())
	case q.err != nil:
		lines = append(lines, a.translate("Not all prices could be fetched: %s", q.err))
	case unknown && q.modelErr == nil && len(q.machines) > 0:
		lines = append(lines, a.translate("You can write prices into %s.", config.Path(price.Folder, q.handler)))
	}

	return lines
}

// describeBill returns a translated sentence with the number of machines and their price for an hour and for a month,
// or with the remark that the price is unknown or incomplete.
func (a Application) describeBill(q quote, b price.Bill) string {
	machines := locale.Count(a.Language, len(q.machines), "%d machine", "%d machines")
	if q.oneServer {
		machines = a.translate("One server")
	}

	hour := fmt.Sprintf("%.3f %s", b.During(time.Hour), b.Currency)
	month := fmt.Sprintf("%.2f %s", b.Month, b.Currency)
	switch {
	case q.modelErr != nil:
		return a.translate("The price is unknown, because the model has severe problems.")
	case len(q.machines) == 0 && q.err == nil:
		return a.translate("The model has no machines yet.")
	case len(b.Lines) == 0, b.Unknown > 0 && b.Month == 0:
		return a.translate("%s: the price is unknown.", machines)
	case b.Unknown > 0:
		return a.translate("%s: more than %s an hour, %s a month; some prices are unknown.", machines, hour, month)
	}

	return a.translate("%s: %s an hour, %s a month (prices of %s).", machines, hour, month, b.Date)
}

// pricesNotStoredError says why fetched prices cannot be written to their file.
func (a Application) pricesNotStoredError(q quote, err error) error {
	file := config.Path(price.Folder, q.handler)
	if other, ok := errors.AsType[price.OtherCurrency](err); ok {
		return a.errorf("%s is not changed: its prices are in %s, the provider's in %s.",
			file, other.File, other.Fetched)
	}
	return a.errorf("%s is not changed: %s", file, properties.Message(err, a.Language))
}

// storePrices writes the fetched prices, and returns the path of their file. It returns "" if there are no prices.
func (a Application) storePrices(q quote) (file string, err error) {
	if len(q.prices.Of) == 0 {
		return "", nil
	}

	t := &propertiesBuilder{lang: a.Language}
	t.comment("Prices for an hour of a machine or an address, and for a GB of a volume in a month.")
	t.comment("roboconf env prices NAME fetches them again. It keeps the prices that you add or change.")

	if err := price.Store(a.Dir, q.handler, q.prices, a.Now(), t.String()); err != nil {
		return "", a.pricesNotStoredError(q, err)
	}

	return config.Path(price.Folder, q.handler), nil
}

// FetchPrices fetches the prices for an environment again, and stores them. The notes say what the environment costs.
// The changes are valid even after an error, which says that prices are missing.
func (a Application) FetchPrices(ctx context.Context, name string) (c Changes, err error) {
	e, err := environment.Read(a.Dir, name)
	if err != nil {
		return c, err
	}

	targets, err := a.Resolve(name, ProviderOf(e))
	if err != nil {
		return c, err
	}

	clouds := cloudsOf(targets)
	if clouds == nil {
		return c, a.errorf("%s has no machines in a cloud, so it has no prices", name)
	}

	for _, cloud := range clouds {
		err = errors.Join(err, a.refreshPrices(ctx, cloud, targets, e.OneServer(), &c))
	}

	return c, err
}

// cloudsOf returns the names of the cloud handlers that the targets of an environment use.
func cloudsOf(targets map[string]string) (names []string) {
	for _, keys := range target.Each(targets) {
		if h, _ := targetkeys.Find(keys["handler"]); h.IsCloud() && !slices.Contains(names, h.Name) {
			names = append(names, h.Name)
		}
	}
	return names
}

// refreshPrices does the work of FetchPrices for one handler, and adds the results to c.
func (a Application) refreshPrices(
	ctx context.Context, name string, targets map[string]string, oneServer bool, c *Changes,
) error {
	handler, release := a.openHandler(name)
	defer release()

	q := a.fetchQuote(ctx, handler, name, targets, oneServer)
	if !q.canFetch {
		return a.errorf("%s publishes no prices: write them into %s", name, config.Path(price.Folder, name))
	}

	file, err := a.storePrices(q)
	if err != nil {
		return err
	}

	if file != "" {
		c.Files = append(c.Files, file)
	}

	table, err := price.Read(a.files(), name)
	if slices.ContainsFunc(slices.Collect(maps.Keys(q.prices.Of)), table.HasUserPrice) {
		c.Notes = append(c.Notes, a.translate("The prices that you wrote are kept."))
	}

	c.Notes = append(c.Notes, a.describeQuote(q)[0])

	if q.err != nil {
		return a.errorf("Not all prices could be fetched: %s", q.err)
	}

	return err
}
