//go:build unix

package main

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/roboconf/workbench/internal/testing/clitest"
)

// The workbench opens an application as an earlier version left it: its files, the one in front, the cursor, the
// settings.
func TestReleasedSession(t *testing.T) { eachRelease(t, testReleasedSession) }

func testReleasedSession(t *testing.T, released string) {
	home := t.TempDir()
	unsaved := filepath.Join(home, "state", "roboconf", "unsaved") // without it, nothing is asked
	if err := errors.Join(moveIn(filepath.Join(released, "user"), home), os.RemoveAll(unsaved)); err != nil {
		t.Fatal(err)
	}

	term := clitest.Open(t, "roboconf", filepath.Join(home, "shop"), 160, 45,
		"HOME="+home, "XDG_STATE_HOME="+filepath.Join(home, "state"), "XDG_CONFIG_HOME="+filepath.Join(home, "config"))
	term.Shows("the lab is deployed")
	term.Press("\x0c") // ^L, because the message about the lab covers the position until the next key
	term.Shows("main.graph │ model.instances", "instance of VM {", "Ln 4 Col 24")
	term.Press("\x10") // ^P
	term.Press(">settings")
	term.Shows("Settings")
	term.Press("\r")
	term.Shows("wrap = on")
	term.Escape()
	term.Hides("wrap = on")
	term.Quit()
}
