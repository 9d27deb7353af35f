package cluster

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/target"
)

func TestProgramNeedsNothingOfItsImage(t *testing.T) {
	w, err := WorkloadOf(target.Spec{Properties: map[string]string{
		ProgramImageKey:    "web:1",
		ImageKey:           "mirror/debian",
		ProgramPlatformKey: "linux/aarch64/v8",
		NamesKey:           "web, www",
	}})
	if err != nil || w.Image != "web:1" || !slices.Equal(w.Command, []string{agentFile}) || len(w.Names) != 2 {
		t.Fatalf("got %+v, %v", w, err)
	}

	p := w.Program
	if p.Installer.Image != "mirror/debian" || p.Architecture != "arm64" ||
		strings.Contains(p.Installer.Command[3], "$$") {
		t.Errorf("got %+v", p)
	}
}

func TestInstallerFetchesTheAgentAndEnds(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("the script needs the programs of Linux")
	}

	const agent = "the agent"
	manager := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, agent)
	}))
	defer manager.Close()

	w, err := WorkloadOf(target.Spec{Properties: map[string]string{
		ProgramImageKey: "web:1", target.ManagerAddress: manager.Listener.Addr().String(),
		AgentsKey: fmt.Sprintf("some=%x", sha256.Sum256([]byte(agent))),
	}})
	if err != nil {
		t.Fatal(err)
	}

	dir := t.TempDir()
	command := w.Program.Installer.Command
	for i, word := range command {
		command[i] = strings.Replace(word, AgentFolder, dir, 1)
	}

	for _, then := range [][]string{nil, {"echo", "then"}} {
		cmd := exec.CommandContext(t.Context(), command[0], slices.Concat(command[1:], then)...)
		cmd.Env = append(os.Environ(), "HOSTTYPE=some")
		if said, err := cmd.CombinedOutput(); err != nil || (string(said) == "then\n") != (then != nil) {
			t.Fatalf("with %q: %v, %s", then, err, said)
		}
	}

	text, err := os.ReadFile(filepath.Join(dir, filepath.Base(agentFile)))
	if files, _ := os.ReadDir(dir); string(text) != agent || len(files) != 1 {
		t.Errorf("the folder has %v, and the agent is %q, %v", files, text, err)
	}
}

func TestATemporaryReplicaTellsTheNamesOfItsOriginal(t *testing.T) {
	replica := target.Spec{Key: target.Key{Scope: "/backend2-surge"}, SurgeOf: "/backend2"}

	got := readinessText(replica, &Program{Aliases: []string{"backend", "api"}})
	if want := "agent.readiness-port = 28569\nagent.host-names = api backend backend2\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
