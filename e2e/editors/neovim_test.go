//go:build e2e

// Package editors tests the language server and its extensions with real editors.
package editors

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/testing/testenv"
	"github.com/roboconf/workbench/internal/testing/wait"
)

// lamp returns a copy of the sample.
func lamp(t *testing.T) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "lamp")
	if err := os.CopyFS(dir, os.DirFS(testenv.Path(t, "samples", "lamp"))); err != nil {
		t.Fatal(err)
	}
	return dir
}

// Neovim works with the built program: findings, a code action, completion, renaming across files and folders, and
// the layout of the text.
func TestNeovim(t *testing.T) {
	t.Parallel()

	nvim := e2e.Neovim.Require(t)
	program := e2e.Program(t, "roboconf")
	app := lamp(t)

	story, err := filepath.Abs("testdata/story.lua")
	if err != nil {
		t.Fatal(err)
	}

	home := t.TempDir()
	defer testenv.KeepLogs(t, home)

	said := filepath.Join(home, "said")
	ctx, cancel := context.WithTimeout(t.Context(), wait.Limit)
	defer cancel()

	cmd := exec.CommandContext(ctx, nvim, "--headless", "--clean", "-n", "-c", "luafile "+story)
	cmd.Env = append(os.Environ(), "HOME="+home, "XDG_STATE_HOME="+home, "XDG_CACHE_HOME="+home, "LC_ALL=C.UTF-8",
		"ROBOCONF="+program, "APP="+app, "SAID="+said)

	out, err := cmd.CombinedOutput()
	told, _ := os.ReadFile(said) // the output of the script up to a failure
	if err != nil || !strings.HasSuffix(string(told), "ended\n") {
		logged, _ := os.ReadFile(said + ".log")
		t.Fatalf("nvim: %v\n%s\nthe story:\n%s\nthe server:\n%s", err, out, told, logged)
	}

	t.Logf("%s", told)
	check := exec.Command(program, "check", app)
	if out, err := check.CombinedOutput(); err != nil {
		t.Errorf("what was left is not sound: %v\n%s", err, out)
	}
}

var luaBlock = regexp.MustCompile("(?s)```lua\n(.*?)```")

// The configuration in docs/editors/neovim.md attaches the server to a file that is opened.
func TestNeovimSetUpOfTheDocuments(t *testing.T) {
	t.Parallel()

	nvim := e2e.Neovim.Require(t)
	program := e2e.Program(t, "roboconf")
	app := lamp(t)
	home := t.TempDir()
	defer testenv.KeepLogs(t, home)

	page, err := os.ReadFile(testenv.Path(t, "docs", "editors", "neovim.md"))
	if err != nil {
		t.Fatal(err)
	}

	setUp := filepath.Join(home, "init.lua")
	if err := os.WriteFile(setUp, luaBlock.FindSubmatch(page)[1], 0o600); err != nil {
		t.Fatal(err)
	}

	graph := filepath.Join(app, "graph", "main.graph")
	if err := os.WriteFile(graph, []byte("VM {\n\tinstaller: target\n}\n"), 0o600); err != nil {
		t.Fatal(err)
	}

	ctx, cancel := context.WithTimeout(t.Context(), wait.Limit)
	defer cancel()

	cmd := exec.CommandContext(ctx, nvim, "--headless", "--clean", "-n", "-c", "luafile "+setUp, "-c", "edit "+graph,
		"-c", "lua if not vim.wait(20000, function() return #vim.diagnostic.get(0) > 0 end, 10) then vim.cmd('cquit 1') end",
		"-c", "qall!")
	cmd.Env = append(os.Environ(), "HOME="+home, "XDG_STATE_HOME="+home, "XDG_CACHE_HOME="+home, "LC_ALL=C.UTF-8",
		"PATH="+filepath.Dir(program)+string(filepath.ListSeparator)+os.Getenv("PATH"))
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("no findings come: %v\n%s", err, out)
	}
}
