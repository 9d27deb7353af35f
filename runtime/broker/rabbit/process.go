//go:build unix

package rabbit

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"syscall"
	"time"

	"github.com/roboconf/workbench/internal/sys/atomicfile"
	"github.com/roboconf/workbench/internal/sys/filelock"
)

// child is a child process in its own process group, so that Ctrl-C in a terminal does not reach it.
type child struct {
	pid  int
	done chan struct{} // closed when the process has exited and was waited for
	err  error         // its exit error, valid once done is closed
}

// startChild starts a command. On Linux, the system stops the child when this process exits. It kills the child if
// killWithParent is set, and sends SIGTERM otherwise.
func startChild(cmd *exec.Cmd, killWithParent bool) (*child, error) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	dieWithParent(cmd.SysProcAttr, killWithParent)

	c := &child{done: make(chan struct{})}
	started := make(chan error)
	go func() {
		// The signal is sent when the thread that started the child ends, so this goroutine keeps its thread.
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()

		if err := cmd.Start(); err != nil {
			started <- err
			return
		}

		c.pid = cmd.Process.Pid
		started <- nil
		c.err = cmd.Wait()
		close(c.done)
	}()

	if err := <-started; err != nil {
		return nil, err
	}

	return c, nil
}

// terminate sends SIGTERM, kill sends SIGKILL. Neither sends a signal after the child was waited for, because another
// process may have its pid.
func (c *child) terminate() { c.signal(syscall.SIGTERM) }
func (c *child) kill()      { c.signal(syscall.SIGKILL) }

func (c *child) signal(sig syscall.Signal) {
	select {
	case <-c.done:
	default:
		syscall.Kill(-c.pid, sig) // an error means that it has already exited
	}
}

// processRecord identifies a child for the next process that uses the folder. The start time is needed because pids are
// reused.
type processRecord struct {
	Name    string
	Pid     int
	Started string // start time as reported by the system
}

// recordProcesses stores the running processes, so that they can be stopped after a crash of this process.
func (s *Server) recordProcesses() error {
	var all []processRecord
	for name, c := range map[string]*child{"broker": s.broker, "epmd": s.epmd} {
		if c == nil {
			continue
		}

		if started, err := startTime(c.pid); err == nil { // otherwise it has exited, which is reported elsewhere
			all = append(all, processRecord{name, c.pid, started})
		}
	}

	text, err := json.Marshal(all)
	if err != nil {
		return err
	}

	return atomicfile.Write(s.home.path(processFile), text, 0o600)
}

// stopOrphans stops processes that a killed predecessor left running. This process holds the lock of the folder, so
// they have no parent. A process that only has the same pid is not touched.
func stopOrphans(ctx context.Context, h *home, log *slog.Logger) error {
	text, err := os.ReadFile(h.path(processFile))
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}

	var left []processRecord
	if err := json.Unmarshal(text, &left); err != nil {
		log.Warn("cannot determine which processes an earlier RabbitMQ left running", "folder", h.dir, "problem", err)
	}

	for _, p := range left {
		if !p.isRunning() {
			continue
		}

		log.Info("stopping an earlier RabbitMQ that still runs", "process", p.Name, "pid", p.Pid)

		if err := p.stop(ctx); err != nil {
			return err
		}
	}

	return os.Remove(h.path(processFile))
}

func (p processRecord) isRunning() bool {
	started, err := startTime(p.Pid)
	return err == nil && started == p.Started
}

// stop sends SIGTERM, waits up to 10 s, then sends SIGKILL.
func (p processRecord) stop(ctx context.Context) error {
	for _, how := range []struct {
		sig  syscall.Signal
		wait time.Duration
	}{{syscall.SIGTERM, 10 * time.Second}, {syscall.SIGKILL, 5 * time.Second}} {
		if err := syscall.Kill(-p.Pid, how.sig); errors.Is(err, syscall.EPERM) {
			return fmt.Errorf("stop the earlier %s, process %d: it belongs to another user: %w", p.Name, p.Pid, err)
		}

		wait, cancel := context.WithTimeout(ctx, how.wait)
		err := pollUntilReady(wait, nil, func() (bool, error) { return !p.isRunning(), nil }, nil)
		cancel()
		if err == nil || ctx.Err() != nil {
			return err
		}
	}

	return fmt.Errorf("stop the earlier %s: process %d does not end", p.Name, p.Pid)
}

// lockFolder locks the folder until the result is closed. The system also releases the lock when this process ends.
func lockFolder(dir string) (io.Closer, error) {
	file := filepath.Join(dir, lockFile)
	f, err := filelock.Open(file)
	if errors.Is(err, filelock.ErrLocked) {
		return nil, fmt.Errorf("%w (process %s)", ErrBusy, filelock.Holder(file))
	}
	if err != nil {
		return nil, err
	}

	return f, nil
}
