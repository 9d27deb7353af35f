//go:build e2e && soak

package projects

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/testing/manualtest"
)

// The guide starts the application. Its pages then work in a browser, and both parts are updated under load.
func TestPartsAtOneAddress(t *testing.T) {
	t.Parallel()
	e2e.Git.Require(t)
	e2e.Images("nginx:stable").Require(t)

	p := newProject(t, "parts")
	p.run("git", "init", "--quiet")
	p.typeGuideOfParts()

	// The path of this page is also one of the server, which must only get the requests of scripts.
	tab := openTab(t, p.labURL()+"notes")
	tab.until(`document.querySelector("footer")?.textContent === "one" && document.body.dataset.live === "open"`)
	tab.do(`document.querySelector("input").value = "tea"; document.querySelector("button").click()`)
	tab.until(`document.querySelector("ul").textContent === "milktea"`)

	tab = openTab(t, p.labURL()+"notes/2/edit")
	tab.until(`document.querySelector("ul")?.textContent === "milktea"`)

	p.replace("backend/index.js", `"one"`, `"two"`)
	p.replace("frontend/index.html", "<h1>Notes", "<h1>Shopping")
	p.withVisitorOf([]string{"/", "/api/notes", "/version"}, func() { p.up() })

	p.expect(p.get("/version"), "^two$")
	p.expect(p.get("/"), "<h1>Shopping")

	p.replace("backend/index.js", "const server =", "app.use((_, response) => response.sendStatus(500));\nconst server =")
	p.withVisitorOf([]string{"/api/notes", "/version"}, func() {
		output, code := p.try("roboconf", "up", "-d")
		if code != 1 {
			t.Errorf("up exits with %d for a version that only answers with errors:\n%s", code, output)
		}
	})

	p.expect(p.get("/version"), "^two$")
}

// typeGuideOfParts types the section of the guide, and takes the port that up prints.
func (p *project) typeGuideOfParts() {
	shell := p.shell()
	shell.Actual["notes has 2"] = filepath.Base(p.dir) + " has 2"
	shell.After = func(_, output string) {
		if found := printedAddress.FindStringSubmatch(output); found != nil {
			shell.Actual["localhost:8080"] = "localhost:" + found[1]
			p.port, _ = strconv.Atoi(found[1]) // the pattern only matches digits
		}
	}

	if !shell.Type(p.t, manualtest.Guides(p.t, manualtest.Parts)[0]) {
		p.t.FailNow()
	}
}

func TestComposePagesThatCallLocalhostWorkOnAServer(t *testing.T) {
	t.Parallel()

	b := newBedBeforeInit(t, nil)
	apiPort := newEmptyProject(t, "port").port
	apiURL := fmt.Sprintf("http://localhost:%d/version", apiPort)

	for _, folder := range []string{"client", "api"} {
		b.must(os.Mkdir(filepath.Join(b.dir, folder), 0o755))
		b.write(folder+"/Dockerfile", "FROM busybox\nCOPY . /www\nCMD [\"httpd\", \"-f\", \"-p\", \"8000\", \"-h\", \"/www\"]\n")
	}

	b.write("api/version", "one")
	b.write("client/index.html", `<script>fetch("`+apiURL+`").then((r) => r.text()).then((t) => (document.title = t))</script>`)
	b.write("compose.yaml", fmt.Sprintf(`services:
  api: {build: api, init: true, ports: ["%d:8000"]}
  client: {build: client, init: true, ports: ["%d:8000"], depends_on: [api]}
`, apiPort, b.port))

	b.expect(b.run("roboconf", "init"), "Routes")
	b.commit("the model")

	b.up()
	openTab(t, b.labURL()).until(`document.title === "one"`)
	b.expect(b.run("curl", "-fsS", "--noproxy", "*", fmt.Sprintf("http://127.0.0.1:%d/version", apiPort)), "^one$")

	b.addProd(b.project, "notes.test")
	b.run("roboconf", "deploy", "-e", "prod", "--yes")
	b.expect(b.curl("notes.test"), `fetch\("https://notes.test/version"\)`)

	answer, err := b.visitor.Get("https://notes.test/version")
	b.must(err)
	defer answer.Body.Close()

	version, err := io.ReadAll(answer.Body)
	if err != nil || answer.StatusCode != http.StatusOK || string(version) != "one" {
		t.Errorf("the API answers %s, %q, %v", answer.Status, version, err)
	}
}
