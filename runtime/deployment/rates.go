package deployment

import (
	"os"
	"strings"

	"github.com/roboconf/workbench/runtime/platform/price"
	"github.com/roboconf/workbench/runtime/target"
)

// Rates are what the machines of an application cost in an environment.
type Rates struct {
	target map[string]string
	clouds *cloud
	prices map[string]price.Table // by handler
}

// ReadRates reads the prices that an application has for the targets of an environment. Callers must close them.
func ReadRates(source string, environment map[string]string) (*Rates, error) {
	f := Record{Application: Application{Source: source}}
	r := &Rates{target: environment, clouds: newCloud(environment, f.containersBeside(nil)), prices: map[string]price.Table{}}
	for _, p := range target.Each(environment) {
		handler := strings.ToLower(p["handler"])
		table, err := price.Read(os.DirFS(source), handler)
		if err != nil {
			r.Close()
			return nil, err
		}
		r.prices[handler] = table
	}
	return r, nil
}

// Close releases the connections to clouds, if there are any.
func (r *Rates) Close() { r.clouds.close() }

// Add adds the parts of a machine to a bill.
func (r *Rates) Add(b *price.Bill, path, component string) {
	p := target.For(r.target, path, component)
	b.Add(r.prices[strings.ToLower(p["handler"])], r.clouds.machines.Parts(p))
}
