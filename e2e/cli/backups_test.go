//go:build e2e

package cli

import (
	"context"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/testenv"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// The files and commands of docs/backups.md work as typed: what was saved is there again on a new machine.
func TestPageOfBackups(t *testing.T) {
	t.Parallel()
	e2e.Docker.Require(t)
	page, err := os.ReadFile(testenv.Path(t, "docs", "backups.md"))
	if err != nil {
		t.Fatal(err)
	}
	dir, u := t.TempDir(), newUser(t)
	for _, file := range regexp.MustCompile("(?s)`([^`\n]+)`:\n\n```\\w*\n(.*?)```").FindAllSubmatch(page, -1) {
		name := filepath.Join(dir, string(file[1]))
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, file[2], 0o644); err != nil {
			t.Fatal(err)
		}
	}
	t.Cleanup(func() { // after a failure; otherwise the page has removed everything
		_ = u.commandIn(context.WithoutCancel(t.Context()), "down", "--volumes", dir).Run()
	})
	typed := func(line string) string {
		shell := *u
		shell.program, shell.env = "sh", append([]string{"PATH=" + pathWith(t, "roboconf")}, u.env...)
		return shell.roboconfIn(t, dir, "", "-c", line)
	}
	blocks := regexp.MustCompile("(?s)```console\n(.*?)\n```").FindAllStringSubmatch(string(page), -1)
	if len(blocks) != 2 {
		t.Fatalf("the page has %d blocks of commands, not one before and one after the repair", len(blocks))
	}
	lines, said := strings.Split(blocks[0][1], "\n"), ""
	for _, line := range lines[:len(lines)-1] {
		said = typed(line)
	}
	if !strings.Contains(said, "command backup, run by user") {
		t.Errorf("the history lacks the backup:\n%s", said)
	}
	folder, status := u.managed(t, dir)
	events := follow(t, folder, status.Revision)
	events.Expect("/back")
	typed(lines[len(lines)-1])
	events.For(t, 0, "the backup on a new machine", reaches("/back/db/backup", lifecycle.DeployedStarted))

	said = ""
	for line := range strings.Lines(blocks[1][1]) {
		said += typed(line)
	}
	if !strings.HasPrefix(said, "precious\n") {
		t.Errorf("after the repair:\n%s", said)
	}
}
