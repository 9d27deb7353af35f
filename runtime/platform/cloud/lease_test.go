package cloud

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/fake"
)

var morning = time.Date(2026, 12, 1, 8, 0, 0, 0, time.UTC)

func labelledAs(domain, environment string, began time.Time) target.Machine {
	return target.Machine{
		Key: target.Key{Domain: domain, App: "shop", Scope: "/vm"}, Phase: target.Running,
		Origin: target.Origin{Environment: environment, Began: began, Manager: domain},
	}
}

// Of two deployments of an environment, the same one may create machines, whichever asks.
func TestRivals(t *testing.T) {
	t.Parallel()

	early := labelledAs("early", "staging", morning)
	late := labelledAs("late", "staging", morning.Add(time.Hour))
	elsewhere := labelledAs("other", "production", morning)
	unmarked := labelledAs("old", "", time.Time{})

	ends := early
	ends.Phase = target.Deleting
	for _, tt := range []struct {
		name string
		all  []target.Machine
		own  target.Machine
		want string
	}{
		{"nobody has machines", nil, early, ""},
		{"only this one has", []target.Machine{early}, early, ""},
		{"an earlier one has", []target.Machine{early}, late, "early"},
		{"a later one has", []target.Machine{late}, early, "late"},
		{"both have: the first one stays", []target.Machine{late, early}, early, ""},
		{"both have: the second one goes", []target.Machine{late, early}, late, "early"},
		{"another environment", []target.Machine{elsewhere, unmarked}, early, ""},
		{"its machines are being removed", []target.Machine{ends}, late, ""},
	} {
		found := findRivalMachines(tt.all, tt.own.Key, tt.own.Origin)
		got := ""
		if found != nil {
			got = found[0].Key.Domain
		}
		if got != tt.want {
			t.Errorf("%s: %q, want %q", tt.name, got, tt.want)
		}
	}
}

// Of two managers that look at the same moment, the one that is second gives its machine back.
func TestSecondCreationIsGivenBack(t *testing.T) {
	t.Parallel()

	infra := fake.New(fake.Script{})

	other := labelledAs("early", "staging", morning)
	own := labelledAs("late", "staging", morning.Add(time.Hour))
	looks := 0
	l := &leasingHandler{Handler: infra.Handler(), leaseExpiry: map[string]time.Time{}}
	l.checkRivals = func(ctx context.Context, app string) (bool, error) {
		looks++
		all, err := l.List(ctx, nil, "")
		if looks > 1 {
			all = append(all, other)
		}

		if findRivalMachines(all, own.Key, own.Origin) != nil {
			return true, errLeased
		}

		return len(all) > 0, err
	}

	s := target.Spec{Key: own.Key, Origin: own.Origin, Properties: map[string]string{"fake.image": "any"}}
	if _, err := l.Create(t.Context(), s); !errors.Is(err, errLeased) || target.MayRetry(err) {
		t.Errorf("created: %v", err)
	}

	if left := infra.Left(); len(left) > 0 {
		t.Errorf("left: %q", left)
	}
}
