//go:build e2e

package projects

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestSecondDayOfAMountedProject(t *testing.T) {
	t.Parallel()

	p := newEmptyProject(t, "mounted")
	p.must(os.Mkdir(filepath.Join(p.dir, "migrations"), 0o755))
	p.write("migrations/001.sql", "SELECT 1;\n")
	p.write("deps.txt", "left\n")
	p.write("Dockerfile", "FROM busybox\nWORKDIR /app\nCOPY deps.txt .\n"+
		"RUN mkdir node_modules && cp deps.txt node_modules/installed\nCOPY . .\n"+
		"CMD date >>run.log; exec httpd -f -h /app\n")
	p.write("compose.yaml", fmt.Sprintf(`services:
  web:
    build: .
    ports: ["127.0.0.1:%d:80"]
    volumes: [".:/app", /app/node_modules, /app/data]
    stop_grace_period: 1s
`, p.port))

	p.run("roboconf", "init")
	p.up()
	first := p.container("web")
	p.run("docker", "exec", first, "sh", "-c", "echo rows >/app/data/db")

	p.up()
	if p.container("web") != first {
		t.Error("the log of the program has replaced its container")
	}

	p.write("deps.txt", "right\n")
	p.must(os.Remove(filepath.Join(p.dir, "migrations/001.sql")))
	p.expect(p.up(), `migrations/001\.sql,\s+which\s+is\s+gone`)
	p.expect(p.get("/node_modules/installed"), "^right$")
	p.expect(p.get("/data/db"), "^rows$")
}

func TestPortsThatStayClosedAndOpenFiles(t *testing.T) {
	t.Parallel()

	p := newEmptyProject(t, "closed")
	p.write("compose.yaml", `services:
  worker:
    image: busybox
    command: sh -c 'ulimit -n >/limit; exec sleep 86400'
    ports: ["5678"]
    ulimits: {nofile: {soft: 2000, hard: 4000}}
    stop_grace_period: 1s
  tool:
    image: busybox
    command: echo done
    ports: ["8000"]
`)

	p.run("roboconf", "init")
	p.expect(p.up(), "nothing listens on port 5678")

	if limit := p.run("docker", "exec", p.container("worker"), "cat", "/limit"); strings.TrimSpace(limit) != "2000" {
		t.Errorf("the program has %s open files instead of those of its ulimits", limit)
	}
}

func TestAServiceThatIsNeverHealthy(t *testing.T) {
	t.Parallel()

	const compose = `x-server: &server
  image: busybox
  command: sh -c 'echo $$V >/tmp/v; exec httpd -f -h /tmp'
  environment: {V: %s}
  stop_grace_period: 1s
services:
  api:
    <<: *server
    healthcheck: {test: "curl -f localhost", interval: 1s, retries: 2}
  front:
    <<: *server
    ports: ["127.0.0.1:%d:80"]
    depends_on: [api]
`

	p := newEmptyProject(t, "unhealthy")
	p.write("compose.yaml", fmt.Sprintf(compose, "one", p.port))
	p.run("roboconf", "init")
	p.expectExit(1, "curl", "up", "-d")

	p.write("compose.yaml", fmt.Sprintf(compose, "two", p.port))
	p.expectExit(1, "curl", "up", "-d")
	p.expect(p.get("/v"), "^two$")
	p.expect(p.run("docker", "exec", p.container("api"), "cat", "/tmp/v"), "two")
}
