package deployment

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/deployment/release"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd"
	"github.com/roboconf/workbench/runtime/target"
)

func TestProgressOfAMachine(t *testing.T) {
	t.Parallel()

	now := time.Now()
	in := func(state lifecycle.State, lasts time.Duration) manager.Status {
		return manager.Status{State: state, Since: now.Add(-lasts), MachineID: "i-1"}
	}
	early := in(lifecycle.Deploying, time.Minute)
	late := in(lifecycle.Deploying, 2*time.Minute)
	booting := managerd.Sighting{Activity: "booting"}

	ready := managerd.Sighting{
		Activity: managerd.AwaitingAgent,
		SetUp:    true,
	}

	const here, away = "laptop:8443", "waiting for its agent; no agent has reached the manager at laptop:8443 (manager."
	for _, c := range []struct {
		machine watchedMachine
		want    string
	}{
		{watchedMachine{status: manager.Status{State: lifecycle.Deploying}}, "being created; "},
		{watchedMachine{status: late, sighting: booting, managerAddress: here}, "booting; "},
		{watchedMachine{status: early, sighting: ready, managerAddress: here}, "waiting for its agent; "},
		{watchedMachine{status: late, sighting: ready, managerAddress: here}, away},
		{watchedMachine{status: in(lifecycle.Problem, 0), managerAddress: here}, away},
		{
			watchedMachine{status: early, sighting: ready, problem: "a wrong token"},
			"waiting for its agent; a wrong token",
		},
		{watchedMachine{status: in(lifecycle.DeployedStarted, 0), recipesSince: now}, "running recipes; "},
		{watchedMachine{status: in(lifecycle.DeployedStarted, 0), problem: "it was mended"}, ""},
	} {
		got := ""
		if p := c.machine.progress(now); p != nil {
			got = i18n.Textf("%s; %s", p.Activity, p.Problem).String()
		}

		if got != c.want && (c.want != away || !strings.HasPrefix(got, away)) {
			t.Errorf("%q, want %q", got, c.want)
		}
	}
}

// A host is reached by the name that the user wrote, unless that is an alias or a forwarded port.
func TestAddressOfAHost(t *testing.T) {
	t.Parallel()

	for id, want := range map[string]string{
		"203.0.113.7":     "203.0.113.7",
		"db.example:2222": "db.example",
		"alias":           "10.0.0.2",
		"127.0.0.1:2222":  "10.0.0.2",
	} {
		seen := managerd.Sighting{ID: id, Address: "10.0.0.2"}
		if got := publicAddress(seen, map[string]string{"handler": hostsHandler}); got != want {
			t.Errorf("%s is at %q", id, got)
		}
	}
}

// The status has the address, the costs and the reported problem of a machine in a cloud.
func TestStatusOfAMachineInACloud(t *testing.T) {
	t.Parallel()

	c, o := inCloud(t)
	close(c.answer)

	file := filepath.Join(o.Source, "instances", "model.instances")
	edit(t, file, "name: vm;", "name: vm;\n\tdata.docker.ports: 8080:80, 127.0.0.1:1:3306;")
	s, spec := c.begin(t, o)
	s.hasMachine(t)
	s.links.report(target.Key{}, errors.New("a token was refused"))

	st := s.Status()
	vm := st.Instances[0]
	if !vm.Billed || vm.Progress == nil || vm.Progress.Problem.String() != "a token was refused" {
		t.Errorf("%+v with %+v", vm.Outlook, vm.Progress)
	}

	s.links.markArrived(spec.Key)
	if present.Troubles(s.Waiting()) != nil {
		t.Errorf("the machine has arrived: %q", present.Troubles(s.Waiting()))
	}

	if b, advice, err := s.Costs(soon(t)); err != nil || b.Unknown != 1 || len(advice) != 1 {
		t.Errorf("without prices: %+v, %q, %v", b, advice, err)
	}

	prices := filepath.Join(o.Source, ".roboconf/prices/iaas-ec2.properties")
	if err := errors.Join(os.MkdirAll(filepath.Dir(prices), 0o700),
		os.WriteFile(prices, []byte("date = 2026-12-01\ncurrency = EUR\nmachine = 0.5\n"), 0o600)); err != nil {
		t.Fatal(err)
	}

	if b, advice, err := s.Costs(soon(t)); err != nil || b.Month != 365 || advice != nil {
		t.Errorf("with prices: %+v, %q, %v", b, advice, err)
	}

	properties := s.provider.Properties(s.Current().describedMachine(s.Present(), s.Present().Statuses[0]), nil)
	if got := publishedEndpoints("203.0.113.7", properties); !slices.Equal(got, []string{"http://203.0.113.7/"}) {
		t.Errorf("the endpoints are %q", got)
	}

	if err := s.Down(soon(t), time.Second, func(api.Report) {}); err != nil {
		t.Error(err)
	}
}

// A first plan begins with its costs, leaves out quotas that are far away, and has a step for each machine.
func TestFirstPlanInACloud(t *testing.T) {
	t.Parallel()

	_, o := inCloud(t)
	o.Target[target.Expires] = "8h"
	o.Target["/vm "+target.Expires] = "8h"

	lines := func() []string {
		c, err := Preview(soon(t), o, release.Wanted{})
		if err != nil || c.Doable() != 1 || len(c.Expenses.Limits) != 1 {
			t.Fatalf("%q, %v", c.Lines(), err)
		}
		return planline.Strings(slices.DeleteFunc(c.Lines(), func(l planline.Line) bool {
			return slices.Contains(c.Notes, l)
		}))
	}

	const prices = ".roboconf/prices/iaas-ec2.properties"
	want := []string{
		"costs are unknown", "write the missing prices into " + prices,
		"+ create machine /vm (VM)  with server  price unknown", "without a price: 1 × machine t3.large",
	}

	if got := lines(); !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}

	file := filepath.Join(o.Source, prices)
	if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700),
		os.WriteFile(file, []byte("date = 2026-12-01\ncurrency = EUR\nmachine = 0.5\n"), 0o600)); err != nil {
		t.Fatal(err)
	}

	want = []string{
		"costs 0.50 EUR an hour, 365.00 a month, 4.00 until it expires",
		"+ create machine /vm (VM)  with server  365.00 EUR a month", "prices of 2026-12-01: 1 × machine t3.large",
	}

	if got := lines(); !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
}
