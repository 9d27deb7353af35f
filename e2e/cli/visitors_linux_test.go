//go:build e2e

package cli

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/internal/testing/seed"
	"github.com/roboconf/workbench/internal/testing/testenv"
	"github.com/roboconf/workbench/runtime/deployment"
)

// onLines gives each construct a line of its own.
var onLines = strings.NewReplacer("{ ", "{\n", "; ", ";\n", "} ", "}\n").Replace

const tiersGraph = `VM { installer: target; children: Front, Api, Backend; }
Front { installer: script; exports: ip, port = 8450; imports: Api.*; }
Api { installer: script; exports: ip, port = 8451; imports: Backend.*; }
Backend { installer: script; exports: ip, port = 8452; }
`

// tierServer calls one of its upstreams, without a second try. It reads them at its start, and after SIGHUP.
const tierServer = `import os, random, signal, socket, threading
def load(*_):
    global upstreams
    upstreams = open(os.environ["ROBOCONF_CONFIG_DIR"] + "/upstreams").read().split()
def handle(client):
    with client:
        if not client.recv(4096):
            return
        text = "Served by /%s v%d on 0"
        if upstreams:
            host, port = random.choice(upstreams).split(":")
            with socket.create_connection((host, int(port))) as server:
                server.sendall(b"?")
                text += " (" + server.makefile().readlines()[-1] + ")"
        client.sendall(b"HTTP/1.0 200 OK\r\n\r\n" + text.encode())
load()
signal.signal(signal.SIGHUP, load)
listener = socket.create_server((os.environ["ip"], int(os.environ["port"])))
while True:
    threading.Thread(target=handle, args=listener.accept()[:1]).start()
`

var tierNames = []string{"Front", "Api", "Backend"}

type tier struct{ count, version int }

// tiers is an application with default settings. Only its front has a reload.
type tiers struct {
	*user
	dir, url string
	files    map[string]tier
}

func newTiers(t *testing.T, u *user) *tiers {
	testenv.NoRetry(t)
	s := &tiers{user: u, dir: filepath.Join(t.TempDir(), "tiers")}
	s.files = map[string]tier{"Front": {1, 1}, "Api": {2, 1}, "Backend": {2, 1}}
	for name, text := range map[string]string{
		"descriptor/application.properties": "name = tiers\nversion = 1.0\ndsl-id = roboconf-1.0\n" +
			"graph-entry-point = main.graph\ninstance-entry-point = main.instances\n",
		"descriptor/application.rollout":         "",
		"graph/main.graph":                       onLines(tiersGraph),
		"graph/Front/recipe.properties":          "run = python3 -S serve.py\nreload = HUP\n",
		"graph/Api/recipe.properties":            "run = python3 -S serve.py\n",
		"graph/Backend/recipe.properties":        "run = python3 -S serve.py\n",
		"graph/Front/templates/upstreams":        "{{#Api}}{{ip}}:{{port}} {{/Api}}",
		"graph/Api/templates/upstreams":          "{{#Backend}}{{ip}}:{{port}} {{/Backend}}",
		"graph/Backend/templates/upstreams":      "\n",
		".roboconf/environments/here.properties": "target = here\n",
		".roboconf/targets/here.properties":      "handler = local\n",
	} {
		clitest.Write(t, filepath.Join(s.dir, name), text)
	}

	s.write(t)
	return s
}

func (s *tiers) write(t *testing.T) {
	var instances strings.Builder
	for _, name := range tierNames {
		clitest.Write(t, filepath.Join(s.dir, "graph", name, "files", "serve.py"),
			fmt.Sprintf(tierServer, name, s.files[name].version))
		for n := range s.files[name].count {
			fmt.Fprintf(&instances, "instance of VM { name: %s%d; instance of %[1]s { name: it; } }\n", name, n+1)
		}
	}

	clitest.Write(t, filepath.Join(s.dir, "instances", "main.instances"), onLines(instances.String()))
}

// findFront sets the address of the page.
func (s *tiers) findFront(t *testing.T, reference string) {
	_, st := s.managed(t, reference)
	s.url = "http://" + st.Instances[0].Address + ":8450/"
}

// servesAtOnce checks that one request gets the versions of the files.
func (s *tiers) servesAtOnce(t *testing.T, said string) {
	t.Helper()
	r := request(t.Context(), s.url)
	want := fmt.Sprintf("Served by /Api v%d on 0 (Served by /Backend v%d on 0)",
		s.files["Api"].version, s.files["Backend"].version)
	if r.err != nil || r.calls != want || r.worker.version.recipe != s.files["Front"].version {
		t.Fatalf("the first request got %+v, want %v, after\n%s", r, s.files, said)
	}
}

// apply runs a command beside visitors. They must meet an interruption if, and only if, its plan names one.
func (s *tiers) apply(t *testing.T, args ...string) string {
	t.Helper()

	ctx, cancel := context.WithCancel(t.Context())
	var all sync.WaitGroup
	var tr traffic
	for range 2 {
		all.Go(func() {
			for retry.Sleep(ctx, 10*time.Millisecond) == nil {
				tr.Add(request(t.Context(), s.url))
			}
		})
	}

	said, err := s.try(t, args...)
	cancel()
	if err != nil {
		t.Fatalf("%q: %v\n%s", args, err, said)
	}

	s.servesAtOnce(t, said)
	all.Wait()
	failed := tr.failures()

	promised := strings.Contains(said, "no interruption")
	t.Logf("%s %v: %d of %d requests failed", args[0], s.files, len(failed), len(tr.Since(0)))
	if promised != (failed == nil) {
		t.Errorf("%d requests failed, first %q, after\n%s", len(failed), failed[:min(3, len(failed))], said)
	}

	return said
}

// change gives one or two tiers another version, or another count.
func (s *tiers) change(chance *rand.Rand, counts bool) {
	names := slices.Clone(tierNames)
	chance.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
	for _, name := range names[:1+chance.IntN(4)/3] {
		next := s.files[name]
		if counts && name != "Front" && chance.IntN(2) == 0 {
			next.count = 1 + (next.count+chance.IntN(2))%3
		} else {
			next.version++
		}
		s.files[name] = next
	}
}

// changeInLab applies random changes by up.
func changeInLab(t *testing.T, changes int) {
	s := newTiers(t, newUser(t))
	chance := seed.Rand(t)
	said := s.roboconf(t, "started", "up", "--machines", "processes", "--recipes", "run", "--until", "started", s.dir)
	s.findFront(t, s.dir)
	s.servesAtOnce(t, said)
	s.files["Backend"] = tier{2, 2} // R30

	for n := range changes {
		s.write(t)
		said = s.apply(t, "up", "--until", "started", s.dir)
		if n == 0 &&
			!strings.Contains(said, "/Api1/it restarts with") {
			t.Errorf("the restarts are not shown:\n%s", said)
		}
		s.change(chance, true)
	}
}

// pushAndReturn pushes random changes, and returns from each.
func pushAndReturn(t *testing.T, changes int) {
	s := newTiers(t, newUser(t))
	chance := seed.Rand(t)
	said := s.roboconf(t, "started", "push", "--yes", "--to", "here", s.dir)
	s.findFront(t, deployment.In(s.dir, "here"))
	s.servesAtOnce(t, said)

	for range changes {
		previous := maps.Clone(s.files)
		s.change(chance, false)
		s.write(t)
		s.apply(t, "push", "--upgrade", "--to", "here", s.dir)
		s.files = previous
		s.apply(t, "back", "--upgrade", "--at", "here", s.dir)
	}
}

func TestPlansTellWhatVisitorsSee(t *testing.T) {
	parallel(t, busy)
	t.Run("up", func(t *testing.T) { changeInLab(t, 3) })
	t.Run("push and back", func(t *testing.T) { pushAndReturn(t, 1) })
}
