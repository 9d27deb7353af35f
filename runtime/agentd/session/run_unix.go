//go:build linux || darwin

package session

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"sync"
	"syscall"
	"time"

	"github.com/roboconf/workbench/internal/execwire"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/confine"
	"github.com/roboconf/workbench/runtime/plugin/process"
	"github.com/roboconf/workbench/runtime/plugin/service"
)

// detach lets this process survive the closing of its output and the Ctrl-C of its parent, because it must still stop
// its program.
func detach() {
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
	_ = syscall.Setpgid(0, 0) // the leader of a session has its group already
}

// runCommand runs a command in the context of an instance, and returns its exit code. The command gets a terminal
// unless size is "".
func (h *helper) runCommand(
	ctx context.Context, instance service.ExecContext, size string, args []string,
) (int, error) {
	file, args, err := resolveCommand(instance, args)
	if err != nil {
		return exitNotFound, err
	}

	cmd := &exec.Cmd{Path: file, Args: args, Dir: instance.Dir, Env: append([]string{}, instance.Env...)}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: size != ""}
	ours, theirs, err := openStreams(size)
	defer closeAll(ours)
	defer closeAll(theirs)

	if err != nil {
		return 0, err
	}

	cmd.Stdin = theirs[0]
	cmd.Stdout = theirs[1]
	cmd.Stderr = theirs[2]

	if size != "" {
		cmd.Env = append(cmd.Env, "TERM=xterm-256color")
	}

	if a := instance.Account; a != nil && os.Getuid() == 0 {
		cmd.SysProcAttr.Credential = &syscall.Credential{
			Uid: a.UID, Gid: a.GID, Groups: a.Groups, NoSetGroups: !confine.CanSetGroups(),
		}
		for _, f := range theirs {
			_ = f.Chown(int(a.UID), -1) // only needed to open /dev/stdout
		}
	}

	if err := instance.Restrictions.Do(cmd.Start); err != nil {
		return exitCannotRun, i18n.Errorf("run %s: %w", file, errors.Unwrap(err))
	}

	closeAll(theirs)
	_ = h.Send(execwire.Ready, h.info) // without a client, ctx ends

	go func() {
		if h.copyInput(ctx, ours[0]) == nil && size == "" {
			_ = ours[0].Close()
		}
	}()

	var copying sync.WaitGroup
	defer copying.Wait()

	for kind, from := range map[execwire.Kind]*os.File{execwire.Output: ours[1], execwire.ErrOutput: ours[2]} {
		if from != nil {
			copying.Go(func() { drainOutput(h.Stream(kind), from) })
			defer func() { _ = from.SetReadDeadline(time.Now()) }()
		}
	}

	return h.superviseCommand(ctx, cmd, ours[0]), nil
}

// superviseCommand forwards the requests of the client to the program until the program has exited. It returns the exit
// code.
func (h *helper) superviseCommand(ctx context.Context, cmd *exec.Cmd, terminal *os.File) int {
	ended := make(chan struct{})
	go func() {
		_ = cmd.Wait()
		close(ended)
	}() // ProcessState has the result

	send := func(s syscall.Signal) { _ = syscall.Kill(-cmd.Process.Pid, s) } // it may have exited
	var late <-chan time.Time
	for gone := ctx.Done(); ; {
		select {
		case size := <-h.sizes:
			resize(terminal, size)
		case <-h.interrupts:
			send(syscall.SIGINT)
		case <-h.terminates:
			send(syscall.SIGTERM)
		case <-gone:
			gone = nil
			late = time.After(hangUpTime)
			send(syscall.SIGHUP)
		case <-late:
			send(syscall.SIGKILL)
		case <-ended:
			if status := cmd.ProcessState.Sys().(syscall.WaitStatus); status.Signaled() {
				return exitSignalBase + int(status.Signal())
			}
			return cmd.ProcessState.ExitCode()
		}
	}
}

// openStreams returns both ends of the input, the output and the error output of a program.
func openStreams(size string) (ours, theirs [3]*os.File, err error) {
	if size != "" {
		master, terminal, err := process.OpenTerminal()
		resize(master, size)
		return [3]*os.File{master, master}, [3]*os.File{terminal, terminal, terminal}, err
	}

	for k := 0; k < len(ours) && err == nil; k++ {
		ours[k], theirs[k], err = os.Pipe()
	}

	ours[0], theirs[0] = theirs[0], ours[0]
	return ours, theirs, err
}

func closeAll(files [3]*os.File) {
	for _, f := range files {
		_ = f.Close() // it may be nil or closed
	}
}

func resize(terminal *os.File, size string) {
	var width, height uint16
	if _, err := fmt.Sscan(size, &width, &height); err == nil {
		_ = process.ResizeTerminal(terminal, width, height) // a wrong size is not worth an error
	}
}

// drainOutput copies an output until its deadline, and then copies what is still buffered. It cannot wait for the end,
// because children of the program may keep the output open.
func drainOutput(to io.Writer, from *os.File) {
	if _, err := io.Copy(to, from); errors.Is(err, os.ErrDeadlineExceeded) {
		const largestPipe = 1 << 20
		_ = from.SetReadDeadline(time.Now().Add(time.Second))
		rest, _ := io.ReadAll(io.LimitReader(from, largestPipe)) // the end of a terminal is an error
		_, _ = to.Write(rest)
	}
}
