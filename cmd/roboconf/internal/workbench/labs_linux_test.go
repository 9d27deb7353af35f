package workbench

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/cmd/roboconf/internal/reach/reachtest"
	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
)

// refusingSSH notes whether it could ask the user, also for a jump host. The sixth field is its session (proc(5)).
const refusingSSH = `#!/bin/sh
read -r _ _ _ _ _ session _ </proc/$$/stat
case "$session $SSH_ASKPASS_REQUIRE $*" in
"$$ never "*BatchMode=yes*) echo silent ;;
*) echo asks ;;
esac >>"$0.log"
echo 'Host key verification failed.' >&2
exit 255
`

func TestReturnToAnotherHostAsksNothing(t *testing.T) {
	ssh := filepath.Join(t.TempDir(), "ssh")
	if err := os.WriteFile(ssh, []byte(refusingSSH), 0o700); err != nil {
		t.Fatal(err)
	}

	t.Setenv("PATH", filepath.Dir(ssh))
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	t.Setenv("SSH_ASKPASS_REQUIRE", "force")

	dir := clitest.Folder(t, map[string]string{
		".roboconf/targets/prod.properties":      "handler = embedded\nembedded.ip = node.invalid\n",
		".roboconf/environments/prod.properties": "target = prod\nmanager = ssh://node.invalid\n",
	})

	if err := os.CopyFS(dir, os.DirFS(reachtest.Hello)); err != nil {
		t.Fatal(err)
	}

	l := &labs{host: reachtest.Host()}
	prod := l.environmentLab("prod")
	if d, deployed := prod.Find(t.Context(), dir); deployed || d.Attach != nil {
		t.Errorf("found %+v", d)
	}

	_, err := l.describeDeployment(prod, deployment.In(dir, "prod"),
		api.Status{Running: true, Version: "1"}).Attach(t.Context())
	if err == nil || !strings.Contains(err.Error(), "try ssh in a terminal") {
		t.Errorf("attach: %v", err)
	}

	if calls, _ := os.ReadFile(ssh + ".log"); strings.Count(string(calls), "silent") < 2 ||
		strings.Contains(string(calls), "asks") {
		t.Errorf("the calls of ssh: %q", calls)
	}
}
