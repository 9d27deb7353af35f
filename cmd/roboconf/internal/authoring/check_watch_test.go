package authoring

import (
	"context"
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach/reachtest"
	"github.com/roboconf/workbench/editor/watch"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/internal/testing/wait"
)

const (
	soundGraph  = "VM {\n\tinstaller: target;\n}\n"
	brokenGraph = "VM {\n\tinstaller: target\n\tchildren: Apache;\n}\n"
)

// watched is a folder that a program watches, as a user sees it.
type watched struct {
	t    *testing.T
	dir  string
	said clitest.Lines
	read wait.Revision // of the last line that until has returned
	done chan error
	quit context.CancelFunc
}

// startWatching runs check --watch on a folder. A nil channel stands for the real disk.
func startWatching(t *testing.T, graph string, scans <-chan watch.Rescan) *watched {
	t.Helper()

	w := &watched{t: t, done: make(chan error, 1)}
	w.dir = clitest.Folder(t, map[string]string{
		"descriptor/application.properties": "name = shop\nversion = 1.0\ndsl-id = roboconf-1.0\ngraph-entry-point = main.graph\n",
		"graph/main.graph":                  graph,
		"graph/VM/target.properties":        "id = shop\nname = shop\nhandler = docker\n",
	})

	ctx, quit := context.WithCancel(context.Background())
	w.quit = quit
	t.Cleanup(quit)

	s := cli.Streams{Out: &w.said, Err: &w.said}

	o := checkOptions{format: "text", level: "hint", watch: true}
	g, err := o.newChecker(ctx, []string{w.dir})
	if err != nil {
		t.Fatal(err)
	}

	go func() {
		if scans == nil {
			scans = g.Watch(ctx)
		}
		w.done <- o.watchAndReport(ctx, s, reachtest.Host(), g, scans)
		w.said.End(errors.New("the check has ended"))
	}()

	return w
}

// until reads what is printed up to a line with a text, and gives all of it.
func (w *watched) until(text string) string {
	w.t.Helper()
	from := w.read
	w.read = w.said.Containing(w.t, from, text)
	return strings.Join(w.said.Since(from)[:w.read-from], "\n")
}

// write replaces the graph at once: a look that is under way sees the old text or the new one, no half of it.
func (w *watched) write(graph string) {
	w.t.Helper()
	if err := workspace.ReplaceFile(filepath.Join(w.dir, "graph", "main.graph"), graph); err != nil {
		w.t.Fatal(err)
	}
}

// Each change is checked; the difference is said; nothing is printed when nothing differs. At the end the verdict is
// the last one.
func TestWatching(t *testing.T) {
	scans := make(chan watch.Rescan)
	w := startWatching(t, soundGraph, scans)
	w.until("watching for changes; press Ctrl-C to stop")

	w.write(brokenGraph)
	scans <- watch.Rescan{}
	if said := w.until("fixed 0, new "); !strings.Contains(said, "P_PROPERTY_ENDS_WITH_SEMI_COLON") {
		t.Errorf("it printed:\n%s", said)
	}
	scans <- watch.Rescan{Polling: "looks come every two seconds"} // nothing differs
	w.until("looks come every two seconds")
	w.write("# A machine.\n" + brokenGraph)
	scans <- watch.Rescan{Polling: "looks come every two seconds"}
	if said := w.until("same findings, in different places"); strings.Contains(said, "looks come") {
		t.Errorf("it said twice why changes are seen late:\n%s", said)
	}
	w.write(soundGraph)
	scans <- watch.Rescan{}
	w.until(", new 0")
	w.write(brokenGraph)
	scans <- watch.Rescan{}
	w.until("fixed 0, new ")
	w.quit()
	if err := <-w.done; err != cli.ErrProblems {
		t.Errorf("it ended with %v, want the bad news of the last check", err)
	}
}

// The same on the real disk; Ctrl-C while all is well is no failure.
func TestWatchingTheDisk(t *testing.T) {
	w := startWatching(t, brokenGraph, nil)
	if said := w.until("watching for changes; press Ctrl-C to stop"); !strings.Contains(said, "severe") {
		t.Errorf("it printed:\n%s", said)
	}

	w.write(soundGraph)
	w.until(", new 0")
	w.quit()
	if err := <-w.done; err != nil {
		t.Errorf("it ended with %v, want nothing: the last check was fine", err)
	}
}
