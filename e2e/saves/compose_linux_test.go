//go:build e2e

package saves

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/testing/testenv"
)

// The worker has mounted code, and a start script that must not run again.
const composeFile = `services:
  web:
    build: web
    ports: ["%d:3000"]
  worker:
    image: node:22-slim
    working_dir: /app
    volumes: ["./worker:/app"]
    command: sh start.sh
`

func TestComposeProjectLosesNoRequestAndNoData(t *testing.T) {
	testenv.NoRetry(t)
	p := newProject(t)
	p.write("compose.yaml", fmt.Sprintf(composeFile, p.port))
	p.write("web/Dockerfile", "FROM node:22-slim\nENV PORT=3000\nCOPY . /app\nCMD [\"node\", \"/app/server.js\"]\n")
	p.write("web/server.js", server(http.StatusOK, "first"))
	p.write("worker/start.sh", "echo started >>starts.log\nexec sleep 1d\n")
	p.run("roboconf", "init")
	p.commit()

	watcher := p.watch()
	watcher.await(0, fmt.Sprintf(`3000.*127\.0\.0\.1:%d`, p.port))

	load := p.visit(http.MethodPost)
	for _, page := range []string{"second", "third", "fourth"} {
		load.awaitRequests(t, 6)
		watcher.after(func() { p.write("web/server.js", server(http.StatusOK, page)) }, "restarted web")
		p.wantPage("200 " + page)
	}

	p.wantNoFailure(load)
	watcher.after(func() { p.write("worker/task.js", "1") }, "not restarted, because start.sh")
	if starts := p.read("worker/starts.log"); starts != "started\n" {
		t.Errorf("the script has written %q", starts)
	}

	// A saved Compose file is applied without another init.
	const variable = "    environment: {GREETING: ho}\n"
	withVariable := strings.Replace(p.read("compose.yaml"), "  worker:", variable+"  worker:", 1)
	watcher.after(func() { p.write("compose.yaml", withVariable) }, `compose.yaml: released|v2 is running`)
	if got := p.run("roboconf", "exec", "web", "--", "printenv", "GREETING"); !strings.Contains(got, "ho") {
		t.Errorf("the variable is %q", got)
	}
}
