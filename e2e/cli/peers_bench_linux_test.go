//go:build e2e

package cli

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/e2e/hosttest"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/internal/testing/testenv"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest"
)

// BenchmarkLiveReload is the time from saving the file of a Python server until its new page is served. It is compared
// with a shell that is open in the same container and kills and starts a copy of it, and with docker-compose restart.
func BenchmarkLiveReload(b *testing.B) {
	e2e.Docker.Require(b)
	u := newUser(b)
	dir := pythonApp(b, 1)
	up := u.start(b, "up", "--watch", dir)
	up.Containing(b, 0, "2 of 2 started")
	_, st := u.managed(b, dir)
	machine := st.Instances[0]

	shell := exec.CommandContext(b.Context(), "docker", "exec", "-i", machine.MachineID, "bash")
	typed, _ := shell.StdinPipe() // it has no other input
	startCommand(b, shell)
	const byHand = "cat >/tmp/app.py <<'END'\n%sEND\nkill $!; wait; python3 /tmp/app.py 8001 &\n"

	c := newCompose(b, "services:\n  web:\n    image: "+docker.MachineImage("", []string{"python3"}).Tag+
		"\n    init: true\n    entrypoint: python3 /app/app.py 8000\n    volumes: ['.:/app']\n")
	clitest.Write(b, filepath.Join(c.dir, "app.py"), pythonServer("first"))
	c.run(b, "up", "--detach")
	composed := c.address(b, "web") + ":8000"

	var ours, hand, compose []time.Duration
	for n := 0; b.Loop(); n++ {
		word := fmt.Sprint("edition ", n)
		from := up.Revision()
		ours = append(ours, replaced(b, machine.Address+":8000", word, func() {
			clitest.Write(b, filepath.Join(dir, "graph", "Server", "files", "app.py"), pythonServer(word))
		}))
		up.Containing(b, from, "2 of 2 started")
		hand = append(hand,
			replaced(b, machine.Address+":8001", word, func() { fmt.Fprintf(typed, byHand, pythonServer(word)) }))
		compose = append(compose, replaced(b, composed, word, func() {
			clitest.Write(b, filepath.Join(c.dir, "app.py"), pythonServer(word))
			c.run(b, "restart")
		}))
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(median(ours)*1000, "ms")
	b.ReportMetric(median(ours)/median(hand), "ours/hand")
	b.ReportMetric(median(ours)/median(compose), "ours/compose")
}

// replaced returns the time from a change until another process serves a word. An idle connection tells when the old
// one has ended, because asking it for pages would take one of two cores.
func replaced(b *testing.B, address, word string, change func()) time.Duration {
	old, err := net.Dial("tcp", address) // it fails before the first start
	return timed(func() {
		change()
		if err == nil {
			_ = old.SetDeadline(time.Now().Add(wait.Limit))
			_, _ = io.Copy(io.Discard, old) // it ends with a reset or a close
			_ = old.Close()
		}
		awaitPage(b, address, word)
	})
}

// BenchmarkLampUp is the time from the command until both guest books answer through HAProxy, with the image at hand
// and an empty database. It is compared with docker-compose up of the same programs and files.
func BenchmarkLampUp(b *testing.B) {
	e2e.Docker.Require(b)
	u := newUser(b)
	dir := lampOnAnyPort(b)
	c := composedLamp(b, dir)

	both := func(front string) {
		awaitPage(b, front+":80", "/app1/")
		awaitPage(b, front+":80", "/app2/")
	}

	var ours, compose []time.Duration
	for b.Loop() {
		ours = append(ours, timed(func() {
			u.roboconf(b, "10 of 10 started", "up", "--until", "started", dir)
			_, st := u.managed(b, dir)
			both(st.Instances[slices.IndexFunc(st.Instances, func(i api.Instance) bool {
				return i.Path == "/front"
			})].Address)
		}))

		u.roboconf(b, "", "down", dir)

		compose = append(compose, timed(func() {
			c.run(b, "up", "--detach")
			both(c.address(b, "front"))
		}))

		c.run(b, "down", "--timeout", "0")
	}

	b.ReportMetric(0, "ns/op")
	b.ReportMetric(median(ours), "s")
	b.ReportMetric(median(ours)/median(compose), "ours/compose")
}

// composedLamp returns a project of Compose with the servers of the lamp.
func composedLamp(b *testing.B, lamp string) *compose {
	packages, err := hosttest.SamplePackages("lamp")
	if err != nil {
		b.Fatal(err)
	}

	text := read(b, "testdata", "peers", "lamp.yml")
	c := newCompose(b, strings.NewReplacer("IMAGE", docker.MachineImage("", packages).Tag, "LAMP", lamp).Replace(text))

	values := strings.NewReplacer(
		"{{#GuestBook}}\n\tserver {{cleanPath}} {{ip}}:{{port}} weight {{weight}}{{^weight}}100{{/weight}}\n{{/GuestBook}}",
		"\tserver app1 app1:8080\n\tserver app2 app2:8080",
		"{{port}}", "80", "{{database}}", "guestbook", "{{user}}", "guestbook",
		"{{MySQL.ip}}", "back", "{{MySQL.port}}", "3306",
		"{{MySQL.database}}", "guestbook", "{{MySQL.user}}", "guestbook",
		"{{ANCESTOR_Tomcat_base}}-{{ROBOCONF_DOMAIN}}", "/tomcat", "{{ROBOCONF_INSTANCE_PATH}}", "/${HOSTNAME}/",
	)

	for component, name := range map[string]string{
		"HAProxy":   "haproxy.cfg",
		"MySQL":     "guestbook.sql",
		"GuestBook": "ROOT.xml",
	} {
		clitest.Write(b, filepath.Join(c.dir, name),
			values.Replace(read(b, lamp, "graph", component, "templates", name)))
	}

	return c
}

// BenchmarkChangedFile is the time in which a changed file of a Python server goes live on ten hosts, one at a time. It
// is compared with a playbook of Ansible that copies the file, restarts a unit and waits for its port.
func BenchmarkChangedFile(b *testing.B) {
	const n = 10
	ansible := peer(b, "ansible-playbook", "ansible-core")
	hosts := hosttest.Start(b, n, hosttest.ShopPackages()...)
	p := &staging{user: newUser(b), dir: pythonApp(b, n), Hosts: hosts}
	clitest.Write(b, filepath.Join(p.dir, ".roboconf", "targets", "all.properties"), p.targetText(n))
	clitest.Write(b, filepath.Join(p.dir, ".roboconf", "environments", "staging.properties"), "target = all\n")
	app := filepath.Join(p.dir, "graph", "Server", "files", "app.py")

	push := func() { // with its plan, the rehearsal and the question
		cmd := p.command(b, "push", "--restart", "--to", "staging", p.dir)
		cmd.Stdin = terminalWith(b, "staging\n")
		succeeds(b, "20 of 20 started", cmd)
	}

	control := b.TempDir()
	play := func(tag string) {
		cmd := exec.CommandContext(b.Context(), ansible, "--inventory",
			strings.Join(hosts.Addresses, ",")+",", "--tags", tag,
			"--user", "root", "--private-key", hosts.Key, "--extra-vars",
			"app="+app, filepath.Join("testdata", "peers", "playbook.yml"))

		// Its fastest settings: connections stay open from one run to the next, and modules are not copied first.
		cmd.Env = append(os.Environ(), "ANSIBLE_PIPELINING=true",
			"ANSIBLE_SSH_CONTROL_PATH_DIR="+control, "ANSIBLE_HOME="+control,
			"ANSIBLE_HOST_KEY_CHECKING=false",
			"ANSIBLE_SSH_COMMON_ARGS=-o UserKnownHostsFile=/dev/null", "LC_ALL=C.UTF-8")

		succeeds(b, "PLAY RECAP", cmd)
	}

	p.roboconf(b, "20 of 20 started", "push", "--yes", "--to", "staging", p.dir)
	play("unit")
	play("change")

	var ours, theirs []time.Duration
	for edition := 0; b.Loop(); edition++ {
		word := fmt.Sprint("edition ", edition)
		clitest.Write(b, app, pythonServer(word))
		ours = append(ours, timed(push))
		theirs = append(theirs, timed(func() { play("change") }))

		for _, address := range hosts.Addresses {
			awaitPage(b, address+":8000", word)
			awaitPage(b, address+":8001", word)
		}
	}

	b.ReportMetric(0, "ns/op")
	b.ReportMetric(median(ours), "s")
	b.ReportMetric(median(theirs)/median(ours), "ansible/ours")
	p.roboconf(b, "", "down", deployment.In(p.dir, "staging"))
}

// pythonApp returns the sample hello with a server of its own on n machines. It has no rollout file, so that --restart
// upgrades one instance at a time.
func pythonApp(b *testing.B, n int) string {
	dir := deploymenttest.Sample(b, "hello")
	clitest.Write(b, filepath.Join(dir, "graph", "Server", "recipe.properties"),
		"packages = python3\nrun = python3 app.py $port\n")
	clitest.Write(b, filepath.Join(dir, "graph", "Server", "files", "app.py"), pythonServer("first"))
	deploymenttest.Edit(b, filepath.Join(dir, "instances", "model.instances"),
		"name: vm;", fmt.Sprintf("name: vm;\n\tcount: %d;", n))

	if err := os.Remove(filepath.Join(dir, "descriptor", "application.rollout")); err != nil {
		b.Fatal(err)
	}

	return dir
}

// pythonServer returns a program that serves a word on the port that is its argument.
func pythonServer(word string) string {
	return fmt.Sprintf(`import http.server, socketserver, sys
class Page(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(b%q)
    def log_message(self, *_): pass
socketserver.TCPServer.allow_reuse_address = True
socketserver.TCPServer(("", int(sys.argv[1])), Page).serve_forever()
`, word)
}

// awaitPage asks for a page until it has a word. It is measured, so it asks more often than package wait would.
func awaitPage(b *testing.B, address, word string) {
	b.Helper()

	web := &http.Client{Timeout: wait.Limit, Transport: &http.Transport{DisableKeepAlives: true}}
	ctx, cancel := context.WithTimeout(b.Context(), wait.Limit)
	defer cancel()

	var page []byte
	var err error
	served := retry.Until(ctx, func() bool {
		var answer *http.Response
		if answer, err = web.Get("http://" + address); err == nil {
			page, err = io.ReadAll(answer.Body)
			_ = answer.Body.Close()
		}
		return strings.Contains(string(page), word)
	})
	if !served {
		b.Fatalf("%s does not serve %q: %v, %s", address, word, err, page)
	}
}

// compose is a project of docker-compose. It is removed at the end of the benchmark.
type compose struct{ program, dir, name string }

func newCompose(b *testing.B, text string) *compose {
	c := &compose{peer(b, "docker-compose", "docker-compose"), b.TempDir(), fmt.Sprint("bench", os.Getpid())}
	clitest.Write(b, filepath.Join(c.dir, "docker-compose.yml"), text)
	b.Cleanup(func() { c.run(b, "down", "--timeout", "0") })
	return c
}

func (c *compose) run(b *testing.B, args ...string) {
	b.Helper()
	cmd := exec.Command(c.program, append([]string{"--project-name", c.name}, args...)...)
	cmd.Dir = c.dir
	succeeds(b, "", cmd)
}

// address returns that of the container of a service.
func (c *compose) address(b *testing.B, service string) string {
	b.Helper()
	id := succeeds(b, "", exec.Command("docker", "ps", "--quiet",
		"--filter", "label=com.docker.compose.project="+c.name,
		"--filter", "label=com.docker.compose.service="+service))
	const format = "{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}"
	return strings.TrimSpace(succeeds(b, ".",
		exec.Command("docker", "inspect", "--format", format, strings.TrimSpace(id))))
}

// peer returns the path of a program that only benchmarks need.
func peer(b *testing.B, program, debianPackage string) string {
	path, err := exec.LookPath(program)
	if err != nil {
		testenv.Missing(b, program, fmt.Errorf("%s is not installed (Debian: %s)", program, debianPackage))
	}
	return path
}

func read(b *testing.B, path ...string) string {
	text, err := os.ReadFile(filepath.Join(path...))
	if err != nil {
		b.Fatal(err)
	}
	return string(text)
}

func timed(do func()) time.Duration {
	began := time.Now()
	do()
	return time.Since(began)
}

// median returns seconds.
func median(times []time.Duration) float64 {
	return slices.Sorted(slices.Values(times))[len(times)/2].Seconds()
}
