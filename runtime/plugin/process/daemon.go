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

// ID identifies a daemon in a way that later agent processes can use too.
type ID struct {
	PID     int           `json:"pid"`
	Started string        `json:"started"` // the start time, in a format that depends on the system
	Boot    string        `json:"boot"`
	Mark    procmark.Mark `json:"mark"`
	// IsFirst means that the daemon is process 1 of a container. Otherwise that PID is invalid.
	IsFirst bool `json:"first,omitempty"`
}

// Daemon is a program that outlives this process, together with all processes that it starts. Its leader is the process
// that was started first.
type Daemon struct {
	ID
	done    chan struct{}
	result  plugin.Result // written before done is closed
	release func()
}

// Success is the result of a daemon that has exited with code 0. It counts as a failure, like every exit of a daemon.
var Success = plugin.Fail(i18n.Textf("exit %d", 0))

// unknownStatus is the result of a daemon whose exit status another process has collected.
var unknownStatus = plugin.Fail("exited with an unknown status")

// Watch starts watching the daemon with an ID, which may have exited already. The caller must call Release.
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
		d.result = id.waitForExit(ctx)
		if ctx.Err() == nil {
			close(d.done)
		}
	}()

	return d
}

// Release stops watching the daemon, which keeps running.
func (d *Daemon) Release() { d.release() }

// Done returns a channel that is closed when the leader has exited.
func (d *Daemon) Done() <-chan struct{} { return d.done }

// Ended reports whether the leader has exited. The result says how, such as "exit 1" or "killed by SIGKILL". It is a
// failure even for the exit code 0.
func (d *Daemon) Ended() (plugin.Result, bool) {
	select {
	case <-d.done:
		return d.result, true
	default:
		return plugin.Result{}, false
	}
}

// Stop sends SIGTERM to all processes of the daemon, and waits until none is left. After the grace period or at the end
// of the context, it kills them and returns killed as true.
func (d *Daemon) Stop(ctx context.Context, grace time.Duration) (killed bool, err error) {
	return d.StopWith(ctx, "SIGTERM", grace)
}

// StopWith is like Stop with another signal, such as "SIGINT".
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
		return true, errUnkillable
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
