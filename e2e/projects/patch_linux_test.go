//go:build e2e

package projects

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/runtime/patch"
)

const patchedServer = `import http.server, page
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        if self.path == "/write":
            open("data.db", "w").write("data")
        self.send_response(200)
        self.end_headers()
        self.wfile.write(f"{page.text} {open('data.db').read()}".encode())
http.server.socketserver.TCPServer.allow_reuse_address = True
http.server.socketserver.TCPServer(("", 8000), Handler).serve_forever()
`

// patcher is the client of one container.
type patcher struct {
	*project
	*patch.Conn
}

func (p *project) openPatch(machine string) patcher {
	e, err := docker.Connect(p.t.Context(), docker.HostDiscovery(), "")
	p.must(err)

	conn, err := e.OpenPatch(p.t.Context(), p.container(machine))
	p.must(err)
	p.t.Cleanup(func() {
		_ = conn.Close()
		_ = e.Close()
	})

	return patcher{p, conn}
}

func (p patcher) copy(name, text string) patch.Result {
	r, err := p.Apply(p.t.Context(), []patch.File{{Path: name, Content: []byte(text)}})
	p.must(err)
	return r
}

func (p patcher) restart(want patch.State) patch.Outcome {
	p.t.Helper()

	began := time.Now()
	o, err := p.Restart(p.t.Context())
	p.t.Log(time.Since(began), o)
	if err != nil || o.State != want {
		p.t.Fatalf("the state is not %d: %v", want, err)
	}

	return o
}

func TestContainerTakesPatches(t *testing.T) {
	t.Parallel()
	p := newSource(t, "patched", map[string]string{
		"server.py": patchedServer, "page.py": "text = 0", "data.db": "empty", ".dockerignore": "roboconf\n",
		"Dockerfile": "FROM python:3.13-slim\nWORKDIR /app\nCOPY . .\nLABEL roboconf.keep-files=true\n" +
			`CMD ["python", "server.py"]`,
	})
	p.write("compose.yaml", fmt.Sprintf("services:\n  web:\n    build: .\n    ports: [\"%d:8000\"]\n", p.port))
	p.run("roboconf", "init")
	p.up()
	web := p.openPatch("web")
	for k := 1; k < 4; k++ {
		web.copy("/app/page.py", fmt.Sprint("text = ", k))
		web.copy(fmt.Sprintf("/app/added/%d.py", k), "")
		web.restart(patch.Serving)
		p.expect(p.get("/write"), fmt.Sprint(k, " data"))
	}
	web.copy("/app/page.py", "text = (")
	o := web.restart(patch.Ended)
	p.expect(o.Cause.String(), "SyntaxError")
	p.expect(strings.Join(o.Lines, "\n"), `page.py", line 1`)
	web.copy("/app/page.py", "import signal\ntext = signal.signal(signal.SIGTERM, signal.SIG_IGN)")
	revived := web.restart(patch.Serving).Revived
	web.copy("/app/page.py", "text = 4")
	if killed := web.restart(patch.Serving).Killed; !revived || !killed {
		t.Errorf("revived: %t, killed: %t", revived, killed)
	}
	if web.copy("/app/data.db", "lost").Written == nil || web.copy("/etc/hosts", "").Mounted == nil {
		t.Error("data were replaced")
	}
	failing := patch.Command{Args: []string{"sh", "-c", "echo $PWD $A; exit 3"}, Env: []string{"A=b"}}
	p.expect(fmt.Sprint(web.Run(t.Context(), failing)), "^exit 3: /app b$")

	p.write("page.py", "text = 5")
	p.run("roboconf", "up", "--restart", "--until", "started")
	web = p.openPatch("web")
	web.copy("/app/data.db", "lost")
	p.expect(p.get("/"), "^5 data$")
	p.must(web.Run(t.Context(), patch.Command{Args: []string{"sh", "-c", "! ls added && ! ls page.py.*"}}))
	p.run("roboconf", "do", "stop", "/web/web")
	web.restart(patch.Idle)
}
