package pid1

import (
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"syscall"
	"time"

	"github.com/roboconf/workbench/internal/sys/cgroup"
)

const (
	setChildSubreaper = 36 // PR_SET_CHILD_SUBREAPER of prctl(2)
	restartPause      = time.Second
	// stopTimeout is how long the other processes get to exit after the agent has exited. An engine kills them after 10
	// s.
	stopTimeout = 7 * time.Second
)

// Run runs this program again as the agent, until SIGTERM. It returns the exit code of the container.
func Run() int {
	runtime.GOMAXPROCS(1) // Each thread counts against the limits of the container.

	if os.Getpid() == 1 { // It is not in a container that shares the processes of the host.
		return runFirst()
	}

	return keepAgent()
}

// keepAgent runs the agent, and starts it again after a crash. It returns the last exit code of the agent.
func keepAgent() int {
	_, _, _ = syscall.Syscall(syscall.SYS_PRCTL, setChildSubreaper, 1, 0)
	signals := make(chan os.Signal, 16)
	signal.Notify(signals, syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP, syscall.SIGCHLD)
	if isKeeper() {
		syscall.CloseOnExec(signalsFD)
		_ = syscall.SetNonblock(signalsFD, true) // A blocking read would only cost a thread.
		go readSignals(os.NewFile(signalsFD, "signals"), signals)
	}

	if proceed, err := prepareForCluster(signals); err != nil {
		fmt.Fprintln(os.Stderr, "roboconf-agent:", err)
		return 1
	} else if !proceed {
		return 0
	}

	// The agent would create the folders above its own for root alone.
	_ = os.MkdirAll("/var/lib", 0o755)
	for {
		self, err := os.Executable()
		agent := 0
		if err == nil {
			agent, err = syscall.ForkExec(self, os.Args, &syscall.ProcAttr{
				Env:   agentEnviron(),
				Files: []uintptr{0, 1, 2},
			})
		}

		if err != nil {
			fmt.Fprintln(os.Stderr, "roboconf-agent: start the agent:", err)
			reportLimits()
			return 1
		}

		code, stopping := waitForAgent(agent, signals)
		if stopping || code == 0 || code == exitReplaced ||
			!hasServices() || !sleepUnlessStopped(signals, restartPause) {
			stopOthers(signals)
			if !stopping && code != 0 {
				reportLimits()
			}
			return code
		}
	}
}

func isKeeper() bool { return os.Getenv(keeperVariable) != "" }

// readSignals passes on the signals that process 1 writes to a pipe, one in each byte.
func readSignals(from *os.File, signals chan<- os.Signal) {
	for number := make([]byte, 1); ; {
		if _, err := from.Read(number); err != nil {
			return
		}
		signals <- syscall.Signal(number[0])
	}
}

// reportLimits prints which limit the container has reached, if any, because users see the last line of its log.
func reportLimits() {
	if reason := ReachedLimit(cgroup.Events{}); reason != "" {
		fmt.Fprintln(os.Stderr, reason.String())
	}
}

// prepareForCluster does what the variables of a cluster ask for. It returns true if an agent must run afterwards.
func prepareForCluster(signals <-chan os.Signal) (bool, error) {
	if volumes := os.Getenv(FillVariable); volumes != "" {
		return false, fillAll(volumes)
	}

	if folder := os.Getenv(LocksVariable); folder != "" {
		if locked, err := lockSubfolders(folder, signals, os.Stderr); !locked {
			return false, err
		}
	}

	if file := os.Getenv(SettingsVariable); file != "" {
		return true, loadSettings(file)
	}

	return true, nil
}

// waitForAgent reaps children and forwards signals to the agent until the agent has exited. It returns its exit code,
// and whether a signal has asked the container to stop.
func waitForAgent(agent int, signals <-chan os.Signal) (code int, stopping bool) {
	for s := range signals {
		if s != syscall.SIGCHLD {
			stopping = stopping || s != syscall.SIGHUP
			_ = syscall.Kill(agent, s.(syscall.Signal)) // it may have exited
		}

		if code, exited := reapChildren(agent); exited {
			return code, stopping
		}
	}

	return 1, true
}

// hasServices reports whether the agent has started a process that a later agent can adopt. Otherwise the container
// stops with its agent, so that the engine reports why.
func hasServices() bool {
	records, _ := filepath.Glob(filepath.Join(os.Getenv("ROBOCONF_AGENT_DATA"), "services", "*", "service.json"))
	return len(records) > 0
}

// sleepUnlessStopped waits for some time. It returns false if a signal asks the container to stop.
func sleepUnlessStopped(signals <-chan os.Signal, length time.Duration) bool {
	for over := time.After(length); ; {
		select {
		case <-over:
			return true
		case s := <-signals:
			if s == syscall.SIGTERM || s == syscall.SIGINT {
				return false
			}
		}
	}
}

// stopOthers asks the other processes of the container to exit, and waits for them.
func stopOthers(signals <-chan os.Signal) {
	if !isKeeper() { // the other processes would be those of the host
		return
	}

	_ = syscall.Kill(-1, syscall.SIGTERM) // there may be none

	for over := time.After(stopTimeout); ; {
		if pid, err := syscall.Wait4(-1, nil, syscall.WNOHANG, nil); err != nil {
			return
		} else if pid > 0 {
			continue
		}

		select {
		case <-over:
			return
		case <-signals:
		}
	}
}

// RunOnce runs this program again with the same streams, and returns its exit code. It is the first process of a
// one-off container, which ends with that program.
func RunOnce() int {
	signals := make(chan os.Signal, 16)
	signal.Notify(signals, syscall.SIGTERM, syscall.SIGINT, syscall.SIGCHLD)

	self, err := os.Executable()
	child := 0
	if err == nil {
		child, err = syscall.ForkExec(self, os.Args, &syscall.ProcAttr{Env: agentEnviron(), Files: []uintptr{0, 1, 2}})
	}

	if err != nil {
		fmt.Fprintln(os.Stderr, "roboconf-agent: start the command:", err)
		return 1
	}

	code, _ := waitForAgent(child, signals)

	return code
}
