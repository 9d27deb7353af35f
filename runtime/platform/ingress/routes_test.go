package ingress

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/status"
)

func TestRoutesLeadToServices(t *testing.T) {
	const two = "App 8000:8000; Api 3000:3000,9229:9229"

	for _, c := range []struct{ services, web, route, want string }{
		{two, "", "api", "/api map[api:3000]; /app map[:8000]"},
		{two, "", "Api:4000", "/api map[Api:4000:4000]; /app map[:8000]"},
		{two, "", "app:9000", "/app map[:8000 app:9000:9000]"},
		{two, "none", "api", "/api map[api:3000]"},
		{"Blog 8080:8080; Shop 3000:3000", "", "shop", "/blog map[:8080]; /shop map[shop:3000]"},
		{"App 8000:8000", "", "app", "/app map[:8000 app:8000]"},
		{two, "", "apo", "route./x: there is no service apo; the application has "},
		{"App 8000:8000; Api 3000:3000,8080:8080", "", "api", "write one of api:3000, api:8080"},
		{"App 8000:8000; Api 53:53/udp", "", "api", "api publishes no port"},
	} {
		s, err := Read(map[string]string{"domain": "a.test", "web": c.web, "route./x": c.route})
		if err != nil {
			t.Fatal(err)
		}

		applied, err := s.Apply(templateOf(t, c.services))
		if err != nil {
			if !strings.Contains(err.Error(), c.want) {
				t.Errorf("%+v: %v", c, err)
			}

			continue
		}

		var got []string
		for m := range platform.Machines(applied.App) {
			if properties, _ := platform.Described(applied.App.Graph, m, applied.Targets); len(ProxiedPorts(properties)) > 0 {
				got = append(got, fmt.Sprint(m.Path, " ", ProxiedPorts(properties)))
			}
		}

		if slices.Sort(got); strings.Join(got, "; ") != c.want {
			t.Errorf("%+v: got %q", c, got)
		}

		if notes := fmt.Sprint(s.PortNotes(applied, "host")); !strings.Contains(notes, "*/x leads to port") {
			t.Errorf("%+v: the plan says %s", c, notes)
		}
	}
}

func TestRoutedServicesGetThePageCheck(t *testing.T) {
	for _, c := range []struct{ key, value, want string }{
		{"route./v1", "api", "https://a.test:3000/v1/health"},
		{"route./v1", "api strip-prefix", "https://a.test:3000/health"},
		{"route.api.a.test", "api", "https://api.a.test:3000/health"},
	} {
		s, err := Read(map[string]string{"domain": "a.test", "web.check": "/health", c.key: c.value})
		if err != nil {
			t.Fatal(err)
		}

		applied, err := s.Apply(templateOf(t, "App 8000:8000; Api 3000:3000"))
		if err != nil {
			t.Fatal(err)
		}

		got := map[string]string{}
		for m := range platform.Machines(applied.App) {
			properties, _ := platform.Described(applied.App.Graph, m, applied.Targets)
			got[m.Path] = properties[pageKey]
		}

		if got["/api"] != c.want || got["/app"] != "https://a.test:8000/health" {
			t.Errorf("%s = %s: got %q, want %q for /api", c.key, c.value, got, c.want)
		}
	}
}

func TestRollbackIsNotBlockedByALaterRoute(t *testing.T) {
	s, _ := Read(map[string]string{"route./api": "api"})
	s.SkipUnknownRoutes = true

	applied, err := s.Apply(templateOf(t, "App 8000:8000"))
	if err != nil {
		t.Fatal(err)
	}

	if notes := fmt.Sprint(s.PortNotes(applied, "host")); !strings.Contains(notes, "no service for route./api") {
		t.Errorf("the plan says %s", notes)
	}
}

func TestProgramsOnlyLearnTheNamesThatTheyServe(t *testing.T) {
	s, err := Read(map[string]string{
		"domain": "a.test, *.a.test", "tls.certificate": "/own.pem", "tls.key": "/own.key",
		"route.api.a.test": "api", "redirect.www.a.test": "a.test",
	})
	if err != nil {
		t.Fatal(err)
	}

	if got := s.Origins("host"); !slices.Equal(got, []string{"https://a.test", "https://api.a.test"}) {
		t.Errorf("the origins are %v", got)
	}

	hosts := s.AllowNames(templateOf(t, "App 80:80"), "").App.Graph.Policy("App").Variables.Values()["ALLOWED_HOSTS"]
	if hosts != "127.0.0.1 localhost a.test .a.test api.a.test" {
		t.Errorf("the hosts are %q", hosts)
	}
}

// twoServices returns a started application with a web service and a service with a route.
func twoServices() api.App {
	const started = lifecycle.DeployedStarted

	return api.App{
		Requested: map[string]map[string]string{"/web": {webKey: "80"}, "/api": {routedKey: "api=3000"}},
		Statuses: []manager.Status{
			{Path: "/web", Machine: true, State: started, Address: "192.0.2.1"},
			{Path: "/web/it", State: started},
			{Path: "/api", Machine: true, State: started, Address: "192.0.2.2"},
			{Path: "/api/it", State: started},
			{Path: "/db/it", State: started},
		},
	}
}

func TestRequestsOnlyWaitForWhatComesBack(t *testing.T) {
	const stopped = lifecycle.DeployedStopped

	crashed := func(tries int) *lifecycle.Failure { return &lifecycle.Failure{Tries: tries, Next: time.Now()} }
	running := status.RolloutStatus{State: status.RolloutRunning}
	failed := status.RolloutStatus{State: status.RolloutPaused, Failed: true}
	rollsBack := status.RolloutStatus{State: status.RolloutPaused, Failed: true, Back: true}

	for name, c := range map[string]struct {
		api          manager.Status
		db           lifecycle.State
		rollout      status.RolloutStatus
		mayBeStale   bool
		first, later string
	}{
		"after a reboot": {api: manager.Status{State: stopped}, mayBeStale: true, first: "held", later: "held"},
		"stop by a user": {
			api: manager.Status{State: lifecycle.DeployedStarted, Requested: new(stopped)}, first: "down", later: "down",
		},
		"stop by a rollout": {
			api:     manager.Status{State: lifecycle.Stopping, Requested: new(stopped)},
			rollout: running, first: "held", later: "held",
		},
		"restart": {
			api:   manager.Status{State: lifecycle.Stopping, Requested: new(stopped), Restarting: true},
			first: "held", later: "held",
		},
		"start":        {api: manager.Status{State: lifecycle.Starting}, first: "held", later: "held"},
		"stopped":      {api: manager.Status{State: stopped}, first: "held", later: "down"},
		"first crash":  {api: manager.Status{State: stopped, Failure: crashed(1)}, first: "held", later: "held"},
		"crash loop":   {api: manager.Status{State: lifecycle.Starting, Failure: crashed(3)}, first: "held", later: "down"},
		"failed":       {api: manager.Status{State: stopped}, rollout: failed, first: "held", later: "down"},
		"rollback due": {api: manager.Status{State: stopped}, rollout: rollsBack, first: "held", later: "held"},
		"its database is stopped": {
			api: manager.Status{State: lifecycle.Unresolved}, db: stopped, first: "held", later: "down",
		},
		"its database starts": {
			api: manager.Status{State: lifecycle.Unresolved}, db: lifecycle.Starting, first: "held", later: "held",
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			app := twoServices()
			router := &Router{}
			site := &recordingSite{}

			expect := func(when, want string) {
				state := StateOf(app)
				state.MayBeStale = c.mayBeStale

				if err := router.Update(t.Context(), site, func() State { return state }); err != nil {
					t.Fatal(err)
				}

				if got := describePool(site.routes.Services["api"]); got != want {
					t.Errorf("%s, %s: got %s, want %s", name, when, got, want)
				}

				if got := describePool(site.routes.Pool); got != "[{192.0.2.1:80 1}]" {
					t.Errorf("%s, %s: the web service has %s", name, when, got)
				}
			}

			expect("before", "[{192.0.2.2:3000 1}]")

			c.api.Path = "/api/it"
			app.Statuses[3] = c.api
			app.Statuses[4].State = c.db
			app.Rollout = c.rollout
			expect("at first", c.first)

			<-time.After(downDelay)
			expect("later", c.later)

			router = &Router{}
			expect("after a restart of the manager", c.later)

			app = twoServices()
			expect("in the end", "[{192.0.2.2:3000 1}]")
		})
	}
}

func TestRoutedServiceIsDrainedLikeTheWebService(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		app := twoServices()
		app.Statuses[3].State = lifecycle.Starting
		state := func() State { return StateOf(app) }

		router := &Router{}
		site := &recordingSite{}

		_ = router.Update(t.Context(), site, state)
		if _, isActive := site.routes.Of("api"); isActive {
			t.Error("a route applies before its service has been ready")
		}

		app = twoServices()
		_ = router.Update(t.Context(), site, state)
		_ = router.Withdraw(t.Context(), site, state, "/api")

		last := site.calls[len(site.calls)-1]
		if pool := describePool(site.routes.Services["api"]); pool != "held" || last != "drain 192.0.2.2:3000 10s" {
			t.Errorf("the service is %s after %v", pool, site.calls)
		}
	})
}
