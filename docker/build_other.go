//go:build !unix

package docker

import "os/exec"

// interruptAll does nothing here: the end of its context kills the command.
func interruptAll(*exec.Cmd) {}
