package launch

import (
	"context"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/target/userdata"
)

// joinPort is the port of a manager.
type joinPort struct {
	invitation string
	public     atomic.Value // the address that it names; "" for none
	status     atomic.Int32 // that it answers instead; 0 for none
}

func startJoinPort(t *testing.T, public string) *joinPort {
	m := new(joinPort)
	m.public.Store(public)
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if status := m.status.Load(); status != 0 {
			http.Error(w, "no", int(status))
			return
		}

		fmt.Fprint(w, userdata.Format(machine))
		if address := m.public.Load(); address != "" {
			fmt.Fprintf(w, "%s = %s\n", keyAddress, address)
		}
	}))

	t.Cleanup(server.Close)

	authority := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	m.invitation = userdata.Join{URL: server.URL, CA: string(authority), Token: "token"}.Format()
	return m
}

func (c *caller) mustResolve(args arguments) *resolvedSettings {
	c.t.Helper()
	r, err := c.resolveSettings(c.t.Context(), args)
	if err != nil {
		c.t.Fatal(err)
	}
	return r
}

func TestAddressIsAskedForAtEachStart(t *testing.T) {
	c := call(t)
	m := startJoinPort(t, "203.0.113.1")
	args := arguments{values: values{"parameters": c.write("told", m.invitation)}}
	if err := c.mustResolve(args).switchBroker(map[string]string{userdata.KeyServer: "127.0.0.1:5671"}); err != nil {
		t.Fatal(err)
	}

	for _, step := range []struct {
		status       int32
		public, want string
		unconfirmed  bool
	}{
		{0, "203.0.113.2", "203.0.113.2", false},
		{http.StatusServiceUnavailable, "203.0.113.3", "203.0.113.2", true},
		{http.StatusForbidden, "203.0.113.3", "203.0.113.2", false},
		{0, "", "127.0.0.1", false}, // the target has address = private now
		{0, "203.0.113.4", "203.0.113.4", false},
	} {
		m.status.Store(step.status)
		m.public.Store(step.public)

		r := c.mustResolve(args)
		if r.config.Address != step.want || r.addressUnconfirmed != step.unconfirmed {
			t.Errorf("%+v: the address is %s, unconfirmed: %t", step, r.config.Address, r.addressUnconfirmed)
		}
		if r.data.Broker.Addresses[0] != "127.0.0.1:5671" {
			t.Errorf("%+v: the change of broker is lost: %v", step, r.data.Broker.Addresses)
		}
	}
}

func TestLateAddressRestartsTheAgent(t *testing.T) {
	t.Parallel()

	c := call(t)
	m := startJoinPort(t, "203.0.113.1")
	args := arguments{values: values{"parameters": c.write("told", m.invitation)}}
	c.mustResolve(args)
	m.status.Store(http.StatusServiceUnavailable)

	running := c.mustResolve(args)
	m.public.Store("203.0.113.2")
	m.status.Store(0)
	ctx, stop := context.WithTimeout(t.Context(), wait.Limit)
	defer stop()

	if !c.watchSettings(ctx, func(error) { stop() }, args, running) {
		t.Error("the agent keeps its former address")
	}
}

// With the format properties, the agent reads the metadata service, which knows the public address too.
func TestManagerDecidesWhichAddressIsAnnounced(t *testing.T) {
	for public, want := range map[string]string{"": "10.1.1.1", "203.0.113.1": "203.0.113.1"} {
		answers := map[string]string{
			"/latest/user-data":             startJoinPort(t, public).invitation,
			"/latest/meta-data/local-ipv4":  "10.1.1.1",
			"/latest/meta-data/public-ipv4": "203.0.113.7",
		}

		service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			fmt.Fprint(w, answers[r.URL.Path])
		}))
		defer service.Close()

		r := call(t).mustResolve(arguments{values: values{"parameters": "@iaas-ec2", "metadata": service.URL}})
		if r.config.Address != want {
			t.Errorf("the manager names %q, and the agent announces %s", public, r.config.Address)
		}
	}
}
