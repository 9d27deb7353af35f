//go:build e2e

package cli

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/testing/clitest"
)

func curlSays(t *testing.T, want string, args ...string) {
	t.Helper()
	succeeds(t, want, exec.CommandContext(t.Context(), "curl", append([]string{"-sS", "--noproxy", "*"}, args...)...))
}

// servesATeam reaches a manager on another host through SSH, then on its own port, as docs/guides/team.md does.
func (p *staging) servesATeam(t *testing.T) {
	open := p.start(t, "open", "--print", "--at", "staging", p.dir)
	open.Containing(t, 0, "until you press Ctrl-C")
	link := regexp.MustCompile(`(http://127\S+)/#link=(\w+)`).FindStringSubmatch(strings.Join(open.Since(0), "\n"))
	curlSays(t, `"role":"author"`, link[1]+"/v1/session", "-d", `{"secret": "`+link[2]+`"}`)
	p.roboconfIn(t, p.dir, "listens on no port", "manage", "listen", "--at", "staging")
	_ = open.cmd.Process.Signal(os.Interrupt) // its result says how it ended
	if said, err := open.result(t); err != nil {
		t.Errorf("open after Ctrl-C: %v\n%s", err, said)
	}

	file := filepath.Join(p.dir, ".roboconf", "environments", "staging.properties")
	address := "https://" + p.manager + ":8181"
	before, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	clitest.Write(t, file, string(before)+"manager.listen = 0.0.0.0:8181\n")
	p.roboconfIn(t, p.dir, "listens on "+address, "push", "--yes", "--to", "staging")
	p.roboconfIn(t, p.dir, address+"/#link=", "open", "--direct", "--print", "--at", "staging")
	token := regexp.MustCompile(`rbc_\w+`).FindString(p.roboconfIn(t,
		p.dir, address, "token", "add", "ci", "--at", "staging"))
	pem := filepath.Join(t.TempDir(), "manager.pem")
	clitest.Write(t, pem,
		p.roboconfIn(t, p.dir, "CERTIFICATE", "manage", "listen", "--format", "pem", "--at", "staging"))
	curlSays(t, `"name":"shop"`, "--cacert", pem, "--oauth2-bearer", token, address+"/v1/status")
	clitest.Write(t, file, string(before))
	p.roboconfIn(t, p.dir, "no port any more", "push", "--yes", "--to", "staging")
}
