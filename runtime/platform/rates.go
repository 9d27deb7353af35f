package platform

import (
	"os"

	"github.com/roboconf/workbench/runtime/platform/price"
	"github.com/roboconf/workbench/runtime/target"
)

// Rates holds the prices of machines in an environment.
type Rates struct {
	environment map[string]string
	providers   map[string]Provider    // by handler
	prices      map[string]price.Table // by handler
}

// ReadRates reads the prices that an application has for the targets of an environment. The caller must close the
// result.
func (r Registry) ReadRates(source string, environment map[string]string) (*Rates, error) {
	rates := &Rates{environment, map[string]Provider{}, map[string]price.Table{}}
	for _, properties := range target.Each(environment) {
		handler := HandlerOf(properties)
		table, err := price.Read(os.DirFS(source), handler)
		if err != nil {
			rates.Close()
			return nil, err
		}

		rates.prices[handler] = table

		if p := r.ForTarget(properties); p.Open != nil && rates.providers[handler] == nil {
			rates.providers[handler] = p.Open(Deployment{Target: properties})
		}
	}

	return rates, nil
}

// Close releases the connections to clouds, if there are any.
func (r *Rates) Close() {
	for _, p := range r.providers {
		p.Close()
	}
}

// Add adds the billed parts of a machine to b.
func (r *Rates) Add(b *price.Bill, path, component string) {
	properties := target.For(r.environment, path, component)
	var parts []target.Part
	if p := r.providers[HandlerOf(properties)]; p != nil {
		if priced := CapabilitiesOf(p).Priced; priced != nil {
			parts = priced.Parts(properties)
		}
	}

	b.Add(r.prices[HandlerOf(properties)], parts)
}
