//go:build e2e

package projects

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/testing/testenv"
)

func newShop(t testing.TB) *project {
	e2e.Compose.Require(t)
	p := newProject(t, "shop")
	p.write(".env", fmt.Sprintf("PORT=%d\nOWNER=the-env-file\n", p.port))
	return p
}

// visitShop starts the shop, rebuilds one service, and returns all answers.
func visitShop(p *project, up func()) (answers []string) {
	visit := func() {
		for _, path := range []string{"/about", "/visit", "/site/index.txt", "/assets/logo.txt", "/assets/visits.txt"} {
			answers = append(answers, p.get(path))
		}
	}

	up()
	visit()
	p.write("site/index.txt", "the edited page\n")
	p.write("web/version", "two\n")
	up()
	visit()

	return answers
}

func TestShopAnswersAsUnderCompose(t *testing.T) {
	t.Parallel()
	testenv.NoRetry(t)
	peer := newShop(t)
	t.Cleanup(func() { peer.run("docker", "compose", "down", "--volumes", "--timeout=0") })
	want := visitShop(peer, func() {
		peer.run("docker", "compose", "up", "--build", "--wait", "--timeout=0")
		peer.run("docker", "compose", "exec", "proxy", "nginx", "-s", "reload") // web may have another address now
	})
	peer.expect(strings.Join(want, "|"),
		`^one lab of the-env-file as 1000:0, home /\|1\|the mounted page\|made by root\|1\|two .*\|2\|the edited`)

	p := newShop(t)
	p.run("roboconf", "init")
	p.run("roboconf", "check", "--strict")
	p.run("roboconf", "sim")
	if out, code := p.try("grep", "-r", "the-env-file", "roboconf"); code != 1 {
		t.Errorf("the model has a value of .env: %s", out)
	}
	var others []string
	got := visitShop(p, func() {
		p.up()
		others = append(others, p.container("proxy")+p.container("db"))
	})
	p.expect(p.run("roboconf", "shell", "web", "--", "env"), "OWNER=the-env-file")
	if !slices.Equal(got, want) || others[0] != others[1] {
		t.Errorf("the answers are\n%q\nnot\n%q\nthe containers of proxy and database: %q", got, want, others)
	}

	renamed := strings.NewReplacer("assets:/", "files:/", "volumes:\n  assets:", "volumes:\n  files:")
	p.write("compose.yaml", renamed.Replace(p.read("compose.yaml")))
	p.run("roboconf", "init")
	p.expect(p.run("roboconf", "up", "--plan"), "/web no longer mounts the volume assets:/assets; it is kept")
}

// BenchmarkUp starts the shop with both programs in turn. A cold start has no container, and builds the last layer
// of an image. A warm one finds everything running.
func BenchmarkUp(b *testing.B) {
	ours := newShop(b)
	peer := newShop(b)
	ours.run("roboconf", "init")

	var cold, warm [2]time.Duration
	measure := func(k int, p *project, up func()) {
		p.write("web/version", fmt.Sprintln(time.Now().UnixNano()))
		for _, sum := range []*time.Duration{&cold[k], &warm[k]} {
			began := time.Now()
			up()
			*sum += time.Since(began)
		}
	}

	for b.Loop() {
		measure(0, ours, func() { ours.up() })
		ours.run("roboconf", "down", "--volumes")
		measure(1, peer, func() { peer.run("docker", "compose", "up", "--build", "--wait") })
		peer.run("docker", "compose", "down", "--volumes", "--timeout=0")
	}

	for name, sums := range map[string][2]time.Duration{"cold": cold, "warm": warm} {
		b.ReportMetric(sums[0].Seconds()/float64(b.N), name+"-s")
		b.ReportMetric(sums[1].Seconds()/float64(b.N), name+"-compose-s")
		b.ReportMetric(sums[0].Seconds()/sums[1].Seconds(), name+"-ratio")
	}
}

// The database fails if another one has its volume, and its client ends with its connection.
const ledger = `services:
  db:
    image: busybox
    command: >
      sh -c 'mkdir /data/lock || exit 1; trap "rmdir /data/lock; exit" TERM;
      echo start >>/data/log; httpd -f -p 8000 -h /data & wait'
    ports: ["127.0.0.1:${PORT}:8000"]
    volumes: [data:/data]
    environment: {EDITION: one}
  client:
    image: busybox
    command: >
      sh -c 'until wget -qO/dev/null db:8000/log; do sleep 0.1; done;
      while timeout 1 wget -qO/dev/null db:8000/log; do sleep 0.1; done; exit 1'
    depends_on: [db]
volumes:
  data:
`

func TestDatabaseIsReplacedAndRenamed(t *testing.T) {
	t.Parallel()
	testenv.NoRetry(t)
	p := newShop(t)
	p.write("compose.yaml", ledger)
	p.run("roboconf", "init")
	p.up()

	p.write("compose.yaml", strings.Replace(ledger, "one", "two", 1))
	p.expect(p.up(), "replace /db: ", "4 of 4 started")
	p.expect(p.get("/log"), "^start\nstart$")

	p.write("compose.yaml", strings.ReplaceAll(ledger, "db", "database"))
	p.expect(p.up(), "1  remove /db: ", "4 of 4 started")
	p.expect(p.get("/log"), "^start\nstart\nstart$")

	moved := strings.NewReplacer("db", "database", "[data:", "[other:",
		"  data:", "  other:", "until wget", "exit 1; until wget")
	p.write("compose.yaml", moved.Replace(ledger))
	p.run("roboconf", "init")
	p.expect(p.run("roboconf", "plan", "--json"), `"keepsFailure":true`)
	if out, code := p.try("roboconf", "up", "--until", "started"); code != 1 {
		t.Errorf("with a broken client, up exits with %d:\n%s", code, out)
	}
	p.expect(p.get("/log"), "^start$") // no return hides the new volume

	p.run("roboconf", "down")
	p.expect(p.run("roboconf", "down", "--volumes"), "removed .*-data")
}

// The program notes each start beside its code, and in a folder for data.
const mounting = `services:
  web:
    image: busybox
    command: >
      sh -c 'trap exit TERM; cat /site/page >>/site/starts; cat /site/page >>/data/starts;
      httpd -f -p 8000 -h / & wait'
    ports: ["127.0.0.1:${PORT}:8000"]
    volumes: ["./site:/site", "./data:/data"]
`

func TestEnvironmentHasTheMountedFilesOfItsRelease(t *testing.T) {
	t.Parallel()
	p := newShop(t)
	p.write("compose.yaml", strings.Replace(mounting, "${PORT}", fmt.Sprint(p.port), 1))
	p.write("site/page", "1")
	p.run("roboconf", "init")
	p.run("roboconf", "env", "add", "staging", "--on", "docker")
	t.Cleanup(func() { p.try("roboconf", "down", "--volumes", staging) })
	p.expect(p.run("roboconf", "push", "--yes", staging), "gets a copy of site")
	p.write("site/page", "22")
	p.expect(p.get("/site/page"), "^1$")
	p.run("roboconf", "push", "--upgrade", staging)
	p.run("roboconf", "back", "--upgrade", staging)
	p.expect(p.get("/site/starts")+" "+p.get("/data/starts"), "^1221 1221$")

	p.replace("roboconf/.roboconf/environments/staging.properties", "mounts = copy", "")
	plan, _ := p.try("roboconf", "push", "--plan", staging)
	p.expect(plan, "staging mounts .* live")
	p.expect(p.run("roboconf", "down", "--volumes", staging), "removed the volume .*project-data")
}
