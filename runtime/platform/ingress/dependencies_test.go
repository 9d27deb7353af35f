package ingress

import (
	"context"
	"errors"
	"maps"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/roboconf/workbench/runtime/agentd/upstream"
	"github.com/roboconf/workbench/runtime/platform"
)

// routeCounter is a site that remembers how many servers get requests.
type routeCounter struct {
	Site
	servers, drains int
}

func (s *routeCounter) Routes(context.Context) (upstream.Routes, error) {
	return upstream.Routes{}, nil
}

func (s *routeCounter) Route(_ context.Context, routes upstream.Routes) error {
	s.servers = len(routes.Servers)
	if !routes.HoldUntil.IsZero() {
		s.servers = 0
	}

	return nil
}

func (s *routeCounter) Drain(context.Context, netip.AddrPort, time.Duration) error {
	s.drains++
	return nil
}

// clusterCounter is a routeCounter in a cluster.
type clusterCounter struct {
	ClusterSite
	counter *routeCounter
}

func (s clusterCounter) Routes(ctx context.Context) (upstream.Routes, error) {
	return s.counter.Routes(ctx)
}

func (s clusterCounter) Route(ctx context.Context, routes upstream.Routes) error {
	return s.counter.Route(ctx, routes)
}

func TestATemporaryReplicaOnlyStandsInForADependencyInACluster(t *testing.T) {
	replaced := Dependency{Path: "/app/it", Changing: true, Ready: true, Machine: "old", HasReplica: true}
	state := func() State {
		return State{Backends: []Backend{{Machine: "/nginx", Ready: true, Dependencies: []Dependency{replaced}}}}
	}

	onServer, inCluster := &routeCounter{}, &routeCounter{}
	for _, site := range []Site{onServer, clusterCounter{counter: inCluster}} {
		var router Router
		if err := errors.Join(
			router.Withdraw(t.Context(), site, state, "/app"), router.Update(t.Context(), site, state),
		); err != nil {
			t.Fatal(err)
		}
	}

	if onServer.servers != 0 || inCluster.servers != 1 {
		t.Errorf("%d servers get requests on one server, and %d in a cluster", onServer.servers, inCluster.servers)
	}
}

func TestRequestsWaitWhileADependencyIsReplaced(t *testing.T) {
	running := Dependency{Path: "/app/it", Changing: true, Ready: true, Machine: "old"}
	stopped := Dependency{Path: "/app/it", Changing: true}
	successor := Dependency{Path: "/app/it", Changing: true, Ready: true, Machine: "new"}
	unchanged := Dependency{Path: "/app/it", Ready: true, Machine: "old"}

	for name, tt := range map[string]struct {
		before, after Dependency
		passes        time.Duration
		drains        int
		servers       int
	}{
		"before its stop":          {running, running, 0, 1, 0},
		"while it is stopped":      {running, stopped, time.Second, 1, 0},
		"once its successor runs":  {running, successor, time.Second, 1, 1},
		"if that takes too long":   {running, stopped, dependencyTimeout, 1, 1},
		"not for a stop on demand": {unchanged, stopped, 0, 0, 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				dependency := tt.before
				backends := func() State {
					return State{Backends: []Backend{{Machine: "/nginx", Ready: true, Dependencies: []Dependency{dependency}}}}
				}

				var router Router
				site := &routeCounter{}
				if err := router.Withdraw(t.Context(), site, backends, "/app"); err != nil {
					t.Fatal(err)
				}

				dependency = tt.after
				<-time.After(tt.passes)
				if err := router.Update(t.Context(), site, backends); err != nil {
					t.Fatal(err)
				}

				if site.servers != tt.servers || site.drains != tt.drains {
					t.Errorf("%d servers get requests after %d drains, want %d after %d",
						site.servers, site.drains, tt.servers, tt.drains)
				}
			})
		})
	}
}

func TestPageIsCheckedOnTheWebMachineAndOnTheProgramBehindIt(t *testing.T) {
	settings, err := Read(map[string]string{"domain": "shop.test", "web.check": "/up"})
	if err != nil {
		t.Fatal(err)
	}

	applied, err := settings.Apply(templateOf(t, "Nginx 80:80 App; App 9000:9000 Db; Db 5432:5432"))
	if err != nil {
		t.Fatal(err)
	}

	got := map[string]string{}
	for m := range platform.Machines(applied.App) {
		properties, _ := platform.Described(applied.App.Graph, m, applied.Targets)
		got[m.Path] = properties[pageKey]
	}

	want := map[string]string{"/nginx": "https://shop.test:80/up", "/app": "https://shop.test:0/up", "/db": ""}
	if !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}

	if _, err := Read(map[string]string{"web.check": "health"}); err == nil {
		t.Error("a path without a slash is accepted")
	}
}

func TestPageIsCheckedWithoutAProxy(t *testing.T) {
	checked, err := CheckPages(templateOf(t, "App 8000:8000 Db; Db 5432:5432"), "/up")
	if err != nil {
		t.Fatal(err)
	}

	got := map[string]string{}
	for m := range platform.Machines(checked.App) {
		properties, _ := platform.Described(checked.App.Graph, m, checked.Targets)
		got[m.Path] = properties[pageKey]
	}

	want := map[string]string{"/app": "http://localhost:0/up", "/db": ""}
	if !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}

	if _, err := CheckPages(checked, "health"); err == nil {
		t.Error("a path without a slash is accepted")
	}
}
