package pid1

import (
	"fmt"
	"os"
	"os/signal"
	"runtime"
	"syscall"
)

// first is the state of process 1. It consists of numbers, so that it survives when the process runs itself again.
type first struct {
	keeper int // the id of the process that keeps the agent
	// signals is the pipe that carries signals to the keeper. A process that is no longer root could not send them.
	signals  int
	requests int // the socket at which the agent sends an Identity
}

// stateFormat is the form of the argument after ResumeFlag: the fields of first, and the connection of the request.
const stateFormat = "%d,%d,%d,%d"

// runFirst is process 1 of a new container. It returns the exit code of the keeper.
func runFirst() int {
	signals := notifySignals()

	f, err := startKeeper()
	if err != nil {
		fmt.Fprintln(os.Stderr, "roboconf-agent: start the agent:", err)
		reportLimits()
		return 1
	}

	return f.serve(signals)
}

// Resume continues as process 1 after it has taken on an Identity. It returns the exit code of the keeper.
func Resume(state string) int {
	runtime.GOMAXPROCS(1)
	signals := notifySignals()

	var f first
	var request int
	if _, err := fmt.Sscanf(state, stateFormat, &f.keeper, &f.signals, &f.requests, &request); err != nil {
		fmt.Fprintln(os.Stderr, "roboconf-agent: read the state of process 1:", err)
		return 1
	}

	_ = syscall.Close(request) // This tells the agent that the request has succeeded.

	return f.serve(signals)
}

func notifySignals() <-chan os.Signal {
	signals := make(chan os.Signal, 16)
	signal.Notify(signals, syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP, syscall.SIGCHLD)
	return signals
}

// startKeeper starts the keeper with the streams of the container, and makes Console the output of this process.
func startKeeper() (f first, err error) {
	var pipe [2]int
	if err := syscall.Pipe2(pipe[:], syscall.O_CLOEXEC); err != nil {
		return f, err
	}
	defer syscall.Close(pipe[0])

	f.signals = pipe[1]
	if f.requests, err = listenForIdentities(); err != nil {
		f.requests = -1 // Few programs need it, and Assume reports ErrNotFirst for them.
	}

	self, err := os.Executable()
	if err != nil {
		return f, err
	}

	_ = syscall.Mkfifo(Console, 0o600) // Without it, what programs write to process 1 stays in the log of the container.

	f.keeper, err = syscall.ForkExec(self, os.Args, &syscall.ProcAttr{
		Env:   append(os.Environ(), keeperVariable+"=1"),
		Files: []uintptr{0, 1, 2, signalsFD: uintptr(pipe[0])},
		Sys:   &syscall.SysProcAttr{Setsid: true}, // The session of process 1 may become that of the program.
	})
	if err != nil {
		return f, err
	}

	if console, err := syscall.Open(Console, syscall.O_RDWR|syscall.O_CLOEXEC, 0); err == nil {
		_ = syscall.Dup3(console, 1, 0)
		_ = syscall.Dup3(console, 2, 0)
	}

	return f, nil
}

// serve forwards signals, reaps orphans and answers the agent until the keeper exits. It returns its exit code.
func (f first) serve(signals <-chan os.Signal) int {
	go f.acceptIdentities()

	for {
		if code, exited := reapChildren(f.keeper); exited {
			return code
		}

		if s := <-signals; s != syscall.SIGCHLD {
			_, _ = syscall.Write(f.signals, []byte{byte(s.(syscall.Signal))}) // The keeper may have exited.
		}
	}
}

// reapChildren reaps the children that have exited, until it finds the given one. It returns the exit code of that one.
func reapChildren(child int) (code int, exited bool) {
	for {
		var status syscall.WaitStatus
		switch pid, _ := syscall.Wait4(-1, &status, syscall.WNOHANG, nil); {
		case pid <= 0:
			return 0, false
		case pid == child && status.Signaled():
			return 128 + int(status.Signal()), true
		case pid == child:
			return status.ExitStatus(), true
		}
	}
}
