//go:build e2e

package saves

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/testing/testenv"
)

const manifest = `{"name": "shop", "engines": {"node": "22"}, "scripts": {"start": "node server.js"}}`

// server returns a program that dies at once at SIGTERM, and nearly always has an open request under load.
func server(status int, page string) string {
	return fmt.Sprintf(`require("http").createServer((_, answer) => {
  setTimeout(() => answer.writeHead(%d).end(%q), 30);
}).listen(process.env.PORT);
`, status, page)
}

// slowServer takes 4 s for a PUT. Its page tells whether it has got one.
const slowServer = `let page = "idle";
require("http").createServer((request, answer) => {
  if (request.method != "PUT") return answer.end(page);
  page = "busy";
  setTimeout(() => answer.end("slow"), 4000);
}).listen(process.env.PORT);
`

// One lab serves both stories, because its start takes most of the time.
func TestErrorPagesAndRandomSaves(t *testing.T) {
	testenv.NoRetry(t)
	p := newProject(t)
	p.write("package.json", manifest)
	p.write("server.js", server(http.StatusInternalServerError, "first"))
	p.generate(2)
	p.saveAtRandom(p.showErrors("server.js"), 15)
}

// showErrors starts a project whose file answers "500 first", then mends and breaks it under live reload.
func (p project) showErrors(file string) *background {
	out, err := p.command("roboconf", "up", "--until", "started").CombinedOutput()
	if err == nil || !strings.Contains(string(out), " 500") {
		p.t.Fatalf("up ends with %v:\n%s", err, out)
	}

	p.awaitPage("500 first")
	watcher := p.watch()
	save := func(status int, page, line string) {
		p.t.Helper()
		watcher.after(func() { p.write(file, server(status, page)) }, line)
		p.wantPage(fmt.Sprint(status, " ", page))
	}

	save(http.StatusOK, "mended", savedLine)
	save(http.StatusInternalServerError, "debug page", "saved .* 500")
	watcher.after(func() { p.write(file, slowServer) }, savedLine)

	slow := make(chan string, 1)
	go func() { slow <- p.request(&http.Transport{DisableKeepAlives: true}, http.MethodPut) }()
	p.awaitPage("200 busy")
	save(http.StatusOK, "", savedLine)
	if got := <-slow; got != "200 slow" {
		p.t.Errorf("a slow request during a save gets %q", got)
	}

	load := p.visit(http.MethodPost)
	load.awaitRequests(p.t, 2)
	save(http.StatusOK, "again", savedLine)
	p.wantNoFailure(load)

	return watcher
}
