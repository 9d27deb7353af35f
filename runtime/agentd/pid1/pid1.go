// Package pid1 is the first process of a container that runs an image as it is.
//
// It needs nothing of the image. Process 1 starts a keeper, which reaps orphans and starts the agent again after a crash,
// because the program of the image would otherwise stop with the container. When the program starts, process 1 takes on
// its user and its variables, because cron jobs read /proc/1/environ and write to /proc/1/fd/1. For a program that must
// be process 1, it runs that program instead. See Identity.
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

// ResumeFlag is the argument with which process 1 runs itself again. The next argument is its state.
const ResumeFlag = "--resume-process-one"

// keeperVariable is set for the keeper, which reads the signals of process 1 from the descriptor signalsFD.
const (
	keeperVariable = Variable + "_KEEPER"
	signalsFD      = 3
)

// exitReplaced is the exit code of an agent whose machine has another agent. Such an agent is not started again.
const exitReplaced = 3

// Wanted reports whether this process was started to act as the first process.
func Wanted() bool { return os.Getenv(Variable) == "1" }

func agentEnviron() []string {
	return slices.DeleteFunc(os.Environ(), func(v string) bool {
		return strings.HasPrefix(v, Variable+"=") || strings.HasPrefix(v, Variable+"_")
	})
}
