//go:build e2e

package cli

import (
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/testing/testenv"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// Debian's Django serves its administration site through bindings. A group in the database and a session in the cache
// survive a restart, an upgrade of the package and the loss of the machine. Then one command changes the database.
func TestDjango(t *testing.T) {
	parallel(t, busy)
	e2e.Docker.Require(t)
	dir := filepath.Join(t.TempDir(), "admin")
	u := newUser(t)
	if err := os.CopyFS(dir, os.DirFS("testdata/django")); err != nil {
		t.Fatal(err)
	}
	do := func(want, line string) {
		t.Helper()
		u.roboconfIn(t, dir, want, strings.Fields(line)...)
	}
	do("", "new .")
	do("gets sql from /postgresql/server/admin", "add app --needs sql,cache")
	site := newAdminSite(t, balancerOnFreePort(t, dir))
	u.removesAtEnd(t, dir)
	do("", "up --until started")
	site.logIn()
	site.addGroup("editors")

	do("", "down")
	do("", "up --until started")
	site.shows("editors")

	newer := filepath.Join(dir, "..", "postgresql")
	if err := os.CopyFS(newer, os.DirFS(filepath.Join(dir, "packages", "postgresql"))); err != nil {
		t.Fatal(err)
	}
	replaceIn(t, filepath.Join(newer, "package.properties"), `(?m)^version = 1\..*`, "version = 1.999.0")
	replaceIn(t, filepath.Join(newer, "graph", "PostgreSQL", "scripts", "start.sh"),
		`\A.*\n`, "${0}echo the newer recipe\n")
	do("restarts or reloads /postgresql/server", "packages upgrade --yes ../postgresql")
	do("", "up --until started")
	do("the newer recipe", "logs /postgresql/server")
	site.shows("editors")

	do("", "do accept rules repair")
	folder, status := u.managed(t, dir)
	events := follow(t, folder, status.Revision)
	events.Expect("/postgresql")
	do("", "fault destroy /postgresql")
	events.For(t, 0, "the binding on a new machine", reaches("/postgresql/server/admin", lifecycle.DeployedStarted))
	do("", "status --wait 2m")
	site.shows("editors")

	do("gets sql from /mariadb/server/admin", "add mariadb --for Admin --yes")
	do("", "up --until started")
	site = newAdminSite(t, site.port)
	site.logIn()
	site.addGroup("authors")
	if page := site.shows("authors"); strings.Contains(page, "editors") {
		t.Error("the site still uses PostgreSQL")
	}
}

// adminSite is a browser with cookies.
type adminSite struct {
	t      *testing.T
	port   int
	client *http.Client
}

func newAdminSite(t *testing.T, port int) adminSite {
	jar, _ := cookiejar.New(nil) // it has no options
	return adminSite{
		t, port, &http.Client{Jar: jar, Timeout: wait.Limit / 4, Transport: &http.Transport{DisableKeepAlives: true}},
	}
}

func (s adminSite) url(path string) string {
	return fmt.Sprintf("http://127.0.0.1:%d/admin/%s", s.port, path)
}

func body(r *http.Response, err error) (string, error) {
	if err != nil {
		return "", err
	}

	defer r.Body.Close()

	text, err := io.ReadAll(r.Body)
	if err == nil && r.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %.300s", r.Status, text)
	}

	return string(text), err
}

// get returns a page, which must be served at the first request.
func (s adminSite) get(path string) string {
	s.t.Helper()

	testenv.NoRetry(s.t)

	page, err := body(s.client.Get(s.url(path)))
	if err != nil {
		s.t.Fatalf("the page %s: %v", path, err)
	}

	return page
}

var csrfToken = regexp.MustCompile(`name="csrfmiddlewaretoken" value="(\w+)"`)

func (s adminSite) submit(path string, form url.Values, want string) {
	s.t.Helper()

	token := csrfToken.FindStringSubmatch(s.get(path))
	if token == nil {
		s.t.Fatalf("the page %s has no form", path)
	}

	form.Set("csrfmiddlewaretoken", token[1])
	if page, err := body(s.client.PostForm(s.url(path), form)); err != nil || !strings.Contains(page, want) {
		s.t.Fatalf("submit %s: %v, want %q:\n%s", path, err, want, page)
	}
}

func (s adminSite) logIn() {
	s.t.Helper()
	s.submit("login/", url.Values{
		"username": {"admin"},
		"password": {"for this test"},
		"next":     {"/admin/"},
	}, "Site administration")
}

func (s adminSite) addGroup(name string) {
	s.t.Helper()
	s.submit("auth/group/add/", url.Values{"name": {name}}, "was added successfully")
}

// shows checks that the list of groups has one. Without its session, the browser would get the login page.
func (s adminSite) shows(group string) string {
	s.t.Helper()
	page := s.get("auth/group/")
	if !strings.Contains(page, ">"+group+"</a>") {
		s.t.Fatalf("the list of groups lacks %s:\n%s", group, page)
	}
	return page
}
