//go:build e2e

package cli

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest"
)

// servesAColleague holds that a user with a token, and without SSH, pushes to a manager whose targets were rewritten
// for its host. The script login has the rest.
func (p *staging) servesAColleague(t *testing.T) {
	t.Helper()
	file := filepath.Join(p.dir, ".roboconf", "environments", "staging.properties")
	deploymenttest.Edit(t, file, "target = three\n", "target = three\nmanager.listen = 0.0.0.0:8443\n")
	p.roboconf(t, "the manager listens on", "push", "--yes", "--to", "staging", p.dir)
	token := p.addToken(t, "author", p.dir+"@staging")
	colleague := newUser(t)
	clone := t.TempDir()
	colleague.env = append(colleague.env, "NO_PROXY="+p.manager, api.ManagerVariable+"="+token.Address,
		api.TokenVariable+"="+token.Secret, api.FingerprintVariable+"="+token.Fingerprint)
	if err := os.CopyFS(clone, os.DirFS(p.dir)); err != nil {
		t.Fatal(err)
	}
	for _, dir := range []string{clone, p.dir} {
		clitest.Write(t, filepath.Join(dir, "commands", "rest.commands"), "stop all /db\n")
	}
	colleague.roboconfIn(t, clone, "6 of 6 started", "push", "--yes", "--to", "staging")
	p.roboconf(t, "token:author", "history", "--at", "staging", p.dir)

	term := clitest.Open(t, colleague.program, clone, 80, 24, colleague.env...)
	term.Press("\x0b3") // ^K 3
	term.Shows("staging, managed on")
	term.Press("\x1b[F\x1b[A\r") // End, Up: the last row adds an environment
	term.Shows("●6/6")
}
