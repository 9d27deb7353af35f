package cloud

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/managerd/preferences"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/platform/price"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/samples"
)

// account is a cloud without machines, with a price for each size and with quotas.
type account struct {
	target.Handler
	usages []target.Usage
}

func (account) Parts(properties map[string]string) []target.Part {
	return []target.Part{{Kind: target.PartMachine, Name: properties["size"]}}
}

func (account) List(context.Context, map[string]string, string) ([]target.Machine, error) {
	return nil, nil
}
func (account) Probe(context.Context, map[string]string) error { return nil }

func (a account) Usages(context.Context, map[string]string) ([]target.Usage, error) {
	return a.usages, nil
}

// withQuotas returns a provider with one target for /vm and one for all other machines.
func withQuotas(usages ...target.Usage) *provider {
	d := platform.Deployment{Target: map[string]string{
		"handler": "sky", "size": "small", "/vm handler": "sky", "/vm size": "large", target.Budget: "100",
	}}
	return newProvider(d, Handlers{"sky": func() target.Handler { return account{usages: usages} }})
}

func sample(t *testing.T, name string) *model.Application {
	t.Helper()
	for _, s := range samples.All() {
		if s.Name == name {
			return load.Dir(s.FS, load.Options{}, nil).App
		}
	}
	t.Fatalf("there is no sample %s", name)
	return nil
}

func TestBudget(t *testing.T) {
	t.Parallel()

	dir := t.TempDir()
	app := sample(t, "hello")
	file := filepath.Join(dir, ".roboconf", "prices", "sky.properties")
	for _, tt := range []struct {
		prices           string
		exists           bool
		refused, warning string
	}{
		{"machine.large = 0.1", false, "", ""},
		{"machine.large = 0.13", false, "", "94.90 of a budget"},
		{"machine.large = 1", false, "730.00 of a budget of 100.00 EUR", ""},
		{"machine.large = 1", true, "", "730.00 of a budget of 100.00 EUR"},
		{"", false, "", "more than 0.00 of a budget"},
	} {
		text := []byte("date = 2026-01-01\ncurrency = EUR\n" + tt.prices)
		if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, text, 0o600)); err != nil {
			t.Fatal(err)
		}

		e, err := withQuotas().Estimate(t.Context(),
			dir, &template.Template{App: app}, func(string) bool { return tt.exists })
		if err != nil {
			t.Fatalf("%+v: %v", tt, err)
		}

		fits := func(got, want string) bool { return (got != "") == (want != "") && strings.Contains(got, want) }
		if !fits(strings.Join(i18n.Strings(e.Expenses.Refused), ""), tt.refused) ||
			!fits(e.Expenses.Warning.String(), tt.warning) {
			t.Errorf("%+v: %+v", tt, e.Expenses)
		}
	}
}

// Two targets of one account share its quota.
func TestQuotaOfSeveralTargets(t *testing.T) {
	t.Parallel()

	for name, refused := range map[string]int{"": 0, "one": 1} {
		var e api.Expenses
		c := withQuotas(target.Usage{Account: name, Name: "machines", Limit: 10, Each: 1})
		if err := c.addRefusals(t.Context(), &e, "shop", map[string]int{"": 6, "/vm": 6}); err != nil ||
			len(e.Refused) != refused {
			t.Errorf("account %q: refused %q, %v", name, e.Refused, err)
		}
	}
}

// A plan says what rules may add, and what that costs at most.
func TestElasticCosts(t *testing.T) {
	t.Parallel()

	dir := t.TempDir()
	one := price.Bill{Month: 14.6, Currency: "EUR", Lines: []price.Line{{}}}
	for _, tt := range []struct {
		limit string
		bill  price.Bill
		want  string
	}{
		{"", one, "without a limit"},
		{"autonomic.maximum.vm.number = 5\n", one, "up to 5 machines, for at most 73.00 EUR more a month"},
		{"autonomic.maximum.vm.number = 5\n", price.Bill{Unknown: 1}, "up to 5 machines, whose costs are unknown"},
	} {
		file := filepath.Join(dir, filepath.FromSlash(preferences.File))
		if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700),
			os.WriteFile(file, []byte(tt.limit), 0o600)); err != nil {
			t.Fatal(err)
		}

		if got, err := describeAutoscaling(dir, tt.bill); err != nil || !strings.Contains(got.String(), tt.want) {
			t.Errorf("%q: %q, %v", tt.limit, got, err)
		}
	}
}
