//go:build !unix

package docker

import "os/exec"

// interruptGroupOnCancel does nothing on this system, where cancelling the context kills the command.
func interruptGroupOnCancel(*exec.Cmd) {}
