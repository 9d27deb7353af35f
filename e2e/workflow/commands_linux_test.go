//go:build e2e

package workflow

import (
	"errors"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/testing/clitest"
)

// commands is a user who types roboconf up, deploy and rollback in a terminal.
type commands struct {
	t       *testing.T
	project *project
	term    clitest.Terminal

	answered   int // the number of questions so far
	isWatching bool
}

func newCommands(t *testing.T, p *project) client { return &commands{t: t, project: p} }

func (c *commands) begin(rollBack int) {
	switch p := c.project; {
	case rollBack != 0:
		c.term = p.inTerminal(p.selected("rollback", strconv.Itoa(rollBack))...)
	case p.environment != "":
		c.term = p.inTerminal("deploy")
	case p.isDeployed:
		c.term = p.inTerminal("up", "-d")
	default:
		c.term = p.inTerminal("up", "-d", "--machines", "processes", "--recipes", p.recipes)
	}
}

// watch starts up --watch. It first applies the files, so they must be those of the current release.
func (c *commands) watch() {
	c.term = c.project.inTerminal("up", "--watch")
	c.term.Shows("Watching for changes.")
	c.isWatching = true
}

var promptPattern = regexp.MustCompile(`.*(\[y/N\]|To confirm, type \w+:)`)

func (c *commands) expect(r reply) {
	var prompts []string
	err := c.term.Wait(clitest.Context(c.t), func(screen string) bool {
		prompts = promptPattern.FindAllString(screen, -1)
		return len(prompts) > c.answered
	})
	if err != nil {
		c.t.Fatalf("waiting for a question: %v", err)
	}

	asked := asksYes
	if prompt := prompts[c.answered]; strings.HasPrefix(prompt, "Allow ") {
		asked = asksTrust
	} else if strings.Contains(prompt, "To confirm") {
		asked = asksName
	}

	if screen := c.term.Text(); asked != r.to || strings.Contains(screen, "new plan") != r.isNewPlan {
		c.t.Fatalf("want the question %+v:\n%s", r, screen)
	}
}

func (c *commands) answer(r reply) {
	c.answered++

	switch {
	case r.declines:
		c.term.Press("n\r")
	case r.to == asksName:
		c.term.Press(c.project.environment + "\r")
	default:
		c.term.Press("y\r")
	}
}

func (c *commands) finish(e ending) {
	err := c.term.End(clitest.Context(c.t))
	screen := c.term.Text()

	_, hasFailed := errors.AsType[*exec.ExitError](err)
	if (err != nil && !hasFailed) || hasFailed != (e == declined || e == failed) {
		c.t.Fatalf("the command has ended with %v:\n%s", err, screen)
	}

	if strings.Contains(screen, "is up to date") != (e == unchanged) ||
		strings.Contains(screen, "Update failed; rolled back") != (e == failed) {
		c.t.Fatalf("the command reports another ending than %d:\n%s", e, screen)
	}
}

func (c *commands) leave() {
	if c.isWatching {
		c.term.Press("\x03") // Ctrl-C
		c.term.Ends()
	}
}
