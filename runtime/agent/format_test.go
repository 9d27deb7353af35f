package agent_test

import (
	"os"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// LC-104: a journal that the first version wrote in the middle of a stop can be read, and a new process continues
// from it.
func TestFirstJournalIsRead(t *testing.T) {
	data, err := os.ReadFile("testdata/image1.json")
	if err != nil {
		t.Fatal(err)
	}

	j, err := agent.DecodeJournal(data)
	if err != nil || j.Empty() {
		t.Fatalf("it is read as empty = %v, %v", j.Empty(), err)
	}

	a := agent.New(agent.Config{App: "app", Scope: "/tc-vm-1", Epoch: "next", BootID: "boot-1"}, j)
	now := time.Date(2026, 1, 2, 0, 0, 0, 0, time.UTC)
	a.Start(now)
	a.Step(now, fsm.Connected{})
	if a.InState(lifecycle.DeployedStarted) != 1 || a.InState(lifecycle.DeployedStopped) != 1 {
		t.Errorf("%d are started, %d stopped",
			a.InState(lifecycle.DeployedStarted), a.InState(lifecycle.DeployedStopped))
	}
}
