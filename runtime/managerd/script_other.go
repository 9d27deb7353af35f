//go:build !unix

package managerd

import "os/exec"

// setProcessGroup does nothing, because this system has no process groups. Only the program itself is terminated.
func ownGroup(*exec.Cmd) {}

func killGroup(*exec.Cmd) {}
