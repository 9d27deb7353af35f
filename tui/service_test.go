package tui_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/barrier"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/tui/live"
)

// onTomcat starts a lab, and selects the service with two copies.
func onTomcat(t *testing.T) *labour {
	p := sitInLab(t, 80, 24)
	p.Keys("f5", "l")
	p.choose("/app1/tomcat")
	p.Keys("left")
	p.See("▸● tomcat 2/2")
	p.lab.Done = nil

	return p
}

func TestKeysOfAService(t *testing.T) {
	const address = "https://shop.example.org/"
	p := onTomcat(t)
	p.lab.Alter = func(v *live.View) {
		v.Machines = map[string]live.Machine{"/front": {Outlook: api.Outlook{Endpoints: []string{address}}}}
	}
	p.lab.Log.Add(live.Line{Path: "/app2/tomcat", Text: "SEVERE: no"})
	p.hear()
	p.See("shop.example.org", "●10/10", "tomcat 2/2 !1", "Logs !1", "S restart  o logs  x exec  b browser  ! faults")
	p.Keys("b", "E")
	if !slices.Equal(p.visits, []string{address}) || len(p.Executed) != 1 ||
		!strings.Contains(p.Executed[0], " +") || !strings.HasSuffix(p.Executed[0], "main.instances") {
		t.Errorf("visited %q, ran %q", p.visits, p.Executed)
	}

	p.Keys("o")
	p.See("Logs of tomcat", "SEVERE: no")
	p.Miss("!1")
}

// The keys apply to the replica that the user has searched for, although the diagram only shows its service.
func TestSearchFromTheDiagramSelectsOneReplica(t *testing.T) {
	p := sitInLab(t, 120, 40)
	p.Keys("f5", "l", "ctrl+k", "t")

	p.choose("/app2/tomcat")
	p.Keys("o")
	p.See("Logs of /app2/tomcat")
}

func TestCopiesRestartInTurn(t *testing.T) {
	for _, fails := range []bool{false, true} {
		p := onTomcat(t)
		p.lab.Alter = func(v *live.View) { v.Barrier = barrier.ResultFor(barrier.Updating, "/front/haproxy") }
		p.Keys("S")
		p.hear()
		if len(p.lab.Done) != 1 {
			t.Fatalf("before the balancer has the first one again: %q", p.lab.Done)
		}

		p.lab.Alter = func(v *live.View) { v.Barrier = barrier.ResultFor(barrier.Working, "/app1") }
		p.hear()
		if len(p.lab.Done) != 1 {
			t.Fatalf("before the agent has answered: %q", p.lab.Done)
		}

		p.lab.Alter = func(v *live.View) {
			for k := range v.Statuses {
				if s := &v.Statuses[k]; fails && s.Path == "/app1/tomcat" {
					s.State = lifecycle.DeployedStopped
					s.Failure = &lifecycle.Failure{
						Operation: "start",
						Time:      time.Unix(1, 0),
					}
				}
			}
		}

		p.hear()
		p.hear()
		p.See(map[bool]string{false: "restarted the replicas of tomcat", true: "not restarted: /app2/tomcat"}[fails])
		if fails != (len(p.lab.Done) == 1) {
			t.Errorf("requested %q", p.lab.Done)
		}
	}
}

func TestRestartNamesTheCopiesThatItLeavesOut(t *testing.T) {
	p := onTomcat(t)
	p.lab.Do(manager.Request{Path: "/app2/tomcat", State: lifecycle.DeployedStopped})
	p.hear()
	p.Keys("S")
	p.hear()
	p.See("not restarted: /app2/tomcat")
	p.Miss("restarted the replicas")
}

func TestAnotherFailureDoesNotHurryARestart(t *testing.T) {
	for cause, reason := range map[barrier.Cause]string{
		barrier.Working: "/back/mysql keeps failing", barrier.StartFailed: "/front/haproxy has not taken /app1/tomcat",
	} {
		p := onTomcat(t)
		var waited time.Duration
		p.lab.Alter = func(v *live.View) {
			v.Barrier = barrier.ResultFor(cause, "/back/mysql")
			v.Now = waited

			for k := range v.Statuses {
				if s := &v.Statuses[k]; s.Path == "/back/mysql" {
					s.Failure = &lifecycle.Failure{Operation: "start", Time: time.Unix(1, 0)}
				} else if s.Path == "/front/haproxy" && cause == barrier.StartFailed && len(p.lab.Done) > 0 {
					s.Imports = nil
				}
			}
		}

		p.hear()
		p.Keys("S")
		p.hear()
		p.Miss("stopped:")
		waited = time.Minute
		p.hear()
		p.See(reason, "restarted: /app2/tomcat")
		if len(p.lab.Done) != 1 {
			t.Errorf("requested %q", p.lab.Done)
		}
	}
}

// A gateway with several services tells them apart by host name, so the browser must ask for that name.
func TestBrowserOpensTheHostNameOfAService(t *testing.T) {
	dir := lamp(t)
	p := sitInLabAt(t, dir, 80, 24)
	p.write(mainGraph, strings.Replace(p.read(mainGraph), "port = 8080, base", "port = 8080, host = any, base", 1))
	p.write(instances, strings.ReplaceAll(p.read(instances), "name: tomcat;", "name: tomcat;\nhost: shop.localhost;"))
	p.Keys("ctrl+k", "1", "f5", "l")
	p.lab.Alter = func(v *live.View) {
		v.Machines = map[string]live.Machine{"/front": {Outlook: api.Outlook{Endpoints: []string{"http://127.0.0.1:8080/"}}}}
	}
	p.hear()

	p.choose("/app1/tomcat")
	p.Keys("ctrl+k", "t", "b")

	p.See("serves shop.localhost")
	if want := []string{"http://shop.localhost:8080/"}; !slices.Equal(p.visits, want) {
		t.Errorf("visited %q, want %q", p.visits, want)
	}
}
