package docker

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"testing"

	"github.com/moby/moby/api/types/container"

	"github.com/roboconf/workbench/docker/hostport"
	"github.com/roboconf/workbench/runtime/target"
)

func TestOnlyPortsOfRangesMove(t *testing.T) {
	usual, _ := parsePublishedPort("8000-8099:80")
	fixed, _ := parsePublishedPort("8000:80")
	for _, text := range []string{
		"Bind for 127.0.0.1:8000 failed: port is already allocated",
		"Ports are not available: exposing port TCP 127.0.0.1:8000 -> 0.0.0.0:0: listen tcp 127.0.0.1:8000: " +
			"bind: address already in use",
		"failed to bind host port for 127.0.0.1:8000:172.18.0.2:80/tcp: address already in use",
		"failed to bind host port [::1]:8000/tcp: address already in use",
	} {
		err := errors.New(text)
		if movablePort(err, []publishedPort{usual}) != 8000 || movablePort(err, []publishedPort{fixed}) != 0 {
			t.Error(text)
		}
	}
}

func TestStoppedMachineHoldsItsPort(t *testing.T) {
	port, _ := parsePublishedPort("[::1]:8000:80")
	labels := target.Key{Domain: "a", App: "shop", Scope: "/web"}.Labels()

	maps.Copy(labels, Owner{ID: "1", User: "ann", Source: "/shop"}.labels())
	labels[labelPorts] = port.labelItem()

	c := container.Summary{Labels: labels, State: container.StateExited}
	got := portHolders(c, target.Key{Domain: "b", App: "shop"}, Owner{ID: "2", Source: "/shop"})
	if len(got) != 1 || got[0].PublishedPort != port.declared || got[0].Sibling ||
		got[0].Name.String() != "the local deployment of shop (user ann, /shop)" {
		t.Errorf("got %+v", got)
	}
}

func TestVolumesThatPlansName(t *testing.T) {
	me := Owner{ID: "1", Source: t.TempDir()}
	gone := me.Source + "/gone"
	for other, want := range map[Owner]bool{
		{}: true, {ID: "1", Source: gone}: true, {ID: "2", Source: gone}: false, {ID: "1", Source: t.TempDir()}: false,
		{ID: "1", Source: me.Source, Environment: "prod"}: false,
	} {
		if other.mayHaveBecome(me) != want {
			t.Errorf("%+v: want %t", other, want)
		}
	}
}

func TestOpenedPortMovesOnlyInPlans(t *testing.T) {
	e := pretendEngine(t, map[string]string{"/containers/json": "[]"})
	e.host = "ssh://example.org" // so that no port of this host is probed
	store := hostport.Store{Dir: t.TempDir()}
	k := target.Key{Domain: "d", App: "shop", Scope: "/web"}
	h := NewHandler(Discovery{}, nil).WithPorts(store)
	p, _ := parsePublishedPort("8000-8099:80")

	r := hostport.Request{Path: k.Scope, PublishedPort: p.declared}
	plan := func(port uint16) error { return store.Keep("d", "shop", []hostport.Choice{{Request: r, Port: port}}) }
	refuse := func(port uint16) error { return h.assignPorts(t.Context(), e, k, []publishedPort{p}, []uint16{port}) }
	err := errors.Join(plan(8000), refuse(8000))
	if got := store.Kept("d", "shop").PortOf(r); err != nil || got != 8001 {
		t.Fatalf("a port that was never open: %d, %v", got, err)
	}

	if err := errors.Join(store.MarkOpened("d", "shop", k.Scope), plan(8001)); err != nil {
		t.Fatal(err)
	}

	if err := refuse(8001); err == nil || store.Kept("d", "shop").PortOf(r) != 8001 {
		t.Errorf("an opened port has moved: %v", err)
	}

	if err := errors.Join(plan(8002), refuse(8002)); err != nil {
		t.Errorf("after a plan has moved it: %v", err)
	}
}

func TestPortIsTakenOnlyFromExitedMachine(t *testing.T) {
	spec := target.Spec{Key: target.Key{Domain: "d", App: "shop", Scope: "/web", Gen: 1}}

	spec.Properties = map[string]string{keyPorts: "8000-8099:80"}
	all := spec.Key.Labels()
	all[labelPorts] = "127.0.0.1:8000:80/tcp "

	labels, _ := json.Marshal(all)
	for state, want := range map[string]string{"exited": "its port 8000 is in use by the container x", "running": ""} {
		h := NewHandler(Discovery{}, nil)
		cfg, _ := h.parseSettings(spec.Properties)
		h.engines[cfg.endpoint] = pretendEngine(t, map[string]string{
			"/containers/json": fmt.Sprintf(`[{"State":"exited","Labels":%s},`+
				`{"State":"running","Names":["/x"],"Ports":[{"PublicPort":8000,"Type":"tcp"}]}]`, labels),
			spec.Key.Name(maxNameLength) + "/json": fmt.Sprintf(`{"State":{"Status":%q},"Config":{"Labels":%s}}`,
				state, labels),
		})

		if got, err := h.TakenPort(t.Context(), spec); err != nil || got.String() != want {
			t.Errorf("%s: %q, %v", state, got.String(), err)
		}
	}
}
