package pause

import (
	"bufio"
	"errors"
	"os/exec"
	"slices"
	"syscall"
	"testing"

	"github.com/roboconf/workbench/internal/sys/procstat"
	"github.com/roboconf/workbench/internal/testing/wait"
)

// startFamily starts a shell with two children in a session of their own, and returns a function that selects them.
func startFamily(t *testing.T) (leader int, isMember func(procstat.Stat) bool) {
	cmd := exec.Command("sh", "-c", "sleep 600 & sleep 600 & echo started; wait")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	out, err := cmd.StdoutPipe()
	if err = errors.Join(err, cmd.Start()); err != nil {
		t.Fatal(err)
	}

	t.Cleanup(func() {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
		_ = cmd.Wait()
	})

	if _, err := bufio.NewReader(out).ReadString('\n'); err != nil {
		t.Fatal(err)
	}

	return cmd.Process.Pid, func(p procstat.Stat) bool { return p.Session == cmd.Process.Pid }
}

func countRunning(t *testing.T, isMember func(procstat.Stat) bool) int {
	running, err := listRunning(isMember)
	if err != nil {
		t.Fatal(err)
	}
	return len(running)
}

func TestParentsStopFirstAndAllContinue(t *testing.T) {
	leader, isMember := startFamily(t)

	paused, err := stop(t.Context(), isMember)
	if err != nil || len(paused.stopped) != 3 || paused.stopped[0].PID != leader || countRunning(t, isMember) != 0 {
		t.Fatalf("got %+v, %v", paused, err)
	}

	if err := paused.Resume(); err != nil || countRunning(t, isMember) != 3 {
		t.Errorf("%d processes run again: %v", countRunning(t, isMember), err)
	}
}

func TestAStoppedProcessStaysStopped(t *testing.T) {
	leader, isMember := startFamily(t)
	if err := syscall.Kill(leader, syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	wait.True(t, "the shell has stopped", func() bool { return !isRunning(leader) })

	paused, err := stop(t.Context(), isMember)
	if err != nil || slices.ContainsFunc(paused.stopped, func(p procstat.Stat) bool { return p.PID == leader }) {
		t.Fatalf("got %+v, %v", paused, err)
	}

	if err := paused.Resume(); err != nil || isRunning(leader) || countRunning(t, isMember) != 2 {
		t.Errorf("%d processes run again: %v", countRunning(t, isMember), err)
	}
}

func TestAPauseThatWasBrokenIsReported(t *testing.T) {
	leader, isMember := startFamily(t)
	paused, err := stop(t.Context(), isMember)
	if err != nil {
		t.Fatal(err)
	}

	if err := syscall.Kill(leader, syscall.SIGCONT); err != nil {
		t.Fatal(err)
	}

	if err := paused.Resume(); err == nil || countRunning(t, isMember) != 3 {
		t.Errorf("%d processes run again: %v", countRunning(t, isMember), err)
	}
}
