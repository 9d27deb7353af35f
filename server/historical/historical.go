// Package historical serves the REST interface of the Java platform over the operations of a deployment.
//
// Its users have scripts, so routes, fields and statuses are those of Roboconf 0.10. docs/reference/historical-api.md
// lists them, with the differences.
package historical

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/url"
	"path"
	"path/filepath"
	"strings"
	"sync"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/server/web"
)

// Confirm returns an error if an operation needs a confirmation that the caller did not give.
type Confirm func(context.Context, deployment.Record, manager.Op) error

type handler struct {
	deployment *deployment.Running // with any application, even a removed one
	guard      *web.Guard
	confirm    Confirm
	mux        *http.ServeMux
	dir        string     // has settings and icons
	changing   sync.Mutex // held by requests that change what they have read; never while a body arrives
}

// New returns the handler for all paths that begin with /roboconf-. The caller has checked Host and Origin.
func New(d *deployment.Running, guard *web.Guard, confirm Confirm) http.Handler {
	h := &handler{deployment: d, guard: guard, confirm: confirm, mux: http.NewServeMux()}
	h.dir = filepath.Join(d.Current().Dir, "historical")
	for _, r := range routes() {
		h.mux.HandleFunc(r.pattern(), func(w http.ResponseWriter, req *http.Request) { h.serve(r, w, req) })
	}

	return h
}

func (h *handler) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	if req.Method == http.MethodOptions { // RA-10
		w.Header().Set("Allow", "GET, DELETE, POST, OPTIONS")
		return
	}

	req = req.Clone(req.Context())
	req.URL.RawPath = path.Clean(req.URL.EscapedPath()) // ServeMux would redirect a doubled slash (RA-4)
	req.URL.Path, _ = url.PathUnescape(req.URL.RawPath) // it was just escaped

	if _, pattern := h.mux.Handler(req); pattern != "" {
		h.mux.ServeHTTP(w, req)
		return
	}

	h.serve(route{role: api.Reader, answer: func(c *call) error {
		h.mux.ServeHTTP(c.w, c.req) // 404 or 405
		return nil
	}}, w, req)
}

func (h *handler) serve(r route, w http.ResponseWriter, req *http.Request) {
	// ParseQuery drops a parameter with a semicolon, and undeploy-all without its path would undeploy everything.
	query, malformed := url.ParseQuery(strings.ReplaceAll(req.URL.RawQuery, ";", "%3B"))
	c := &call{handler: h, w: w, req: req, query: query}

	if r.request == "GET /preferences" && req.URL.RawQuery == "key="+languageKey { // RA-10
		r.role = api.Anyone
	}

	err := c.admit(r.role)
	switch {
	case err != nil:
		w.Header().Set("Connection", "close") // net/http would first wait for the rest of the body
		err = denied.wrap(err)
	case malformed != nil:
		err = badRequest.errorf("read the parameters: %w", malformed)
	default:
		err = r.answer(c)
	}

	if err != nil {
		c.fail(err, cmp.Or(r.refusal, internal))
	}
}

// The cookies of D-6. Pages may read the marker, but not the session. For other clients the marker is the session
// too, because WsClient of the platform keeps no other cookie.
const (
	markerCookie  = "roboconf-sid"
	sessionCookie = "roboconf-session"
)

var errOneApplication = errors.New("the historical interface needs a token for all applications")

func (c *call) admit(role api.Role) error {
	if role == api.Anyone {
		return nil
	}

	req, err := c.guard.Admit(c.req, cmp.Or(web.Bearer(c.req), c.session()), role)
	if err != nil {
		return err
	}

	if g, _ := api.GrantOf(req.Context()); g.Application != "" {
		return errOneApplication
	}

	c.req = req
	return nil
}

// session returns the secret in the cookie; "" for none.
func (c *call) session() string {
	for _, name := range []string{sessionCookie, markerCookie} {
		if cookie, err := c.req.Cookie(name); err == nil {
			return cookie.Value
		}
	}
	return ""
}

// login ignores the user, because the token has a name.
func login(c *call) error {
	session, err := c.guard.Login(c.req.Context(), c.req.Header.Get("p"))
	switch {
	case errors.As(err, new(*api.Error)):
		return denied.wrap(err)
	case err != nil:
		return err
	case session.Application != "":
		return denied.wrap(errors.Join(errOneApplication, c.guard.Logout(session.Secret)))
	}

	marker := http.Cookie{Name: markerCookie, Value: newID()}
	if c.req.Header.Get("Origin") == "" { // browsers send it with each POST (Fetch standard, "Origin header")
		marker.Value = session.Secret
		marker.HttpOnly = true
	}

	c.setCookie(marker)
	c.setCookie(http.Cookie{Name: sessionCookie, Value: session.Secret, HttpOnly: true})
	return nil
}

func logout(c *call) error {
	c.setCookie(http.Cookie{Name: markerCookie, MaxAge: -1})
	c.setCookie(http.Cookie{Name: sessionCookie, MaxAge: -1, HttpOnly: true})

	if err := c.guard.Logout(c.session()); !errors.As(err, new(*api.Error)) { // otherwise it was no session
		return err
	}

	return nil
}

func (c *call) setCookie(cookie http.Cookie) {
	cookie.Path = "/"
	cookie.SameSite = http.SameSiteStrictMode
	cookie.Secure = c.req.TLS != nil || c.req.Header.Get("X-Forwarded-Proto") == "https"
	http.SetCookie(c.w, &cookie)
}
