//go:build e2e

package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
)

// killing says what is killed when a push prints something.
type killing struct {
	client, manager bool
	hosts           string // a command that kills something on each host
	hangs           bool   // the start of the database hangs until it is killed
	moment          string // a regular expression
	after           int    // how many lines that match it come before
}

func (k killing) when(moment string) killing {
	k.moment = moment
	return k
}

// Whatever is killed during a push, the same push finishes the work: no machine is created twice, no recipe runs twice.
func TestKilledPushes(t *testing.T) {
	parallel(t, busy)

	p := newStaging(t, 1)
	both := killing{client: true, manager: true}
	client := killing{client: true}
	manager := killing{manager: true}
	p.survives(t, [][2]killing{
		{client.when(`create machine /web2`), manager.when(`/web3 not deployed -> deploying`)},
		{both.when(`/db not deployed -> deploying`), both.when(`/web3 deploying -> started`)},
		{manager.when(`/db/data .* -> `), client.when(`start /web3`)},
	})
}

// The commands that kill the agent of a host, and the connections to it.
const (
	killAgent       = "kill -9 $(cat .roboconf/machine/pid)"
	killConnections = "pkill -9 -f '^sshd: root'"
)

// The same is true for the agents on the hosts, and for the connections of the manager to them.
func TestKilledHosts(t *testing.T) {
	parallel(t, busy)

	p := newStaging(t, 1)
	agents := killing{hosts: killAgent}
	connections := killing{hosts: killConnections}

	recipe := killing{
		hangs: true,
		hosts: `grep -q '"/db"' .roboconf/lease && while [ -e /tmp/hang ]; do sleep 0.1; done && ` + killAgent,
	}

	p.survives(t, [][2]killing{
		{recipe.when(`/db/data .* -> starting`), connections.when(`/web3 not deployed -> deploying`)},
		{connections.when(`/db deploying -> started`), agents.when(`/web3/site .* -> started`)},
	})
}

// The same is true for a manager on a host of its own.
func TestKilledManagerElsewhere(t *testing.T) {
	parallel(t, busy)

	p := newStaging(t, 2)
	p.manageOn(t, p.Addresses[4])
	manager := killing{manager: true}
	p.survives(t, [][2]killing{{
		manager.when(`/db not deployed -> deploying`), manager.when(`/web3 deploying -> started`),
	}})
}

// down removes the application, and what its recipes wrote.
func (p *staging) down(t *testing.T) {
	t.Helper()
	p.roboconf(t, "Stopped and removed", "down", "--at", "staging", p.dir)
	p.CheckNoLeftovers(t)
	p.everywhere(t, "rm -f /tmp/told /tmp/hang")
}

// survives pushes to four hosts, and pushes a change, with something killed each time.
func (p *staging) survives(t *testing.T, rounds [][2]killing) {
	t.Helper()

	instances := filepath.Join(p.dir, "instances", "model.instances")
	p.serveOn(t, 4)
	p.record(t)

	for _, round := range rounds {
		for n, k := range round {
			all := []string{"/db/data", "/web1/site", "/web2/site", "/web3/site"}[:3+n]
			clitest.Write(t, instances, shopWith(2+n))
			p.killed(t, k)

			if k.client && k.manager { // nothing continues the plan
				p.namesWhatIsLeft(t, all...)
			}

			p.roboconf(t, fmt.Sprintf("%d of %[1]d started", 2*len(all)), "push", "--yes", "--to", "staging", p.dir)
			p.onceOnly(t, all...)
		}

		p.down(t)
	}

	if left, err := clitest.Host(p.root).List(); len(left) > 0 || err != nil {
		t.Errorf("left: %v, %v", left, err)
	}
}

// everywhere runs a command on all hosts at once, and returns what they print.
func (p *staging) everywhere(t *testing.T, command string) string {
	return strings.Join(p.onEach(t, command), "")
}

// onEach is everywhere with the output of each host.
func (p *staging) onEach(t *testing.T, command string) []string {
	said := make([]string, len(p.Addresses))
	var all sync.WaitGroup
	for n, address := range p.Addresses {
		all.Go(func() { said[n] = p.Run(t, address, command) })
	}

	all.Wait()
	return said
}

// record lets each recipe write that it ran to a file of its host. With another file there, the first start of the
// database hangs.
func (p *staging) record(t *testing.T) {
	t.Helper()

	for _, component := range []string{"Db", "Web"} {
		for _, action := range []string{"deploy", "start"} {
			hang := ""
			if component == "Db" && action == "start" {
				hang = "if rm /tmp/hang 2>/dev/null; then sleep 1h; fi\n"
			}
			clitest.Write(t, filepath.Join(p.dir, "graph", component, "scripts", action+".sh"),
				"#!/bin/sh\n"+hang+"echo "+action+" $ROBOCONF_INSTANCE_PATH >>/tmp/told\n")
		}
	}
}

// killed starts a push and kills something of it. A client whose manager was killed starts another one and goes on.
func (p *staging) killed(t *testing.T, k killing) {
	t.Helper()
	// a recipe that was interrupted runs at the next push
	if _, came, err := p.pushKilling(t, k); !came || (err != nil && !k.client && !k.hangs) {
		t.Fatalf("push: %v, want that it prints %q", err, k.moment)
	}
}

// pushKilling returns what the push printed, whether the moment came, and how the push ended.
func (p *staging) pushKilling(t *testing.T, k killing) (said string, came bool, err error) {
	t.Helper()

	if k.hangs {
		p.everywhere(t, "touch /tmp/hang")
	}

	push := p.start(t, "push", "--yes", "--to", "staging", p.dir)
	moment := regexp.MustCompile(k.moment)
	seen := 0
	line, _ := push.For(t, 0, "a line with "+k.moment, func(line string) bool {
		if moment.MatchString(line) {
			seen++
		}
		return seen > k.after || line == exited
	})

	came = line != exited
	if came && k.client { // first, because it would start another manager
		push.kill()
	}
	if came && k.manager {
		p.killManager(t)
	}
	if came && k.hosts != "" {
		p.everywhere(t, k.hosts)
	}

	said, err = push.result(t)
	t.Logf("%+v: %v\n%s", k, err, said)
	return said, came, err
}

// killManager kills the manager, wherever it runs.
func (p *staging) killManager(t *testing.T) {
	t.Helper()

	if p.manager == "" {
		p.killManagerOf(t, deployment.In(p.dir, "staging"))
		return
	}

	said, _ := p.try(t, "status", "--format", "json", "--at", "staging", p.dir) // it reports what does not run
	pid := regexp.MustCompile(`"pid":(\d+)`).FindStringSubmatch(said)
	if pid == nil {
		t.Fatalf("there is no manager to kill:\n%s", said)
	}

	p.Run(t, p.manager, "kill -9 "+pid[1])
}

// namesWhatIsLeft looks at a deployment after a killed push, with a manager but without a second push. A manager does
// not resume a plan, so work may be left. diff must then name the instances whose recipes have not run, and no others.
func (p *staging) namesWhatIsLeft(t *testing.T, instances ...string) {
	t.Helper()

	p.roboconf(t, "", "manage")

	var steps []api.Step
	var ran string
	var code int
	wait.Until(t, "a deployment at rest", func() error { // the new manager finishes what was requested already
		f, _ := p.managed(t, deployment.In(p.dir, "staging"))
		if err := f.Manager().AwaitStarted(clitest.Context(t)); err != nil && !errors.Is(err, api.ErrStuck) {
			return wait.Stop(err)
		}

		_, before := p.managed(t, f.Reference())
		steps, code = p.diff(t)
		ran = p.everywhere(t, "cat /tmp/told 2>/dev/null")

		if _, after := p.managed(t, f.Reference()); after.Revision != before.Revision {
			return errors.New("it still changes")
		}

		return nil
	})

	status, _ := p.try(t, "status", "--at", "staging", p.dir) // its exit code is about the instances that it has
	t.Logf("after the kill, %d steps are left: %v\n%s", len(steps), steps, status)

	var left []string
	for _, path := range instances {
		if !strings.Contains(ran, "start "+path+"\n") {
			left = append(left, path)
		}
	}

	concerns := func(step api.Step, path string) bool {
		return step.Path == path || step.Path == filepath.Dir(path)
	}
	for _, path := range left {
		if !slices.ContainsFunc(steps, func(step api.Step) bool { return concerns(step, path) }) {
			t.Errorf("%s was never started, but diff does not name it", path)
		}
	}

	for _, step := range steps {
		if !slices.ContainsFunc(left, func(path string) bool { return concerns(step, path) }) {
			t.Errorf("diff names work that is done: %s %s", step.Do, step.Path)
		}
	}

	plan := p.roboconf(t, "", "plan", "--to", "staging", p.dir)
	if done := len(left) == 0; (code == 0) != done || strings.Contains(plan, "nothing to do") != done {
		t.Errorf("%q is left, but diff exits with %d, and plan says:\n%s", left, code, plan)
	}
}

// diff returns the steps that roboconf diff names, and its exit code.
func (p *staging) diff(t *testing.T) ([]api.Step, int) {
	t.Helper()

	said, err := p.command(t, "diff", "--format", "json", "--to", "staging", p.dir).Output()
	var line struct{ Plan api.Plan }
	if invalid := json.Unmarshal(said, &line); invalid != nil || (err != nil && exitCode(err) != exitProblems) {
		t.Fatalf("diff: %v\n%s", errors.Join(err, invalid), said)
	}

	return line.Plan.Steps, exitCode(err)
}

// onceOnly waits until each instance runs on a host of its own, with one agent, and holds that each recipe ran once.
func (p *staging) onceOnly(t *testing.T, instances ...string) {
	t.Helper()

	var want []string
	for _, path := range instances {
		want = append(want, "deploy "+path+"\nstart "+path+"\nlease of "+filepath.Dir(path)+"\nan agent\n")
	}

	// An agent that was killed is started again after some missed heartbeats.
	wait.Until(t, "each instance on a host of its own", func() error {
		got := slices.DeleteFunc(p.onEach(t, `cat /tmp/told 2>/dev/null
sed -n 's/.*"Scope":"\([^"]*\)".*/lease of \1/p' /root/.roboconf/lease 2>/dev/null
ps -e -o args | sed -n 's|^/root/.roboconf/agents/.*|an agent|p'`), func(on string) bool { return on == "" })
		slices.Sort(got)
		if !slices.Equal(got, want) {
			return fmt.Errorf("on the hosts:\n%s\nwant:\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
		}

		return nil
	})
}
