//go:build e2e && soak

package saves

import (
	"net/http"
	"testing"
)

func TestManyRandomSaves(t *testing.T) {
	p := newProject(t)
	p.write("package.json", manifest)
	p.write("server.js", server(http.StatusOK, "first"))
	p.generate(2)

	watcher := p.watch()
	p.wantPage("200 first")
	p.saveAtRandom(watcher, 200)
}

func TestErrorPagesOfASource(t *testing.T) {
	for _, balancer := range []string{"haproxy", "nginx"} {
		t.Run(balancer, func(t *testing.T) {
			p := newProject(t)
			p.write("src/Procfile", "web: node server.js\n")
			p.write("src/server.js", server(http.StatusInternalServerError, "first"))
			p.run("roboconf", "new", ".", "--empty")
			p.run("roboconf", "add", "app", "Shop", "--form=source", "--packages=nodejs", "--count=2", "--yes",
				"--balancer", balancer)
			p.publish("instances/main.instances")
			p.showErrors("src/server.js")
		})
	}
}

func TestRebuildLosesNoRequestAndShowsErrors(t *testing.T) {
	for _, balancer := range []string{"haproxy", "nginx"} {
		t.Run(balancer, func(t *testing.T) { newProject(t).rebuild(balancer) })
	}
}

func (p project) rebuild(balancer string) {
	p.write("package.json", manifest)
	p.write("server.js", `const {status = 200, name} = require("./package.json");
require("http").createServer((_, answer) => answer.writeHead(status).end(name)).listen(process.env.PORT);`)
	p.generate(2, "--balancer", balancer)

	watcher := p.watch()
	p.wantPage("200 shop")

	load := p.visit(http.MethodPost)
	watcher.after(func() { p.replace("package.json", `"shop"`, `"rebuilt"`) }, savedLine)
	p.wantPage("200 rebuilt")
	p.wantNoFailure(load)
	watcher.after(func() { p.replace("package.json", `"rebuilt"`, `"broken", "status": 500`) }, "with 500")
	p.awaitPage("500 broken")
	p.must(p.checkPage("500 broken"))
}
