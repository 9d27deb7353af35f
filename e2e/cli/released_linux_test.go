//go:build e2e

package cli

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/internal/testing/wait"
)

// The tests of this file run the program of a released commit together with that of today. They use commands only.

// released returns the same user with the released program.
func (u *user) released(t *testing.T) *user {
	t.Helper()
	old := *u
	old.program = e2e.Program(t, filepath.Join(e2e.History.Require(t), "roboconf"))
	return &old
}

// managerPid returns the process id of the manager of a deployment in which everything is started.
func (u *user) managerPid(t *testing.T, args ...string) int {
	t.Helper()

	var status struct{ Pid int }
	output := u.roboconf(t, `"pid":`, append([]string{"status", "--format", "json"}, args...)...)
	if err := json.Unmarshal([]byte(output), &status); err != nil || status.Pid == 0 {
		t.Fatalf("no manager runs: %v\n%s", err, output)
	}

	return status.Pid
}

// agentPids returns the process ids of the agents on this host, in the order of the names of their machines.
func (u *user) agentPids(t *testing.T) (pids []string) {
	t.Helper()

	files, _ := filepath.Glob(filepath.Join(u.root, "*", "machines", "*", "run.json")) // the pattern is valid
	for _, file := range files {
		var run struct{ Pid json.Number }
		text, err := os.ReadFile(file)
		if err == nil {
			err = json.Unmarshal(text, &run)
		}
		if err == nil {
			_, err = os.Stat(filepath.Join("/proc", run.Pid.String(), "exe"))
		}

		if err != nil {
			t.Fatalf("the agent of %s does not run: %v", file, err)
		}

		pids = append(pids, run.Pid.String())
	}

	return pids
}

// restartsSite stops and starts /web1/site of the shop.
func (u *user) restartsSite(t *testing.T, dir string, at ...string) {
	t.Helper()

	with := func(args ...string) []string { return slices.Insert(args, 1, at...) }
	u.roboconf(t, "", with("do", "--site", dir, "stop", "/web1/site")...)
	wait.True(t, "the stop of /web1/site", func() bool {
		output, _ := u.try(t, with("status", dir)...) // exits with 1 then
		return regexp.MustCompile(`/web1/site +Web +stopped`).MatchString(output)
	})

	u.roboconf(t, "", with("do", "--site", dir, "start", "/web1/site")...)
	u.roboconf(t, "", with("status", "--wait", "60s", dir)...)
}

// upShop deploys the shop with a rule and with processes as machines, and returns its folder.
func (u *user) upShop(t *testing.T) string {
	t.Helper()

	dir := filepath.Join(t.TempDir(), "shop")
	writeShop(t, dir)
	clitest.Write(t, filepath.Join(dir, "commands", "grow.commands"), "replicate /web1 as spare\n")
	clitest.Write(t, filepath.Join(dir, "rules.autonomic", "grow.drl"),
		"rule \"grow\"\nwhen\n\tbusy\nthen\n\tgrow\nend\n")
	u.roboconf(t, "6 of 6 started", "up", "--machines", "processes", "--recipes", "run", "--until", "started", dir)

	return dir
}

// Commands work with a released manager and leave it running. Only up replaces it, and the agents keep running.
func TestReleasedManager(t *testing.T) {
	parallel(t, busy)
	today := newUser(t)
	old := today.released(t)
	dir := old.upShop(t)
	manager := old.managerPid(t, dir)
	agents := today.agentPids(t)

	today.roboconf(t, "6 of 6 started; managed by process", "status", dir)
	today.roboconf(t, "the database is 127.", "logs", "--site", dir, "/web1")
	today.roboconf(t, "it is started", "why", dir, "/web1/site")
	today.roboconf(t, "only observes", "rules", dir)
	today.restartsSite(t, dir)
	today.roboconf(t, "stop /web1/site", "logs", "--site", dir, "--actions")
	today.roboconf(t, "delay /db 10ms", "fault", "--site", dir, "delay", "/db", "10ms")
	today.roboconf(t, "no active faults", "fault", "--site", dir, "heal")
	today.roboconf(t, "[]", "drift", "--format", "json", dir)
	today.roboconf(t, "no dead letters", "dead-letters", "list", "--site", dir)
	clitest.Write(t, filepath.Join(dir, "instances", "model.instances"), shopWith(3))
	today.roboconf(t, "add instance /web3", "up", "--plan", dir)
	if now := today.managerPid(t, dir); now != manager {
		t.Fatalf("the manager was process %d, and is %d before up", manager, now)
	}

	today.roboconf(t, "8 of 8 started", "up", "--until", "started", dir)
	if today.managerPid(t, dir) == manager {
		t.Errorf("up has not replaced the manager, process %d", manager)
	}
	if now := today.agentPids(t); len(agents) != 3 || len(now) != 4 || !slices.Equal(now[:3], agents) {
		t.Errorf("the agents were the processes %s, and are %s", agents, now)
	}
	today.startedTimes(t, 4, "--site", dir) // three sites, and the restart
	today.restartsSite(t, dir)
	today.roboconf(t, "Stopped and removed", "down", dir)
	today.roboconf(t, "nothing is deployed", "status")
}

// startedTimes checks how often the start recipe of Web has run.
func (u *user) startedTimes(t *testing.T, want int, args ...string) {
	t.Helper()
	output := u.roboconf(t, "", append([]string{"logs"}, args...)...)
	if got := strings.Count(output, "the database is "); got != want {
		t.Errorf("sites were started %d times, want %d:\n%s", got, want, output)
	}
}

// The deployment of a released manager is removed without an up before.
func TestReleasedManagerDown(t *testing.T) {
	parallel(t, busy)
	today := newUser(t)
	dir := today.released(t).upShop(t)
	today.roboconf(t, "Stopped and removed", "down", dir)
	today.roboconf(t, "nothing is deployed", "status")
}

// The commands of the released program work with a manager of today.
func TestReleasedClient(t *testing.T) {
	parallel(t, busy)

	today := newUser(t)
	old := today.released(t)
	dir := today.upShop(t)
	manager := today.managerPid(t, dir)

	old.roboconf(t, "6 of 6 started; managed by process", "status", dir)
	old.roboconf(t, "the database is 127.", "logs", "--site", dir, "/web1")
	old.restartsSite(t, dir)

	output, err := old.try(t, "do", "--site", dir, "stop", "/nowhere")
	if err == nil || !strings.Contains(output, "no such") {
		t.Errorf("an operation on no instance: %v\n%s", err, output)
	}

	output, err = old.try(t, "up", "--apply", "0123456789abcdef", dir)
	if err == nil || !strings.Contains(output, "the plan is") {
		t.Errorf("a plan with another digest: %v\n%s", err, output)
	}

	old.roboconf(t, "nothing to do", "up", "--until", "started", dir)
	if now := old.managerPid(t, dir); now != manager {
		t.Errorf("the manager was process %d, and is %d", manager, now)
	}

	old.roboconf(t, "its machines are removed", "down", dir)
	old.roboconf(t, "nothing is deployed", "status")
}

// A push upgrades the manager that the released program has put on a host. Agents and instances keep running.
func TestReleasedManagerOnAHost(t *testing.T) {
	parallel(t, busy)
	e2e.History.Require(t)
	p := newStaging(t, 1)
	p.manageOn(t, p.Addresses[3])
	clitest.Write(t, filepath.Join(p.dir, ".roboconf", "environments", "staging.properties"),
		"target = three\nmanager = ssh://root@"+p.manager+"\n") // each program copies itself
	for _, component := range []string{"Db", "Web"} {
		for _, recipe := range []string{"deploy", "start", "update", "stop", "undeploy"} {
			clitest.Write(t, filepath.Join(p.dir, "graph", component, "scripts", recipe+".sh"),
				"#!/bin/sh\necho "+recipe+" $ROBOCONF_INSTANCE_NAME | tee -a "+endsFile+"\n")
		}
	}
	onHosts := func(command string) (outputs []string) {
		for _, address := range p.Addresses[:3] {
			outputs = append(outputs, p.Run(t, address, command))
		}
		return outputs
	}
	const agentPid = "pid=$(cat .roboconf/machine/pid) && test -e /proc/$pid/exe && echo $pid"
	at := []string{"--at", "staging", p.dir}
	old := p.released(t)
	old.roboconf(t, "6 of 6 started", "push", "--yes", "--to", "staging", p.dir)
	manager := old.managerPid(t, at...)
	agents := onHosts(agentPid)
	recipes := onHosts("cat " + endsFile)
	if slices.Contains(agents, "") || slices.Contains(recipes, "") {
		t.Fatalf("the hosts have the agents %q, and ran %q", agents, recipes)
	}

	clitest.Write(t, filepath.Join(p.dir, "instances", "model.instances"),
		strings.Replace(shopWith(2), "name: data;", "name: data;\n\t}\n\tinstance of Lock {\n\t\tname: lock;", 1))
	p.roboconf(t, "6 of 6 started", "status", "--at", "staging", p.dir)
	p.roboconf(t, "start site", "logs", "--at", "staging", "--site", p.dir, "/web1")
	p.roboconf(t, "/db/lock", "plan", "--to", "staging", p.dir)
	p.roboconf(t, "no orphans found", "orphans", "--at", "staging", p.dir)
	if said, err := p.try(t, "back", "--yes", "--at", "staging",
		p.dir); !strings.Contains(said, "there is no earlier successful release") {
		t.Errorf("back without a version: %v\n%s", err, said)
	}
	if now := p.managerPid(t, at...); now != manager {
		t.Fatalf("the manager was process %d, and is %d before the push", manager, now)
	}

	p.roboconf(t, "7 of 7 started", "push", "--yes", "--to", "staging", p.dir)
	p.runsToday(t, p.managerPid(t, at...))
	if now := onHosts(agentPid); !slices.Equal(now, agents) {
		t.Errorf("the agents were the processes %q, and are %q", agents, now)
	}
	if now := onHosts("cat " + endsFile); !slices.Equal(now, recipes) {
		t.Errorf("recipes ran again: %q before the push, %q after it", recipes, now)
	}
	p.restartsSite(t, p.dir, "--at", "staging")
	p.roboconf(t, "Stopped and removed", "destroy", "--at", "staging", p.dir)
	p.CheckNoLeftovers(t)
}

// runsToday checks that a process on the host of the manager runs the program of today.
func (p *staging) runsToday(t *testing.T, pid int) {
	t.Helper()
	got := p.Run(t, p.manager, fmt.Sprintf("/proc/%d/exe version", pid))
	if want := p.roboconf(t, "", "version"); got != want {
		t.Errorf("the manager is %q, want %q", got, want)
	}
}
