package tui_test

import (
	"errors"
	"path/filepath"
	"testing"

	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/tui"
)

// sitInPreview starts a preview build on a copy of the lamp.
func sitInPreview(t *testing.T, reopen func(dir string) error) *driver {
	t.Helper()

	dir := filepath.Join(t.TempDir(), "lamp")
	copySample(t, "lamp", dir)

	group := &workspace.Group{}
	ws, err := group.Add(dir)
	if err != nil {
		t.Fatal(err)
	}

	p := &driver{t: t, dir: dir, ws: ws}
	p.Driver = drive(t, 80, 24, tui.Config{Workspace: ws, Group: group, Getenv: getenv(), Reopen: reopen}, &p.m)

	return p
}

func TestPromotionInAPreviewReopensTheWorkbench(t *testing.T) {
	reopened := ""
	p := sitInPreview(t, func(dir string) error {
		reopened = dir
		return nil
	})

	p.Type("# mine\n")
	p.command(">", "Deploy: promote")
	p.See("Promotion needs the complete program")

	p.Keys("r")
	p.See("Not everything is saved")

	p.Keys("esc")
	if p.Ended || reopened != "" {
		t.Fatalf("after a cancelled quit: ended %v, reopened %q", p.Ended, reopened)
	}

	p.command(">", "Deploy: promote")
	p.Keys("r", "s")
	if !p.Ended || reopened != p.ws.Dir() {
		t.Errorf("ended %v and reopened %q, want true and %q", p.Ended, reopened, p.ws.Dir())
	}
	if saved := p.read(mainGraph); saved != p.text(mainGraph) {
		t.Errorf("the typed text was not saved:\n%s", saved)
	}
}

func TestPreviewStaysOpenIfItCannotReopen(t *testing.T) {
	p := sitInPreview(t, func(string) error { return errors.New("the disk is full") })

	p.command(">", "Deploy: promote")
	p.Keys("r")

	p.See("the disk is full")
	if p.Ended {
		t.Error("the workbench has quit")
	}
}
