//go:build e2e && soak

package projects

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/testing/wait"
)

// workingDay is a developer with a Vite front end, an API in TypeScript, PostgreSQL and a browser.
type workingDay struct {
	*bed
	watch *watchingLab
	tab   *tab
}

func TestWorkingDay(t *testing.T) {
	t.Parallel()

	d := &workingDay{bed: newBedBeforeInit(t, nil)}
	d.must(os.RemoveAll(filepath.Join(d.dir, "packages")))
	d.must(os.Remove(filepath.Join(d.dir, ".gitignore")))
	d.must(os.Remove(filepath.Join(d.dir, ".env.local")))
	d.must(os.CopyFS(d.dir, os.DirFS(filepath.Join("testdata", "day"))))
	d.generate()
	d.commit("the application")

	d.begin()
	d.editPage()
	d.editAPI()
	d.addDependencyAndMigration()
	d.runTests()
	d.changeBranch()
	d.deploy()
	d.returnToProduction()
}

func (d *workingDay) begin() {
	d.watch = d.startWatch()
	d.tab = openTab(d.t, d.labURL())
	d.tab.until(`document.body?.dataset.mode === "development"`)

	d.tab.do(`document.querySelector("input").value = "milk"; document.querySelector("button").click()`)
	d.tab.until(`document.querySelector("li")?.textContent === "milk"`)
}

// editPage checks that a save updates the page without a reload, and leaves the API alone.
func (d *workingDay) editPage() {
	d.tab.do(`document.querySelector("input").value = "half a note"`)
	d.watch.after(func() { d.replace("client/src/title.js", "Notes", "Shopping") },
		`^saved client/src/title\.js: left to the auto-reloader of client$`)

	d.tab.until(`document.querySelector("h1").textContent === "Shopping"`)
	d.tab.until(`document.querySelector("input").value === "half a note"`)
}

func (d *workingDay) editAPI() {
	before := d.containers()
	d.watch.after(func() { d.replace("server/src/index.ts", `"one"`, `"two"`) },
		`^saved server/src/index\.ts: left to the auto-reloader of server$`)

	d.awaitText("/api/version", "two")
	d.expect(d.containers(), "^"+before+"$")
	d.tab.until(`document.querySelector("input").value === "half a note"`)
	d.commit("a title")
}

func (d *workingDay) addDependencyAndMigration() {
	d.run("git", "switch", "--quiet", "--create", "done")

	d.watch.after(func() { d.replace("server/package.json", `"express"`, `"ms": "2.1.3", "express"`) },
		`^saved server/package\.json: released`)
	d.replace("server/src/index.ts", `(?s)^(.*)"two"`, "import ms from \"ms\";\n${1}ms(60000)")
	d.awaitText("/api/version", "1m")

	d.watch.after(func() {
		d.write("server/migrations/1700000000002_done.sql", "ALTER TABLE notes ADD done boolean DEFAULT false;\n")
	}, `^saved server/migrations/.*: ran server-release`)
	d.awaitText("/api/notes", `[{"id":1,"text":"milk","done":false}]`)
	d.commit("done")
}

// runTests checks that the tests see the current files, and that they delete only the rows of their own database.
func (d *workingDay) runTests() {
	d.expect(d.run("roboconf", "test", "--lab"), "the page has a title", "the table can be emptied",
		"Tests passed: (client, server|server, client)")
	d.expect(d.get("/api/notes"), "milk")

	d.replace("server/src/db.test.ts", "rowCount, 0", "rowCount, 7")
	d.expectExit(1, "Tests failed: server", "test", "server")
	d.expect(d.run("roboconf", "test", "server", "--", "--test-name-pattern=another"), "Tests passed: server")
	d.run("git", "checkout", "--quiet", ".")
}

// changeBranch leaves the branch with the migration, which the database has already got, and then merges it.
func (d *workingDay) changeBranch() {
	from := d.watch.lines.Revision()
	d.watch.after(func() { d.run("git", "switch", "--quiet", "-") }, `^(saved|deleted) .*: released`)

	said := strings.Join(strings.Fields(strings.Join(d.watch.lines.Since(from), " ")), " ")
	d.expect(said, `server/migrations/1700000000002_done\.sql, which is gone`, "the database is ahead of the code")
	if strings.Contains(said, "saved server/migrations/") {
		d.t.Errorf("a deleted file is called saved: %s", said)
	}

	d.awaitText("/api/version", "two")
	d.expect(d.get("/api/notes"), "milk")

	d.watch.after(func() { d.run("git", "merge", "--quiet", "done") }, `^saved .*: released`)
	d.awaitText("/api/version", "1m")
}

// deploy checks that a server gets the production build, although the lab is in development mode.
func (d *workingDay) deploy() {
	d.addProd(d.project, "notes.test")
	d.run("roboconf", "deploy", "-e", "prod", "--yes")

	d.expect(d.curl("notes.test"), `src="/assets/index-`)
	d.on(d.server, `for c in $(docker ps -q); do ! docker exec "$c" test -e /app/node_modules/.bin/tsx || exit; done`)
}

func (d *workingDay) returnToProduction() {
	d.watch.stop()
	d.run("roboconf", "up", "-d")

	d.expect(d.get("/"), `src="/assets/index-`)
	d.expect(d.get("/api/notes"), "milk")
	d.expectExit(1, "", "exec", "server", "test", "-e", "node_modules/.bin/tsx")
	d.expect(d.run("roboconf", "test", "client"), "Tests passed: client")
}

// containers returns the IDs of the containers of the lab.
func (d *workingDay) containers() string {
	return d.run("docker", "ps", "--quiet", "--filter", "name=^"+filepath.Base(d.dir)+"-")
}

// awaitText waits until a page of the lab has a text.
func (p *project) awaitText(path, want string) {
	p.t.Helper()
	wait.Until(p.t, path+" is "+want, func() error {
		text, err := p.request(path)
		if err == nil && !strings.Contains(text, want) {
			return fmt.Errorf("it is %s", text)
		}

		return err
	})
}
