package process

import (
	"os/exec"
	"testing"
)

// A server that goes to the background replaces one process by another. A stop must not find neither.
func TestTableHasTheSuccessorOfAnEndedProcess(t *testing.T) {
	sleeper := func() *exec.Cmd {
		cmd := exec.CommandContext(t.Context(), "sleep", "999")
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = cmd.Wait() }) // the context kills it

		return cmd
	}

	first := sleeper()
	var second *exec.Cmd
	for stat := range runningProcesses() {
		if second == nil { // the first entry is process 1
			second = sleeper()
			_ = first.Process.Kill()
			_ = first.Wait()
		}

		if stat.PID == second.Process.Pid {
			return
		}
	}

	t.Error("the table lacks the process that began after the listing")
}
