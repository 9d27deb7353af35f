package tui_test

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/testing/golden"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/tui"
)

// talk records typed lines and the output, in order.
type talk struct {
	mu    sync.Mutex
	lines []string // lines still to be typed
	text  bytes.Buffer
}

func (t *talk) Write(p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.text.Write(p)
}

// Read returns one line.
func (t *talk) Read(p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()

	if len(t.lines) == 0 {
		return 0, io.EOF
	}

	line := t.lines[0] + "\n"
	t.lines = t.lines[1:]
	t.text.WriteString("> " + line)

	return copy(p, line), nil
}

// speak types lines into a terminal without a screen, with a copy of a sample, and returns the whole output.
func speak(t *testing.T, sample, lang string, lines ...string) (said, dir string) {
	t.Helper()

	dir = filepath.Join(t.TempDir(), sample)
	copySample(t, sample, dir)

	group := &workspace.Group{}
	ws, err := group.Add(dir)
	if err != nil {
		t.Fatal(err)
	}

	talk := &talk{lines: lines}
	clock := time.Date(2026, 1, 1, 9, 0, 0, 0, time.UTC)
	cfg := tui.Config{
		Workspace: ws, Group: group, Seed: 1, Getenv: getenv(), Language: diag.ParseLanguage(lang),
		Now: func() time.Time { return clock }, Watch: func(*workspace.Workspace) tea.Cmd { return nil },
	}

	if err := tui.RunPlain(t.Context(), cfg, talk, talk, false); err != nil {
		t.Fatal(err)
	}

	return strings.ReplaceAll(talk.text.String(), dir, "/"+sample), dir
}

// The plain mode supports the whole work, for users of screen readers and for scripts: run, explain, inject and end
// faults, edit, save.
func TestPlainStory(t *testing.T) {
	said, dir := speak(t, "lamp", "en",
		"help", "simulate", "status", "why mysql", "break back k",
		"status", "events heartbeat", "break back h", "status",
		"open graph/main.graph:9", "line 11 facets: servr;", "problems",
		"editor.undo", "problems", "line 1 # Mine", "save",
		"stat", "start nobody", "files", "quit")

	golden.Equal(t, "plain/lamp.txt", []byte(said))
	text, err := os.ReadFile(filepath.Join(dir, "graph", "main.graph"))
	if err != nil || !strings.HasPrefix(string(text), "# Mine\n") {
		t.Errorf("%v, the file says:\n%s", err, text)
	}
}

func TestPlainStoryInFrench(t *testing.T) {
	said, _ := speak(t, "hello", "fr", "aide", "simuler", "état", "pourquoi server", "problemes", "quitter")
	golden.Equal(t, "plain/hello-fr.txt", []byte(said))
}

// At the end of the input, files with unsaved changes are listed.
func TestPlainNamesWhatIsLost(t *testing.T) {
	said, _ := speak(t, "hello", "en", "open", "line 1 # Mine")
	if !strings.HasSuffix(said, "Not saved, so lost: graph/main.graph\n") {
		t.Errorf("it ends with:\n%s", said)
	}
}

// Every text file can be changed, also those that are not part of the model, such as recipes.
func TestPlainChangesRecipes(t *testing.T) {
	said, dir := speak(t, "lamp", "en", "open graph/GuestBook/scripts/start.sh", "line 3 set -eux", "save", "quit")
	text, err := os.ReadFile(filepath.Join(dir, "graph", "GuestBook", "scripts", "start.sh"))
	if err != nil || !strings.Contains(string(text), "\nset -eux\n. ./settings.sh\n") {
		t.Errorf("%v, the file says:\n%s\nthe terminal:\n%s", err, text, said)
	}
}

// The topology is described in words, because boxes and lines are useless in a screen reader.
func TestPlainTellsThePicture(t *testing.T) {
	said, _ := speak(t, "lamp", "en", "read topology")
	const needs = "tomcat x2; needs mysql; needed by haproxy\n"
	if !strings.Contains(said, needs) || strings.ContainsAny(said, "┌│") {
		t.Errorf("it says:\n%s", said)
	}
}
