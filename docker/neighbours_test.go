package docker

import (
	"errors"
	"io"
	"net/http"
	"sync/atomic"
	"testing"

	"github.com/roboconf/workbench/docker/hostport"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/runtime/target"
)

func TestNetworkGetsAnotherSubnetIfItsOwnIsTaken(t *testing.T) {
	var creations atomic.Int32
	e := engineThat(t, func(w http.ResponseWriter, r *http.Request) {
		answer := `{"Id":"1"}`
		if r.Method == http.MethodPost && creations.Add(1) == 2 {
			w.WriteHeader(http.StatusForbidden)
			answer = `{"message":"Pool overlaps with other one on this address space"}`
		}
		_, _ = io.WriteString(w, answer)
	})

	if err := e.createNetwork(t.Context(), "n", networkOptions("d", image.NetworkDefinition{})); err != nil || creations.Load() != 4 {
		t.Error(creations.Load(), err)
	}
}

func TestFixedPortMovesAfterThePlanOnlyWithFreePorts(t *testing.T) {
	e := pretendEngine(t, map[string]string{"/containers/json": "[]"})
	e.host = "ssh://example.org" // so that no port of this host is probed

	store := hostport.Store{Dir: t.TempDir()}
	k := target.Key{Domain: "d", App: "shop", Scope: "/web"}
	h := NewHandler(Discovery{}, nil).WithPorts(store)
	for _, free := range []bool{true, false} {
		p, _ := parsePublishedPort("8000:80")
		ports := []publishedPort{p}
		r := hostport.Request{Path: k.Scope, PublishedPort: p.declared}
		err := errors.Join(store.Keep("d", "shop", []hostport.Choice{{Request: r, Port: 8000, Movable: free}}),
			h.assignPorts(t.Context(), e, k, ports, nil))
		if busy := movablePort(errors.New(":8000 failed: port is already allocated"), ports); busy != 0 {
			err = errors.Join(err, h.assignPorts(t.Context(), e, k, ports, []uint16{busy}))
		}

		if got := ports[0].binding.HostPort; err != nil || (got == "8001") != free {
			t.Errorf("free ports %t: %s, %v", free, got, err)
		}
	}
}
