package process

import (
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"syscall"
	"time"

	"github.com/creack/pty"

	"github.com/roboconf/workbench/internal/execwire"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/platform"
)

// drainTimeout is how long to wait for output after a program has exited, because its children may keep the pipe open.
const drainTimeout = 200 * time.Millisecond

// Shell runs a program in the folder of a machine, and returns its exit code.
func (p provider) Shell(ctx context.Context, m platform.Machine, t platform.Terminal, command []string) (int, error) {
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	if execwire.IsHelper(command) {
		cmd = exec.CommandContext(ctx, filepath.Join(p.machineDir(m.Key), "data", execwire.Link), command[1:]...)
		// SIGTERM lets it stop its own child first
		cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	}

	cmd.Dir = p.machineDir(m.Key)
	cmd.Env = append(os.Environ(), "ROBOCONF_MACHINE_ADDRESS="+m.Address)

	run := runWithPipes
	if t.Size != nil {
		run = runInTerminal
	}

	err := run(cmd, t)
	if ended, ok := errors.AsType[*exec.ExitError](err); ok {
		return ended.ExitCode(), nil
	}

	if execwire.IsHelper(command) && errors.Is(err, os.ErrNotExist) { // as on other platforms; the client explains it
		_, err = io.WriteString(t.Err, err.Error())
		return 127, err
	}

	if err != nil {
		err = i18n.Errorf("open a shell on %s: %w", m.Key.Scope, err)
	}

	return 0, err
}

// runWithPipes runs a program without a terminal. It returns when the program exits, even if there is more input.
func runWithPipes(cmd *exec.Cmd, t platform.Terminal) error {
	var copying sync.WaitGroup
	defer copying.Wait()

	for stream, to := range map[*io.Writer]io.Writer{&cmd.Stdout: t.Out, &cmd.Stderr: t.Err} {
		r, w, err := os.Pipe()
		if err != nil {
			return err
		}
		defer func() {
			_ = w.Close()
			_ = r.SetReadDeadline(time.Now())
		}() // drain may have closed it

		*stream = w
		copying.Go(func() { drain(to, r) })
	}

	in, err := cmd.StdinPipe()
	if err != nil {
		return err
	}

	go func() {
		_, _ = io.Copy(in, t.In) // the program need not read all of its input
		_ = in.Close()
	}()

	return cmd.Run()
}

// drain copies from a pipe until its deadline, and then copies what is still buffered in it.
func drain(to io.Writer, pipe *os.File) {
	defer pipe.Close()

	if _, err := io.Copy(to, pipe); errors.Is(err, os.ErrDeadlineExceeded) {
		const largestPipe = 1 << 20
		_ = pipe.SetReadDeadline(time.Now().Add(drainTimeout))
		if rest, _ := io.ReadAll(io.LimitReader(pipe, largestPipe)); len(rest) > 0 {
			_, _ = to.Write(rest) // the user may be gone
		}
	}
}

// runInTerminal runs a program in a pseudo terminal of the same size as the user's terminal.
func runInTerminal(cmd *exec.Cmd, t platform.Terminal) error {
	size := func() *pty.Winsize {
		width, height := t.Size()
		return &pty.Winsize{Cols: uint16(width), Rows: uint16(height)}
	}

	cmd.Env = append([]string{"TERM=xterm-256color"}, cmd.Env...) // a TERM in cmd.Env takes precedence

	tty, err := pty.StartWithSize(cmd, size())
	if err != nil {
		return err
	}
	defer tty.Close()

	copied := make(chan struct{})
	ended := make(chan error, 1)
	go func() { _, _ = io.Copy(tty, t.In) }()

	go func() {
		_, _ = io.Copy(t.Out, tty)
		close(copied)
	}() // on Linux, the end of the output is an error

	go func() { ended <- cmd.Wait() }()

	for {
		select {
		case <-t.Resized:
			_ = pty.Setsize(tty, size()) // the program may have exited
		case err := <-ended:
			select {
			case <-copied:
			case <-time.After(5 * drainTimeout):
			}
			return err
		}
	}
}
