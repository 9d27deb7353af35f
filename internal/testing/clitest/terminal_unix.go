//go:build unix

package clitest

import (
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/tui/tuitest/terminal"
)

// Terminal is the workbench running in a pseudo terminal. The methods that it adds fail the test instead of returning
// errors.
type Terminal struct {
	*terminal.Terminal
	t testing.TB
}

// Open starts the workbench on a folder in a pseudo terminal, and waits for its first screen. It has the default
// settings, unless env names other folders.
func Open(t testing.TB, program, dir string, columns, lines int, env ...string) Terminal {
	t.Helper()

	term := Start(t, exec.Command(program, dir), columns, lines, env...)
	// The workbench returns to the Deploy view if the user left it there.
	opened := func(screen string) bool {
		return strings.Contains(screen, "main.graph") || strings.Contains(screen, "[3 Deploy]")
	}
	if err := term.Wait(Context(t), opened); err != nil {
		t.Fatalf("waiting for the application: %v", err)
	}

	return term
}

// Start is like Open, for any command. It does not wait for a screen.
func Start(t testing.TB, cmd *exec.Cmd, columns, lines int, env ...string) Terminal {
	t.Helper()

	home := t.TempDir()
	cmd.Env = slices.Concat(os.Environ(), []string{
		"TERM=xterm-256color", "COLORTERM=truecolor", "HOME=" + home,
		"XDG_STATE_HOME=" + home, "XDG_CONFIG_HOME=" + home,
		"LANG=C.UTF-8", "LANGUAGE=", "LC_ALL=", "LC_MESSAGES=", "NO_COLOR=",
	}, env)

	started, err := terminal.Start(cmd, columns, lines)
	if err != nil {
		t.Fatal(err)
	}

	// The process has long exited, unless the test failed.
	t.Cleanup(func() { _ = cmd.Process.Kill() })

	return Terminal{started, t}
}

// Shows waits until all texts are on the screen.
func (term Terminal) Shows(texts ...string) {
	term.t.Helper()
	err := term.Wait(Context(term.t), func(screen string) bool {
		return !slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(screen, text) })
	})
	if err != nil {
		term.t.Fatalf("waiting for %q: %v", texts, err)
	}
}

// Hides waits until a text is not on the screen.
func (term Terminal) Hides(text string) {
	term.t.Helper()
	if err := term.Wait(Context(term.t),
		func(screen string) bool { return !strings.Contains(screen, text) }); err != nil {
		term.t.Fatalf("waiting for %q to disappear: %v", text, err)
	}
}

// Press types keys.
func (term Terminal) Press(keys string) {
	term.t.Helper()
	if err := term.Type(keys); err != nil {
		term.t.Fatal(err)
	}
}

// Escape presses Esc, encoded as in the Kitty keyboard protocol. The plain byte could combine with the next key as Alt,
// because Hides also returns while the screen is erased for a new frame.
func (term Terminal) Escape() {
	term.t.Helper()
	term.Press("\x1b[27u")
}

// Ends waits until the program exits, and fails the test if it exits with an error.
func (term Terminal) Ends() {
	term.t.Helper()
	if err := term.End(Context(term.t)); err != nil {
		term.t.Error(err)
	}
}

// Quit presses ^Q, and waits until the program exits.
func (term Terminal) Quit() {
	term.t.Helper()
	term.Press("\x11")
	term.Ends()
}

// restoreCodes lists the escape codes that leave the alternate screen, show the cursor, and turn off mouse reporting
// and bracketed paste.
var restoreCodes = []string{"\x1b[?1049l", "\x1b[?25h", "\x1b[?1002l", "\x1b[?2004l"}

// IsRestored fails the test unless the program, which must have exited, left the terminal as it was before.
func (term Terminal) IsRestored() {
	t := term.t
	t.Helper()

	raw := term.Raw()
	if last := strings.LastIndex(raw, " q"); last < 0 || !strings.HasSuffix(raw[:last], "\x1b[0") {
		t.Errorf("the cursor keeps another look, last bytes %q", raw[max(0, len(raw)-200):])
	}

	for _, code := range restoreCodes {
		on := strings.Replace(code, "l", "h", 1)
		if code == "\x1b[?25h" {
			on = "\x1b[?25l"
		}
		if strings.LastIndex(raw, on) > strings.LastIndex(raw, code) {
			t.Errorf("the terminal is left with %q, last bytes %q", on, raw[max(0, len(raw)-200):])
		}
	}
}
