package pause

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"runtime"
	"slices"
	"strconv"
	"syscall"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/internal/sys/procstat"
)

const pollInterval = time.Millisecond

// errNoContainer protects the processes of a host.
var errNoContainer = i18n.Errorf("only the engine of a container can pause it")

// Container stops all other processes of this container. The kernel does not let it stop process 1, which is our own
// program or an init system.
func Container(ctx context.Context) (*Paused, error) {
	if !isStartedByEngine() {
		return nil, errNoContainer
	}

	return stop(ctx, func(p procstat.Stat) bool { return p.PID != 1 && p.PID != os.Getpid() })
}

// ResumeContainer continues all processes of this container. It is for a helper that was killed during a pause.
func ResumeContainer() error {
	if !isStartedByEngine() {
		return errNoContainer
	}

	return ignoreExited(syscall.Kill(-1, syscall.SIGCONT))
}

// isStartedByEngine reports whether the parent of this process is outside of its PID namespace (pid_namespaces(7)).
func isStartedByEngine() bool { return os.Getppid() == 0 }

// stop stops the selected processes, including those that they start meanwhile. It leaves alone those that are stopped
// already. After an error, all run again.
//
// Parents stop before their children, and continue after them, because su and shells react to a stopped child.
func stop(ctx context.Context, isSelected func(procstat.Stat) bool) (*Paused, error) {
	p := &Paused{}
	for {
		running, err := listRunning(isSelected)
		if err == nil && len(running) == 0 {
			return p, nil
		}

		if err == nil {
			err = p.stopTopmost(ctx, running)
		}
		if err != nil {
			return nil, errors.Join(err, p.continueAll())
		}
	}
}

// listRunning returns the selected processes that have a thread that can still run.
func listRunning(isSelected func(procstat.Stat) bool) (list []procstat.Stat, err error) {
	entries, err := os.ReadDir("/proc")
	if err != nil {
		return nil, err
	}

	for _, entry := range entries {
		pid, err := strconv.Atoi(entry.Name())
		if err != nil {
			continue
		}

		stat, err := procstat.Read(pid)
		if err == nil && isSelected(stat) && isRunning(pid) {
			list = append(list, stat)
		}
		if err := ignoreExited(err); err != nil {
			return nil, err
		}
	}

	return list, nil
}

// isRunning reports whether a process has a thread that is neither stopped nor dead.
func isRunning(pid int) bool {
	threads, _ := os.ReadDir("/proc/" + strconv.Itoa(pid) + "/task") // The process may have exited.

	return slices.ContainsFunc(threads, func(thread fs.DirEntry) bool {
		id, _ := strconv.Atoi(thread.Name())
		stat, err := procstat.Read(id)

		return err == nil && !stat.HasExited() && stat.State != 'T' && stat.State != 't'
	})
}

// stopTopmost stops the processes whose parents are not among them, and waits until they have stopped. A thread only
// stops after its current write.
func (p *Paused) stopTopmost(ctx context.Context, running []procstat.Stat) error {
	isListed := map[int]bool{}
	for _, process := range running {
		isListed[process.PID] = true
	}

	first := len(p.stopped)
	for _, process := range running {
		if isListed[process.Parent] {
			continue
		}

		if err := ignoreExited(syscall.Kill(process.PID, syscall.SIGSTOP)); err != nil {
			return i18n.Errorf("stop the process %s: %w", process.Name, err)
		}
		p.stopped = append(p.stopped, process)
	}

	for _, process := range p.stopped[first:] {
		for isRunning(process.PID) {
			if retry.Sleep(ctx, pollInterval) != nil {
				return i18n.Errorf("stop the process %s: %w", process.Name, context.Cause(ctx))
			}
		}
	}

	return nil
}

// Resume continues the processes. It returns an error if one of them has not stayed stopped.
func (p *Paused) Resume() error {
	var err error
	if at := slices.IndexFunc(p.stopped, func(s procstat.Stat) bool { return isRunning(s.PID) }); at >= 0 {
		err = i18n.Errorf("another program has continued the process %s", p.stopped[at].Name)
	}

	return errors.Join(err, p.continueAll())
}

func (p *Paused) continueAll() (err error) {
	for _, process := range slices.Backward(p.stopped) {
		err = errors.Join(err, ignoreExited(syscall.Kill(process.PID, syscall.SIGCONT)))
	}

	p.stopped = nil
	return err
}

func ignoreExited(err error) error {
	if errors.Is(err, syscall.ESRCH) || errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// Sync writes the cached changes of the file system that has a folder, so that other hosts see them (syncfs(2)).
func Sync(folder string) error {
	// Package syscall lacks the number for amd64.
	syncfs, known := map[string]uintptr{"amd64": 306, "arm64": 267}[runtime.GOARCH]
	if !known {
		syscall.Sync()
		return nil
	}

	f, err := os.Open(folder)
	if err != nil {
		return err
	}
	defer f.Close()

	if _, _, errno := syscall.Syscall(syncfs, f.Fd(), 0, 0); errno != 0 {
		return &fs.PathError{Op: "syncfs", Path: folder, Err: errno}
	}

	return nil
}
