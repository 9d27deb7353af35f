package tui

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"syscall"
	"time"

	tea "charm.land/bubbletea/v2"
	"github.com/charmbracelet/x/term"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/tui/screen"
	"github.com/roboconf/workbench/tui/terminput"
)

// modeChecksPerSecond is how often Bubble Tea checks the modes of the terminal.
const modeChecksPerSecond = 20

// repaintMsg requests that the frame is drawn again, because other output has overwritten it.
type repaintMsg struct{}

// overwrittenMsg reports that the content of the terminal is unknown.
type overwrittenMsg struct{}

// resumedMsg reports that the process continues after it was stopped. A shell has set its own modes in the meantime.
type resumedMsg struct{}

// screenModel wraps a Model and writes its frames directly to the screen. Bubble Tea only gets the modes of the
// terminal.
type screenModel struct {
	*Model
	screen    *screen.Screen
	in        io.Reader
	paste     pasteDetector
	idleSince time.Time // when the event loop began to wait for the next message
}

// Update passes the message to the screen and to the model.
func (s *screenModel) Update(msg tea.Msg) (tea.Model, tea.Cmd) {
	switch msg.(type) {
	case resumedMsg:
		_ = s.screen.Resume(s.in, s.prepareView()) // fails only if the terminal was closed, which also ends the input
		return s, s.readWindowSize                 // a suspended job gets no signal about a new size
	case overwrittenMsg:
		s.screen.Invalidate()
	}

	s.screen.ObserveCapabilities(msg)
	var cmds []tea.Cmd
	for _, msg := range splitEscape(msg) {
		msgs, wait := s.paste.step(msg, time.Since(s.idleSince), s.currentKeyEffect())
		for _, msg := range msgs {
			_, cmd := s.Model.Update(msg)
			cmds = append(cmds, cmd)
		}

		if pause := pastePause(s.paste.keyCount); wait > 0 {
			cmds = append(cmds, tea.Tick(wait, func(time.Time) tea.Msg { return pause }))
		}
	}

	return s, tea.Batch(cmds...)
}

// readWindowSize reads the size of the terminal. It replaces tea.RequestWindowSize, because two concurrent requests are
// a data race (Bubble Tea 2.0.9, checkResize in tty.go).
func (s *screenModel) readWindowSize() tea.Msg {
	if f, ok := s.screen.Output().(term.File); ok {
		if width, height, err := term.GetSize(f.Fd()); err == nil {
			return tea.WindowSizeMsg{Width: width, Height: height}
		}
	}
	return nil
}

// View draws the frame and returns the modes for Bubble Tea. A write error is ignored, because the input then ends
// too.
func (s *screenModel) View() tea.View {
	v := s.prepareView()
	_ = s.screen.Show(s.grid, v.Cursor)
	v.AltScreen = false
	v.Cursor = nil
	s.idleSince = time.Now()

	return v
}

// inputRestorer returns a function that restores the current modes of a terminal.
func inputRestorer(in io.Reader) func() {
	if f, ok := in.(term.File); ok {
		if state, err := term.GetState(f.Fd()); err == nil {
			return func() { _ = term.Restore(f.Fd(), state) } // it fails if the terminal was closed
		}
	}
	return func() {}
}

// Show runs the terminal until the user quits or ctx is cancelled. The screen is restored in any case.
func Show(ctx context.Context, cfg Config, in io.Reader, out io.Writer) error {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.Getenv == nil {
		cfg.Getenv = os.Getenv
	}

	// SIGHUP means that the window was closed.
	ctx, cancel := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer cancel()

	if cfg.Watch == nil {
		cfg.Watch = Watcher(ctx)
	}

	if cfg.Exec == nil {
		cfg.Exec = func(cmd *exec.Cmd, then func(error) tea.Msg) tea.Cmd {
			// The program gets the terminal itself, without the screen and the wrapper of the input.
			cmd.Stdout = out
			if cmd.Stdin == nil {
				cmd.Stdin = in
			}

			return tea.ExecProcess(cmd, then)
		}
	}

	m := New(cfg)

	// Signals only cancel ctx. If the program also had a signal handler of its own, the two handlers could wait for
	// each other forever.
	var program *tea.Program
	scr := screen.New(out, os.Environ(), func() { program.Send(repaintMsg{}) })
	program = tea.NewProgram(&screenModel{Model: m, screen: scr, in: in},
		tea.WithContext(ctx), tea.WithoutSignalHandler(),
		tea.WithInput(terminput.Wrap(in)), tea.WithOutput(scr.Output()), tea.WithFPS(modeChecksPerSecond))
	defer m.Shutdown()

	restore := inputRestorer(in)

	// Send runs in a goroutine, because it blocks while another program has the terminal.
	removeHandler := handleSuspend(func() bool {
		return scr.Suspend(restore)
	}, func() { go program.Send(resumedMsg{}) })
	defer removeHandler()

	_, err := program.Run()
	scr.Leave()
	saveErr := m.sessions.finalSave()

	for _, line := range m.runs.farewell() {
		fmt.Fprintln(out, m.theme.Translate(line))
	}

	switch {
	case errors.Is(err, tea.ErrProgramPanic):
		err = i18n.Errorf("run the terminal: it broke, for the reason above; open the folder again to get unsaved text back")
	case errors.Is(err, tea.ErrProgramKilled), errors.Is(err, tea.ErrInterrupted):
		err = nil
	case err != nil:
		err = i18n.Errorf("run the terminal: %w", err)
	}

	return errors.Join(err, saveErr)
}
