//go:build unix

package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest"
)

// sit opens the workbench on a copy of a sample in a pseudo terminal, as a user does.
func sit(t *testing.T, sample string, columns, lines int, env ...string) clitest.Terminal {
	t.Helper()
	return clitest.Open(t, "roboconf", deploymenttest.Sample(t, sample), columns, lines, env...)
}

// Whatever ends the program, the terminal is as it was before.
func TestTerminalIsGivenBack(t *testing.T) {
	for _, sig := range []syscall.Signal{syscall.SIGTERM, syscall.SIGHUP, syscall.SIGINT} {
		t.Run(sig.String(), func(t *testing.T) {
			term := sit(t, "hello", 80, 24)
			if err := term.Process().Signal(sig); err != nil {
				t.Fatal(err)
			}

			_ = term.End(clitest.Context(t)) // how it names its end is its own affair
			term.IsRestored()
		})
	}

	t.Run("the window is closed", func(t *testing.T) {
		term := sit(t, "hello", 80, 24)
		if err := term.Hang(); err != nil {
			t.Fatal(err)
		}

		if err := term.End(clitest.Context(t)); err != nil && strings.Contains(err.Error(), "does not end") {
			t.Error(err)
		}
	})
}

// Another program gets the terminal itself, then the workbench is back.
func TestTerminalIsLent(t *testing.T) {
	editor := filepath.Join(t.TempDir(), "editor")
	if err := os.WriteFile(editor,
		[]byte("#!/bin/sh\ntest -t 0 && test -t 1 && echo this is a terminal\nread answer\n"), 0o700); err != nil {
		t.Fatal(err)
	}

	term := sit(t, "hello", 120, 36, "EDITOR="+editor, "VISUAL=")
	term.Press("\x10") // ^P
	term.Press(">edit the file of settings")
	term.Shows("Edit the file of settings")
	term.Press("\r")
	term.Shows("this is a terminal")
	if screen := term.Text(); strings.Contains(screen, "main.graph") {
		t.Errorf("the workbench stands around it:\n%s", screen)
	}

	term.Press("\r")
	term.Shows("main.graph")
	term.Quit()
	term.IsRestored()
}

// Many sizes, down to nearly nothing: first each one is drawn, then they come faster than that. The last one is drawn.
func TestTerminalResized(t *testing.T) {
	term := sit(t, "lamp", 160, 50)
	for i := range 80 {
		before, _ := term.Written()
		err := term.Resize(20+i*37%180, 5+i*11%60)
		if err == nil && i < 40 {
			err = term.Wait(clitest.Context(t), func(string) bool {
				now, _ := term.Written()
				return now > before
			})
		}

		if err != nil {
			t.Fatal(err)
		}
	}

	if err := term.Resize(120, 36); err != nil {
		t.Fatal(err)
	}

	term.Shows("main.graph", "Diagram", "Problems")
	term.Quit()
}

// After it was stopped and continued, the workbench sets the modes of the terminal again, and reads keys.
func TestTerminalAfterStop(t *testing.T) {
	term := sit(t, "hello", 80, 24)
	before := len(term.Raw())
	for _, sig := range []syscall.Signal{syscall.SIGSTOP, syscall.SIGCONT} {
		if err := term.Process().Signal(sig); err != nil {
			t.Fatal(err)
		}
	}

	writes(t, term, before, "\x1b[?1049h", "\x1b[?2004h", "\x1b[?1002h", "main.graph")
	term.Quit()
	term.IsRestored()
}

// SIGTSTP gives the terminal back before the workbench stops.
func TestTerminalIsReleasedForAStop(t *testing.T) {
	term := sit(t, "hello", 80, 24)
	before := len(term.Raw())
	if err := term.Process().Signal(syscall.SIGTSTP); err != nil {
		t.Fatal(err)
	}

	writes(t, term, before, "\x1b[?1049l", "\x1b[?25h")
	term.IsRestored()

	before = len(term.Raw())
	wait.Until(t, "the next frame", func() error { // a SIGCONT may arrive before the process has stopped
		if strings.Contains(term.Raw()[before:], "main.graph") {
			return nil
		}
		return errors.Join(errors.New("it was not written"), term.Process().Signal(syscall.SIGCONT))
	})

	if err := term.Process().Signal(syscall.SIGCONT); err != nil {
		t.Fatal(err)
	}

	term.Quit()
	term.IsRestored()
}

// ^L writes the whole screen again, also below a dialog.
func TestTerminalIsRedrawn(t *testing.T) {
	term := sit(t, "hello", 80, 24)
	term.Press("\x10") // ^P
	term.Shows("Search or run a command")
	before := len(term.Raw())
	term.Press("\x0c")
	writes(t, term, before, "Design", "Search or run a command")
}

// writes waits until the output after an offset contains texts.
func writes(t *testing.T, term clitest.Terminal, offset int, texts ...string) {
	t.Helper()

	for _, text := range texts {
		wait.Until(t, fmt.Sprintf("the output %q", text), func() error {
			if !strings.Contains(term.Raw()[offset:], text) {
				return errors.New("it was not written")
			}
			return nil
		})
	}
}
