//go:build e2e

package cli

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/e2e/hosttest"
	"github.com/roboconf/workbench/runtime/deployment"
)

// A4, A5: a project beside its model reaches a host through a manager on another one, without its ignored files.
func TestPushSourceOutside(t *testing.T) {
	parallel(t, busy)
	e2e.Docker.Require(t)
	p := tinyHost{&staging{dir: filepath.Join(t.TempDir(), "model"), Hosts: hosttest.Start(t, 2)}}
	p.user = newUser(t)
	t.Cleanup(func() { p.explain(t) })
	p.serveOn(t, 1)
	p.manageOn(t, p.Addresses[1])
	p.write(t, map[string]string{
		"descriptor/application.properties": "name = beside\nversion = 1.0\ndsl-id = roboconf-1.0\n" +
			"graph-entry-point = main.graph\ninstance-entry-point = main.instances\n",
		"graph/main.graph":            "VM {\n\tinstaller: target;\n\tchildren: Web;\n}\n\nWeb {\n\tinstaller: script;\n}\n",
		"graph/Web/recipe.properties": "source = ../project\nuser = web\nrun = sh run.sh\nready = exec test -s /tmp/served\n",
		"instances/main.instances":    "instance of VM {\n\tname: vm;\n\tinstance of Web {\n\t\tname: web;\n\t}\n}\n",
		"../project/run.sh":           "{ cat link; stat -c %a key; ls -A; } | xargs >/tmp/served\nexec sleep 1000\n",
		"../project/.gitignore":       ".env*\n",
		"../project/.env.local":       "ignored-password\n",
		"../project/key":              "v1\n",
	})
	project := filepath.Join(p.dir, "..", "project")
	if err := errors.Join(os.Chmod(project+"/key", 0o600), os.Symlink("key", project+"/link")); err != nil {
		t.Fatal(err)
	}
	serves := func(version string) {
		t.Helper()
		want := version + " 600 .gitignore key link run.sh"
		p.run(t, "timeout 20 sh -c 'until grep -q "+version+" /tmp/served; do sleep 0.1; done'; true")
		if got := p.run(t, "cat /tmp/served"); got != want {
			t.Fatalf("the service has %q, not %q", got, want)
		}
	}
	said, err := p.try(t, "push", "--yes", "--to", "staging", p.dir)
	if err == nil || !strings.Contains(said, "outside of the project") {
		t.Fatalf("without consent: %v\n%s", err, said)
	}
	p.roboconf(t, "outside of the project", "trust", "add", p.dir)
	p.push(t, "2 of 2 started")
	serves("v1")

	p.write(t, map[string]string{"../project/key": "v2\n"})
	if err := os.Chmod(project+"/key", 0o600); err != nil {
		t.Fatal(err)
	}
	if plan := p.push(t, "2 of 2 started"); !strings.Contains(plan, "project/key changed") {
		t.Errorf("the plan is\n%s", plan)
	}
	serves("v2")

	refused, _ := p.try(t, "back", "--yes", "--at", "staging", p.dir) // it stops something, so it prints its digest
	_, digest, _ := strings.Cut(refused, "--apply ")
	p.roboconf(t, "2 of 2 started", "back", "--apply", strings.Fields(digest + " none")[0], "--at", "staging", p.dir)
	serves("v1")
	for _, address := range p.Addresses {
		found := p.Run(t, address, "grep -rl ignored-password .roboconf /var/lib/roboconf 2>/dev/null; true")
		if found != "" {
			t.Errorf("%s has the ignored file: %s", address, found)
		}
	}
	p.roboconf(t, "Stopped and removed", "down", deployment.In(p.dir, "staging"))
}
