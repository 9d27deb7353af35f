//go:build e2e

// Package join_test runs the boot script of new machines.
package join_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/sys/freeport"
	"github.com/roboconf/workbench/internal/testing/testenv"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/platform/join"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cloud"
)

const agentArguments = "--parameters=ROOT/var/lib/roboconf-agent/user-data --data=ROOT/var/lib/roboconf-agent/data\n"

// Without systemd, the script starts the agent itself.
func TestBoot(t *testing.T) {
	e2e.Curl.Require(t)
	m := newMachine(t)
	m.boot(join.Boot{})
	m.expect("var/lib/roboconf-agent/agent.log", "started "+agentArguments)
}

// The agent of an image is not downloaded.
func TestBootWithAgentOfImage(t *testing.T) {
	m := newMachine(t)
	m.write("bin/roboconf-agent", "#!/bin/sh\necho own \"$@\"\n")
	m.boot(join.Boot{InImage: true})
	m.expect("var/lib/roboconf-agent/agent.log", "own "+agentArguments)
}

func TestBootWithSystemd(t *testing.T) {
	e2e.Curl.Require(t)
	m := newMachine(t)
	for _, folder := range []string{"run/systemd/system", "etc/systemd/system", "etc/apt/apt.conf.d"} {
		m.write(folder+"/.keep", "")
	}

	m.write("bin/systemctl", "#!/bin/sh\necho \"$@\" >>\"$0.log\"\n")
	m.boot(join.Boot{})

	command := "ROOT/usr/local/bin/roboconf-agent " + strings.TrimSpace(agentArguments)
	m.expect("etc/systemd/system/roboconf-agent.service", cloud.AgentUnit(command))
	m.expect("bin/systemctl.log", "daemon-reload\nenable --now roboconf-agent.service\n")
	m.expect("etc/apt/apt.conf.d/10roboconf", "DPkg::Lock::Timeout \"600\";\n")
	for name, want := range map[string]os.FileMode{"roboconf-agent": 0o755, "roboconf-agent/user-data": 0o600} {
		if info, err := os.Stat(filepath.Join(m.root, "var/lib", name)); err != nil || info.Mode().Perm() != want {
			t.Errorf("%s: %v, %v", name, info, err)
		}
	}
}

// machine is a folder that stands for the root of a new machine.
type machine struct {
	*testing.T
	root string
}

func newMachine(t *testing.T) machine {
	root := t.TempDir()
	t.Cleanup(func() { testenv.KeepLogs(t, root) })
	return machine{t, root}
}

func (m machine) write(name, text string) {
	m.Helper()
	file := filepath.Join(m.root, name)
	if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, []byte(text), 0o700)); err != nil {
		m.Fatal(err)
	}
}

// expect waits for the text of a file, in which ROOT stands for the root.
func (m machine) expect(name, want string) {
	m.Helper()

	wait.Until(m, name, func() error {
		text, err := os.ReadFile(filepath.Join(m.root, name))
		if got := strings.ReplaceAll(string(text), m.root, "ROOT"); err == nil && got != want {
			return fmt.Errorf("it has %q, want %q", got, want)
		}
		return err
	})
}

// boot runs the script in the user data, with all its paths below the root.
func (m machine) boot(b join.Boot) {
	m.Helper()

	s := start(m.T, "127.0.0.1")
	text := s.UserData(s.Invite(target.Key{Domain: "d", App: "shop", Scope: "/web", Gen: 1}), b)
	if len(text) > 16384 {
		m.Errorf("%d bytes are too many for EC2", len(text))
	}

	script := text[strings.Index(text, "#!/bin/sh"):strings.LastIndex(text, "\n--")]
	m.write("boot", regexp.MustCompile(`([ =>])(/(etc|run|usr|var)/)`).ReplaceAllString(script, "${1}"+m.root+"${2}"))
	ctx, cancel := context.WithTimeout(m.Context(), wait.Limit) // the script repeats a download for ever
	defer cancel()

	cmd := exec.CommandContext(ctx, "sh", filepath.Join(m.root, "boot"))
	cmd.Env = []string{"PATH=" + filepath.Join(m.root, "bin") + string(os.PathListSeparator) + os.Getenv("PATH")}
	if said, err := cmd.CombinedOutput(); err != nil {
		m.Fatalf("%v\n%s", err, said)
	}
}

// start starts a server at an address of this host. Its agent prints its arguments.
func start(t *testing.T, host string) *join.Server {
	t.Helper()

	free, err := freeport.Listen(host)
	if err != nil {
		t.Fatal(err)
	}

	at := free.Addr().String()
	_ = free.Close()

	agents := map[string][]byte{runtime.GOARCH: []byte("#!/bin/sh\necho \"started $*\"\n")}
	s, err := join.Start(join.Config{
		Dir: t.TempDir(), Listen: at, Address: at, Log: slog.New(slog.DiscardHandler),
		Agents: func() map[string][]byte { return agents },
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)

	return s
}
