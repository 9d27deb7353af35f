//go:build e2e

package projects

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/testing/testenv"
	"github.com/roboconf/workbench/internal/testing/wait"
)

// countAnswers sends some requests, and returns how often each answer came.
func (p *project) countAnswers(requests int) map[string]int {
	p.t.Helper()

	counts := map[string]int{}
	for range requests {
		counts[p.get("/")]++
	}

	return counts
}

// awaitEvenSpread waits until some replicas with a version get equal shares of the requests.
func (p *project) awaitEvenSpread(replicas int, version string) {
	p.t.Helper()

	wait.Until(p.t, "the replicas share the calls", func() error {
		counts := p.countAnswers(10 * replicas)
		isOther := func(answer string) bool { return !strings.HasPrefix(answer, version+"@") || counts[answer] != 10 }
		if slices.ContainsFunc(slices.Collect(maps.Keys(counts)), isOther) {
			return fmt.Errorf("the answers are %v", counts)
		}
		return nil
	})
}

// The program of orders keeps one connection to users, sends only POST, and never tries again.
func TestReplicasOfAnInnerServiceShareTheCalls(t *testing.T) {
	t.Parallel()
	testenv.NoRetry(t)

	p := newProject(t, "replicas")
	p.replace("compose.yaml", "18000", fmt.Sprint(p.port))
	p.run("roboconf", "init")
	p.expect(p.run("roboconf", "check"), "X_REPLICAS_BY_NAME")
	p.run("roboconf", "check", "--fix", "--code=X_REPLICAS_BY_NAME")
	p.up()
	p.awaitEvenSpread(2, "one")

	const findProgram = "grep -l 'orders[.]py' /proc/[0-9]*/cmdline"
	program := p.script("orders", findProgram)

	p.run("roboconf", "fault", "crash", "/users1/users")
	p.withVisitor(func() { p.awaitReplicas() })
	p.awaitEvenSpread(2, "one")

	p.run("roboconf", "fault", "crash", "/users1")
	p.countAnswers(10)
	p.withVisitor(func() {
		p.run("roboconf", "fault", "heal")
		p.awaitReplicas()
	})

	p.expect(p.run("docker", "exec", p.container("orders"), "timeout", "60", "python", "-c", p.read("kill_agent.py")),
		"no request failed")
	wait.Until(t, "the published port is back", func() error {
		_, err := p.request("/")
		return err
	})

	p.withVisitor(func() {
		p.replace("compose.yaml", "VERSION: one", "VERSION: two")
		p.up()
	})
	p.awaitEvenSpread(2, "two")

	const call = `python -c 'import os, urllib.request as r; print(r.urlopen(os.environ["USERS_URL"], b"").read())'`
	p.expect(p.script("orders", call), "two@")
	p.expect(p.run("roboconf", "run", "orders", "--", "sh", "-c", call), "two@")

	p.withVisitor(func() {
		p.replace("compose.yaml", "replicas: 2", "replicas: 1")
		p.up()
	})
	p.awaitEvenSpread(1, "two")

	if now := p.script("orders", findProgram); now != program {
		t.Errorf("orders was restarted: its process was %s, and is %s", program, now)
	}
}

// awaitReplicas waits until all services are running again.
func (p *project) awaitReplicas() {
	p.t.Helper()

	wait.Until(p.t, "everything is back", func() error {
		if out, code := p.try("roboconf", "status", "--wait=30s"); code != 0 {
			return fmt.Errorf("status: %s", out)
		}
		return nil
	})
}
