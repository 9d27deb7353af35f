package clipboard

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

// A text is copied when a program of this host took it; one that refuses, as an old tmux does, counts as none.
func TestClip(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("PATH", dir+string(os.PathListSeparator)+"/usr/bin"+string(os.PathListSeparator)+"/bin")
	for _, name := range []string{"TMUX", "WAYLAND_DISPLAY", "DISPLAY", "WSL_DISTRO_NAME", "HOME"} {
		t.Setenv(name, "")
	}

	program := func(name, script string) {
		t.Helper()
		if err := os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\n"+script), 0o755); err != nil {
			t.Fatal(err)
		}
	}

	if err := Copy("x"); !errors.Is(err, errNoClipboard) {
		t.Errorf("copied to nowhere: %v", err)
	}

	t.Setenv("TMUX", "/tmp/tmux-0/default,1,0")
	program("tmux", "exit 1")
	if err := Copy("x"); !errors.Is(err, errNoClipboard) {
		t.Errorf("copied although tmux refused: %v", err)
	}

	program("tmux", `[ "$*" = "load-buffer -w -" ] && cat >`+filepath.Join(dir, "taken"))
	if err := Copy("two\nlines"); err != nil {
		t.Fatal(err)
	}

	if got, err := os.ReadFile(filepath.Join(dir, "taken")); err != nil || string(got) != "two\nlines" {
		t.Errorf("taken %q, %v", got, err)
	}
}
