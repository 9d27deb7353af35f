//go:build e2e

package cli

import (
	"encoding/json"
	"os"
	"os/exec"
	"testing"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/testing/testenv"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest"
)

// addToken returns a new token that has the name of its role.
func (u *user) addToken(t *testing.T, role, site string) (c api.Credential) {
	t.Helper()
	text, err := u.command(t, "token", "add", role, "--role", role, "--site", site, "--format", "json").Output()
	if err != nil || json.Unmarshal(text, &c) != nil {
		t.Fatalf("add a token: %v\n%s", err, text)
	}
	return c
}

// The program in tools/openapi knows nothing of this module but the document that the manager serves.
func TestGeneratedClient(t *testing.T) {
	parallel(t, busy)

	u := newUser(t)
	shop := t.TempDir()
	module := t.TempDir()
	writeShop(t, shop)
	u.roboconf(t, "6 of 6 started", "up", "--machines", "processes", "--recipes", "pretend", "--until", "started", shop)
	token := u.addToken(t, "author", shop)

	if err := os.CopyFS(module, os.DirFS(testenv.Path(t, "tools", "openapi"))); err != nil {
		t.Fatal(err)
	}

	run := func(want string, words ...string) {
		cmd := exec.CommandContext(t.Context(), words[0], words[1:]...)
		cmd.Dir = module
		cmd.Env = append(os.Environ(), "CGO_ENABLED=0", api.TokenVariable+"="+token.Secret)
		succeeds(t, want, cmd)
	}

	run("", e2e.Program(t, "oapi-codegen"), "-generate", "types,client", "-package", "client", "-o", "client/client.go",
		token.Address+api.GetOpenAPI.Path)
	run("started /vm\nstarted /vm/server\nremoved Hello\nstatus: no_application\n",
		"go", "run", "-trimpath", ".", token.Address, "Hello", deploymenttest.Sample(t, "hello"))
	u.roboconf(t, "6 of 6 started", "status", shop)
}
