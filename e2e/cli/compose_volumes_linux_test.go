//go:build e2e

package cli

import (
	"crypto/rand"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/target"
)

// Only a real engine shows that Compose's labels are understood, and that a copy keeps owners and modes.
func TestTheDataOfComposeAreTakenOver(t *testing.T) {
	parallel(t, busy)
	e2e.Docker.Require(t)
	e2e.Compose.Require(t)
	e2e.StandIns.Require(t)

	dir := filepath.Join(t.TempDir(), "shop"+strings.ToLower(rand.Text()[:8]))
	u := newUser(t)
	clitest.Write(t, filepath.Join(dir, "compose.yaml"), `services:
  db:
    image: busybox
    command: sleep 600
    stop_grace_period: 1s
    volumes: [rows:/rows, ./uploads:/uploads]
volumes:
  rows:
`)
	compose := func(args ...string) *exec.Cmd {
		cmd := exec.Command("docker", append([]string{"compose"}, args...)...)
		cmd.Dir = dir
		return cmd
	}
	refusedBesideCompose := func(args ...string) {
		t.Helper()
		if said, err := u.try(t, args...); err == nil || !strings.Contains(said, "docker compose stop first") {
			t.Fatalf("%q beside Compose: %v\n%s", args, err, said)
		}
	}
	t.Cleanup(func() { _ = compose("down", "--volumes").Run() })
	u.removesAtEnd(t, dir)

	succeeds(t, "", compose("up", "-d"))
	succeeds(t, "",
		compose("exec", "-T", "db", "sh", "-c", "echo kept >/rows/a && chown -R 70:71 /rows && chmod 700 /rows"))
	u.roboconfIn(t, dir, "", "init")
	clitest.Write(t, filepath.Join(dir, "roboconf/commands/startdb.commands"), "deploy and start all /db\n")
	clitest.Write(t, filepath.Join(dir, "roboconf/commands/stopdb.commands"), "stop all /db\n")
	refusedBesideCompose("up", "--until", "started", dir)

	succeeds(t, "", compose("stop"))
	u.roboconfIn(t, dir, "_rows, made by Docker Compose", "up", "--until", "started", "--copy-volumes")
	u.roboconfIn(t, dir, "kept\n70:71 700\n", "exec", "db", "--", "sh", "-c", "cat /rows/a; stat -c '%u:%g %a' /rows")

	succeeds(t, "", compose("start"))
	refusedBesideCompose("up", "--until", "started", dir) // it has nothing to do
	wait.True(t, "the alarm", func() bool {
		said, _ := u.try(t, "status", dir)
		return strings.Contains(said, "alarm: this project runs under Docker Compose")
	})

	// These starts have no plan.
	u.roboconfIn(t, dir, "", "run", "--wait=1m", "stopdb")
	refusedBesideCompose("run", "--site", dir, "--wait=1m", "startdb")
	refusedBesideCompose("do", "--site", dir, "start", "/db/db")

	mustPrint(t,
		exec.Command("sh", "-c", "docker kill $(docker ps -qf label="+target.LabelApp+"="+filepath.Base(dir)+")"))
	wait.True(t, "the refused restart of the container", func() bool {
		said, _ := u.try(t, "why", "--site", dir, "/db")
		return strings.Contains(said, "start machine: this project runs under Docker Compose")
	})

	succeeds(t, "", compose("stop"))
	u.roboconfIn(t, dir, "", "up", "--until", "started")
}
