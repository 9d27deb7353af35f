//go:build unix

package docker

import (
	"os/exec"
	"syscall"
)

// interruptAll makes the end of its context interrupt a command with its children, because buildx is a child of the
// docker command. Without a terminal of its own, ssh cannot ask a question over the screen of the workbench.
func interruptAll(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGINT) }
}
