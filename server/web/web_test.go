package web

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/roboconf/workbench/runtime/api"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// openSite returns a site whose handlers answer with their name. That of the API adds what a manager would look for.
func openSite(t testing.TB, dir string) *Site {
	named := func(name string) http.HandlerFunc {
		return func(w http.ResponseWriter, req *http.Request) {
			application, path := api.SplitPath(req.URL)
			fmt.Fprintf(w, "%s %q %s", name, application, path)
		}
	}

	s := must(Open(dir, slog.New(slog.DiscardHandler), func(*Guard) Handlers {
		return Handlers{named("api"), named("console"), named("historical"), nil}
	}))
	t.Cleanup(s.Close)

	s.Resume()
	return s
}

func (s *Site) token(role api.Role, application string) string {
	g := api.Grant{Name: string(role), Role: role, Application: application, Expires: time.Now().Add(time.Hour)}
	return must(s.Tokens.AddToken(g)).Secret
}

// send answers a request, with headers as names and values.
func (s *Site) send(req *http.Request, headers ...string) *httptest.ResponseRecorder {
	ctx, cancel := context.WithCancel(req.Context())
	defer cancel()

	for i := 0; i < len(headers); i += 2 {
		req.Header.Set(headers[i], headers[i+1])
	}

	w := httptest.NewRecorder()
	s.ServeHTTP(w, req.WithContext(ctx))
	return w
}

func get(url string) *http.Request { return httptest.NewRequest(http.MethodGet, url, nil) }

func TestForeignHostsAndOrigins(t *testing.T) {
	s := openSite(t, t.TempDir())
	must(s.Listen(api.ListenSettings{Listen: "127.0.0.1:0", URL: "https://manager.example:443/"}))

	token := s.token(api.Admin, "")
	for _, c := range []struct {
		url, origin, site string
		status            int
	}{
		{"http://127.0.0.1:8181/v1/status", "http://127.0.0.1:8181", "same-origin", 200},
		{"http://[::1]:8181/v1/status", "", "", 200},
		{"http://Manager.example/v1/status", "https://manager.example", "same-origin", 200}, // behind a proxy
		{"http://localhost/", "", "cross-site", 200},                                        // a link in a chat
		{"http://other.example/", "", "", 403},
		{"http://localhost.other.example/v1/status", "http://localhost.other.example", "same-origin", 403},
		{"http://127.0.0.1:8181/v1/status", "http://127.0.0.1:8080", "", 403},
		{"https://localhost/v1/status", "http://localhost", "", 403},
		{"http://localhost/v1/status", "null", "", 403},
		{"http://localhost/v1/status", "", "same-site", 403},
		{"http://localhost/roboconf-dm/applications", "", "", 404},
	} {
		w := s.send(get(c.url), "Authorization", "bearer "+token, "Origin", c.origin, "Sec-Fetch-Site", c.site)
		if w.Code != c.status || w.Header().Get("Content-Security-Policy") == "" {
			t.Errorf("%+v: %d %v %s", c, w.Code, w.Header(), w.Body)
		}
	}
}

func FuzzAReaderReachesOnlyItsRoutes(f *testing.F) {
	for _, path := range []string{
		"/v1/status", "/v1/tokens", "/v1/%74okens", "/v1/applications//tokens", "/v1/%61pplications/blog/tokens",
		"/v1/applications%2Fblog/tokens", "/v1/applications/shop/../blog/status", "/v1/applications/shop/%74okens",
		"/v1/applications/shop/applications/blog/status",
	} {
		f.Add(path)
	}

	one := openSite(f, f.TempDir())
	all := openSite(f, f.TempDir())
	tokens := map[*Site]string{one: one.token(api.Reader, "shop"), all: all.token(api.Reader, "")}
	f.Fuzz(func(t *testing.T, path string) {
		for s, token := range tokens {
			req := get("http://localhost/")
			err := error(nil)
			req.URL, err = url.ParseRequestURI(path)
			if err != nil {
				return
			}

			body := s.send(req, "Authorization", "Bearer "+token).Body.String()
			var application, reached string
			_, _ = fmt.Sscanf(body, "api %q %s", &application, &reached) // both stay empty after a refusal
			for _, e := range api.Routes() {
				if e.Method == req.Method &&
					body == fmt.Sprintf("api %q %s", application, e.Path) && e.Role != api.Anyone &&
					(e.Role != api.Reader || (s == one && application != "shop")) {
					t.Errorf("%s reaches %s", path, body)
				}
			}
		}
	})
}

// RA-87.
func TestTheSiteIsClosedUntilItIsNeeded(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "web")
	s := openSite(t, dir)
	if _, err := os.Stat(dir); err == nil || s.Listening().Address != "" {
		t.Fatalf("a new site has files, or listens: %+v", s.Listening())
	}

	s.token(api.Reader, "")
	first := must(s.EnsureListening()).Address
	s.Close()

	s = openSite(t, dir)
	if !strings.HasPrefix(first, "http://127.0.0.1:") || s.Listening().Address != first {
		t.Errorf("it listened on %s, and after a restart on %s", first, s.Listening().Address)
	}

	must(0, s.Tokens.Remove("reader"))
	s.Close()
	if l := openSite(t, dir).Listening(); l.Address != "" {
		t.Errorf("it listens on %s without any token", l.Address)
	}
}

// RA-87.
func TestAnotherAddressThanLoopbackHasTLS(t *testing.T) {
	dir := t.TempDir()
	s := openSite(t, dir)
	l := must(s.Listen(api.ListenSettings{Listen: "0.0.0.0:0", URL: "https://manager.example"}))
	s.Close()
	s = openSite(t, dir)

	config := &tls.Config{RootCAs: x509.NewCertPool(), ServerName: "manager.example"}
	config.RootCAs.AppendCertsFromPEM([]byte(l.PEM))
	c := http.Client{Transport: &http.Transport{TLSClientConfig: config, ForceAttemptHTTP2: true}}
	defer c.CloseIdleConnections()

	res := must(c.Get(fmt.Sprintf("https://127.0.0.1:%d/v1/status", s.settings.Port)))
	defer res.Body.Close()

	seen := fmt.Sprintf("sha256:%x", sha256.Sum256(res.TLS.PeerCertificates[0].Raw))
	if seen != l.Fingerprint || res.StatusCode != 401 || res.ProtoMajor != 2 || strings.Contains(l.PEM, "KEY") {
		t.Errorf("%s %s with %s, for %+v", res.Proto, res.Status, seen, l)
	}
}

func TestSettingsThatDoNotWorkKeepThePort(t *testing.T) {
	taken := must(net.Listen("tcp", "127.0.0.1:0"))
	defer taken.Close()

	s := openSite(t, t.TempDir())
	before := must(s.Listen(api.ListenSettings{Listen: "127.0.0.1:0"}))
	for want, q := range map[string]api.ListenSettings{
		"in use":         {Listen: taken.Addr().String()},
		"not HOST:PORT":  {Listen: "8181"},
		"is missing":     {Historical: true},
		"not https://":   {Listen: "127.0.0.1:0", URL: "https://manager.example/console"},
		"both":           {Listen: "127.0.0.1:0", Key: "/key.pem"},
		"absolute paths": {Listen: "127.0.0.1:0", Certificate: "a.pem", Key: "a.pem"},
		"no such file":   {Listen: "127.0.0.1:0", Certificate: s.dir + "/a.pem", Key: s.dir + "/a.pem"},
	} {
		if _, err := s.Listen(q); err == nil || !strings.Contains(err.Error(), want) || s.Listening() != before {
			t.Errorf("%+v: %v, and then %+v", q, err, s.Listening())
		}
	}
}

func TestAStoredPortThatIsTakenIsReportedAndTriedAgain(t *testing.T) {
	other := openSite(t, t.TempDir())
	dir := t.TempDir()
	address := must(other.EnsureListening()).Address
	format1 := fmt.Appendf(nil, `{"version":1,"listen":"127.0.0.1:%d","historical":true,"port":%[1]d}`,
		other.settings.Port)
	must(0, os.WriteFile(filepath.Join(dir, settingsFile), format1, 0o600))

	s := openSite(t, dir)
	if l := s.Listening(); l.Address != "" || !strings.Contains(l.Problem.String(), "in use") {
		t.Errorf("with a port that is taken: %+v", l)
	}

	other.Close()
	s.Resume()
	if s.Listening().Address != address || s.send(get("http://localhost/roboconf-dm")).Code != 200 {
		t.Errorf("with a free port: %+v", s.Listening())
	}
}

func TestARenewedCertificateIsUsed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		file := filepath.Join(t.TempDir(), "both.pem")
		c := must(ensureSelfSigned(file, "old.example"))
		must(0, os.WriteFile(file, nil, 0o600))
		time.Sleep(time.Minute)
		if !c.coversHost("old.example") {
			t.Error("a file that is being written replaced the certificate")
		}

		must(ensureSelfSigned(file, "new.example"))
		time.Sleep(time.Minute)
		if !c.coversHost("new.example") {
			t.Error("the new certificate is not used")
		}
	})
}

func TestLimitsOfLoginsAndRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := openSite(t, t.TempDir())
		ctx, cancel := context.WithCancel(t.Context())

		token := s.token(api.Reader, "")
		req := get("/").WithContext(ctx)
		for range maxLogins {
			must(s.Login(ctx, token))
		}

		for range maxOpenRequests {
			must(s.Admit(req, token, api.Reader))
		}

		_, login := s.Login(ctx, token)
		if _, err := s.Admit(req, token, api.Reader); !errors.Is(err, api.ErrTooMany) ||
			!errors.Is(login, api.ErrTooMany) {
			t.Errorf("past the limits: %v, %v", login, err)
		}

		cancel()
		time.Sleep(time.Minute)
		must(s.Admit(req, must(s.Login(ctx, token)).Secret, api.Reader))
	})
}

func TestStrangersCannotFloodTheAudit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := openSite(t, t.TempDir())
		s.send(httptest.NewRequest("POST", "http://localhost/v1/down", nil),
			"Authorization", "Bearer "+s.token(api.Admin, ""))
		full := filepath.Join(s.dir, string(requestsFile))
		must(0, os.WriteFile(full, make([]byte, maxAuditSize), 0o600))

		for range 1000 {
			s.send(get("http://localhost/v1/status?secret=x"))
		}

		list := must(s.Audit())
		if len(list) != 2+maxRefusals || list[0].Request != "POST /v1/down" || list[1].Request != "GET /v1/status" ||
			list[len(list)-1].Status != 429 || must(os.Stat(full)).Size() >= maxAuditSize {
			t.Errorf("the audit has %+v", list)
		}
	})
}

func TestARepeatedReadIsAuditedOnceAMinute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := openSite(t, t.TempDir())
		token := "Bearer " + s.token(api.Admin, "")
		for range 4 {
			s.send(get("http://localhost/v1/status"), "Authorization", token)
			s.send(get("http://localhost/v1/backup"), "Authorization", token) // it needs more than a reader
			time.Sleep(30 * time.Second)
		}

		if list := must(s.Audit()); len(list) != 2+4 {
			t.Errorf("the audit has %+v", list)
		}
	})
}
