//go:build e2e && soak

package projects

import (
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/e2e/hosttest"
	"github.com/roboconf/workbench/internal/testing/manualtest"
)

// firstDeploy is how pages show the first deployment to a server.
const firstDeploy = "roboconf deploy prod"

// serverGuides is the order of the guides on the server, each of which builds on the previous ones. team.md opens the
// port for login.md and ci.md, rollback.md makes the releases that history.md lists, and restore.md moves the
// application to another server.
var serverGuides = []string{
	"https", "plans", "team", "login", "ci", "backups", "rollback", "history", "migrations", "restore", "protection",
}

// The README takes the tutorial's project from init to HTTPS, and the guides then operate it.
func TestGuidesOnAServer(t *testing.T) {
	t.Parallel()

	r := newServerReader(t)

	// The test has no terminal in which it could approve the plan.
	r.shell.Actual[firstDeploy] = firstDeploy + " -y"
	if !r.shell.Type(t, serverSteps(t, "../README.md")) {
		return
	}

	delete(r.shell.Actual, firstDeploy)
	r.run("roboconf", "down", "--volumes")
	r.shell.Type(t, serverSteps(t, "targets/server.md"))

	for _, page := range manualtest.Guides(t, manualtest.Server, serverGuides...) {
		r.shell.Type(t, page)
		r.expect(r.curl("notes.test"), "^Notes: ")

		r.run("git", "checkout", "app.py")
		r.run("git", "clean", "--force")
	}
}

// serverSteps returns the steps of a page that run on the server. The path is relative to docs.
func serverSteps(t *testing.T, path string) manualtest.Page {
	page := manualtest.Read(t, path)[0]
	page.Steps = slices.DeleteFunc(page.Steps, func(s manualtest.Step) bool { return s.Bed != manualtest.Server })
	if len(page.Steps) == 0 {
		t.Fatalf("%s has no commands for the server", path)
	}

	return page
}

// serverReader follows the manual on a test server. It does what the pages describe in prose, and replaces their
// example values with the real ones.
type serverReader struct {
	*bed

	shell *manualtest.Shell
	key   string // of the backups
}

func newServerReader(t *testing.T) *serverReader {
	b := newBedBeforeInit(t, manualtest.TutorialFiles(t))
	b.point("notes.test", b.server, b.server, b.other)

	r := &serverReader{bed: b, shell: b.shell()}
	r.enterProject()
	r.shell.Recorded = map[string]string{}
	maps.Copy(r.shell.Actual, map[string]string{
		"me@": hosttest.ServerAccount + "@", "notes.example.org": "notes.test",
		"server.example.org": b.server, "vault.example.org": b.other,
	})

	noteLocalPort := r.shell.After
	r.shell.Before = r.before
	r.shell.After = func(command, output string) {
		noteLocalPort(command, output)
		r.after(command, output)
	}

	return r
}

// enterProject moves the shell into the current project. Its curl finds the domain on the current server, and trusts
// the test's certificate authority.
func (r *serverReader) enterProject() {
	settings := fmt.Sprintf("cacert = %s\nresolve = notes.test:80:%[2]s\nresolve = notes.test:443:%[2]s\n",
		r.tool("root.pem"), r.server)
	r.must(os.WriteFile(r.tool(".curlrc"), []byte(settings), 0o644))

	direct := r.server + ",notes.test"
	r.enter(r.shell, r.tools)
	r.shell.Env = append(r.shell.Env, "CURL_HOME="+r.tools, "NO_PROXY="+direct, "no_proxy="+direct)
}

func (r *serverReader) before(command string) {
	if command == "roboconf backup restore -e prod" {
		r.loseServer(r.key)
		r.enterProject()
	}
}

var (
	printedToken       = regexp.MustCompile(`rbc_token_\w+`)
	printedFingerprint = regexp.MustCompile(`sha256:\w+`)
	printedUser        = regexp.MustCompile(`\S+@\S+`)
)

func (r *serverReader) after(command, output string) {
	switch {
	case strings.HasPrefix(command, "roboconf env add prod"):
		r.shell.Recorded[command] = output
		r.useAuthority(r.project)
		r.commit("Add production")
	case command == firstDeploy:
		r.shell.Recorded[command] = output
	case strings.HasPrefix(command, "roboconf backup key"):
		r.key = backupKey.FindString(output)
		r.shell.Actual["S6K4KS2KTYF6WHDGSUG27MXU7E"] = r.key
	case strings.HasPrefix(command, "roboconf token add"):
		token := printedToken.FindString(output)
		r.shell.Answers["the token"] = token
		r.shell.Actual["$TOKEN"] = token
	case strings.HasPrefix(command, "roboconf logs --actions"):
		r.shell.Actual["ann@laptop"] = printedUser.FindString(output)
	case strings.Contains(output, "its certificate has the fingerprint"):
		r.shell.Actual["sha256:9f2c…"] = printedFingerprint.FindString(output)
	}
}
