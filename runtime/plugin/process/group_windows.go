package process

import (
	"fmt"
	"os"
	"os/exec"
	"time"
)

// isolate only rejects other users, because Windows has no process groups.
func isolate(_ *exec.Cmd, runAs string) error {
	if runAs != "" {
		return fmt.Errorf("run as %s: Windows needs the password of the user; start the agent as %s", runAs, runAs)
	}
	return nil
}

// Own does nothing, because isolate rejects other users.
func Own(path, runAs string) error { return nil }

// Owner returns ids that change nothing.
func Owner(string) (uid, gid int, err error) { return -1, -1, nil }

func terminateGroup(group int) { killGroup(group) }

func killGroup(group int) {
	if p, err := os.FindProcess(group); err == nil {
		_ = p.Kill() // it may have exited already
		_ = p.Release()
	}
}

// isGroupAlive returns false, because only the program itself counts, and it has exited.
func isGroupAlive(int) bool { return false }

func recordGroup(*Command, int) func() { return func() {} }

// Reap does nothing on Windows.
func Reap(string, time.Duration) (found bool, err error) { return false, nil }

func fatalSignal(*os.ProcessState) (name string, number int, killed bool) { return "", 0, false }

func isTextFileBusy(error) bool    { return false }
func isExecFormatError(error) bool { return false }
func isArgListTooLong(error) bool  { return false }
