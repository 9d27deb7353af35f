package docker

import (
	"errors"
	"maps"
	"testing"

	"github.com/moby/moby/api/types/container"

	"github.com/roboconf/workbench/runtime/target"
)

func TestOnlyPortsOfRangesMove(t *testing.T) {
	usual, _ := publish("8000-8099:80")
	fixed, _ := publish("8000:80")
	for _, text := range []string{
		"Bind for 127.0.0.1:8000 failed: port is already allocated",
		"Ports are not available: exposing port TCP 127.0.0.1:8000 -> 0.0.0.0:0: listen tcp 127.0.0.1:8000: " +
			"bind: address already in use",
		"failed to bind host port for 127.0.0.1:8000:172.18.0.2:80/tcp: address already in use",
		"failed to bind host port [::1]:8000/tcp: address already in use",
	} {
		err := errors.New(text)
		if movablePort(err, []published{usual}) != 8000 || movablePort(err, []published{fixed}) != 0 {
			t.Error(text)
		}
	}
}

func TestStoppedMachineHoldsItsPort(t *testing.T) {
	port, _ := publish("[::1]:8000:80")
	labels := target.Key{Domain: "a", App: "shop", Scope: "/web"}.Labels()
	maps.Copy(labels, Owner{ID: "1", User: "ann", Source: "/shop"}.labels())
	labels[labelPorts] = port.label()
	c := container.Summary{Labels: labels, State: container.StateExited}
	got := holdersOf(c, target.Key{Domain: "b", App: "shop"}, Owner{ID: "2", Source: "/shop"})
	if len(got) != 1 || got[0].PublishedPort != port.declared || got[0].Sibling ||
		got[0].Name.String() != "the lab of shop (user ann, /shop)" {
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
