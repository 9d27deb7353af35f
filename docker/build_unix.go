//go:build unix

package docker

import (
	"os/exec"
	"syscall"
)

// interruptGroupOnCancel arranges for a command and its children to be interrupted when its context is cancelled,
// because buildx is a child of the docker command. The command also loses the terminal, so that ssh cannot print a
// question over the screen of the workbench.
func interruptGroupOnCancel(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGINT) }
}
