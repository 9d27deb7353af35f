//go:build e2e

package cli

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/e2e/hosttest"
	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/deployment"
)

// A host that does not answer blocks down only if it has a machine, and then it can be given up.
func TestDownWithHostsAway(t *testing.T) {
	parallel(t, waiting)

	p := newStaging(t, 1)
	on := deployment.In(p.dir, "staging")
	p.serveOn(t, 4)
	p.Unplug(t, p.Addresses[3])
	p.push(t)
	p.roboconf(t, "root", "shell", "--site", on, "/db", "whoami")

	said, err := p.try(t, "orphans", on)
	if exitCode(err) != 2 || !strings.Contains(said, p.Addresses[3]+" could not be asked") {
		t.Errorf("orphans with a host that is away: %v\n%s", err, said)
	}

	p.Unplug(t, p.Addresses[0])
	said, err = p.try(t, "down", on)
	t.Log(said)
	if exitCode(err) != 2 || !strings.HasSuffix(said, "--lost "+p.Addresses[0]+"\n") {
		t.Fatalf("down with a machine on a host that is away: %v", err)
	}

	said = p.roboconf(t, "Stopped and removed", "down", on, "--lost", p.Addresses[0])
	t.Log(said)
	if !strings.Contains(said, p.Addresses[0]+" is given up") ||
		!strings.Contains(said, p.Addresses[3]+" could not be asked") {
		t.Error("the hosts are not named")
	}
}

// A host that restarts while the manager is off starts an instance that has imports.
func TestHostRestartsWithoutManager(t *testing.T) {
	parallel(t, waiting)

	e2e.Docker.Require(t)
	p := &staging{dir: filepath.Join(t.TempDir(), "shop"), Hosts: hosttest.Start(t, 2, "systemd", "sudo")}
	p.user = newUser(t)
	writeShop(t, p.dir)
	t.Cleanup(func() { p.explain(t) })

	p.serveOn(t, 2)
	clitest.Write(t, filepath.Join(p.dir, "instances", "model.instances"), shopWith(1))
	clitest.Write(t, filepath.Join(p.dir, "graph", "Web", "scripts", "start.sh"),
		"#!/bin/sh\necho \"$Db_0_ip\" >>/var/starts\n")
	clitest.Write(t, filepath.Join(p.dir, ".roboconf", "environments", "staging.properties"), "target = three\n")
	p.roboconf(t, "4 of 4 started", "push", "--yes", "--to", "staging", p.dir)

	starts := func(host int) string { return p.Run(t, p.Addresses[host], "cat /var/starts 2>/dev/null; true") }
	web := 0
	if starts(web) == "" {
		web = 1
	}

	twice := strings.Repeat(starts(web), 2)
	p.killManagerOf(t, deployment.In(p.dir, "staging"))
	p.Restart(t, web)
	wait.True(t, "the second start of the site", func() bool { return starts(web) == twice })
	p.roboconf(t, "4 of 4 started", "push", "--yes", "--to", "staging", p.dir)
	p.roboconf(t, "Stopped and removed", "down", "--at", "staging", p.dir)
}
