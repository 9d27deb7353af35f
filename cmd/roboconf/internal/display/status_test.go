package display

import (
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

// What stands on a machine that nobody hears is told to be unreachable, and who uses it; a job that succeeded is done.
func TestStatusOfUnreachableInstances(t *testing.T) {
	silent := &api.Unreachable{
		Machine: "/b",
		Since:   time.Now().Add(-3 * time.Minute),
		Reason:  "its agent missed 3 heartbeats",
	}

	st := api.Status{Name: "Shop", Instances: []api.Instance{
		{Path: "/a", Component: "VM", Machine: true, State: lifecycle.DeployedStarted},
		{Path: "/a/app", Component: "App", State: lifecycle.DeployedStarted, UsesUnreachable: []string{"/b/db"}},
		{Path: "/a/once", Component: "Once", State: lifecycle.DeployedStarted, Job: true},
		{
			Path:        "/b",
			Component:   "VM",
			Machine:     true,
			State:       lifecycle.Problem,
			Problem:     "heartbeat: its agent missed 3 heartbeats",
			Unreachable: silent,
		},
		{Path: "/b/db", Component: "Db", State: lifecycle.DeployedStarted, Unreachable: silent},
	}}

	var out strings.Builder
	if err := Status(cli.Streams{Out: &out}, st); err != nil {
		t.Fatal(err)
	}

	got := strings.Join(strings.Fields(out.String()), " ")
	for _, want := range []string{
		"3 of 5 started", "/a/app App started - uses an unreachable /b/db", "/a/once Once done - -",
		"/b/db Db unreachable 3m was started; its machine /b does not answer",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("%q is missing in\n%s", want, out.String())
		}
	}
}

// The status has the alarms, and says when a rule that is held can run.
func TestStatusOfHeldRules(t *testing.T) {
	soon := time.Now().Add(time.Hour)
	st := api.Status{Name: "Shop", Alarms: []i18n.Text{"nothing is repaired"}, Rules: []manager.RuleStatus{
		{Name: "grow", Accepted: true, Hold: "its sleep period is 2h0m0s", Until: soon},
		{Name: "heal", Accepted: true, Hold: "all rules are frozen"},
		{Name: "late", Accepted: true, Hold: "its sleep period is 1s", Until: soon.Add(-2 * time.Hour)},
		{Name: "new", Hold: "all rules are frozen"},
		{Name: "web", Last: soon},
	}}

	var out strings.Builder
	if err := Status(cli.Streams{Out: &out}, st); err != nil {
		t.Fatal(err)
	}

	want := "\nalarm: nothing is repaired\nrule grow: next action possible at " +
		formatTimeOfDay(soon) + ", because its sleep period is 2h0m0s\n" +
		"rule heal: no action possible now, because all rules are frozen\n" +
		"rule web only observes (roboconf do -C '' accept rules web)\n"

	if !strings.HasSuffix(out.String(), want) {
		t.Errorf("got\n%s\nwant%s", out.String(), want)
	}
}

func TestStatusOfStoredStates(t *testing.T) {
	st := api.Status{Name: "Shop", Instances: []api.Instance{
		{Path: "/a", Component: "VM", Machine: true, State: lifecycle.DeployedStarted, Unknown: true},
		{Path: "/b", Component: "VM", Machine: true, State: lifecycle.DeployedStarted, Unknown: true},
	}}

	for _, want := range []string{": the state is not known;", ": 1 of 2 started, 1 not known;"} {
		var out strings.Builder
		if err := Status(cli.Streams{Out: &out}, st); err != nil {
			t.Fatal(err)
		}

		got := strings.Join(strings.Fields(out.String()), " ")
		if Complete(st) || !strings.Contains(got, want) || !strings.Contains(got, "/a VM not known - was started") {
			t.Errorf("want %q in\n%s", want, out.String())
		}

		st.Instances[1].Unknown = false
	}
}

func TestAStartedServiceShowsItsCrashes(t *testing.T) {
	if got := conditionDetails(api.Instance{
		State:   lifecycle.DeployedStarted,
		Crashes: 4,
	}); got.String() != "4 crashes" {
		t.Errorf("the details are %q", got)
	}
}
