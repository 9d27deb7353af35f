// Package historical serves the REST interface of the Java platform over the operations of a deployment.
//
// Existing scripts depend on this interface, so its routes, fields and statuses match Roboconf 0.10.
// docs/reference/historical-api.md lists them, with the differences.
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
	// deployment is the deployment as seen from any one of its applications, which may even have been removed.
	deployment *deployment.Running
	guard      *web.Guard
	confirm    Confirm
	mux        *http.ServeMux
	dir        string // holds the settings and icons
	// changeMu is held by requests that read something and then change it. It is never held while a request body is
	// read.
	changeMu sync.Mutex
}

// New returns the handler for all paths that begin with /roboconf-. The caller has checked Host and Origin.
func New(d *deployment.Running, guard *web.Guard, confirm Confirm) http.Handler {
	h := &handler{deployment: d, guard: guard, confirm: confirm, mux: http.NewServeMux()}
	h.dir = filepath.Join(d.Current().Dir, "historical")
	for _, r := range allRoutes() {
		h.mux.HandleFunc(r.pattern(), func(w http.ResponseWriter, req *http.Request) { h.serveRoute(r, w, req) })
	}

	return h
}

// ServeHTTP cleans the path of a request and routes it. A request for an unknown route must be authenticated before it
// gets its 404 or 405.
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

	h.serveRoute(route{role: api.Reader, answer: func(c *call) error {
		h.mux.ServeHTTP(c.w, c.req) // 404 or 405
		return nil
	}}, w, req)
}

// serveRoute authenticates a request, calls the handler of its route, and writes any error as the response.
func (h *handler) serveRoute(r route, w http.ResponseWriter, req *http.Request) {
	// ParseQuery drops a parameter with a semicolon, and undeploy-all without its path would undeploy everything.
	query, malformed := url.ParseQuery(strings.ReplaceAll(req.URL.RawQuery, ";", "%3B"))
	c := &call{handler: h, w: w, req: req, query: query}

	if r.request == "GET /preferences" && req.URL.RawQuery == "key="+languageKey { // RA-10
		r.role = api.Anyone
	}

	err := c.authenticate(r.role)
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
		c.replyError(err, cmp.Or(r.defaultErrorKind, internalError))
	}
}

// These are the cookies of D-6. Scripts of a page may read the marker cookie, but not the session cookie. For clients
// other than browsers, the marker also holds the session, because the Java platform's WsClient keeps no other cookie.
const (
	markerCookie  = "roboconf-sid"
	sessionCookie = "roboconf-session"
)

var errOneApplication = errors.New("the historical interface needs a token for all applications")

// authenticate returns an error unless the request has a token or session with the given role for all applications. On
// success, it replaces c.req with a request that carries the grant.
func (c *call) authenticate(role api.Role) error {
	if role == api.Anyone {
		return nil
	}

	req, err := c.guard.Admit(c.req, cmp.Or(web.Bearer(c.req), c.sessionSecret()), role)
	if err != nil {
		return err
	}

	if g, _ := api.GrantOf(req.Context()); g.Application != "" {
		return errOneApplication
	}

	c.req = req
	return nil
}

// sessionSecret returns the session secret from the request's cookies, or "" if there is none.
func (c *call) sessionSecret() string {
	for _, name := range []string{sessionCookie, markerCookie} {
		if cookie, err := c.req.Cookie(name); err == nil {
			return cookie.Value
		}
	}
	return ""
}

// login starts a session with the token in the password header, and sets the cookies. It ignores the user name, because
// the token has its own name.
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

// logout ends the session and clears its cookies.
func logout(c *call) error {
	c.setCookie(http.Cookie{Name: markerCookie, MaxAge: -1})
	c.setCookie(http.Cookie{Name: sessionCookie, MaxAge: -1, HttpOnly: true})

	// an api.Error means that there was no session
	if err := c.guard.Logout(c.sessionSecret()); !errors.As(err, new(*api.Error)) {
		return err
	}

	return nil
}

// setCookie sets a same-site cookie for all paths. The cookie is secure if the request came over HTTPS.
func (c *call) setCookie(cookie http.Cookie) {
	cookie.Path = "/"
	cookie.SameSite = http.SameSiteStrictMode
	cookie.Secure = c.req.TLS != nil || c.req.Header.Get("X-Forwarded-Proto") == "https"
	http.SetCookie(c.w, &cookie)
}
