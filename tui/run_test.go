package tui_test

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/editor/autosave"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/tui"
	"github.com/roboconf/workbench/tui/settings"
)

// After a panic, unsaved text is kept, and the user is told (product requirement 5.4).
func TestTypedTextOutlivesAPanic(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "lamp")
	state := t.TempDir()
	copySample(t, "lamp", dir)

	ws, err := workspace.Open(dir)
	if err != nil {
		t.Fatal(err)
	}

	in, keyboard, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer in.Close()
	defer keyboard.Close()

	if _, err := keyboard.WriteString("typed!"); err != nil {
		t.Fatal(err)
	}

	now := func() time.Time { return time.Date(2026, time.March, 4, 12, 0, 0, 0, time.UTC) }
	err = tui.Show(t.Context(), tui.Config{
		Workspace: ws, Autosave: autosave.Open(state, now), Getenv: getenv(),
		Preferences: map[string]string{settings.OpenName: "text"},
		Now: func() time.Time {
			if doc, _ := ws.Read(mainGraph); strings.HasPrefix(doc.Text, "typed") {
				panic("a mistake of ours")
			}
			return now()
		},
	}, struct{ io.Reader }{in}, io.Discard) // a plain reader: after a panic, Bubble Tea closes a file while it still reads it

	if err == nil || !strings.Contains(err.Error(), "open the folder again") {
		t.Errorf("the user is told %v", err)
	}

	again, err := workspace.Open(dir)
	if err != nil {
		t.Fatal(err)
	}

	lost, err := autosave.Open(state, now).LostDrafts(again)
	if err != nil || len(lost) != 1 || !strings.HasPrefix(lost[0].Texts[0].Text, "typed#") {
		t.Errorf("lost %v, %v", lost, err)
	}
}
