package tui_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/editor/autosave"
	"github.com/roboconf/workbench/tui/tuitest"
)

// shelved returns functions that start programs with a common store of unsaved text.
func shelved(t testing.TB) (open func(dir string) *driver, shelf func() *autosave.Store, state string) {
	state = filepath.Join(t.TempDir(), "unsaved")
	var last *autosave.Store
	return func(dir string) *driver {
		last = autosave.Open(state, func() time.Time { return tuitest.Begin })
		return sitWith(t, dir, 100, 30, last)
	}, func() *autosave.Store { return last }, state
}

func inside(t testing.TB, dir string) int {
	t.Helper()
	all, err := os.ReadDir(dir)
	if err != nil && !os.IsNotExist(err) {
		t.Fatal(err)
	}
	return len(all)
}

// Text that was typed shortly before the program died is offered at the next start, and can be previewed and restored
// (product requirement 5.4).
func TestUnsavedTextOutlivesTheProgram(t *testing.T) {
	open, shelf, state := shelved(t)
	dir := filepath.Join(t.TempDir(), "lamp")
	copySample(t, "lamp", dir)
	p := open(dir)
	p.Miss("Unsaved text")
	p.goTo(mainGraph, "# The way in.")
	p.Type("# typed before the end ")
	p.Advance(2 * time.Second)
	if err := shelf().Close(); err != nil { // as when the process dies
		t.Fatal(err)
	}

	p = open(dir)
	p.See("Unsaved text of an earlier time", "graph/main.graph", "2026-01-01 09:00:00", "Restore it", "Delete it")
	p.frame("lost-1-offer")
	p.Keys("esc")
	p.command(">", "Unsaved text of an earlier time")
	p.Keys("l")
	p.See("+ # typed before the end # The way in.", "- # The way in.", "lines: +1 -1")
	p.frame("lost-2-look")
	p.Keys("t")
	p.See("# typed before the end # The way in.", "unsaved", "The unsaved text is back")
	p.Advance(2 * time.Second)
	if n := inside(t, state); n != 2 { // the text of this process and its lock
		t.Errorf("%d files are kept", n)
	}
	p.Keys("ctrl+s")
	p.Advance(2 * time.Second)
	if !strings.Contains(p.read(mainGraph), "# typed before the end") || inside(t, state) != 1 {
		t.Errorf("saved, yet %d files are kept", inside(t, state))
	}
	if err := shelf().DiscardAndClose(); err != nil || inside(t, state) != 0 {
		t.Errorf("left: %v, %d files are kept", err, inside(t, state))
	}
}

// Discarded text is deleted. Restored text is merged with changes that were made in the meantime.
func TestLostTextIsDroppedOrMerged(t *testing.T) {
	open, shelf, state := shelved(t)
	dir := filepath.Join(t.TempDir(), "lamp")
	copySample(t, "lamp", dir)
	lose := func(typed string) *driver {
		p := open(dir)
		p.goTo(mainGraph, "# The way in.")
		p.Type(typed)
		p.Advance(2 * time.Second)
		if err := shelf().Close(); err != nil {
			t.Fatal(err)
		}

		return p
	}

	lose("dropped ")
	p := open(dir)
	p.Keys("d")
	p.See("The unsaved text is dropped.")
	if inside(t, state) != 0 {
		t.Errorf("%d files are kept", inside(t, state))
	}

	p = lose("# merged ")
	p.write(mainGraph, strings.Replace(p.read(mainGraph), "port = 8080", "port = 9090", 1))

	p = open(dir)
	p.Keys("t")
	if got := p.text(mainGraph); !strings.Contains(got, "# merged # The way in.") ||
		!strings.Contains(got, "port = 9090") {
		t.Errorf("merged:\n%s", got)
	}
}
