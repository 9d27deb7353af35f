package rabbit

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"
)

// dieWithParent makes the system send a signal to the child when this process ends for any reason.
func dieWithParent(attr *syscall.SysProcAttr, atOnce bool) {
	attr.Pdeathsig = syscall.SIGTERM
	if atOnce {
		attr.Pdeathsig = syscall.SIGKILL
	}
}

// startTime returns the start time of a process in ticks since boot. It returns an error if the process does not
// exist or is a zombie.
func startTime(pid int) (string, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return "", err
	}

	// The second field is a name in parentheses that may contain any character, so the fields are counted from its
	// end.
	fields := strings.Fields(string(text[strings.LastIndexByte(string(text), ')')+1:]))
	if len(fields) < 20 {
		return "", errors.New("read the state of a process: too few fields")
	}
	if fields[0] == "Z" || fields[0] == "X" {
		return "", os.ErrProcessDone
	}

	return fields[19], nil
}
