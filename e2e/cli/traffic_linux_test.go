//go:build e2e

package cli

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/e2e/hosttest"
	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest"
)

// holdFile makes a recipe wait for as long as it exists on its machine.
const holdFile = "/tmp/hold"

// balanced is a running application with workers on /app1 and /app2, behind a balancer on /front that repeats no
// request.
type balanced struct {
	*user
	*traffic
	dir          string
	at           []string        // the flags that select its environment
	begin        func() *process // begins to apply the files
	back         func()
	onFront      func(command string)
	worker, page string  // the folder of the workers' recipe, and the file in it that has its number
	files        version // what the files say
}

func (b *balanced) edit(t *testing.T, file, old, text string) {
	t.Helper()
	deploymenttest.Edit(t, filepath.Join(b.dir, file), old, text)
}

// write changes the files to a version. The port changes in all components that have it.
func (b *balanced) write(t *testing.T, v version) version {
	t.Helper()

	for file, format := range map[string]func(version) string{
		filepath.Join(b.worker, b.page): func(v version) string { return fmt.Sprintf(" v%d on ", v.recipe) },
		"graph/main.graph":              func(v version) string { return fmt.Sprint("port = ", v.port) },
	} {
		text, err := os.ReadFile(filepath.Join(b.dir, file))
		if err != nil {
			t.Fatal(err)
		}
		clitest.Write(t, filepath.Join(b.dir, file), strings.ReplaceAll(string(text), format(b.files), format(v)))
	}

	b.files = v
	return v
}

// writeRecipe changes the recipe of the workers.
func (b *balanced) writeRecipe(t *testing.T) version {
	t.Helper()
	return b.write(t, version{b.files.recipe + 1, b.files.port})
}

func (b *balanced) status(t *testing.T, flags ...string) (string, error) {
	return b.try(t, slices.Concat([]string{"status"}, flags, b.at, []string{b.dir})...)
}

// published returns the URL of the port that a container publishes.
func (b *balanced) published(t *testing.T, machine string) string {
	t.Helper()

	f, _ := b.managed(t, b.dir)
	ports, err := deployment.Published(clitest.Context(t), f)
	address, _, published := strings.Cut(ports[machine], "->")
	if err != nil || !published {
		t.Fatalf("%s publishes nothing: %v, %v", machine, ports, err)
	}

	return "http://" + address
}

// finish waits for a command, which must succeed.
func finish(t *testing.T, p *process) {
	t.Helper()
	if said, err := p.result(t); err != nil {
		t.Fatalf("roboconf %s: %v\n%s", p.cmd.Args[1], err, said)
	}
}

// beginHeld begins to apply the files while the update of the balancer is held, so that no result depends on its speed.
// It returns when the first worker is draining, or when a request has failed.
func (b *balanced) beginHeld(t *testing.T) *process {
	t.Helper()

	b.onFront("touch " + holdFile)
	apply := b.begin()
	apply.Until(t, 0, "a draining worker or a failed request", func() error {
		// a rollout makes it exit with 1
		if said, _ := b.status(t); !strings.Contains(said, " draining ") && b.failures() == nil {
			return errors.New(said)
		}
		return nil
	})

	return apply
}

// release lets the held balancer go on, after both workers have served more requests.
func (b *balanced) release(t *testing.T, old version) {
	t.Helper()
	b.serves(t, "the balancer is held", old, "/app1", "/app2")
	b.onFront("rm " + holdFile)
}

// survivesUpgrades changes the recipe of the workers, their port, then both, and goes back from that last release.
func (b *balanced) survivesUpgrades(t *testing.T) {
	t.Helper()

	apply := func() { finish(t, b.begin()) }
	old := b.files
	b.survives(t, "a recipe changes", func() {
		held := b.beginHeld(t)
		b.release(t, old)
		finish(t, held)
	}, b.writeRecipe(t), "/app1", "/app2")

	good := b.write(t, version{b.files.recipe, b.files.port + 1})
	b.survives(t, "a value changes", apply, good, "/app1", "/app2")
	b.survives(t, "both change", apply, b.write(t, version{good.recipe + 1, good.port + 1}), "/app1", "/app2")
	b.survives(t, "back", b.back, good, "/app1", "/app2")
	b.write(t, good)
}

// The machines of the workers in the file of instances.
const (
	twoWorkers = "name: app;\n\tcount: 2;"
	oneWorker  = "name: app1;"
)

// survivesRemoval removes the machine /app2.
func (b *balanced) survivesRemoval(t *testing.T) {
	t.Helper()
	b.edit(t, "instances/main.instances", twoWorkers, oneWorker)
	b.survives(t, "a worker is removed", func() { finish(t, b.begin()) }, b.files, "/app1")
}

// survivesReturn goes back from that removal.
func (b *balanced) survivesReturn(t *testing.T) {
	t.Helper()
	b.survives(t, "back adds the worker", b.back, b.files, "/app1", "/app2")
	b.edit(t, "instances/main.instances", oneWorker, twoWorkers)
}

// losesWithoutDraining repeats the first change of survivesUpgrades with timeout.drain = 0.
func (b *balanced) losesWithoutDraining(t *testing.T) {
	t.Helper()
	b.edit(t, filepath.Join(b.worker, "recipe.properties"), "packages =", "timeout.drain = 0\npackages =")
	b.writeRecipe(t)
	b.loses(t, "a recipe changes without draining", func() { b.beginHeld(t) })
	b.onFront("rm " + holdFile)
}

// shop is testdata/shop on four hosts with SSH and systemd. Its manager is on a fifth one.
type shop struct {
	*balanced
	hosts *staging
}

// The shop on hosts loses no request while it is changed, and while push, the manager and the agents are killed.
// Without draining it does.
func TestShopLosesNoRequest(t *testing.T) {
	parallel(t, heavy)

	s := newShop(t)
	s.survivesUpgrades(t)
	s.survivesRemoval(t)
	if left := s.hosts.everywhere(t, listServices); strings.Count(left, "worker.py") != 1 {
		t.Fatalf("after the removal of a worker, the hosts run:\n%s", left)
	}

	s.survivesReturn(t)
	s.survivesKill(t, "push is killed", s.killPush)
	s.survivesKill(t, "the manager is killed", s.killManager)
	s.survivesKill(t, "push and manager are killed", s.killPushAndManager)
	s.survives(t, "the agents are killed", func() { s.killAgents(t) }, s.files, "/app1", "/app2")
	s.losesWithoutDraining(t)
}

func newShop(t *testing.T) shop {
	t.Helper()

	p := &staging{dir: filepath.Join(t.TempDir(), "shop"), Hosts: hosttest.Start(t, 5, hosttest.ShopPackages()...)}
	p.user = newUser(t) // after the hosts, because its cleanup needs them
	if err := os.CopyFS(p.dir, os.DirFS("testdata/shop")); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { p.explain(t) })

	p.serveOn(t, 4)
	p.manageOn(t, p.Addresses[4])
	p.roboconf(t, "8 of 8 started", "push", "--yes", "--to", "staging", p.dir)

	status := p.roboconf(t, "8 of 8 started", "status", "--at", "staging", p.dir)
	front := regexp.MustCompile(`/front +VM .* ([0-9.]+)\n`).FindStringSubmatch(status)
	if front == nil {
		t.Fatalf("/front has no address:\n%s", status)
	}

	b := &balanced{
		user: p.user, traffic: startTraffic(t, "http://"+front[1]+":8080"), dir: p.dir, at: []string{"--at", "staging"},
		worker: "graph/Worker", page: "files/worker.py", files: version{1, 9000},
	}

	b.onFront = func(command string) { p.Run(t, front[1], command) }

	b.begin = func() *process {
		return p.start(t, "push", "--apply",
			digestIn(t, p.roboconf(t, "", "plan", "--to", "staging", p.dir)), "--to", "staging", p.dir)
	}

	b.back = func() {
		// a plan that stops something needs its digest
		if said, err := p.try(t, "back", "--yes", "--at", "staging", p.dir); err != nil {
			p.roboconf(t, " started", "back", "--apply", digestIn(t, said), "--at", "staging", p.dir)
		}
	}

	return shop{b, p}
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

// listServices prints the pid and the command of each service of the shop on a host.
const listServices = `pgrep -af '^(python3 worker.py|nginx: master .*nginx.conf|redis-server .*:6380)'`

// services returns the services of each host. Each machine must have exactly one.
func (s shop) services(t *testing.T) []string {
	t.Helper()
	lists := s.hosts.onEach(t, listServices)[:4]
	if slices.ContainsFunc(lists, func(list string) bool { return strings.Count(list, "\n") != 1 }) {
		t.Fatalf("not each machine has one service: %q", lists)
	}
	return lists
}

// survivesKill changes the recipe of the workers, with a rollout during which something is killed. The end must be that
// of any rollout: the files are applied, and each worker was started once.
func (s shop) survivesKill(t *testing.T, what string, rollOut func(t *testing.T, old version)) {
	t.Helper()

	old := s.files
	s.hosts.everywhere(t, "rm -f /tmp/starts")
	s.survives(t, what, func() { rollOut(t, old) }, s.writeRecipe(t), "/app1", "/app2")
	s.roboconf(t, "nothing to do", "diff", "--to", "staging", s.dir)
	s.services(t)

	starts := strings.Fields(s.hosts.everywhere(t, "cat /tmp/starts 2>/dev/null"))
	slices.Sort(starts)
	if !slices.Equal(starts, []string{"/app1/worker", "/app2/worker"}) {
		t.Fatalf("%s: the starts were %q", what, starts)
	}
}

// killPushAtStart kills a push when the start of the first worker is held.
func (s shop) killPushAtStart(t *testing.T) {
	t.Helper()
	s.hosts.everywhere(t, "if pgrep -f '^python3 worker.py'; then touch "+holdFile+"; fi")
	push := s.begin()
	push.For(t, 0, "the start of the first worker", regexp.MustCompile(`/app1/worker .*-> starting`).MatchString)
	push.kill()
	_, _ = push.result(t) // it says that it was killed
}

// killPush closes the laptop half way. The manager upgrades the second worker without a client.
func (s shop) killPush(t *testing.T, _ version) {
	t.Helper()

	s.killPushAtStart(t)
	s.hosts.everywhere(t, "rm -f "+holdFile)
	s.For(t, s.Revision(), "the new page of /app2", func(r response) bool {
		return r.worker == worker{"/app2", s.files}
	})
	s.awaitRest(t)
}

// killManager kills the manager while the first worker is draining. push starts another one.
func (s shop) killManager(t *testing.T, old version) {
	t.Helper()
	push := s.beginHeld(t)
	s.hosts.killManager(t)
	s.release(t, old)
	finish(t, push)
}

// killPushAndManager leaves a rollout without a manager. The next push starts one, which goes on.
func (s shop) killPushAndManager(t *testing.T, _ version) {
	t.Helper()
	s.killPushAtStart(t)
	s.hosts.killManager(t)
	s.hosts.everywhere(t, "rm -f "+holdFile)
	s.roboconf(t, "8 of 8 started", "push", "--yes", "--to", "staging", s.dir)
}

// awaitRest waits until everything is started and no rollout is open.
func (s shop) awaitRest(t *testing.T) {
	t.Helper()
	if said, err := s.status(t, "--wait", wait.Limit.String()); err != nil {
		t.Fatalf("roboconf status: %v\n%s", err, said)
	}
}

// killAgents kills all agents, and waits until the next ones are connected. The services must be the same processes.
func (s shop) killAgents(t *testing.T) {
	t.Helper()

	const connections = "grep -c 'connected to the broker' .roboconf/machine/agent.log"
	services := s.services(t)

	before := s.hosts.onEach(t, connections)
	s.hosts.everywhere(t, killAgent)
	for n, address := range s.hosts.Addresses[:4] {
		wait.True(t, "a new agent on "+address, func() bool {
			return s.hosts.Run(t, address, connections) != before[n]
		})
	}

	s.awaitRest(t)
	if now := s.services(t); !slices.Equal(now, services) {
		t.Errorf("the services were %q, and are %q", services, now)
	}
}
