package ingress

import (
	"context"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/agentd/upstream"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

// movingApp is a balancer in front of two programs with a database, and the router of its site.
type movingApp struct {
	t          *testing.T
	router     *Router
	site       *clusterSite
	activities map[string]*Activity
	// direct makes the programs the backends, instead of the balancer.
	direct bool
}

// clusterSite is a recordingSite in a cluster.
type clusterSite struct{ recordingSite }

func (*clusterSite) ReviewCluster(context.Context, Settings, []string) (_, _ []i18n.Text, _ error) {
	return nil, nil, nil
}

func (*clusterSite) CheckEntrance(context.Context, Settings) []i18n.Text { return nil }

func withMovingApp(t *testing.T, test func(*movingApp)) {
	synctest.Test(t, func(t *testing.T) {
		app := &movingApp{t: t, router: &Router{}, site: &clusterSite{}, activities: map[string]*Activity{}}
		components := map[string]string{"/lb": "Balancer", "/web1": "Web", "/web2": "Web", "/db": "Db"}
		for machine, component := range components {
			app.activities[machine] = &Activity{Path: machine + "/it", Component: component, Started: time.Now()}
		}

		time.Sleep(time.Hour)
		test(app)
	})
}

func (a *movingApp) backend(machine string, port uint16, needs ...string) Backend {
	own := a.activities[machine]
	b := Backend{Machine: machine, Ready: !own.Started.IsZero(), Instances: []string{own.Path}}
	b.IsBalancer = machine == "/lb"
	b.Server = upstream.Server{Address: netip.AddrPortFrom(netip.MustParseAddr("10.0.0.1"), port), Weight: 1}

	for _, name := range append(needs, machine) {
		b.Activities = append(b.Activities, *a.activities[name])
	}

	return b
}

func (a *movingApp) state() State {
	if a.direct {
		return State{Backends: []Backend{a.backend("/web1", 1, "/db"), a.backend("/web2", 2, "/db")}}
	}

	return State{Backends: []Backend{a.backend("/lb", 80, "/web1", "/web2", "/db")}}
}

func (a *movingApp) leave(machine string) {
	a.t.Helper()

	if err := a.router.Leave(a.t.Context(), a.site, a.state, machine); err != nil {
		a.t.Fatal(err)
	}
}

// restart lets the instance of a machine be away for some time.
func (a *movingApp) restart(machine string, takes time.Duration, meanwhile string) {
	a.t.Helper()

	activity := a.activities[machine]
	activity.Started = time.Time{}
	activity.IsChanging = true
	a.expect(meanwhile, takes)

	activity.Started = time.Now()
	activity.IsChanging = false
}

// expect checks where requests go after some time.
func (a *movingApp) expect(want string, after time.Duration) {
	a.t.Helper()

	time.Sleep(after)
	if err := a.router.Update(a.t.Context(), a.site, a.state); err != nil {
		a.t.Fatal(err)
	}

	if got := describePool(a.site.routes.Pool); got != want {
		a.t.Fatalf("requests go to %s, want %s; calls: %q", got, want, a.site.calls)
	}
}

const toBalancer = "[{10.0.0.1:80 1}]"

func TestRequestsWaitWhileTheOnlyBackendMoves(t *testing.T) {
	withMovingApp(t, func(app *movingApp) {
		app.expect(toBalancer, 0)
		app.leave("/lb")
		app.expect("held", 5*time.Second) // Its status still says that it is started.
		app.restart("/lb", 20*time.Second, "held")
		app.expect(toBalancer, rejoinDelay)

		if drain := app.site.calls[2]; drain != "drain 10.0.0.1:80 10s" {
			t.Errorf("the requests in progress did not finish first: %q", app.site.calls)
		}
	})
}

func TestRequestsGoOnWhileAReplicaMoves(t *testing.T) {
	withMovingApp(t, func(app *movingApp) {
		app.leave("/web1")
		app.expect(toBalancer, 0)

		app.leave("/web2")
		app.expect("held", 0)
	})

	withMovingApp(t, func(app *movingApp) {
		const second, both = "[{10.0.0.1:2 1}]", "[{10.0.0.1:1 1} {10.0.0.1:2 1}]"

		app.direct = true
		app.leave("/web1")
		app.expect(second, 0)
		app.restart("/web1", 10*time.Second, second)
		app.expect(both, 0)
	})
}

func TestRequestsWaitUntilAllImportersKnowAMovedDatabase(t *testing.T) {
	withMovingApp(t, func(app *movingApp) {
		app.leave("/db")
		app.restart("/db", 15*time.Second, "held")
		app.expect("held", time.Second)

		// The second program would still call the previous address while the first one restarts.
		app.restart("/web1", 5*time.Second, "held")
		app.expect("held", time.Second)
		app.restart("/web2", 5*time.Second, "held")
		app.expect(toBalancer, rejoinDelay)
	})
}

func TestRequestsDoNotWaitForeverForAMachine(t *testing.T) {
	withMovingApp(t, func(app *movingApp) {
		app.leave("/db")
		app.restart("/db", upstream.HoldTime+time.Second, toBalancer)
	})
}

func TestTheNextManagerKeepsRequestsWaiting(t *testing.T) {
	withMovingApp(t, func(app *movingApp) {
		app.leave("/db")

		app.router = &Router{}
		app.restart("/db", 15*time.Second, "held")
		app.expect(toBalancer, rejoinDelay)
	})
}

func TestALostBackendIsTheLastResort(t *testing.T) {
	lost := Backend{Server: upstream.Server{Weight: 1}, Ready: true, IsLost: true}
	other := Backend{Server: upstream.Server{Weight: 2}, Ready: true}

	var router Router
	if servers := router.readyServers([]Backend{lost, other}, time.Now()); len(servers) != 1 || servers[0] != other.Server {
		t.Errorf("beside another backend: %v", servers)
	}

	if servers := router.readyServers([]Backend{lost}, time.Now()); len(servers) != 1 {
		t.Errorf("alone: %v", servers)
	}
}

func TestAReplicaThatWaitsForItsRestartIsChanging(t *testing.T) {
	st := manager.Status{Path: "/web2/web", Component: "web", State: lifecycle.DeployedStarted, Since: time.Now()}
	if activityOf(st).IsChanging {
		t.Error("a started replica is changing")
	}

	st.HasTurn = true
	if !activityOf(st).IsChanging {
		t.Error("a replica that still has the old address of its database is not changing")
	}
}

func TestRequestsWaitUntilANewBalancerKnowsItsBackends(t *testing.T) {
	withMovingApp(t, func(app *movingApp) {
		app.expect(toBalancer, 0)

		balancer := app.activities["/lb"]
		balancer.Started = time.Now()
		app.expect("held", time.Second)

		balancer.IsChanging = true
		app.expect("held", rejoinDelay)

		balancer.IsChanging = false
		app.expect(toBalancer, 0)
	})
}
