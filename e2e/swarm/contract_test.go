//go:build e2e && linux

package swarm_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/roboconf/workbench/docker"
	handler "github.com/roboconf/workbench/docker/swarm"
	"github.com/roboconf/workbench/internal/testing/testenv"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
	"github.com/roboconf/workbench/runtime/target/targettest"
)

const onManager = "node.role == manager"

func newHandler(t *testing.T) *handler.Handler {
	h := handler.New(docker.HostDiscovery())
	t.Cleanup(h.Close)
	return h
}

// properties returns those of a machine on the manager node, with more keys and values. It waits for its agent forever.
func (b bed) properties(more ...string) map[string]string {
	all := map[string]string{"swarm.endpoint": b.DockerHost(b.manager), "engine.constraint": onManager}
	for pair := range slices.Chunk(more, 2) {
		all[pair[0]] = pair[1]
	}
	return all
}

func quickly() target.Options {
	l := target.DefaultLimits()
	l.First = 250 * time.Millisecond
	l.Longest = 500 * time.Millisecond
	return target.Options{Limits: l}
}

// front returns the address of a server in front of the manager node's engine.
func (b bed) front(t *testing.T, serve func(w http.ResponseWriter, r *http.Request, engine http.Handler)) string {
	engine := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: "engine"})
	engine.Transport = &http.Transport{
		DisableKeepAlives: true,
		DialContext:       func(ctx context.Context, _, _ string) (net.Conn, error) { return b.api.Dialer()(ctx) },
	}

	dir, err := os.MkdirTemp("", "front") // the path of a socket is short
	must(t, err)

	l, err := net.Listen("unix", filepath.Join(dir, "s"))
	must(t, err)

	server := &http.Server{
		Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { serve(w, r, engine) }),
	}
	go func() { _ = server.Serve(l) }()
	t.Cleanup(func() { must(t, errors.Join(server.Close(), os.RemoveAll(dir))) })

	return "unix://" + l.Addr().String()
}

// withoutSecrets is an engine behind a proxy that forbids secrets.
func withoutSecrets(w http.ResponseWriter, r *http.Request, engine http.Handler) {
	if strings.Contains(r.URL.Path, "/secrets") {
		http.Error(w, "secrets are forbidden here", http.StatusForbidden)
		return
	}
	engine.ServeHTTP(w, r)
}

func shell(t *testing.T, s target.Spec, command ...string) string {
	t.Helper()

	var out strings.Builder
	streams := cluster.Terminal{In: strings.NewReader(""), Out: &out, Err: &out}
	if exit, err := newHandler(t).Shell(t.Context(), s, streams, command); err != nil || exit != 0 {
		t.Fatalf("%q: %d, %v: %s", command, exit, err, &out)
	}

	return out.String()
}

func (b bed) contract(t *testing.T) {
	with := func(more ...string) func(*testing.T) (map[string]string, func()) {
		return func(*testing.T) (map[string]string, func()) { return b.properties(more...), func() {} }
	}
	away := with("swarm.endpoint", "unix://"+filepath.Join(t.TempDir(), "nobody.sock"))
	fixture := targettest.Fixture{
		New:        func(t *testing.T) target.Handler { return newHandler(t) },
		Properties: b.properties(), KeptVolume: b.properties(target.VolumesKey, "data:/data"),
		Options: quickly(), Sources: testenv.Path(t, "docker", "swarm"), Shares: true, Blind: away, Dying: b.dying,
		UserData: func(t *testing.T, m target.Machine) string {
			text := shell(t, target.Spec{Key: m.Key, Properties: b.properties()}, "cat", cluster.SettingsFile)
			text, _, _ = strings.Cut(text, "\nagent.") // the workload adds settings
			return text
		},
		Failures: map[target.Class]func(*testing.T) (map[string]string, func()){
			target.Invalid: with("swarm.id", "another"), target.Unavailable: away,
			target.Credentials: with("swarm.endpoint", b.front(t, withoutSecrets)),
			target.Conflict:    with(target.VolumesKey, "data:/data", cluster.MemoryKey, "900t"),
		},
		Stop: func(t *testing.T, s target.Spec) {
			b.Docker(t, b.manager, "service", "scale", "-d", s.Key.Name(63)+"=0")
		},
	}

	var parts atomic.Int64
	targettest.Run(t, func(*testing.T) targettest.Fixture {
		own := fixture
		own.AtOnce = 8
		own.Domain = fmt.Sprintf("contract-%d-%02d", os.Getpid(), parts.Add(1))
		own.Left = func(t *testing.T) []string { return b.objects(t, own.Domain) }
		return own
	})
}

// dying lets nothing reach the engine from the n-th change on.
func (b bed) dying(t *testing.T, n int, op targettest.Op, s target.Spec) bool {
	var changes atomic.Int64
	died := func() bool { return changes.Load() > int64(n) }
	s.Properties = b.properties("swarm.endpoint", b.front(t, func(
		w http.ResponseWriter, r *http.Request, e http.Handler,
	) {
		if r.Method == http.MethodPost || r.Method == http.MethodDelete {
			changes.Add(1)
		}

		if died() {
			panic(http.ErrAbortHandler)
		}

		e.ServeHTTP(w, r)
	}))

	if err := targettest.Do(t.Context(), newHandler(t), op, s); err != nil && !died() {
		t.Errorf("%s: %v", op, err)
	}

	return died()
}
