//go:build e2e

package projects

import (
	"bufio"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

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

// awaitThirdReplica is a program that calls users until three replicas have answered.
const awaitThirdReplica = `import os, time, urllib.request as r
seen = set()
while len(seen) < 3:
    seen.add(r.urlopen(os.environ["USERS_URL"], b"").read())
    print("replicas:", len(seen), flush=True)
    time.sleep(0.2)
`

// A scheduled task and a one-off command run in containers without an agent.
func TestRunningCommandsReachANewReplica(t *testing.T) {
	t.Parallel()

	p := newProject(t, "replicas")
	p.replace("compose.yaml", "18000", fmt.Sprint(p.port))
	p.replace("compose.yaml", `"./orders.py:/orders.py:ro"`, `"./orders.py:/orders.py:ro", "./await.py:/await.py:ro"`)
	p.write("await.py", awaitThirdReplica)
	p.run("roboconf", "init")
	p.run("roboconf", "check", "--fix", "--code=X_REPLICAS_BY_NAME")
	p.run("roboconf", "cron", "add", "0 3 1 1 *", "--name", "await", "--service", "orders", "--", "python", "/await.py")
	p.up()
	p.awaitEvenSpread(2, "one")

	var outputs []*bufio.Reader
	for _, args := range [][]string{
		{"cron", "run", "await"},
		{"run", "orders", "--", "python", "/await.py"},
		{"exec", "orders", "--", "python", "/await.py"},
	} {
		cmd := p.command("roboconf", args...)
		out, err := cmd.StdoutPipe()
		p.must(errors.Join(err, cmd.Start()))

		timeout := time.AfterFunc(5*time.Minute, func() { _ = cmd.Process.Kill() })
		t.Cleanup(func() {
			timeout.Stop()
			_ = cmd.Process.Kill() // It has usually exited.
			_ = cmd.Wait()
		})

		output := bufio.NewReader(out)
		p.readUntil(output, "replicas: 2")
		outputs = append(outputs, output)
	}

	p.replace("compose.yaml", "replicas: 2", "replicas: 3")
	p.up()

	for _, output := range outputs {
		p.readUntil(output, "replicas: 3")
	}
}

// readUntil reads the output of a command up to a line with a text.
func (p *project) readUntil(output *bufio.Reader, text string) {
	p.t.Helper()

	for {
		line, err := output.ReadString('\n')
		if strings.Contains(line, text) {
			return
		}

		if err != nil {
			p.t.Fatalf("the output ends before %q: %v", text, err)
		}
	}
}
