package process

import (
	"context"
	"os/exec"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/internal/sys/procmark"
	"github.com/roboconf/workbench/runtime/plugin"
)

// ID identifies a daemon, also for later agent processes.
type ID struct {
	PID     int           `json:"pid"`
	Started string        `json:"started"` // in a form of the system
	Boot    string        `json:"boot"`
	Mark    procmark.Mark `json:"mark"`
}

// Daemon is a program that outlives this process, with all processes that it starts.
type Daemon struct {
	ID
	done    chan struct{}
	result  plugin.Result // written before done is closed
	release func()
}

// Success is the result of a daemon that has ended with exit code 0.
var Success = plugin.Fail(i18n.Textf("exit %d", 0))

// unknownStatus is the result of a daemon whose exit status another process has taken.
var unknownStatus = plugin.Fail("ended with an unknown status")

// Watch returns the daemon with an ID. It may have ended. The caller must release it.
func Watch(id ID) *Daemon {
	ctx, cancel := context.WithCancel(context.Background())
	d := &Daemon{ID: id, done: make(chan struct{})}
	returned := make(chan struct{})
	d.release = func() {
		cancel()
		<-returned
	}

	go func() {
		defer close(returned)
		d.result = id.wait(ctx)
		if ctx.Err() == nil {
			close(d.done)
		}
	}()

	return d
}

// Release stops watching the daemon, which keeps running.
func (d *Daemon) Release() { d.release() }

// Done returns a channel that is closed when the first process has ended.
func (d *Daemon) Done() <-chan struct{} { return d.done }

// Ended reports whether the first process has ended, and how: "exit 1", "killed by SIGKILL". That is a failure also
// for the exit code 0.
func (d *Daemon) Ended() (plugin.Result, bool) {
	select {
	case <-d.done:
		return d.result, true
	default:
		return plugin.Result{}, false
	}
}

// Stop terminates all processes of the daemon, and waits until none is left. It kills them after the grace period or
// at the end of the context, and then reports that.
func (d *Daemon) Stop(ctx context.Context, grace time.Duration) (killed bool, err error) {
	return d.StopWith(ctx, "SIGTERM", grace)
}

// StopWith is Stop with another signal, such as "SIGINT".
func (d *Daemon) StopWith(ctx context.Context, signal string, grace time.Duration) (killed bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, grace)
	defer cancel()

	if !d.terminate(signal) && !d.Alive() {
		return false, nil
	}

	select {
	case <-d.done:
	case <-ctx.Done():
	}

	if retry.Until(ctx, func() bool { return len(d.Members()) == 0 }) {
		return false, nil
	}

	ctx, cancel = context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second)
	defer cancel()

	if !retry.Until(ctx, func() bool { return !d.Kill() }) { // repeated, because a process may have forked just before
		return true, errStays
	}

	select {
	case <-d.done:
	case <-ctx.Done():
	}

	return true, nil
}

// Shell returns the program and the arguments that run a command line. It prefers bash, which replaces itself with a
// single command (Debian's dash does not), and keeps variables with names such as "max-size".
func Shell(line string) (path string, args []string) {
	if bash, err := exec.LookPath("bash"); err == nil {
		return bash, []string{"--norc", "-c", line} // it would read ~/.bashrc if SSH_CLIENT is set
	}
	return "/bin/sh", []string{"-c", line}
}
