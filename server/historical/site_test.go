package historical_test

import (
	"archive/zip"
	"bytes"
	"context"
	"mime/multipart"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest/fixture"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/server"
	"github.com/roboconf/workbench/server/access"
	"github.com/roboconf/workbench/server/web"
)

// site is the historical interface of a deployment in memory, whose own application is "first".
type site struct {
	*fixture.Deployment
	t       *testing.T
	guard   *web.Guard
	handler http.Handler
	header  http.Header // of the next requests; at first with the token "admin"
}

// run runs a test in virtual time. prepare changes the deployment before it opens.
func run(t *testing.T, test func(*site), prepare ...func(*fixture.Deployment)) {
	fixture.Run(t, func(t *testing.T) {
		s := &site{Deployment: fixture.New(t, fixture.App(t, "first", nil)), t: t}
		for _, change := range prepare {
			change(s.Deployment)
		}

		s.Up()
		tokens, err := access.Open(filepath.Join(t.TempDir(), "tokens.json"))
		s.Must(err)
		s.guard = &web.Guard{Tokens: tokens}
		s.handler = server.Historical(s.Running, s.guard)
		s.use(api.Grant{Name: "admin", Role: api.Admin})
		test(s)
	})
}

// use makes a token for the next requests, and returns its secret.
func (s *site) use(g api.Grant) string {
	g.Expires = time.Now().Add(time.Minute)
	c, err := s.guard.Tokens.AddToken(g)
	s.Must(err)
	s.header = http.Header{"Authorization": {"Bearer " + c.Secret}}
	return c.Secret
}

func (s *site) restart() {
	s.Close()
	s.Open()
	synctest.Wait() // the manager connects to its broker in the background
	s.handler = server.Historical(s.Running, s.guard)
}

const boundary = "part"

// send sends a request such as "POST /applications" with its body after the first line. Like the historical console,
// it escapes only spaces (RA-4), and announces JSON for everything but forms (RA-5).
func (s *site) send(request string) *httptest.ResponseRecorder {
	line, body, _ := strings.Cut(request, "\n")
	method, path, _ := strings.Cut(line, " ")
	if !strings.Contains(path, "/roboconf-") {
		path = "/roboconf-dm" + path
	}

	ctx, cancel := context.WithCancel(s.t.Context())
	defer cancel()

	req := httptest.NewRequestWithContext(ctx, method, strings.ReplaceAll(path, " ", "%20"), strings.NewReader(body))
	req.Header = s.header.Clone()
	req.Header.Set("Content-Type", "application/json")

	if strings.HasPrefix(body, "--"+boundary) {
		req.Header.Set("Content-Type", "multipart/form-data; boundary="+boundary)
	}

	w := httptest.NewRecorder()
	s.handler.ServeHTTP(w, req)
	return w
}

// fits reports whether a text is a pattern, in which … stands for anything, and indented lines are continued.
func fits(text, pattern string) bool {
	pattern = regexp.QuoteMeta(regexp.MustCompile(`\n\t+`).ReplaceAllString(pattern, ""))
	return regexp.MustCompile(`(?s)^` + strings.ReplaceAll(pattern, "…", ".*") + `$`).MatchString(text)
}

// expect checks the status and the body of a response, see fits.
func (s *site) expect(status int, request, body string) *httptest.ResponseRecorder {
	s.t.Helper()
	w := s.send(request)
	if w.Code != status || !fits(w.Body.String(), body) {
		line, _, _ := strings.Cut(request, "\n")
		s.t.Errorf("%s:\n got %d %s\nwant %d %s", line, w.Code, w.Body, status, body)
	}
	return w
}

// ok expects 200 with a body.
func (s *site) ok(request, body string) string {
	s.t.Helper()
	return s.expect(http.StatusOK, request, body).Body.String()
}

// fails expects an error with a part of its reason (RA-8).
func (s *site) fails(status int, request, reason string) {
	s.t.Helper()
	s.expect(status, request, `{"reason":"…`+reason+`…","code":"REST_…}`)
}

// form returns the end of a request that uploads a file.
func (s *site) form(name, content string) string {
	var b bytes.Buffer
	w := multipart.NewWriter(&b)
	s.Must(w.SetBoundary(boundary))

	part, err := w.CreateFormFile("file", name)
	s.Must(err)
	_, err = part.Write([]byte(content))
	s.Must(err)
	s.Must(w.Close())

	return "\n" + b.String()
}

// zipped is form for the archive of a folder.
func (s *site) zipped(dir string) string {
	var b bytes.Buffer
	w := zip.NewWriter(&b)
	s.Must(w.AddFS(os.DirFS(dir)))
	s.Must(w.Close())
	return s.form("files.zip", b.String())
}

// upload returns the request for a template with the files of fixture.App.
func (s *site) upload(name string, more fixture.Files) string {
	return "POST /applications/templates" + s.zipped(fixture.App(s.t, name, more))
}

func create(name, template string) string {
	return "POST /applications\n" + `{"name":"` + name + `","tplName":"` + template + `","tplVersion":"1.0"}`
}

// shop creates the application "shop" from a new template "web".
func (s *site) shop(more fixture.Files) {
	s.t.Helper()
	s.ok(s.upload("web", more), "{…}")
	s.ok(create("shop", "web"), "{…}")
}

func (s *site) app(name string) *deployment.Running {
	s.t.Helper()
	d, err := s.Of(name)
	s.Must(err)
	return d
}

// await waits for the state of an instance.
func (s *site) await(app, path string, state lifecycle.State) {
	s.t.Helper()
	s.Must(s.Manager().Wait(deploymenttest.Context(s.t), app, func(a api.App) bool {
		st, exists := a.Status(path)
		return exists && st.State == state
	}))
}

func descriptor(name, more string) string {
	return "name = " + name + "\nversion = 1.0\ndsl-id = roboconf-1.0\n" +
		"graph-entry-point = main.graph\ninstance-entry-point = main.instances\n" + more
}

// advance lets virtual time pass.
func advance(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}
