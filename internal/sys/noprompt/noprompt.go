// Package noprompt keeps ssh from prompting the user.
package noprompt

import "os/exec"

// Set makes a command run in a new session without a terminal (setsid(2)), and disables graphical prompts (ssh(1),
// SSH_ASKPASS). The option BatchMode is not enough, because ssh does not pass it on for a jump host.
func Set(cmd *exec.Cmd) {
	cmd.Env = append(cmd.Environ(), "SSH_ASKPASS_REQUIRE=never", "SSH_ASKPASS=false")
	cmd.SysProcAttr = newSessionAttr()
}
