//go:build e2e

package cli

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/deployment"
)

// A user pushes to hosts by keys alone, in the smallest usual terminal: pushes, leaves, returns, changes a file,
// removes everything.
func TestPushByKeys(t *testing.T) {
	parallel(t, busy)
	p := newStaging(t, 1)
	p.serveOn(t, 4)
	p.record(t)
	start := filepath.Join(p.dir, "graph", "Db", "scripts", "start.sh")
	text, err := os.ReadFile(start)
	if err != nil {
		t.Fatal(err)
	}
	clitest.Write(t, start, string(text)+"until [ -e /tmp/go ]; do sleep 0.1; done\n")

	term := p.workbench(t, p.dir, "● staging")
	term.Press("\r")
	term.Shows("In progress", " 3/6", "◐ + create machine /db", "running recipes: /db ")
	for _, address := range p.Addresses {
		p.Run(t, address, "touch /tmp/go")
	}
	term.Shows("Done: everything is started", "● + create machine /web2")
	p.onceOnly(t, "/db/data", "/web1/site", "/web2/site")
	term.Press("\x11") // ^Q
	term.Shows("Keep the machines running")
	term.Press("k")
	term.Ends()
	p.roboconf(t, "6 of 6 started", "status", deployment.In(p.dir, "staging"))

	term = clitest.Open(t, p.program, p.dir, 80, 24, p.env...)
	term.Shows("●6/6", "the deployment is up to date") // it returns to Deploy
	term.Press("\x0f")                                 // ^O
	term.Press("model.instances\r")
	term.Shows("count: 2;")
	term.Press("\x07") // ^G
	term.Press("10\r")
	term.Shows("Ln 10 ")
	term.Press("\x1b[F\x1b[D\x7f3") // End, Left, Backspace
	term.Shows("count: 3;")
	applies(t, term, "add instance /web3", "y", "●8/8")
	p.onceOnly(t, "/db/data", "/web1/site", "/web2/site", "/web3/site")
	term.Press("\x1a\x1a") // ^Z: what was typed, then what was deleted
	term.Shows("count: 2;")
	applies(t, term, "undeploy /web3", "staging\r", "●6/6")

	term.Press("\x1b[15;2~") // Shift+F5
	destroys(term, "3 machines will be removed")
	term.Quit()
	p.CheckNoLeftovers(t)
}

// destroys answers the question of Shift+F5 so that staging is destroyed.
func destroys(term clitest.Terminal, losses string) {
	term.Shows("Close staging?")
	term.Press("x")
	term.Shows(losses)
	term.Press("staging\r")
	term.Shows("is undeployed")
}

// workbench opens the application in a folder, and selects its environment in the Deploy view, which must show a
// text. The program gives hosts only three seconds to answer, so a busy machine may need another try.
func (p *staging) workbench(t *testing.T, dir, want string) (term clitest.Terminal) {
	t.Helper()

	wait.Until(t, "an environment that is ready", func() error {
		term = clitest.Open(t, p.program, dir, 80, 24, p.env...)
		term.Press("\x0b3") // ^K 3
		term.Shows("staging: " + p.Addresses[0])
		term.Press("\x1b[F\x1b[A") // End, Up: the last row adds an environment

		answered := func(screen string) bool {
			return strings.Contains(screen, want) || strings.Contains(screen, "Requirements") ||
				strings.Contains(screen, "Cannot tell whether it is deployed")
		}

		if err := term.Wait(clitest.Context(t), answered); err != nil {
			return wait.Stop(err)
		}

		if strings.Contains(term.Text(), want) {
			return nil
		}

		defer term.Quit()

		return errors.New(term.Text())
	})

	return term
}

// applies applies the text of the editor, after the plan was shown and confirmed: a step on an instance, and one that
// follows from it.
func applies(t *testing.T, term clitest.Terminal, step, confirm, then string) {
	t.Helper()

	term.Press("\x1b[15~e") // F5, then the plan
	term.Shows("Save these files, then show the plan?")
	term.Press("y")
	term.Shows(step, "Do this in")
	term.Press(confirm)
	term.Shows("applied 2 steps", then)
}
