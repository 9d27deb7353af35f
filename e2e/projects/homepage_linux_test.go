//go:build e2e

package projects

import (
	"fmt"
	"testing"
)

// statusServer is a Compose file without a health check. Its service answers every request with one status.
const statusServer = `services:
  web:
    image: node:22-slim
    command: >
      node -e "process.on('SIGTERM', () => process.exit());
      http.createServer((_, r) => r.writeHead(%d).end('status %[1]d')).listen(8000)"
    ports: ["127.0.0.1:%d:8000"]
`

func TestServerErrorsAreNoSuccess(t *testing.T) {
	t.Parallel()
	p := newShop(t)
	answerWith := func(status int) { p.write("compose.yaml", fmt.Sprintf(statusServer, status, p.port)) }

	mustFail := func(args ...string) string {
		out, code := p.try("roboconf", args...)
		if code != 1 {
			t.Errorf("roboconf %s exits with %d:\n%s", args[0], code, out)
		}

		return out
	}

	answerWith(200)
	p.run("roboconf", "init")
	p.run("roboconf", "up", "-d")
	answerWith(500)
	p.expect(mustFail("up", "-d"), "roboconf init --balancer haproxy", "answers with status 500. It worked before")
	p.expect(p.get("/"), "^status 200$")
	p.expect(p.run("roboconf", "releases"), `(?m)^2 .* failed `)
	p.run("roboconf", "down")

	answerWith(200)
	p.run("roboconf", "env", "add", "staging", "--on", "docker")
	t.Cleanup(func() { p.try("roboconf", "down", "--volumes", staging) })
	p.run("roboconf", "deploy", "-y", staging)
	answerWith(500)
	p.expect(mustFail("deploy", "-y", staging), "it answers GET / with 500")
	p.expect(p.get("/"), "^status 200$")
}

func TestComposeServiceBehindABalancer(t *testing.T) {
	t.Parallel()
	p := newShop(t)
	p.write("compose.yaml", fmt.Sprintf(statusServer, 200, p.port))
	p.run("roboconf", "init", "--balancer", "haproxy")
	p.run("roboconf", "up", "-d")
	p.expect(p.run("roboconf", "port", "web", "8000"), fmt.Sprintf(`^127\.0\.0\.1:%d\n$`, p.port))

	p.replace("compose.yaml", "status 200", "updated")
	p.run("roboconf", "up", "-d")
	p.expect(p.get("/"), "^updated$")
}
