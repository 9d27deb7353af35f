package proxylink

import (
	"context"
	"errors"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/roboconf/workbench/runtime/agentd/upstream"
	"github.com/roboconf/workbench/runtime/platform/container/front"
	"github.com/roboconf/workbench/runtime/platform/requestlog"
)

var (
	shop        = &front.Site{ID: "shop", Hosts: []front.Host{{Name: "shop.test"}}, NoWeb: true}
	downRoutes  = &upstream.Routes{Version: upstream.Format, Pool: upstream.Pool{Down: true}}
	maintenance = &upstream.Maintenance{Since: time.Unix(1000, 0)}
)

// These are the answers of shop, which has no web service.
const (
	served = http.StatusNotFound
	closed = http.StatusServiceUnavailable
)

// network connects replicas with the current manager, in memory.
type network struct {
	t      *testing.T
	logged atomic.Int64
	// frozen makes the replicas stop reading, as on a lost node.
	frozen atomic.Bool

	mu      sync.Mutex
	hub     *Hub
	hubCtx  context.Context
	stopHub context.CancelFunc
}

func withNetwork(t *testing.T, test func(*network)) {
	synctest.Test(t, func(t *testing.T) {
		n := &network{t: t, stopHub: func() {}}
		n.restartManager()
		test(n)
	})
}

func (n *network) restartManager() *Hub {
	n.mu.Lock()
	defer n.mu.Unlock()

	n.stopHub()
	n.hubCtx, n.stopHub = context.WithCancel(n.t.Context())
	n.hub = NewHub(func(requestlog.Entry) { n.logged.Add(1) })

	return n.hub
}

func (n *network) dial(context.Context) (net.Conn, error) {
	n.mu.Lock()
	defer n.mu.Unlock()

	if n.frozen.Load() {
		return nil, errors.New("no route")
	}

	near, far := net.Pipe()
	go n.hub.Serve(n.hubCtx, far)

	return freezableConn{near, &n.frozen}, nil
}

// freezableConn drops what it should send while it is frozen.
type freezableConn struct {
	net.Conn
	frozen *atomic.Bool
}

func (c freezableConn) Write(data []byte) (int, error) {
	if c.frozen.Load() {
		return len(data), nil
	}

	return c.Conn.Write(data)
}

func (n *network) startReplica() *Replica {
	quiet := log.New(io.Discard, "", 0)
	replica := newReplica(quiet)
	go replica.follow(n.t.Context(), n.dial, quiet)
	synctest.Wait()

	return replica
}

func (n *network) configure(change Config) {
	n.t.Helper()

	if err := n.hub.Configure(n.t.Context(), change); err != nil {
		n.t.Fatal(err)
	}
}

func (n *network) expect(replica *Replica, want int, when string) {
	n.t.Helper()

	request := httptest.NewRequest(http.MethodGet, "http://shop.test/", nil)
	request.Header.Set("X-Forwarded-Proto", "https")
	answer := httptest.NewRecorder()
	replica.inner.ServeHTTP(answer, request)

	if answer.Code != want {
		n.t.Errorf("%s: a visitor gets %d, want %d", when, answer.Code, want)
	}
}

func TestEachReplicaHasAChangeWhenItIsDone(t *testing.T) {
	withNetwork(t, func(n *network) {
		first := n.startReplica()
		n.configure(Config{Site: shop, Routes: downRoutes})
		n.expect(first, closed, "before it knows of maintenance")

		n.configure(Config{Maintenance: &upstream.Maintenance{}})
		second := n.startReplica()
		n.expect(first, served, "the first replica")
		n.expect(second, served, "a later replica")

		n.configure(Config{Maintenance: maintenance})
		n.expect(first, closed, "the first replica during a maintenance")
		n.expect(second, closed, "the second replica during a maintenance")

		if status, err := n.hub.Visit(n.t.Context(), "https://shop.test/"); status != served {
			t.Errorf("the manager gets %d, %v", status, err)
		}

		time.Sleep(2 * pollInterval)
		if got := n.logged.Load(); got != 4 {
			t.Errorf("the manager has logged %d requests, want 4", got)
		}
	})
}

func TestANewManagerEndsNoMaintenance(t *testing.T) {
	withNetwork(t, func(n *network) {
		replica := n.startReplica()
		n.configure(Config{Site: shop, Routes: downRoutes, Maintenance: maintenance})

		hub := n.restartManager()
		n.configure(Config{Site: shop})
		n.expect(replica, closed, "after a restart of the manager")

		if routes, err := hub.Routes(n.t.Context()); !routes.Equal(*downRoutes) {
			t.Errorf("the new manager has the routes %+v, %v", routes, err)
		}
	})
}

func TestASilentReplicaCatchesUpLater(t *testing.T) {
	withNetwork(t, func(n *network) {
		replica := n.startReplica()
		n.configure(Config{Site: shop, Routes: downRoutes, Maintenance: maintenance})

		n.frozen.Store(true)
		time.Sleep(pollInterval + callTimeout + time.Second)
		n.configure(Config{Maintenance: &upstream.Maintenance{}})

		if _, err := n.hub.Visit(n.t.Context(), "https://shop.test/"); !errors.Is(err, ErrNoReplica) {
			t.Errorf("a visit ends with %v", err)
		}

		n.frozen.Store(false)
		time.Sleep(silenceTimeout)
		n.expect(replica, served, "after its return")
	})
}
