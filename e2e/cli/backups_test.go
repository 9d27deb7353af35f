//go:build e2e

package cli

import (
	"os"
	"slices"
	"testing"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/testing/manualtest"
	"github.com/roboconf/workbench/runtime/api/feed/feedtest"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// The files and commands of docs/guides/backup-recipes.md work as typed: what was saved is back on a new machine.
func TestPageOfBackups(t *testing.T) {
	parallel(t, busy)

	e2e.Docker.Require(t)
	const loss = "roboconf fault destroy /back"
	dir := t.TempDir()
	u := newUser(t)
	u.removesAtEnd(t, dir)
	var events *feedtest.Log

	shell := manualtest.Shell{Dir: dir}
	shell.Env = slices.Concat(os.Environ(), []string{"LC_ALL=C.UTF-8", "PATH=" + pathWith(t, "roboconf")}, u.env)
	shell.Env = append(shell.Env, "ROBOCONF_EVENTS=") // the page shows the default output
	shell.Before = func(command string) {
		if command == loss {
			folder, status := u.managed(t, dir)
			events = follow(t, folder, status.Revision)
			events.Expect("/back")
		}
	}

	shell.After = func(command, _ string) {
		if command == loss {
			events.For(t, 0, "the backup on a new machine", reaches("/back/db/backup", lifecycle.DeployedStarted))
		}
	}

	for _, page := range manualtest.Guides(t, manualtest.Repair) {
		shell.Type(t, page)
	}

	if events == nil {
		t.Errorf("the page has not run %q", loss)
	}
}
