//go:build e2e

package cli

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/testing/clitest"
)

// strategy writes the rollout file.
func (b *balanced) strategy(t *testing.T, lines ...string) {
	t.Helper()
	clitest.Write(t, filepath.Join(b.dir, "descriptor", "application.rollout"), strings.Join(lines, "\n")+"\n")
}

// awaitStatus waits until the status contains a text, while a command applies the files.
func (b *balanced) awaitStatus(t *testing.T, apply *process, text string) {
	t.Helper()
	apply.Until(t, 0, "the status "+text, func() error {
		if said, _ := b.status(t); !strings.Contains(said, text) { // a rollout makes it exit with 1
			return errors.New(said)
		}
		return nil
	})
}

// steer promotes or aborts the rollout.
func (b *balanced) steer(t *testing.T, verb string) {
	t.Helper()
	b.roboconf(t, "", "do", "--site", b.dir, verb, "rollout")
}

// returns waits for a command whose rollout is aborted for a reason. The former release must run then.
func (b *balanced) returns(t *testing.T, apply *process, reason string) {
	t.Helper()
	said, err := apply.result(t)
	if exitCode(err) != exitProblems || !strings.Contains(said, reason) || !strings.Contains(said, "this returns to") {
		t.Fatalf("an aborted rollout ends with %v, want %q:\n%s", err, reason, said)
	}
	b.atRest(t)
}

// atRest checks that everything is started, and that no rollout has left a machine or a weight.
func (b *balanced) atRest(t *testing.T) {
	t.Helper()
	if said, err := b.status(t); err != nil || strings.Contains(said, "-surge ") || strings.Contains(said, "weight ") {
		t.Fatalf("roboconf status: %v\n%s", err, said)
	}
}

// survivesRoll upgrades one guest book after the other. The manager is killed while the first one is draining.
func (b *balanced) survivesRoll(t *testing.T) {
	t.Helper()

	old := b.files
	b.strategy(t, "at least 1 GuestBook", "roll GuestBook by 1")
	b.survives(t, "roll, with a killed manager", func() {
		apply := b.beginHeld(t)
		b.killManagerOf(t, b.dir)
		b.release(t, old)
		finish(t, apply)
	}, b.writeRecipe(t), "/app1", "/app2")
}

// survivesSurge upgrades the guest books while a third one serves.
func (b *balanced) survivesSurge(t *testing.T) {
	t.Helper()

	b.strategy(t, "at least 2 GuestBook", "surge GuestBook by 1")
	from := b.Revision()
	b.survives(t, "surge", func() { finish(t, b.begin()) }, b.writeRecipe(t), "/app1", "/app2")
	b.For(t, from, "a page of the third one", func(r response) bool {
		return r.worker == worker{"/app1-surge", b.files}
	})
	b.atRest(t)
}

// survivesAbortedCanary gives a new guest book a tenth of the requests, then takes it back.
func (b *balanced) survivesAbortedCanary(t *testing.T, url string) {
	t.Helper()

	old := b.files
	b.strategy(t, "at least 1 GuestBook", "canary GuestBook at 10%")
	b.writeRecipe(t)

	b.survives(t, "canary and abort", func() {
		apply := b.begin()
		b.awaitStatus(t, apply, "stage 1 of")
		b.sharesATenth(t, "the lamp's HAProxy", url, time.Now(), b.files)
		b.steer(t, "abort")
		b.returns(t, apply, "aborted")
	}, old, "/app1", "/app2")

	b.write(t, old)
}

// survivesBlueGreen moves all requests to two new guest books. The manager is killed at the first stage.
func (b *balanced) survivesBlueGreen(t *testing.T) {
	t.Helper()

	old := b.files
	b.strategy(t, "at least 2 GuestBook", "blue-green GuestBook")
	b.survives(t, "blue-green, with a killed manager", func() {
		since := time.Now()
		apply := b.begin()
		b.awaitStatus(t, apply, "stage 1 of 2")

		_, killed := b.managed(t, b.dir)
		b.killManagerOf(t, b.dir)
		apply.Until(t, 0, "the next manager", func() error {
			_, next, err := clitest.Host(b.root).FindManager(clitest.Context(t), "", b.dir)
			if err == nil && next.Pid == killed.Pid {
				return errors.New("the former one answers")
			}
			return err
		})

		b.serves(t, "at 0%", old, "/app1", "/app2")
		b.onlyServed(t, since, old)
		b.steer(t, "promote")
		b.awaitStatus(t, apply, "stage 2 of 2")
		b.serves(t, "at 100%", b.files, "/app1-surge", "/app2-surge")
		since = time.Now()
		b.steer(t, "promote")
		finish(t, apply)
		b.onlyServed(t, since, b.files)
	}, b.writeRecipe(t), "/app1", "/app2")

	b.atRest(t)
}

// market is testdata/market in containers, behind both balancers of the catalogue.
type market struct {
	*balanced
	haproxy, nginx string // URLs
}

const (
	marketGraph     = "graph/main.graph"
	marketInstances = "instances/main.instances"
)

// The market loses no request during a canary and two changes of its architecture. A gate ends a canary with errors,
// and a migration is the point of no return.
func TestMarketLosesNoRequest(t *testing.T) {
	parallel(t, heavy)

	e2e.Docker.Require(t)
	m := newMarket(t)
	m.survivesCanary(t)
	m.survivesCache(t)
	m.survivesSplit(t)
	m.abortsBadCanary(t)
	m.migrates(t)
}

func newMarket(t *testing.T) market {
	t.Helper()

	b := &balanced{user: newUser(t), dir: filepath.Join(t.TempDir(), "market"), files: version{1, 9000}}
	if err := os.CopyFS(b.dir, os.DirFS("testdata/market")); err != nil {
		t.Fatal(err)
	}

	for _, balancer := range []string{"haproxy", "nginx"} {
		b.roboconfIn(t, b.dir, "", "add", balancer)
		b.edit(t, marketInstances, " 8080-8179:80;", " 0:80;")
	}

	b.edit(t, marketInstances, " 0:80;", " 0:80;\ndata.docker.debian: 13;") // HAProxy; nginx keeps Debian 12
	b.edit(t, marketGraph, "Web {\n", "Web {\nfacets: http-backend;\n")
	b.begin = func() *process { return b.start(t, "up", "--machines", "containers", "--until", "started", b.dir) }
	finish(t, b.begin())
	m := market{b, b.published(t, "/haproxy"), b.published(t, "/nginx")}
	m.resumeTraffic(t)

	return m
}

// resumeTraffic starts new clients. Their first requests must succeed.
func (m market) resumeTraffic(t *testing.T) {
	t.Helper()
	m.traffic = startTraffic(t, m.haproxy, m.nginx)
}

// writeRelease changes the version of Web.
func (m market) writeRelease(t *testing.T) version {
	t.Helper()
	m.edit(t, marketGraph, fmt.Sprint("release = ", m.files.recipe), fmt.Sprint("release = ", m.files.recipe+1))
	m.files.recipe++
	return m.files
}

// run runs a command on a machine, and returns what it printed.
func (m market) run(t *testing.T, command, machine string) string {
	t.Helper()
	return m.roboconf(t, "", "shell", "--site", m.dir, machine, "--", "sh", "-c", command)
}

// survivesCanary gives a new Web a tenth of the requests, then all, so that the old one has the weight 0.
func (m market) survivesCanary(t *testing.T) {
	t.Helper()

	m.strategy(t, "at least 1 Web", "canary Web at 10%, 100%")

	m.survives(t, "canary", func() {
		apply := m.begin()
		m.awaitStatus(t, apply, "stage 1 of 2")

		since := time.Now()
		m.sharesATenth(t, "haproxy", m.haproxy, since, m.files)
		m.sharesATenth(t, "nginx", m.nginx, since, m.files)
		m.steer(t, "promote")
		m.awaitStatus(t, apply, "stage 2 of 2")
		m.steer(t, "promote")
		finish(t, apply)
	}, m.writeRelease(t), "/app1", "/app2")

	m.atRest(t)
}

func serverComponent(name string, port int) string {
	return fmt.Sprintf("%s {\n\textends: Server;\n\texports: ip, port = %d;\n}\n", name, port)
}

func serverInstance(component string) string {
	return fmt.Sprintf("\tinstance of %s {\n\t\tname: %s;\n\t}\n", component, strings.ToLower(component))
}

// survivesArchitecture applies the files. Web must call some servers afterwards.
func (m market) survivesArchitecture(t *testing.T, what, calls string) {
	t.Helper()
	m.survives(t, what, func() { finish(t, m.begin()) }, m.writeRelease(t), "/app1", "/app2")
	if r := request(t.Context(), m.haproxy); r.calls != calls {
		t.Fatalf("%s: the response is %+v, want calls of %s", what, r, calls)
	}
	m.atRest(t)
}

// survivesCache puts a cache between Web and Database. The gates of this healthy release open by themselves.
func (m market) survivesCache(t *testing.T) {
	t.Helper()

	m.strategy(t, "at least 1 Web", "at least 1 Database", "watch Web for 3s unless errors")
	m.edit(t, marketGraph, "Database.*", "Cache.*")
	m.edit(t, marketGraph, "Database {", serverComponent("Cache", 9003)+"Database {")
	m.edit(t, marketGraph, "Cache {", "Cache {\nimports: Database.*;")
	m.edit(t, marketInstances, serverInstance("Database"), serverInstance("Database")+serverInstance("Cache"))
	m.survivesArchitecture(t, "a cache is added", "api cache(database)")
}

// survivesSplit replaces Api by Prices and Stock.
func (m market) survivesSplit(t *testing.T) {
	t.Helper()
	m.strategy(t, "at least 1 Web", "at least 1 Database")
	m.edit(t, marketGraph, "Api.*", "Prices.*, Stock.*")
	m.edit(t, marketGraph, serverComponent("Api", 9001), serverComponent("Prices", 9004)+serverComponent("Stock", 9005))
	m.edit(t, marketInstances, serverInstance("Api"), serverInstance("Prices")+serverInstance("Stock"))
	m.survivesArchitecture(t, "a component is split", "cache(database) prices stock")
}

// abortsBadCanary applies a Web that is healthy for the balancers, but answers with errors. It ends the traffic.
func (m market) abortsBadCanary(t *testing.T) {
	t.Helper()

	m.strategy(t, "at least 2 Web", "surge Web by 1", "canary Web at 5%, 50%", "watch Web for 1m unless errors")
	m.edit(t, marketGraph, "status = 200", "status = 500")
	from := m.Revision()
	m.returns(t, m.begin(), "/app1-surge/web raised errors with the value")
	m.stop()
	failed := m.failures()

	all := len(m.Since(from))
	t.Logf("a canary with errors: %d of %d requests met it", len(failed), all)
	if len(failed) == 0 || len(failed)*10 >= all {
		t.Error("want some, and fewer than a tenth")
	}

	for _, failure := range failed {
		if !strings.Contains(failure, "Served by /app1-surge/") {
			t.Fatalf("a request has failed elsewhere: %s", failure)
		}
	}

	m.edit(t, marketGraph, "status = 500", "status = 200")
	m.runs(t, "after the gate has aborted", m.files, "1\n")
}

// runs checks the version that is served, and the migrations that have run so far.
func (m market) runs(t *testing.T, when string, v version, migrations string) {
	t.Helper()

	m.resumeTraffic(t)
	m.serves(t, when, v, "/app1", "/app2")
	m.stop()
	if got := m.run(t, "cat /tmp/migrations", "/back"); got != migrations {
		t.Fatalf("%s: the migrations are %q, want %q", when, got, migrations)
	}
}

// migrates runs a job between two versions of Web. An abort before it returns, and one after it is refused.
func (m market) migrates(t *testing.T) {
	t.Helper()
	const forbidden = "never old Web with new Schema"
	old := m.files
	m.strategy(t, forbidden, "never new Web without new Schema")
	m.edit(t, marketGraph, "tables = 1", "tables = 2")
	m.writeRelease(t)

	m.run(t, "touch /tmp/hold-stop", "/app1")
	apply := m.begin()
	apply.For(t, 0, "the stop of the old Web", regexp.MustCompile(`/app1/web .*-> stopping`).MatchString)
	m.steer(t, "abort")
	m.run(t, "rm /tmp/hold-stop", "/app1")
	m.returns(t, apply, "aborted")
	m.runs(t, "after an abort before the job", old, "1\n")

	m.run(t, "touch /tmp/hold-start", "/app1")
	apply = m.begin()
	apply.For(t, 0, "the start of the new Web", regexp.MustCompile(`/app1/web .*-> starting`).MatchString)
	said, err := m.try(t, "do", "--site", m.dir, "abort", "rollout")
	t.Logf("abort after the job: %s", said)
	if err == nil || !strings.Contains(said, forbidden) {
		t.Fatalf("it ends with %v, want a refusal with the line", err)
	}
	m.run(t, "rm /tmp/hold-start", "/app1")
	finish(t, apply)
	m.runs(t, "after the job", m.files, "1\n2\n")
}
