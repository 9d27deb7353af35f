//go:build e2e

package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/e2e/hosttest"
	"github.com/roboconf/workbench/internal/clitest"
	"github.com/roboconf/workbench/internal/wait"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest"
)

// balanced is a running application with workers on /app1 and /app2, behind a balancer that repeats no request.
type balanced struct {
	*traffic
	dir   string
	page  string // the file with the version of the recipe, below graph/
	apply func() // applies the files
	back  func()
}

func (b *balanced) edit(t *testing.T, file, old, text string) {
	t.Helper()
	deploymenttest.Edit(t, filepath.Join(b.dir, file), old, text)
}

// changePort changes the port of the workers, in all components that have it.
func (b *balanced) changePort(t *testing.T, from, to int) {
	t.Helper()
	file := filepath.Join(b.dir, "graph", "main.graph")
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	clitest.Write(t, file, strings.ReplaceAll(string(text), fmt.Sprint("port = ", from), fmt.Sprint("port = ", to)))
}

// upgrades changes the recipe of the workers, their port, then both, and returns from that last release.
func (b *balanced) upgrades(t *testing.T, port int) {
	t.Helper()
	version := func(recipe, port int) string { return fmt.Sprintf("v%d on %d", recipe, port) }
	b.edit(t, b.page, " v1 on ", " v2 on ")
	b.survives(t, "a recipe changes", b.apply, version(2, port), "/app1", "/app2")
	b.changePort(t, port, port+1)
	b.survives(t, "a value changes", b.apply, version(2, port+1), "/app1", "/app2")
	b.edit(t, b.page, " v2 on ", " v3 on ")
	b.changePort(t, port+1, port+2)
	b.survives(t, "both change", b.apply, version(3, port+2), "/app1", "/app2")
	b.survives(t, "back", b.back, version(2, port+1), "/app1", "/app2")
}

// The lamp in containers loses no request while it is changed, although its balancer has no retries.
func TestLampLosesNoRequest(t *testing.T) {
	t.Parallel()
	e2e.Docker.Require(t)
	u := newUser(t)
	b := &balanced{dir: lampOnAnyPort(t), page: "graph/GuestBook/files/guestbook/index.jsp"}
	b.apply = func() { u.roboconf(t, " started", "up", "--machines", "containers", "--until", "started", b.dir) }
	b.back = func() { u.roboconf(t, " started", "back", "--yes", b.dir) }
	const config = "graph/HAProxy/templates/haproxy.cfg"
	b.edit(t, config, "retries 5\n\toption redispatch 1\n\tretry-on ", "retries 0\n\t# retry-on ")
	b.edit(t, b.page, `"where")) %>`, `"where")) %> v1 on <%= request.getLocalPort() %>`)
	b.edit(t, b.page, "\tClass.forName", "\tThread.sleep(200);\n\tClass.forName")
	b.apply()
	f, _ := u.managed(t, b.dir)
	ports, err := deployment.Published(clitest.Context(t), f)
	front, _, published := strings.Cut(ports["/front"], "->")
	if err != nil || !published {
		t.Fatalf("/front publishes nothing: %v, %v", ports, err)
	}
	b.traffic = startTraffic(t, "http://"+front)
	b.upgrades(t, 8080)

	b.edit(t, b.page, " v3 on ", " v2 on ") // as after back
	b.changePort(t, 8082, 8081)
	b.edit(t, "instances/main.instances", "name: app;\n\tcount: 2;", "name: app1;") // its commands name /app1
	b.survives(t, "a worker is removed", b.apply, "v2 on 8081", "/app1")
	b.stop()
	b.noneFailed(t, "at the end")
}

// shop is testdata/shop on hosts with SSH and systemd.
type shop struct {
	*staging
	hosts map[string]string // addresses by machine
}

// The shop on hosts loses no request while it is changed, and while its manager and its agents are killed. Without
// draining it does.
func TestShopLosesNoRequest(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	b := &balanced{dir: s.dir, page: "graph/Worker/files/worker.py"}
	b.apply = func() { s.apply(t, "push") }
	b.back = func() { s.apply(t, "back") }
	b.traffic = startTraffic(t, "http://"+s.hosts["/front"]+":8080")
	b.upgrades(t, 9000)

	b.survives(t, "push and manager are killed", func() { s.killHalfWay(t, "v2 on 9001", "v3 on 9002") }, "v3 on 9002", "/app1", "/app2")
	b.survives(t, "the agents are killed", func() { s.killAgents(t) }, "v3 on 9002", "/app1", "/app2")
	b.edit(t, "instances/main.instances", "count: 2", "count: 1")
	b.survives(t, "a worker is removed", b.apply, "v3 on 9002", "/app1")
	if left := s.Run(t, s.hosts["/app2"], listServices); left != "" {
		t.Errorf("this still runs on the host of /app2:\n%s", left)
	}
	b.survives(t, "back adds it again", b.back, "v3 on 9002", "/app1", "/app2")

	b.edit(t, "instances/main.instances", "count: 1", "count: 2")
	b.edit(t, "graph/Worker/recipe.properties", "run =", "timeout.drain = 0\nrun =")
	b.edit(t, b.page, " v3 on ", " v4 on ")
	b.loses(t, "a recipe changes without draining", b.apply)
}

func newShop(t *testing.T) *shop {
	t.Helper()
	p := &staging{dir: filepath.Join(t.TempDir(), "shop"), Hosts: hosttest.Start(t, 4, hosttest.ShopPackages()...)}
	p.user = newUser(t) // after the hosts, because its cleanup needs them
	if err := os.CopyFS(p.dir, os.DirFS("testdata/shop")); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { p.explain(t) })
	p.serveOn(t, 4)
	clitest.Write(t, filepath.Join(p.dir, ".roboconf", "environments", "staging.properties"), "target = three\n")
	p.roboconf(t, "8 of 8 started", "push", "--yes", "--to", "staging", p.dir)
	s := &shop{staging: p, hosts: map[string]string{}}
	for _, i := range s.status(t).Instances {
		if i.Machine {
			s.hosts[i.Path] = i.Address
		}
	}
	return s
}

func (s *shop) status(t *testing.T) api.Status {
	t.Helper()
	_, st := s.managed(t, deployment.In(s.dir, "staging"))
	return st
}

// apply runs push or back, and confirms a plan that stops something.
func (s *shop) apply(t *testing.T, command string) {
	t.Helper()
	if said, err := s.try(t, command, "--yes", "--at", "staging", s.dir); err != nil {
		s.roboconf(t, " started", command, "--apply", digestIn(t, said), "--at", "staging", s.dir)
	}
}

// digestIn returns the digest of the plan that a command has shown.
func digestIn(t *testing.T, said string) string {
	t.Helper()
	digest := regexp.MustCompile(`--apply ([0-9a-f]+)`).FindStringSubmatch(said)
	if digest == nil {
		t.Fatalf("the digest of a plan is missing:\n%s", said)
	}
	return digest[1]
}

// killHalfWay kills a push and its manager while the first worker starts. The next manager upgrades the other one,
// without a client.
func (s *shop) killHalfWay(t *testing.T, old, next string) {
	t.Helper()
	s.Run(t, s.hosts["/app1"], "touch /tmp/hold")
	digest := digestIn(t, s.roboconf(t, "", "plan", "--to", "staging", s.dir))
	push := s.start(t, "push", "--apply", digest, "--to", "staging", s.dir)
	starts := regexp.MustCompile(`/app1/worker .*-> starting`)
	push.For(t, 0, "the start of the first worker", starts.MatchString)
	push.kill() // first, because it would start another manager
	_, _ = push.result(t)
	s.killManager(t)
	s.Run(t, s.hosts["/app1"], "rm /tmp/hold")
	for machine, version := range map[string]string{"/app1": next, "/app2": old} {
		_, port, _ := strings.Cut(version, " on ")
		wait.Until(t, version+" of "+machine, func() error {
			if r := request(t.Context(), "http://"+s.hosts[machine]+":"+port); r.version != version {
				return fmt.Errorf("it serves %q: %v", r.version, r.err)
			}
			return nil
		})
	}
	s.roboconf(t, "", "manage")
	s.roboconf(t, "8 of 8 started", "status", "--wait", "120s", "--at", "staging", s.dir)
	s.roboconf(t, "nothing to do", "diff", "--to", "staging", s.dir)
}

// listServices prints the pid and the command of each service of the shop on a host.
const listServices = `pgrep -af '^(python3 worker.py|nginx: master .*nginx.conf|redis-server .*:6380)'`

// killAgents kills all agents, and waits until the next ones are connected. Each host has the same one service afterwards.
func (s *shop) killAgents(t *testing.T) {
	t.Helper()
	const connections = "grep -c 'connected to the broker' .roboconf/machine/agent.log"
	services, before := s.onEach(t, listServices), s.onEach(t, connections)
	if slices.ContainsFunc(services, func(list string) bool { return strings.Count(list, "\n") != 1 }) {
		t.Fatalf("not each host has one service: %q", services)
	}
	s.everywhere(t, killAgent)
	for n, address := range s.Addresses {
		wait.True(t, "a new agent on "+address, func() bool { return s.Run(t, address, connections) != before[n] })
	}
	s.roboconf(t, "8 of 8 started", "status", "--wait", "120s", "--at", "staging", s.dir)
	if now := s.onEach(t, listServices); !slices.Equal(now, services) {
		t.Errorf("the services were %q, and are %q", services, now)
	}
}
