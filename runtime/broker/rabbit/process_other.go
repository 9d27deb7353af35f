//go:build unix && !linux

package rabbit

import (
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
)

// dieWithParent does nothing, because this system lacks the feature. The next Start stops the remaining processes.
func dieWithParent(*syscall.SysProcAttr, bool) {}

// startTime returns the start time of a process. It returns an error if the process does not exist or is a zombie.
func startTime(pid int) (string, error) {
	out, err := exec.Command("ps", "-o", "state=,lstart=", "-p", strconv.Itoa(pid)).Output()
	if err != nil {
		return "", err
	}

	text := strings.TrimSpace(string(out))
	if strings.HasPrefix(text, "Z") {
		return "", os.ErrProcessDone
	}

	_, started, _ := strings.Cut(text, " ")
	return strings.TrimSpace(started), nil
}
