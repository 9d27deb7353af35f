//go:build unix

package process

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	ossignal "os/signal"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/internal/sys/boot"
	"github.com/roboconf/workbench/internal/sys/procmark"
	"github.com/roboconf/workbench/runtime/plugin"
)

// gateScript reads the mark of the daemon from descriptor 3, sets it, and then runs its arguments. So they do not run
// at all if the parent dies before it has sent the mark. The option of ulimit for RLIMIT_LOCKS is -x in bash and
// BusyBox, and -w in dash.
const gateScript = `read -r m <&3 || exit; { ulimit -S -x "$m" || ulimit -S -w "$m"; } 2>/dev/null; exec "$@" 3<&-`

// catchIgnoredSignals keeps daemons from inheriting ignored signals, as after nohup, because a shell cannot trap those
// (POSIX, trap). A signal with a handler gets its default action in a new program. This process still does nothing when
// it gets such a signal.
var catchIgnoredSignals = sync.OnceFunc(func() {
	for _, s := range []os.Signal{syscall.SIGHUP, syscall.SIGINT} {
		if ossignal.Ignored(s) {
			ossignal.Notify(make(chan os.Signal, 1), s)
		}
	}
})

// Spawn starts a daemon in its own session, with both output streams going to a file. The mark of the daemon is derived
// from the mark of its machine. The program runs only after record has succeeded, so no crash leaves a daemon that is
// not recorded.
func Spawn(c Command, output *os.File, machine procmark.Mark, record func(ID) error) (*Daemon, error) {
	if line := readShebang(c.Path); strings.HasSuffix(line, "\r") {
		return nil, i18n.Errorf(i18n.Textf("interpreter not found: %s", crlfAdvice(c.Path, line)))
	}

	catchIgnoredSignals()

	closed, open, err := os.Pipe()
	if err != nil {
		return nil, i18n.Errorf("create a pipe: %w", err)
	}
	defer closed.Close()
	defer open.Close()

	shell, args := Shell(gateScript)
	cmd := &exec.Cmd{
		Path:       shell,
		Args:       slices.Concat([]string{shell}, args, []string{"run", c.Path}, c.Args),
		Dir:        c.Dir,
		Env:        append([]string{}, c.Env...),
		Stdout:     output,
		Stderr:     output,
		ExtraFiles: []*os.File{closed},
	}

	if err := isolate(cmd, c.RunAs); err != nil {
		return nil, err
	}

	allowPrivilegedPort(cmd.SysProcAttr, c.Port)

	if err := cmd.Start(); err != nil {
		c.Path = shell
		return nil, i18n.Errorf(c.explainStartError(err))
	}

	pid := cmd.Process.Pid
	id := ID{PID: pid, Boot: boot.ID(), Mark: machine.Service(pid)}
	id.Started, _ = startTime(pid)
	if err = record(id); err == nil {
		_, err = fmt.Fprintln(open, id.Mark)
	}

	if err != nil {
		_ = open.Close()
		_ = cmd.Wait() // the script exits without running the program
		return nil, err
	}

	_ = cmd.Process.Release() // ID.waitForExit reaps it
	return Watch(id), nil
}

// markMu is held while this process carries the mark of a child, so that the child inherits it.
var markMu sync.Mutex

// SpawnHelper starts a daemon that belongs to the machine rather than to a service. It needs no shell, and has no
// streams. Another process finds it again by the result of OwnID, which the daemon must store.
func SpawnHelper(args, env []string) (*Daemon, error) {
	cmd := &exec.Cmd{Path: args[0], Args: args, Dir: "/", Env: append([]string{}, env...)}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}

	markMu.Lock()
	err := cmd.Start()
	markMu.Unlock()

	if err != nil {
		return nil, err
	}

	id := idOf(cmd.Process.Pid)
	_ = cmd.Process.Release() // ID.waitForExit reaps it

	return Watch(id), nil
}

// OwnID returns the ID of this process.
func OwnID() ID { return idOf(os.Getpid()) }

func idOf(pid int) ID {
	id := ID{PID: pid, Boot: boot.ID()}
	id.Started, _ = startTime(pid)

	return id
}

// Alive reports whether the leader is running.
func (id ID) Alive() bool {
	started, runs := startTime(id.PID)
	return runs && started == id.Started && id.Boot == boot.ID()
}

// isPIDReused reports whether the pid can no longer belong to the leader, because another process has it, the machine
// has rebooted, or it is invalid.
func (id ID) isPIDReused() bool {
	started, _ := startTime(id.PID)
	isValid := id.PID > 1 || (id.PID == 1 && id.IsFirst)

	return !isValid || id.Boot != boot.ID() || (started != "" && started != id.Started)
}

// pollForExit checks at intervals whether the leader has exited, and then returns its result.
func (id ID) pollForExit(ctx context.Context) plugin.Result {
	for id.Alive() {
		if retry.Sleep(ctx, 200*time.Millisecond) != nil {
			return unknownStatus
		}
	}

	return id.reap()
}

// reap returns the result of the leader after it has exited. The result is known only if the leader is a child of this
// process or still a zombie.
func (id ID) reap() plugin.Result {
	if id.isPIDReused() {
		return unknownStatus
	}

	var status syscall.WaitStatus
	if pid, _ := syscall.Wait4(id.PID, &status, syscall.WNOHANG, nil); pid == id.PID {
		return statusResult(status)
	}

	return zombieResult(id.PID)
}

// statusResult converts the wait status of a daemon to a result.
func statusResult(status syscall.WaitStatus) plugin.Result {
	if status.Signaled() {
		return plugin.Result{ExitCode: 128 + int(status.Signal())}.Because(i18n.Textf("killed by %s",
			signalName(status.Signal())))
	}

	if status.ExitStatus() == 0 {
		return Success
	}

	return plugin.Result{ExitCode: status.ExitStatus()}.Because(i18n.Textf("exit %d", status.ExitStatus()))
}

// terminate sends a signal to all processes of the daemon to make them exit, and continues stopped processes. It
// returns false if there were none.
func (id ID) terminate(signal string) bool {
	s, _ := signalNamed(signal) // validation of the recipe reports an unknown signal
	return id.signalAll(cmp.Or(s, syscall.SIGTERM), syscall.SIGCONT)
}

// Kill kills all processes of the daemon without waiting. It returns false if there were none.
func (id ID) Kill() bool { return id.signalAll(syscall.SIGKILL) }

// signalAll sends signals to all processes of the daemon. It returns false if there were none.
func (id ID) signalAll(signals ...syscall.Signal) bool {
	members := id.Members()
	if len(members) == 0 {
		return false
	}

	others := slices.DeleteFunc(members, func(pid int) bool {
		group, _ := syscall.Getpgid(pid) // an error means that the process has exited
		return group == id.PID && !id.IsFirst
	})

	// Each process gets a signal only once, because many programs take a second SIGTERM as "exit immediately".
	for _, s := range signals {
		if !id.IsFirst { // -1 would stand for all processes
			_ = syscall.Kill(-id.PID, s)
		}
		for _, pid := range others {
			_ = syscall.Kill(pid, s)
		}
	}

	return true
}

// Signal sends a signal such as "SIGHUP" to one process.
func Signal(pid int, name string) error {
	s, known := signalNamed(name)
	if !known {
		return i18n.Errorf("unknown signal %s", name)
	}
	return syscall.Kill(pid, s)
}

func signalNamed(name string) (syscall.Signal, bool) {
	for s, known := range signalNames {
		if known == name {
			return s, true
		}
	}
	return 0, false
}
