//go:build e2e

package workflow

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/runtime/api"
)

// workbench is a user who opens the workbench for each scenario, and presses its keys.
type workbench struct {
	t       *testing.T
	project *project
	term    clitest.Terminal

	// confirmsLab is set while the dialog is still to come with which F5 shows each plan for a lab. Its yes belongs to
	// the request, as typing roboconf up does.
	confirmsLab bool
}

func newWorkbench(t *testing.T, p *project) client { return &workbench{t: t, project: p} }

const (
	keyF5   = "\x1b[15~"
	keyDown = "\x1b[B"
	promote = "\x0b3" // ^K 3
)

// open starts the workbench, and waits until it shows the deployment, if there is one.
func (w *workbench) open(liveReload string) {
	settings := filepath.Join(w.project.home, "config", "roboconf", "settings")
	clitest.Write(w.t, settings, "session = fresh\nlive-reload = "+liveReload+"\n")

	w.term = w.project.inTerminal(".")
	w.term.Shows("main.graph")

	if w.project.isDeployed {
		w.await(`^.*●\d+/\d+`)
	}
}

// await waits until the screen matches a pattern, and returns the screen.
func (w *workbench) await(pattern string) (screen string) {
	w.t.Helper()

	wanted := regexp.MustCompile(pattern)
	err := w.term.Wait(clitest.Context(w.t), func(text string) bool {
		screen = text
		return wanted.MatchString(text)
	})
	if err != nil {
		w.t.Fatalf("waiting for %s: %v", pattern, err)
	}

	return screen
}

func (w *workbench) begin(rollBack int) {
	w.open("off")

	if rollBack != 0 {
		w.chooseRelease(rollBack)
		return
	}

	w.term.Press(keyF5)
	w.term.Shows("Simulate it: nothing")

	switch p := w.project; {
	case p.isDeployed:
		w.term.Press("e")
		w.confirmsLab = p.environment == ""
	case p.recipes == api.Run:
		w.term.Press("r")
	default:
		w.term.Press("p")
	}
}

// chooseRelease selects a release in the history, and asks for the rollback to it.
func (w *workbench) chooseRelease(number int) {
	var releases []api.Release
	if err := w.project.readJSON("releases", &releases); err != nil {
		w.t.Fatal(err)
	}

	w.term.Press(promote)
	w.term.Shows("h: what they change")
	w.term.Press("h")
	w.term.Shows("your saved files")

	// The list starts with the saved files, which the newest release follows.
	w.term.Press("\x1b[H" + strings.Repeat(keyDown, len(releases)-number+1) + "b")
	w.term.Shows(fmt.Sprintf("to release %d?", number))
}

func (w *workbench) watch() {
	w.open("on")
	w.await(`^.*live reload`)
}

const (
	dialogPattern = `y +Yes|type prod`
	outdatedNote  = "This is the new one."
)

func (w *workbench) expect(r reply) {
	w.confirmsLab = false

	if r.isNewPlan {
		w.term.Shows(outdatedNote)
	}

	screen := w.await(dialogPattern)

	asked := asksYes
	if strings.Contains(screen, "Trust it") {
		asked = asksTrust
	} else if strings.Contains(screen, "type prod") {
		asked = asksName
	}

	if asked != r.to {
		w.t.Fatalf("want the question %+v:\n%s", r, screen)
	}
}

func (w *workbench) answer(r reply) {
	switch {
	case r.declines:
		w.term.Escape()
	case r.to == asksName:
		w.term.Press(w.project.environment + "\r")
	default:
		w.term.Press("y")
	}
}

func (w *workbench) finish(e ending) {
	if w.confirmsLab && e != unchanged {
		w.expect(reply{to: asksYes})
		w.answer(reply{to: asksYes})
	}

	switch e {
	case applied:
		w.await(`applied \d+ steps?`)
	case unchanged:
		w.term.Shows("everything is as the text says")
	case declined:
		w.term.Hides("y   Yes")
	case failed:
		w.await(`(?s)Not done: .*rolled back.*Esc: close`)
	}
}

func (w *workbench) leave() {
	if err := w.term.Process().Signal(syscall.SIGTERM); err != nil {
		w.t.Fatal(err)
	}

	w.term.Ends()
}
