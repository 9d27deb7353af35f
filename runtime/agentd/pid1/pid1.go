// Package pid1 is the first process of a container that runs an image as it is.
//
// It needs nothing of the image. It reaps orphans, and starts the agent again after a crash, because the program of the
// image would otherwise stop with the container. Its own output is a named pipe that the agent reads, because programs
// such as cron write to /proc/1/fd/1.
package pid1

import (
	"os"
	"slices"
	"strings"
)

// Variable is set to 1 for an agent program that must be the first process. The agent that it starts does not get it.
const Variable = "ROBOCONF_INIT"

// Console is the named pipe that the first process has as its output.
const Console = "/dev/roboconf-console"

// exitReplaced is the exit code of an agent whose machine has another agent. Such an agent is not started again.
const exitReplaced = 3

// Wanted reports whether this process was started to act as the first process.
func Wanted() bool { return os.Getenv(Variable) == "1" }

func agentEnviron() []string {
	return slices.DeleteFunc(os.Environ(), func(v string) bool {
		return strings.HasPrefix(v, Variable+"=") || strings.HasPrefix(v, Variable+"_")
	})
}
