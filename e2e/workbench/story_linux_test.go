//go:build e2e

package workbench

import (
	"context"
	"io"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/internal/testing/testenv"
)

// program has a mistake in line 11, and answers only if it reaches its database and its queue.
const program = `import os, socket
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import urlparse

class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        price = 0
        if self.path == "/price":
            for url in urlparse(os.environ["DATABASE_URL"]), urlparse(os.environ["AMQP_URL"]):
                socket.create_connection((url.hostname, url.port)).close()
            price = 21 / 0
        self.send_response(200)
        self.end_headers()
        self.wfile.write(b"%d" % price)

ThreadingHTTPServer(("", int(os.environ["PORT"])), Handler).serve_forever()
`

func TestFromNothingToARollbackByKeys(t *testing.T) {
	u := newUser(t)
	u.open()
	u.press("n", "its name")
	u.fill("shop", "There is no service yet")
	u.addCommand("python3 app.py", "web")
	u.addCommand("python3 worker.py", "worker")
	for _, name := range []string{"postgresql", "rabbitmq", "haproxy"} {
		u.press("a", "type to search")
		u.fill(name, "runs at /"+name)
		u.press("Enter", "added "+name)
	}
	u.press("Down", "△ weak point", "F: run a second replica", "of web") // the line wraps
	u.press("F", "web ×2", "△ weak point")

	u.press("^O", "Search or run")
	u.fill("app.py", "import os")
	u.press("^A")
	u.paste(program)
	u.press("^S", "saved app.py")
	u.press("F5", "Run it in containers")
	u.press("l", "●14/14", "applied", "127.0.0.1:")
	testenv.NoRetry(t)
	u.visit("502 Bad Gateway")
	u.press("^K i", "web 2/2 !")
	u.press("o", "ZeroDivisionError", "open app.py:11")
	u.press("Enter", "Ln 11 ")
	u.press("End")
	u.paste(".5")
	u.press("^S", "saved app.py: restarted")
	u.visit("42")

	u.press("^K 3", "+ Add an environment")
	u.press("a", "a container engine")
	u.press("Enter", "It never expires")
	u.press("Enter", "create machine /haproxy", "Enter: deploy")
	u.press("Enter", "STAGING", "Done: everything is started", "Address:")
	u.visit("42")
	u.press("^K e", "Ln 11 ")
	u.paste(" + 1")
	u.press("^S", "saved app.py")
	u.press("^K 3", "no interruption", "app.py changed", "Enter: deploy")
	u.press("Enter", "Do this in staging?")
	u.press("y", "2  good, current", "applied 4 steps")
	u.visit("43")
	u.press("^Q", "Leave staging?")
	u.press("Enter")
	u.Ends()

	u.open()
	u.Shows("running: lab, staging")
	u.press("Enter", "STAGING", "2  good, current", "b roll back")
	u.press("b", "Return staging to release 1?")
	u.press("y", "3  good, current", "127.0.0.1:")
	u.visit("42")
	t.Logf("%d keys", u.keys)
	if u.keys > 60 {
		t.Error("that is more than 60")
	}
}

// user sits at a terminal of 80×24, in an empty folder.
type user struct {
	clitest.Terminal
	t    *testing.T
	dir  string
	env  []string
	keys int // apart from names and code
}

func newUser(t *testing.T) *user {
	e2e.Docker.Require(t)

	dir, err := os.MkdirTemp("", "keys") // the path of a socket is short
	if err != nil {
		t.Fatal(err)
	}

	u := &user{t: t, dir: dir, env: []string{"XDG_STATE_HOME=" + dir + "/state", "XDG_CONFIG_HOME=" + dir + "/config"}}
	t.Cleanup(func() {
		testenv.KeepLogs(t, dir)
		for _, args := range []string{"down --volumes shop", "down --volumes --confirm staging shop@staging"} {
			if out, err := u.command(strings.Fields(args)...).CombinedOutput(); err != nil && !t.Failed() {
				t.Errorf("%s: %v\n%s", args, err, out)
			}
		}

		if err := os.RemoveAll(dir); err != nil {
			t.Error(err)
		}
	})

	return u
}

func (u *user) command(args ...string) *exec.Cmd {
	cmd := exec.Command(e2e.Program(u.t, "roboconf"), args...)
	cmd.Dir = u.dir
	cmd.Env = append(os.Environ(), u.env...)
	return cmd
}

func (u *user) open() {
	u.Terminal = clitest.Start(u.t, u.command(), 80, 24, u.env...)
	u.Shows("n New application")
}

var sequences = strings.NewReplacer("Enter", "\r", "Down", "\x1b[B", "End", "\x1b[F", "F5", "\x1b[15~",
	"^A", "\x01", "^K", "\x0b", "^O", "\x0f", "^Q", "\x11", "^S", "\x13")

// press counts and presses keys, then waits for texts.
func (u *user) press(keys string, texts ...string) {
	u.t.Helper()

	for key := range strings.FieldsSeq(keys) {
		u.keys++
		u.Press(sequences.Replace(key))
	}

	ctx, cancel := context.WithTimeout(u.t.Context(), 3*time.Minute) // RabbitMQ starts slowly
	defer cancel()
	if err := u.Wait(ctx, func(screen string) bool {
		return !slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(screen, text) })
	}); err != nil {
		u.t.Fatalf("waiting for %q after %s: %v", texts, keys, err)
	}
}

// fill types a name and presses Enter.
func (u *user) fill(name string, texts ...string) {
	u.t.Helper()
	u.Press(name)
	u.press("Enter", texts...)
}

func (u *user) paste(code string) { u.Press("\x1b[200~" + code + "\x1b[201~") }

func (u *user) addCommand(command, name string) {
	u.t.Helper()
	u.press("a", "type to search")
	u.press("Enter", "[ Add ]")
	u.fill(command, name+" runs on the machine")
	u.press("Enter", "added "+name)
}

// visit sends one request to the address in the title.
func (u *user) visit(want string) {
	u.t.Helper()

	title, _, _ := strings.Cut(u.Text(), "\n")
	client := http.Client{Timeout: time.Minute, Transport: &http.Transport{DisableKeepAlives: true}}
	answer, err := client.Get("http://" + regexp.MustCompile(`127\.0\.0\.1:\d+`).FindString(title) + "/price")
	if err != nil {
		u.t.Fatalf("%v\n%s", err, u.Text())
	}
	defer answer.Body.Close()

	if body, err := io.ReadAll(answer.Body); err != nil || (string(body) != want && answer.Status != want) {
		u.t.Fatalf("the visitor gets %s %q, %v; want %s\n%s", answer.Status, body, err, want, u.Text())
	}
}
