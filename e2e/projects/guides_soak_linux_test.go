//go:build e2e && soak

package projects

import (
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/roboconf/workbench/e2e/hosttest"
	"github.com/roboconf/workbench/internal/testing/manualtest"
)

func TestLongGuidesInALab(t *testing.T) {
	t.Parallel()
	p := newSource(t, "notes", manualtest.TutorialFiles(t))
	shell := p.shell()
	p.generate()
	shell.After("roboconf up", p.up())
	p.typeInLab(t, shell, manualtest.Guides(t, manualtest.SoakLab))
}

func TestGuidesInAnEmptyFolder(t *testing.T) {
	t.Parallel()

	for _, page := range manualtest.Guides(t, manualtest.Empty) {
		t.Run(page.Name, func(t *testing.T) {
			p := newEmptyProject(t, "shop")
			shell := p.shell()
			shell.Actual["8000:80"] = fmt.Sprint(p.port, ":80")
			shell.Actual["website"] = filepath.Base(p.dir)
			t.Cleanup(func() {
				created, _ := filepath.Glob(filepath.Join(p.dir, "*", "descriptor")) // the pattern is valid
				for _, descriptor := range created {
					p.try("roboconf", "down", "--volumes", filepath.Dir(descriptor))
				}
			})

			shell.Type(t, page)
		})
	}
}

// https.md creates the environment, team.md opens its port for login.md and ci.md, and restore.md moves it to another
// server.
func TestGuidesOnAServer(t *testing.T) {
	t.Parallel()

	b := newBed(t)
	shell := b.shell()
	key := ""
	enter := func() {
		b.enter(shell, b.tools)
		shell.Env = append(shell.Env, "NO_PROXY="+b.server, "no_proxy="+b.server)
	}

	enter()

	maps.Copy(shell.Actual, map[string]string{
		"me@": hosttest.ServerAccount + "@", "notes.example.org": "notes.test",
		"server.example.org": b.server, "vault.example.org": b.other,
	})

	b.point("notes.test", b.server, b.server, b.other)

	shell.Before = func(command string) {
		if command == "roboconf backup restore -e prod" {
			b.loseServer(key)
			enter()
		}
	}

	shell.After = func(command, output string) {
		switch {
		case strings.HasPrefix(command, "roboconf env add prod"):
			b.useAuthority(b.project)
		case strings.HasPrefix(command, "roboconf backup key"):
			key = backupKey.FindString(output)
		case strings.HasPrefix(command, "roboconf token add"):
			token := regexp.MustCompile(`rbc_\w+`).FindString(output)
			shell.Answers["the token"] = token
			shell.Actual["$TOKEN"] = token
			shell.Actual["sha256:9f2c…"] = regexp.MustCompile(`sha256:\w+`).FindString(output)
		}
	}

	for i, page := range manualtest.Guides(t, manualtest.Server, "https", "team", "login", "ci") {
		if !shell.Type(t, page) && i == 0 {
			return
		}
		b.expect(b.curl("notes.test"), "^Notes: ")
	}
}
