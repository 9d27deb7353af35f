package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/internal/testing/english"
)

// The reports of test and what-if are French, also where they fail. JSON stays English.
func TestReportsOfSimulationsInFrench(t *testing.T) {
	dir := t.TempDir()
	french := func(line, want string) string {
		t.Helper()

		cmd := exec.CommandContext(t.Context(), "roboconf", strings.Fields(line)...) // TestMain has put it into PATH
		cmd.Dir = dir
		cmd.Env = append(os.Environ(), "LANGUAGE=", "LC_ALL=fr_FR.UTF-8",
			"XDG_STATE_HOME="+dir, "DOCKER_HOST="+noEngine)

		said, err := cmd.CombinedOutput()
		if !strings.Contains(string(said), want) {
			t.Errorf("%s: %v, want %q in\n%s", line, err, want, said)
		}

		return string(said)
	}

	french("new shop", "shop")

	for name, text := range map[string]string{
		"scenarios/own.story":        "deploy all\nsettle\nexpect at least 3 VM\n",
		"commands/night.commands":    "wait until /vm/server is not deployed for at most 1m\n",
		"scheduler/night.properties": "job-name = night\ncommand-file-name = night\ncron = 0 9 * * *\n",
	} {
		clitest.Write(t, filepath.Join(dir, "shop", name), text)
	}

	steps := []string{"suspend jobs", "resume jobs", "accept rules", "deploy all", "settle", "expect commands"}
	english.Check(t, french("test shop --stories 30", "ÉCHEC commande : la tâche planifiée night échoue"), steps...)
	french("test shop --stories 1 --format json", `"line 3: expect at least 3 VM: 1 are started"`)
	english.Check(t, french("sim --flapping shop", "stabilisées"))
	english.Check(t, french("what-if shop crash /vm", "/vm/server"), "heartbeats")
	english.Check(t, french("what-if shop --all", "machine"))
	english.Check(t, french("what-if shop", "CHANGEMENT"), "stop")
}
