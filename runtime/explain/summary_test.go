package explain

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/internal/testing/golden"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/runtime/fsmtest"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
)

// Each state has its word, its reason and its explanation, from the present only, in English and French.
func TestPresent(t *testing.T) {
	now := time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)
	long := now.Add(-40 * time.Second)

	cause := lifecycle.Cause{Output: "KeyError: 'port'", File: "files/app.py", Line: 7}
	failed := lifecycle.Failure{
		Operation: "start",
		Tries:     5,
		Most:      5,
		Cause:     cause,
	}.Because(i18n.Textf("exit code %d", 2))

	undeployed := lifecycle.Failure{Operation: "deploy"}.Because(i18n.Textf("exit code %d", 1))
	crashed := lifecycle.Failure{
		Operation: lifecycle.Crashed, Tries: 3, Next: now.Add(4 * time.Second), Cause: cause,
	}.Because(i18n.Textf("exit %d", 1))
	db := manager.Import{Prefix: "Db", Path: "/vm/db"}
	both := []manager.Import{{Prefix: "Cache", Path: "/vm/cache"}, db}
	type status = manager.Status

	const (
		started, starting, stopped = lifecycle.DeployedStarted, lifecycle.Starting, lifecycle.DeployedStopped
		unresolved                 = lifecycle.Unresolved
	)

	up := status{State: started}
	cases := []struct {
		name    string
		app, db status
	}{
		{"start failed", status{State: unresolved, Imports: both, Failure: failed}, up},
		{"deploy failed", status{Imports: both, Failure: undeployed}, up},
		{"crashed", status{State: unresolved, Service: true, Crashes: 3, Imports: both, Failure: crashed}, up},
		{
			"the try after a crash",
			status{State: starting, Service: true, Crashes: 3, Imports: both, Failure: crashed},
			up,
		},
		{
			"a requested start after a crash",
			status{State: starting, Service: true, Imports: both, Failure: crashed},
			up,
		},
		{"back after a crash", status{State: started, Service: true, Crashes: 1, Failure: crashed}, up},
		{"not ready", status{State: starting, Service: true, Failure: &lifecycle.Failure{
			Operation: lifecycle.Unready, Message: "port 80: connection refused",
		}}, up},
		{"a service starts", status{State: starting, Service: true, Since: long}, up},
		{"the next try stays in the foreground", status{State: starting, Since: long, Failure: crashed}, up},
		{"a start has just begun", status{State: starting, Since: now.Add(-2 * time.Second)}, up},
		{"a job may take long", status{State: starting, Job: true, Since: long}, up},
		{
			"an old stop failed",
			status{State: started, Failure: &lifecycle.Failure{Operation: "stop", Message: "x"}},
			up,
		},
		{"a stop ended its start", status{State: stopped, Imports: both, Failure: &lifecycle.Failure{
			Operation: "start", Message: "cancelled", Kind: lifecycle.Cancelled,
		}}, up},
		{"draining", status{State: started, Draining: []string{"/front/nginx"}}, up},
		{"outdated", status{State: started, Upgrade: message.Redeploy}, up},
		{"other values", status{State: started, Outdated: "a1"}, up},
		{"one import has come", status{State: unresolved, Imports: []manager.Import{db}}, up},
		{"its exporter crashed", status{State: unresolved, Imports: both[:1]}, status{
			State: unresolved, Service: true, Crashes: 1, Failure: crashed,
		}},
		{"its turn has not come", status{Requested: new(started)}, status{State: lifecycle.Deploying, Since: long}},
		{"behind a server in the foreground", status{Requested: new(started)}, status{State: starting, Since: long}},
		{"the broker is away", status{State: started, Requested: new(stopped)}, up},
	}

	g := fsmtest.Graph("VM target", "App < VM imports Db.x Cache.x", "Db < VM exports x=1", "Cache < VM exports x=1")
	var out strings.Builder
	for _, c := range cases {
		c.app.Path = "/vm/app"
		c.app.Component = "App"
		c.db.Path = "/vm/db"
		c.db.Component = "Db"
		p := At(now, g, []status{{Path: "/vm", Component: "VM", Machine: true, State: started}, c.app, c.db})
		s := p.Summary(c.app)

		translate := func(text i18n.Text) string { return locale.In(diag.French, text) }
		fmt.Fprintf(&out, "# %s (failing: %v)\n%s\n%s : %s\n",
			c.name, IsFailing(c.app), s, translate(s.Word), translate(s.Reason()))
		for _, line := range p.Why("/vm/app").Outline() {
			fmt.Fprintf(&out, "  %s\n  %s\n", line.Text, translate(line.Words))
		}

		out.WriteString("\n")
	}

	golden.Equal(t, "present.txt", []byte(out.String()))
}

// The manager tells which requests wait for a busy agent, until they are answered.
func TestRequestWaitsForARecipe(t *testing.T) {
	app := fsmtest.Lamp()
	app.Graph = fsmtest.Graph("VM target", "Db < VM")
	app.Instances = fsmtest.Tree("/vm VM", "/vm/redis Db", "/vm/pg Db")
	b := fsmtest.New(app)
	b.Hold = true
	ask(b, manager.DeployAndStart{})

	statuses := b.Manager.Statuses(fsmtest.App)
	got := At(statuses[1].Since.Add(40*time.Second), app.Graph, statuses).Summary(statuses[2]).String()
	if want := "not deployed: waits for the deploy recipe of /vm/redis, 40 s"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}

	b = fsmtest.New(app)
	ask(b, manager.DeployAndStart{})
	for _, s := range b.Manager.Statuses(fsmtest.App) {
		if s.Requested != nil {
			t.Errorf("%s still has a request for %s", s.Path, s.Requested)
		}
	}
}
