package pid1

import (
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"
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
	// Becoming a subreaper is needed if the container shares its process namespace.
	_, _, _ = syscall.Syscall(syscall.SYS_PRCTL, setChildSubreaper, 1, 0)
	signals := make(chan os.Signal, 16)
	signal.Notify(signals, syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP, syscall.SIGCHLD)
	if proceed, err := prepareForCluster(signals); err != nil {
		fmt.Fprintln(os.Stderr, "roboconf-agent:", err)
		return 1
	} else if !proceed {
		return 0
	}

	// The agent would create the folders above its own for root alone.
	_ = os.MkdirAll("/var/lib", 0o755)
	log := openConsole()
	for {
		self, err := os.Executable()
		agent := 0
		if err == nil {
			agent, err = syscall.ForkExec(self, os.Args, &syscall.ProcAttr{
				Env:   agentEnviron(),
				Files: []uintptr{0, log.Fd(), log.Fd()},
			})
		}

		if err != nil {
			fmt.Fprintln(log, "roboconf-agent: start the agent:", err)
			return 1
		}

		code, stopping := waitForAgent(agent, signals)
		if stopping || code == 0 || code == exitReplaced ||
			!hasServices() || !sleepUnlessStopped(signals, restartPause) {
			stopOthers(signals)
			return code
		}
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

// openConsole makes Console the output of this process, and returns the previous output. Without the pipe, what
// programs write there stays in the log of the container.
func openConsole() *os.File {
	log, err := syscall.Dup(2)
	if err != nil {
		return os.Stderr
	}

	syscall.CloseOnExec(log)
	_ = syscall.Mkfifo(Console, 0o600) // Open fails without it

	if pipe, err := syscall.Open(Console, syscall.O_RDWR|syscall.O_CLOEXEC, 0); err == nil {
		_ = syscall.Dup3(pipe, 1, 0)
		_ = syscall.Dup3(pipe, 2, 0)
	}

	return os.NewFile(uintptr(log), "log")
}

// waitForAgent reaps children and forwards signals to the agent until the agent has exited. It returns its exit code,
// and whether a signal has asked the container to stop.
func waitForAgent(agent int, signals <-chan os.Signal) (code int, stopping bool) {
	for s := range signals {
		if s != syscall.SIGCHLD {
			stopping = stopping || s != syscall.SIGHUP
			_ = syscall.Kill(agent, s.(syscall.Signal)) // it may have exited
		}

		for {
			var status syscall.WaitStatus
			switch pid, _ := syscall.Wait4(-1, &status, syscall.WNOHANG, nil); {
			case pid == agent && status.Signaled():
				return 128 + int(status.Signal()), stopping
			case pid == agent:
				return status.ExitStatus(), stopping
			case pid > 0:
				continue
			}

			break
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
	if os.Getpid() != 1 { // the other processes would be those of the host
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
