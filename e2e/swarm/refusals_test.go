//go:build e2e && linux

package swarm_test

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/e2e/clustertest"
	"github.com/roboconf/workbench/e2e/clustertest/story"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
)

// user has a manager on this host, and machines on the manager node.
func (b bed) user(t *testing.T, endpoint, dir string) *story.User {
	u := story.NewUser(t, b.Bed, dir, "DOCKER_HOST="+endpoint)
	u.AddEnvironment(t, "--on", "swarm")
	u.Edit(t, story.TargetFile, "", "engine.constraint = "+onManager+"\n")
	return u
}

func (b bed) refusals(t *testing.T) {
	socket := b.DockerHost(b.manager)
	guarded := b.front(t, withoutSecrets)
	u := b.user(t, socket, story.Machines(t, "Refused", 5, "\tdata.machine.ports: 8090:80;\n"))
	u.Fails(t, "is a worker, which cannot create services; use the engine of a manager node: "+b.manager.Address,
		"env", "add", "other", "--on", "swarm", "--endpoint", b.DockerHost(b.Nodes[1]))
	u.Run(t, "the port 80 of /vm1 is not published", "push", "--plan")

	node, err := b.api.NodeInspect(t.Context(), b.manager.Name, client.NodeInspectOptions{})
	must(t, err)

	quarter := node.Node.Description.Resources.MemoryBytes / 4
	for _, c := range []struct{ old, changed, want string }{
		{"", fmt.Sprintln("engine.memory =", quarter-1<<20), "/vm5: no node can run it: node1 has 4 MiB left"},
		{onManager, "node.labels.disk == ssd", "node3 does not meet node.labels.disk == ssd"},
		{"publish = none", "publish = host", "node1 has given the port 8090/tcp to /vm1"},
		{"", "swarm.subnet = 10.42.0.0/29\n", "addresses for 2 machines, not 5"},
		{"", "swarm.subnet = 10.0.0.0/24\n", "overlaps with the network ingress"},
		{"", "engine.image = " + clustertest.Registry + "/none:1\n", "does not have it), and is missing on node1"},
		{"swarm.id = ", "swarm.id = other", "belongs to the swarm"},
		{socket, socket + ".none", "no container engine answers"},
		{socket, guarded, "secrets are forbidden here"},
	} {
		u.Edit(t, story.TargetFile, c.old, c.changed)
		u.Fails(t, c.want, "push", "--yes")
		u.Edit(t, story.TargetFile, c.changed, c.old)
	}

	if made := b.objects(t, filepath.Base(u.Dir)+"-"+story.Environment); made != nil {
		t.Errorf("refused pushes made %q", made)
	}
}

// The engine creates the first service, but its answer is lost, and so are the next requests.
func (b bed) away(t *testing.T) {
	var toLose atomic.Int64
	var struck atomic.Bool
	u := b.user(t, b.front(t, func(w http.ResponseWriter, r *http.Request, engine http.Handler) {
		if strings.HasSuffix(r.URL.Path, "/services/create") && !struck.Swap(true) {
			engine.ServeHTTP(httptest.NewRecorder(), r)
			toLose.Store(8)
		}
		if toLose.Add(-1) >= 0 {
			panic(http.ErrAbortHandler)
		}
		engine.ServeHTTP(w, r)
	}), story.Machines(t, "Away", 2, ""))
	u.Run(t, "", "push", "--yes")
	st := u.Await(t, "the status", story.Started)
	if made := b.objects(t, st.Domain); len(made) != 5 || !struck.Load() {
		t.Fatalf("want two services, two secrets and a network, got %q", made)
	}
	toLose.Store(1 << 30)
	u.Fails(t, "no container engine answers", "drift")
	u.Run(t, "/vm2", "status")
	toLose.Store(0)

	u.Run(t, "", "fault", "evict", "/vm2")
	u.Await(t, "another task", func(now api.Status) bool {
		return story.Started(now) && story.Instance(now, "/vm2").Address != story.Instance(st, "/vm2").Address
	})

	id := story.Instance(st, "/vm1").MachineID
	b.Docker(t, b.manager, "service", "update", "-d", "--label-rm", target.LabelToken, id)
	u.Fails(t, "label "+target.LabelToken, "drift")
	u.Run(t, "", "drift", "--repair", "/vm1")
	u.Run(t, "", "drift")
	b.Docker(t, b.manager, "service", "update", "-d", "--limit-memory", "256m", id)
	u.Fails(t, "256 MiB", "drift")
	u.Run(t, "", "destroy")
	if left := b.objects(t, st.Domain); left != nil {
		t.Errorf("destroy left %q", left)
	}
}

func converge(t *testing.T, s target.Spec, goal target.Goal) {
	t.Helper()
	_, err := target.Converge(clitest.Context(t), newHandler(t), s, goal, quickly())
	must(t, err)
}

func blocked(t *testing.T, s target.Spec, want string) {
	t.Helper()
	r, err := newHandler(t).Review(t.Context(), []target.Spec{s})
	if got := strings.Join(i18n.Strings(r.Blockers), "\n"); err != nil ||
		!strings.Contains(got, want) || (want == "" && got != "") {
		t.Fatalf("the review is %+v, %v; want the blocker %q", r, err, want)
	}
}

// machine returns one of its own deployment, which is removed with the test.
func (b bed) machine(t *testing.T, domain string, more ...string) target.Spec {
	s := target.Spec{
		Key:    target.Key{Domain: domain, App: "shop", Scope: "/db", Gen: 1},
		Origin: target.Origin{Environment: "prod"}, Properties: b.properties(more...),
	}

	h := newHandler(t)
	ctx := context.WithoutCancel(t.Context())
	t.Cleanup(func() {
		must(t, h.Destroy(ctx, s))
		left, err := h.Leftovers(ctx, s.Properties, domain)
		must(t, err)
		for _, l := range left {
			wait.Until(t, "the removal of "+l.ID, func() error { return h.Remove(ctx, s.Properties, l) })
		}
	})

	return s
}

// A volume on storage that all nodes share has one node too, and one service. Its loss is noticed.
func (b bed) volumes(t *testing.T) {
	onNodes, onHost := b.SharedFolder(t)
	const option = "swarm.volume.option."
	keys := []string{
		target.VolumesKey, "data:/data",
		option + "type", "none", option + "o", "bind", option + "device", onNodes + "/<volume>",
	}

	first := b.machine(t, "first", keys...)
	second := b.machine(t, "second", keys...)
	plan, err := newHandler(t).Volumes(t.Context(), first)
	must(t, err)
	name := plan.Wanted[0].Name
	clitest.Write(t, filepath.Join(onHost, name, "file"), "shared")

	refused := func(want string) {
		t.Helper()
		blocked(t, second, want)
		if _, err := newHandler(t).Create(t.Context(), second); err == nil || !strings.Contains(err.Error(), want) {
			t.Fatalf("create: %v, want %q", err, want)
		}
	}

	b.upAfterHolder(t, first, name)
	if got := shell(t, first, "cat", "/data/file"); got != "shared" {
		t.Errorf("the volume has %q", got)
	}

	refused("uses its volume " + name)
	converge(t, first, target.Gone)
	second.Properties["engine.constraint"] = "node.role == worker"
	refused("its volumes are on the node node1, which does not meet")
	delete(second.Properties, "engine.constraint")

	wait.Until(t, "the removal of the volume", func() error {
		_, err := b.api.VolumeRemove(t.Context(), name, client.VolumeRemoveOptions{})
		return err
	})

	refused("was removed from the node node1")
}

// upAfterHolder creates a machine while another container has the lock of its volume. It must boot only after that.
func (b bed) upAfterHolder(t *testing.T, s target.Spec, volume string) {
	holder := "holder-" + volume
	b.Docker(t, b.manager, "run", "-d", "--name", holder, "--network", "none", "-v", volume+".lock:/lock",
		cluster.StockImage, "flock", "/lock", "sh", "-c", "echo locked; sleep infinity")
	release := sync.OnceFunc(func() { b.Docker(t, b.manager, "rm", "-f", holder) })
	defer release()

	wait.True(t, "the lock", func() bool { return strings.Contains(b.Docker(t, b.manager, "logs", holder), "locked") })
	converge(t, s, target.Up)

	var log clitest.Lines
	h := newHandler(t)
	go func() { log.End(h.FollowLog(t.Context(), s, time.Time{}, func(_ time.Time, l string) { log.Add(l) })) }()
	log.Containing(t, 0, "waiting for the container that still uses the volume data")
	if first := shell(t, s, "cat", "/proc/1/cmdline"); !strings.Contains(first, "flock") {
		t.Fatalf("process 1 has gone on without the lock: %q", log.Since(0))
	}

	release()
	log.Containing(t, 0, "the manager has no agent")
	shell(t, s, "sh", "-c", "! flock -n /run/roboconf-locks/data true")
}

// An image behind a login is refused without it, and pulled with it.
func (b bed) registry(t *testing.T) {
	images := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: clustertest.Registry})
	images.Transport = b.HTTPClient().Transport
	l, err := b.Listen(clustertest.Gateway + ":0")
	must(t, err)

	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if user, password, _ := r.BasicAuth(); user != "ops" || password != "letmein" {
			w.Header().Set("WWW-Authenticate", `Basic realm="bed"`)
			http.Error(w, `{"errors":[{"code":"UNAUTHORIZED"}]}`, http.StatusUnauthorized)
			return
		}
		images.ServeHTTP(w, r)
	})}

	go func() { _ = server.Serve(l) }()
	defer server.Close()

	s := b.machine(t, "private", cluster.ImageKey, l.Addr().String()+"/library/"+cluster.StockImage)
	blocked(t, s, "the registry denies access")
	s.Properties["swarm.registry"] = l.Addr().String()
	s.Properties["swarm.registry.user"] = "ops"
	s.Properties["swarm.registry.password"] = "letmein"
	blocked(t, s, "")
	converge(t, s, target.Up)
}
