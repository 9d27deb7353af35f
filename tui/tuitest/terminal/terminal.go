//go:build unix

// Package terminal runs a program in a pseudo terminal for tests.
package terminal

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/charmbracelet/x/vt"
	"github.com/creack/pty"

	"github.com/roboconf/workbench/internal/cell"
)

// Terminal is a pseudo terminal with one program. It is safe for concurrent use.
type Terminal struct {
	file *os.File
	cmd  *exec.Cmd
	done chan struct{} // closed when the output has ended

	mu           sync.Mutex
	screen       *vt.Emulator
	raw          strings.Builder
	written      int64
	lastOutput   time.Time     // when the last output arrived
	outputSignal chan struct{} // closed and replaced when output arrives
}

// Start runs a program on a screen of this size. The standard streams of cmd must not be set.
func Start(cmd *exec.Cmd, columns, lines int) (*Terminal, error) {
	file, err := pty.StartWithSize(cmd, &pty.Winsize{Cols: uint16(columns), Rows: uint16(lines)})
	if err != nil {
		return nil, fmt.Errorf("start %s in a pseudo terminal: %w", cmd.Path, err)
	}

	if file, err = makeInterruptible(file); err != nil {
		return nil, errors.Join(err, cmd.Process.Kill(), cmd.Wait())
	}

	t := &Terminal{
		file:         file,
		cmd:          cmd,
		done:         make(chan struct{}),
		screen:       vt.NewEmulator(columns, lines),
		outputSignal: make(chan struct{}),
	}

	go func() { _, _ = io.Copy(file, t.screen) }() // the answers of a terminal to queries
	go t.readOutput()
	return t, nil
}

// makeInterruptible returns the file in a mode in which Close interrupts pending reads.
func makeInterruptible(file *os.File) (*os.File, error) {
	fd, err := syscall.Dup(int(file.Fd()))
	if err == nil {
		err = errors.Join(syscall.SetNonblock(fd, true), file.Close())
	}

	if err != nil {
		return nil, fmt.Errorf("take the pseudo terminal over: %w", err)
	}

	return os.NewFile(uintptr(fd), file.Name()), nil
}

// readOutput passes the output of the program to the emulator and wakes up waiting callers, until the output ends.
func (t *Terminal) readOutput() {
	defer close(t.done)

	buf := make([]byte, 64<<10)
	for {
		n, err := t.file.Read(buf)
		if n > 0 {
			now := time.Now()

			t.mu.Lock()
			_, _ = t.screen.Write(buf[:n])
			t.raw.Write(buf[:n])
			t.written += int64(n)
			t.lastOutput = now
			close(t.outputSignal)
			t.outputSignal = make(chan struct{})
			t.mu.Unlock()
		}

		if err != nil {
			return // the program has exited, or the terminal was closed
		}
	}
}

// Text returns the screen, line by line.
func (t *Terminal) Text() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.screen.String()
}

// Grid returns a copy of the screen with its colours, which tuitest.PNG and tuitest.GIF can paint.
func (t *Terminal) Grid() *cell.Grid {
	t.mu.Lock()
	defer t.mu.Unlock()

	grid := cell.New(t.screen.Width(), t.screen.Height())
	for y := range t.screen.Height() {
		for x := range t.screen.Width() {
			if c := t.screen.CellAt(x, y); c != nil {
				grid.Put(x, y, c.Content, c.Style)
			}
		}
	}

	return grid
}

// Raw returns all bytes that the program has written.
func (t *Terminal) Raw() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.raw.String()
}

// Written returns the number of bytes that the program has written, and the time of the latest write.
func (t *Terminal) Written() (bytes int64, last time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.written, t.lastOutput
}

// Type sends keys as a terminal does: letters as they are, others as their control sequences.
func (t *Terminal) Type(keys string) error {
	if _, err := io.WriteString(t.file, keys); err != nil {
		return fmt.Errorf("type %q: %w", keys, err)
	}
	return nil
}

// Resize changes the size of the screen, and notifies the program.
func (t *Terminal) Resize(columns, lines int) error {
	t.mu.Lock()
	t.screen.Resize(columns, lines)
	t.mu.Unlock()

	if err := pty.Setsize(t.file, &pty.Winsize{Cols: uint16(columns), Rows: uint16(lines)}); err != nil {
		return fmt.Errorf("resize to %dx%d: %w", columns, lines, err)
	}

	return nil
}

// Wait checks a condition after each output until it is true for the screen. If ctx is done or the program exits first,
// Wait returns an error that contains the screen.
func (t *Terminal) Wait(ctx context.Context, wanted func(screen string) bool) error {
	for {
		t.mu.Lock()
		text := t.screen.String()
		news := t.outputSignal
		t.mu.Unlock()

		if wanted(text) {
			return nil
		}

		select {
		case <-news:
		case <-t.done:
			if text := t.Text(); !wanted(text) {
				return fmt.Errorf("the program ended, its screen was:\n%s", text)
			}
			return nil
		case <-ctx.Done():
			return fmt.Errorf("%w, the screen is:\n%s", ctx.Err(), text)
		}
	}
}

// Quiet waits until the program has written nothing for a duration.
func (t *Terminal) Quiet(ctx context.Context, duration time.Duration) error {
	for {
		t.mu.Lock()
		rest := duration - time.Since(t.lastOutput)
		news := t.outputSignal
		t.mu.Unlock()

		if rest <= 0 {
			return nil
		}

		select {
		case <-time.After(rest):
		case <-news:
		case <-ctx.Done():
			return fmt.Errorf("the screen does not come to rest: %w", ctx.Err())
		}
	}
}

// Reaction types keys and returns the time until the program writes something.
func (t *Terminal) Reaction(ctx context.Context, keys string) (time.Duration, error) {
	t.mu.Lock()
	news := t.outputSignal
	t.mu.Unlock()

	from := time.Now()

	if err := t.Type(keys); err != nil {
		return 0, err
	}

	select {
	case <-news:
		_, last := t.Written()
		return last.Sub(from), nil
	case <-ctx.Done():
		return 0, fmt.Errorf("nothing came after %q: %w", keys, ctx.Err())
	}
}

// Process returns the process of the program.
func (t *Terminal) Process() *os.Process { return t.cmd.Process }

// Hang hangs up the terminal, as closing its window would.
func (t *Terminal) Hang() error { return t.file.Close() }

// End waits until the program exits, and returns the result of exec.Cmd.Wait. It kills the program when ctx is done.
func (t *Terminal) End(ctx context.Context) error {
	ended := make(chan error, 1)
	go func() { ended <- t.cmd.Wait() }()
	defer t.file.Close()

	select {
	case err := <-ended:
		select { // wait for the output that is still pending
		case <-t.done:
		case <-ctx.Done():
		}
		return err
	case <-ctx.Done():
		_ = t.cmd.Process.Kill()
		return errors.Join(fmt.Errorf("it does not end: %w, the screen is:\n%s", ctx.Err(), t.Text()), <-ended)
	}
}
