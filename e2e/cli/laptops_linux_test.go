//go:build e2e && soak

package cli

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/internal/testing/manualtest"
	"github.com/roboconf/workbench/internal/testing/testenv"
)

// laptopBase is the image below that of the laptop. No registry is asked: make stand-ins or docker pull provide it.
const laptopBase = "debian:trixie-slim"

// newEngineHost starts a host with Debian 13 and its Docker.
func newEngineHost(t *testing.T) engineHost {
	e2e.Docker.Require(t)

	e, err := docker.Connect(t.Context(), docker.HostDiscovery(), "")
	if err != nil {
		t.Fatal(err)
	}
	defer e.Close()

	for _, name := range []string{laptopBase, tutorialBase} {
		if there, _ := e.Has(t.Context(), name); !there {
			testenv.Missing(t, "stand-ins", fmt.Errorf("the engine lacks %s: make stand-ins IMAGES=%[1]s", name))
		}
	}

	packages := []string{"ca-certificates", "curl", "docker-buildx", "docker-cli", "docker.io", "ufw"}
	image, err := e.Prepare(t.Context(), docker.MachineImage(laptopBase, packages), nil)
	if err != nil {
		t.Fatal(err)
	}

	return startEngineHost(t, image)
}

// checkWithNotices is like manualtest.CheckOutput, but accepts additional lines. On an unusual laptop, commands explain
// what they do differently.
func checkWithNotices(screen, shown string) error {
	return manualtest.CheckOutput(screen, "…\n"+strings.ReplaceAll(shown+"\n", "\n", "\n…\n"))
}

// installAsOnAMac lays the programs out like the archive for macOS, and returns a folder for PATH. The program runs
// from a deleted file, so that os.Executable names a script, which can start a manager but is of no use in a container.
func installAsOnAMac(t *testing.T) string {
	dir := t.TempDir()
	linux := filepath.Join(dir, "lib/roboconf/linux-"+runtime.GOARCH)
	clitest.Write(t, filepath.Join(dir, "bin/roboconf-agent"), "\xcf\xfa\xed\xfe")
	clitest.Write(t, filepath.Join(dir, "bin/roboconf"), fmt.Sprintf(`#!/bin/sh -e
own=$(mktemp -d -p %[1]s)/roboconf
ln %[2]s/roboconf "$own"; exec 7<"$own"; rm "$own"; ln %[1]s/bin/* "${own%%/*}"
exec /proc/self/fd/7 "$@"
`, dir, linux))

	if err := errors.Join(os.MkdirAll(linux, 0o700), os.Chmod(filepath.Join(dir, "bin/roboconf"), 0o700)); err != nil {
		t.Fatal(err)
	}

	copyPrograms(t, linux, "roboconf", "roboconf-agent")
	return filepath.Join(dir, "bin")
}

// The engine is behind a socket, and shares neither files nor network with the program.
func TestEngineInAVirtualMachine(t *testing.T) {
	l := newEngineHost(t)
	bin := installAsOnAMac(t)
	u := newUser(t)
	l.loadTutorial(t)
	u.env = append(u.env, "DOCKER_HOST="+l.socket)

	in := func(t *testing.T, dir string) func(string) *exec.Cmd {
		return func(line string) *exec.Cmd {
			if strings.HasPrefix(line, "curl ") { // a real one forwards published ports to its host
				return l.shell("root", "/", line)
			}
			return u.shell(t, dir, "PATH="+bin+":$PATH; "+line)
		}
	}

	t.Run("tutorial", func(t *testing.T) {
		dir := saveTutorial(t)
		typeTutorial(t, "start/tutorial.md", in(t, dir), checkWithNotices)
		mustPrint(t, in(t, dir)("roboconf doctor"), "beside the machines", runtime.GOARCH+"/roboconf-agent ran in")
	})

	t.Run("mounts", func(t *testing.T) {
		dir := filepath.Join(t.TempDir(), "site")
		shell := in(t, dir)
		clitest.Write(t, filepath.Join(dir, "compose.yaml"), `services:
  web:
    image: `+tutorialBase+`
    command: sh -c 'cat /srv/page >>/srv/data/log; exec python -m http.server -d /srv'
    read_only: true
    ports: ["8301:8000"]
    volumes: ["./public:/srv", "./data:/srv/data"]
`)

		mustPrint(t, shell("mkdir public; echo one | tee public/page public/old; roboconf init"))
		mustPrint(t, shell("roboconf up --until started"), "Web gets a copy", "the volume project-data")
		mustPrint(t, shell("echo two >public/page; rm public/old; roboconf up --until started"))
		mustPrint(t, shell("curl -fs localhost:8301/data/log"), "one\ntwo")
		mustPrint(t, shell("curl -s localhost:8301/old"), "404")
		mustPrint(t, shell("roboconf down --volumes"))
	})

	mustPrint(t,
		l.shell("root", "/", `! { docker ps -aq; docker volume ls -q; docker images -q roboconf/probe; } | grep .`))
}

func TestTutorialBehindAFirewallWithoutRoot(t *testing.T) {
	const home = "/home/ann/notes"
	l := newEngineHost(t)
	dir := saveTutorial(t)
	l.loadTutorial(t)
	l.installPrograms(t)
	l.copyIn(t, dir, "/etc/skel")
	mustPrint(t, l.shell("root", "/", "useradd --create-home --groups docker ann; cat /etc/os-release"), "trixie")

	ann := func(line string) *exec.Cmd { return l.shell("ann", home, line) }
	mustPrint(t, ann("roboconf doctor"), "containers can reach the built-in broker")
	mustPrint(t, l.shell("root", "/", "ufw --force enable; ufw status verbose"), "deny (incoming)")
	mustPrint(t, ann("roboconf doctor"), "firewall")

	inTerminal := func(line string) *exec.Cmd { return l.terminalShell("ann", home, line) }
	if said := typeTutorial(t, "start/tutorial.md", inTerminal, checkWithNotices); !strings.Contains(said, "firewall") {
		t.Error("no command says why the broker is in a container")
	}
}
