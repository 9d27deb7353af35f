package process

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/boot"
	"github.com/roboconf/workbench/internal/sys/confine"
	"github.com/roboconf/workbench/internal/sys/procmark"
)

// newCommand returns a command that runs the program in its own session. It changes the user only if this process is
// root.
func (d Direct) newCommand(ctx context.Context) *exec.Cmd {
	cmd := exec.CommandContext(ctx, d.Path)
	cmd.Args = d.Args
	cmd.Dir = d.Dir
	cmd.Env = append([]string{}, d.Env...)

	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: d.Terminal}
	if os.Getuid() == 0 {
		cmd.SysProcAttr.Credential = &syscall.Credential{
			Uid: d.UID, Gid: d.GID, Groups: d.Groups, NoSetGroups: !confine.CanSetGroups(),
		}
	}

	return cmd
}

// Spawn starts the program as a daemon with a mark. It first kills the processes that have this mark, because they are
// left over from an earlier daemon.
func (d Direct) Spawn(mark procmark.Mark, record func(ID) error) (*Daemon, error) {
	catchIgnoredSignals()
	cmd := d.newCommand(context.Background())
	cmd.Stdout = d.Output
	cmd.Stderr = d.Output

	if d.Input != nil {
		cmd.Stdin = d.Input
	}

	markMu.Lock()
	for stat := range runningProcesses() {
		if stat.PID != os.Getpid() && procmark.Of(stat.PID) == mark {
			_ = syscall.Kill(stat.PID, syscall.SIGKILL) // it may have exited
		}
	}

	procmark.Set(mark)
	err := d.Restrictions.Do(cmd.Start)
	procmark.Set(mark.Machine())
	markMu.Unlock()

	if err != nil {
		return nil, d.explainStartError(err)
	}

	id := ID{PID: cmd.Process.Pid, Boot: boot.ID(), Mark: mark}
	id.Started, _ = startTime(id.PID)
	if err := record(id); err != nil {
		id.Kill()
		_ = cmd.Wait() // it was killed
		return nil, err
	}

	_ = cmd.Process.Release() // ID.waitForExit reaps it
	return Watch(id), nil
}

// FirstID returns the ID of process 1, for a program that is about to replace it.
func FirstID(mark procmark.Mark) ID {
	id := ID{PID: 1, Boot: boot.ID(), Mark: mark, IsFirst: true}
	id.Started, _ = startTime(id.PID)

	return id
}

// explainStartError returns an error that says why the program did not start.
func (d Direct) explainStartError(err error) error {
	line := readShebang(d.Path)

	if failed, ok := errors.AsType[*fs.PathError](err); ok {
		err = failed.Err
	}

	switch {
	case strings.HasSuffix(line, "\r"):
		return i18n.Errorf(i18n.Textf("interpreter not found: %s", crlfAdvice(d.Path, line)))
	case errors.Is(err, syscall.ENOENT):
		return i18n.Errorf("run %s: the image lacks its interpreter or its dynamic loader", d.Path)
	case errors.Is(err, syscall.ENOEXEC):
		return i18n.Errorf("run %s: it is built for another CPU architecture, or is a script without #! in "+
			"its first line", d.Path)
	}

	return i18n.Errorf("run %s: %w", d.Path, err)
}

// Check runs the program until it exits. If it fails, the error has its exit code and the last line of its output.
func (d Direct) Check(ctx context.Context, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	var output tailWriter
	cmd := d.newCommand(ctx)
	cmd.Stdout = &output
	cmd.Stderr = &output
	cmd.WaitDelay = time.Second
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }

	markMu.Lock()
	err := d.Restrictions.Do(cmd.Start)
	markMu.Unlock()
	if err != nil {
		return d.explainStartError(err)
	}

	_ = cmd.Wait() // ProcessState has the result, even if a child keeps the output open

	switch last := strings.TrimSpace(string(output)); {
	case cmd.ProcessState.Success():
		return nil
	case ctx.Err() != nil:
		return i18n.Errorf("no answer within %v", timeout)
	case last == "":
		return i18n.Errorf("exit %d", cmd.ProcessState.ExitCode())
	default:
		return i18n.Errorf("exit %d: %s", cmd.ProcessState.ExitCode(), last[strings.LastIndexByte(last, '\n')+1:])
	}
}

// tailWriter is a writer that keeps only the end of what is written to it.
type tailWriter []byte

func (o *tailWriter) Write(p []byte) (int, error) {
	const kept = 300
	*o = append(*o, p[max(0, len(p)-kept):]...)
	*o = (*o)[max(0, len(*o)-kept):]
	return len(p), nil
}

// SendStop sends the stop signal of an image to a process. Images name it with or without SIG, or by its number.
func SendStop(pid int, name string) error {
	if number, err := strconv.Atoi(name); err == nil {
		return syscall.Kill(pid, syscall.Signal(number))
	}
	return Signal(pid, "SIG"+strings.TrimPrefix(strings.ToUpper(name), "SIG"))
}
