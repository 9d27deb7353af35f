//go:build !unix

package managerd

import "os/exec"

// setProcessGroup does nothing, because this system has no process groups. Only the program itself is terminated.
func setProcessGroup(*exec.Cmd) {}

func killProcessGroup(*exec.Cmd) {}
