//go:build e2e

package docker_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/docker/hostimage"
	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/testing/testenv"
	"github.com/roboconf/workbench/runtime/target"
)

// frame makes an image without programs, as hosts without Debian packages and network do.
func frame(t *testing.T, e *docker.Engine) docker.Image {
	t.Helper()

	i := docker.Image{Tag: fmt.Sprintf("roboconf/test-frame:%d-%s", os.Getpid(), t.Name())}
	if err := e.ImportFrame(t.Context(), i, nil); errors.Is(err, docker.ErrRemoteEngine) {
		testenv.Missing(t, e2e.Docker.Name, err)
	} else if err != nil {
		t.Fatal(err)
	}

	forget(t, e, i.Tag)
	return i
}

// The last way to create a machine: it runs the programs of this host, and cannot change them.
func TestAMachineThatBorrowsItsPrograms(t *testing.T) {
	t.Parallel()

	e := connect(t)
	i := frame(t, e)

	agent := filepath.Join(t.TempDir(), "agent")
	if err := os.WriteFile(agent, []byte(agentScript), 0o755); err != nil {
		t.Fatal(err)
	}

	h := docker.NewHandler(docker.HostDiscovery(), nil)
	defer h.Close()

	s := target.Spec{
		Key:        target.Key{Domain: fmt.Sprintf("frame-%d", os.Getpid()), App: "Frame", Scope: "/vm", Gen: 1},
		Properties: map[string]string{"docker.image": i.Tag, "docker.agent": agent}, UserData: "who = you",
	}

	defer func() {
		if err := h.Destroy(context.WithoutCancel(t.Context()), s); err != nil {
			t.Error(err)
		}
	}()

	m, err := h.Create(t.Context(), s)
	if err != nil {
		t.Fatal(err)
	}

	if got := userData(t, h, m); got != s.UserData {
		t.Errorf("the agent reads %q", got)
	}

	for _, c := range []struct{ script, want string }{
		{"touch /usr/mine 2>/dev/null || echo no", "no"},
		{"touch /etc/mine /var/lib/mine /opt/mine && id -un", "root"},
		{"grep -c :1000: /etc/passwd || awk 'BEGIN {print 6 * 7}'", "0\n42"},
	} {
		if got, err := shell(t, h, m, c.script); err != nil || strings.TrimSpace(got) != c.want {
			t.Errorf("%s: %q, %v", c.script, got, err)
		}
	}
}

func TestNothingIsInstalledWhereProgramsAreBorrowed(t *testing.T) {
	t.Parallel()

	e := connect(t)
	i := frame(t, e)
	err := e.Save(t.Context(), nil, []string{i.Tag}, nil)
	if err == nil || !strings.Contains(err.Error(), "it uses the programs of this host") {
		t.Errorf("it would be carried to another host: %v", err)
	}

	i.Packages = []string{"bash"}
	_, none := hostimage.Open("/")
	more := docker.Image{Tag: i.Tag + "-more", Packages: []string{"sed"}, On: &i}
	forget(t, e, more.Tag)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()

	installed := false
	_, err = e.Prepare(ctx, more, func(text i18n.Text) {
		if strings.HasPrefix(text.String(), "saving ") {
			installed = true
			cancel()
		}
	})

	if installed != (none == nil) {
		t.Errorf("installed on a better one: %t, %v; packages of this host: %v", installed, err, none)
	}
}
