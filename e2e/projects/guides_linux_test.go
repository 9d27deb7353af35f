//go:build e2e

package projects

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/testing/manualtest"
)

// The commands of the guides work as typed, in a lab that projects.md starts and running.md removes.
func TestGuidesInALab(t *testing.T) {
	t.Parallel()

	p := newSource(t, "notes", manualtest.TutorialFiles(t))
	shell := p.shell()
	pages := manualtest.Guides(t, manualtest.Lab, "projects", "running")
	if shell.Type(t, pages[0]) {
		p.typeInLab(t, shell, pages[2:])

		// The last page shows a status without the automatic restart that an earlier page has caused.
		p.run("roboconf", "restart", "web")
		shell.Type(t, pages[1])
	}
}

// typeInLab types pages in a running lab. Each page finds the same files, and a lab that runs them.
func (p *project) typeInLab(t *testing.T, shell *manualtest.Shell, pages []manualtest.Page) {
	p.run("git", "add", ".")

	for _, page := range pages {
		t.Run(page.Name, func(t *testing.T) { shell.Type(t, page) })
		if p.run("git", "ls-files", "--modified", "--others", "--exclude-standard") != "" {
			p.run("git", "checkout", ".")
			p.run("git", "clean", "-fd")
			p.up()
		}
	}
}

var printedAddress = regexp.MustCompile(`http://127\.0\.0\.1:(\d+)`)

// shell returns a terminal in the project. The port 8000 of a page stands for the one that up has printed.
func (p *project) shell() *manualtest.Shell {
	e2e.Curl.Require(p.t)
	chat := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	p.t.Cleanup(chat.Close)

	shell := &manualtest.Shell{
		// Pages show what a terminal gets. In a pipe, status needs a flag for that, and logs has a longer prefix.
		Actual:  map[string]string{"roboconf status": "roboconf status --services", "web | [": "… /web…/web… run | ["},
		Answers: map[string]string{"the value": "sesame", "the URL of the webhook": chat.URL},
	}

	// The name of the example is also that of its table, so it is only replaced in these phrases.
	for _, phrase := range []string{
		"notes, from", "notes locally", "notes (local)", "notes (prod)", "notes v", "notes is not", "notes keeps",
		"notes are running", "notes has no", "removed notes.", "notes-postgresql", "Capacity of notes",
		"notes: changes", "notes to prod", "notes@prod", "notes (staging)", "notes to staging", "notes in staging",
	} {
		shell.Actual[phrase] = strings.Replace(phrase, "notes", filepath.Base(p.dir), 1)
	}

	shell.After = func(command, output string) {
		if found := printedAddress.FindStringSubmatch(output); found != nil &&
			strings.HasPrefix(command, "roboconf up") {
			shell.Actual["localhost:8000"] = "localhost:" + found[1]

			// Elsewhere, as in a health check, this address means the port inside the container.
			shell.Actual["at http://127.0.0.1:8000"] = "at " + found[0]
			shell.Actual["\nhttp://127.0.0.1:8000"] = "\n" + found[0]
		}
	}

	p.enter(shell)
	return shell
}

// enter gives a shell the folder and the variables of the project, with some more folders of programs.
func (p *project) enter(shell *manualtest.Shell, path ...string) {
	path = append(path, filepath.Dir(e2e.Program(p.t, "roboconf")), os.Getenv("PATH"))
	shell.Dir = p.dir
	shell.Env = append(slices.Clip(p.environ), "PATH="+strings.Join(path, ":"))

	// Pages show the output that users get by default, with its Unicode marks.
	shell.Env = append(shell.Env, "ROBOCONF_EVENTS=", "LC_ALL=C.UTF-8")
}
